package web

import (
	"cmp"
	"net/url"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

func (s *server) credentialRoutes() []route {
	const list, one = orgRoute + "/credentials", orgRoute + "/credentials/{profile}"
	return []route{
		getRoute(list, s.listCredentials),
		getRoute(one, s.showCredential),
		postRoute(list, s.saveCredential, s.listCredentials),
		postRoute(one+"/save", s.onProfile(s.saveCredential), s.onProfile(s.showCredential)),
		postRoute(one+"/verify", s.onProfile(s.verifyCredential), s.onProfile(s.showCredential)),
		postRoute(one+"/delete", s.onProfile(s.deleteCredential), s.onProfile(s.showCredential)),
	}
}

// onProfile wraps a handler to refuse a form that was opened for an earlier credential profile with the same name.
func (s *server) onProfile(h handler) handler {
	return func(r *request) error {
		p, err := s.control.CredentialProfile(r.ctx, r.who, r.profileRequest())
		if err := cmp.Or(err, r.checkFormID("profile_id", p.ID, "profile")); err != nil {
			return err
		}
		return h(r)
	}
}

type credentialPage struct {
	Profiles []v1.CredentialProfile
	Profile  v1.CredentialProfile // zero on the page that lists the profiles
	Form     editForm
	Projects []postgres.Project
	Writable bool
}

func (r *request) profileRequest() v1.ShowCredentialProfile {
	return v1.ShowCredentialProfile{Organisation: r.org.Name, Profile: r.PathValue("profile")}
}

func (s *server) renderCredentials(r *request, template string, d credentialPage) (err error) {
	d.Writable = r.can(identity.OrganisationAdmin, r.orgScope())
	if d.Projects, err = s.readProjects(r); err != nil {
		return err
	}
	var scopes []choice
	for _, p := range d.Projects {
		scopes = append(scopes, choice{p.ID, p.Name})
	}
	if d.Form, err = s.openForm(r, credentialEditor(r, d.Profile.Name).withNames(scopes)); err != nil {
		return err
	}
	return r.renderPage(template, adminPage("Cloud credentials", d))
}

func (s *server) listCredentials(r *request) error {
	all, err := s.control.CredentialProfiles(r.ctx, r.who, r.org.Name)
	if err != nil {
		return err
	}
	return s.renderCredentials(r, "credentials", credentialPage{Profiles: all})
}

func (s *server) showCredential(r *request) (err error) {
	var d credentialPage
	if d.Profile, err = s.control.CredentialProfile(r.ctx, r.who, r.profileRequest()); err != nil {
		return err
	}
	return s.renderCredentials(r, "credential", d)
}

// credentialEditor edits the named profile, or a new one for "".
func credentialEditor(r *request, name string) editor {
	e := editor{action: "/save", fields: []editField{{name: "cloud", label: "Cloud"}, {name: "scope", label: "Scope"}, {name: "stack", label: "Stack"},
		{name: "plan", label: "Plan identity"}, {name: "apply", label: "Apply identity"}, {name: "speculative", label: "Speculative identity"},
		{name: "tenant", label: "Tenant ID"}, {name: "provider", label: "Workload identity provider"}, {name: "alias", label: "Alias"}}}
	if name == "" {
		e.action, e.fields = "/credentials", append(e.fields, editField{name: "name"})
		return e
	}
	e.read = func(v *postgres.View) (url.Values, error) {
		all, err := v.CredentialProfiles(r.ctx, r.who, r.org.ID, identity.OrganisationRead)
		if err != nil {
			return nil, err
		}
		for _, p := range all {
			if !strings.EqualFold(p.Name, name) {
				continue
			}
			values := url.Values{"cloud": {p.Cloud}, "scope": {p.Project}, "plan": {p.Plan}, "apply": {p.Apply}, "speculative": {p.Speculative},
				"tenant": {p.Tenant}, "provider": {p.Provider}, "alias": {p.Alias}}
			if p.Stack == "" {
				return values, nil
			}
			stack, err := r.joinStackNames(v, []string{p.Stack})
			values["scope"], values["stack"] = []string{"stack"}, []string{stack}
			return values, err
		}
		return nil, notFound()
	}
	return e
}

func (s *server) saveCredential(r *request) error {
	in := v1.SaveCredentialProfile{Organisation: r.org.Name, CredentialSettings: v1.CredentialSettings{Name: r.formField("name"), Cloud: r.formField("cloud"),
		Alias: r.formField("alias"), Plan: r.formField("plan"), Apply: r.formField("apply"), Speculative: r.formField("speculative")}}
	// Read only the chosen cloud's fields. The browser also sends the hidden fields of the other clouds.
	switch in.Cloud {
	case "azure":
		in.Tenant = r.formField("tenant")
	case "gcp":
		in.Provider = r.formField("provider")
	}
	ctx := r.ctx
	if name := r.PathValue("profile"); name != "" {
		in.Name, in.Replace = name, true
		ctx = r.ifUnchanged(credentialEditor(r, name))
	}
	switch scope, name := r.formField("scope"), r.formField("stack"); {
	case (scope == "stack") != (name != ""):
		return problem.New(api.Invalid, "invalid scope: the scope One stack needs a stack name, and other scopes take none")
	case scope == "stack":
		stack, err := s.findNamedStack(r, name)
		if err != nil {
			return err
		}
		in.Stack = stack.ID
	default:
		in.Project = scope
	}
	p, err := s.control.SaveCredentialProfile(ctx, r.who, in)
	return r.finishForm(err, "/credentials/"+p.Name, "Profile saved.")
}

func (s *server) verifyCredential(r *request) error {
	p, err := s.control.VerifyCredentialProfile(r.ctx, r.who, v1.VerifyCredentialProfile(r.profileRequest()))
	return r.finishForm(err, "/credentials/"+p.Name, "Profile verified.")
}

func (s *server) deleteCredential(r *request) error {
	err := s.control.DeleteCredentialProfile(r.ctx, r.who, v1.DeleteCredentialProfile(r.profileRequest()))
	return r.finishForm(err, "/credentials", "Profile deleted. Remove its trust policies in the cloud too.")
}
