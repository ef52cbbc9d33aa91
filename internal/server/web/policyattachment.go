package web

import (
	"cmp"
	"path"
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func (s *server) attachmentRoutes() []route {
	show := s.onStack(s.stackPolicies)
	setPath := func(r *request) string { return path.Dir(r.URL.EscapedPath()) }
	return []route{
		getRoute(stackRoute+"/policies", show),
		postRoute(stackRoute+"/policies/attach", s.onStack(func(r *request, k stackPage) error { return s.attachPolicy(r, k.ID, k.URL+"/policies") }), show),
		postRoute(stackRoute+"/policies/detach", s.onStack(func(r *request, k stackPage) error { return s.detachPolicy(r, k.URL+"/policies") }), show),
		postRoute(policySetRoute+"/attach", func(r *request) error { return s.attachPolicy(r, cmp.Or(r.formField("target"), r.org.ID), setPath(r)) }, s.showPolicySet),
		postRoute(policySetRoute+"/detach", func(r *request) error { return s.detachPolicy(r, setPath(r)) }, s.showPolicySet),
	}
}

// An attachmentPanel is the part of a page that lists, adds and removes the policy attachments of a stack or a policy
// set.
type attachmentPanel struct {
	URL         string
	Stack       string // the stack's ID; "" on the page of a policy set
	Writable    bool
	Attachments []v1.PolicyAttachment
	Versions    []postgres.PolicyVersion // the published versions of policy sets
	Projects    []postgres.Project
}

func publishedVersions(all []postgres.PolicyVersion) []postgres.PolicyVersion {
	return slices.DeleteFunc(slices.Clone(all), func(v postgres.PolicyVersion) bool { return v.RequirePublished() != nil })
}

func (s *server) setAttachments(r *request, set string, versions []postgres.PolicyVersion) (p attachmentPanel, err error) {
	p = attachmentPanel{URL: orgPath(r.org.Name) + "/policy-sets/" + set, Writable: r.can(identity.PolicyAdmin, r.orgScope()), Versions: publishedVersions(versions)}
	if p.Projects, err = s.readProjects(r); err != nil {
		return p, err
	}
	all, err := control.Read(r.ctx, s.control, r.who, (*postgres.View).PolicyAttachments, r.org.ID)
	p.Attachments = slices.DeleteFunc(all, func(a v1.PolicyAttachment) bool { return a.Set != set })
	return p, err
}

func (s *server) stackPolicies(r *request, k stackPage) (err error) {
	p := attachmentPanel{URL: k.URL + "/policies", Stack: k.ID, Writable: k.Can(identity.PolicyAdmin)}
	if p.Attachments, err = control.Read(r.ctx, s.control, r.who, (*postgres.View).PolicyAttachments, k.ID); err != nil {
		return err
	}
	if p.Writable && r.can(identity.PolicyRead, r.orgScope()) {
		sets, err := s.control.PolicySets(r.ctx, r.who, r.org.ID, rowsPerPage)
		if err != nil {
			return err
		}
		for _, set := range sets {
			p.Versions = append(p.Versions, publishedVersions(set.Versions)...)
		}
	}
	all, err := s.control.StackPolicies(r.ctx, r.who, k.ID)
	if err != nil {
		return err
	}
	return k.renderTab("stackpolicies", "Policies", struct {
		Panel attachmentPanel
		Other []run.Policy
	}{p, slices.DeleteFunc(all, func(p run.Policy) bool { return p.Kind == run.PolicyPublished })})
}

func (s *server) attachPolicy(r *request, target, back string) error {
	_, err := s.control.AttachPolicy(r.ctx, r.who, target, v1.AttachmentOptions{Version: r.formField("version"),
		Enforcement: api.Enforcement(r.formField("enforcement")), Replace: r.isChecked("replace")})
	if err != nil {
		return err
	}
	return r.redirectTo(back, "Policy attached. It applies to new runs.")
}

func (s *server) detachPolicy(r *request, back string) error {
	if err := control.Change(r.ctx, s.control, r.who, (*postgres.Update).DetachPolicy, "", r.formField("attachment")); err != nil {
		return err
	}
	return r.redirectTo(back, "Policy detached.")
}
