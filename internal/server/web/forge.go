package web

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/support/problem"
)

func (s *server) forgeRoutes() []route {
	const list = orgRoute + "/forges"
	return []route{
		getRoute(list, s.listForges),
		postRoute(list, s.addForge, s.listForges),
		postRoute(list+"/{forge}/credentials", s.onForge(s.replaceForgeCredentials), s.listForges),
		postRoute(list+"/{forge}/sync", s.onForge(s.syncForge), s.listForges),
		postRoute(list+"/{forge}/delete", s.onForge(s.deleteForge), s.listForges),
	}
}

func (s *server) listForges(r *request) error {
	all, err := s.control.Connections(r.ctx, r.who, r.org.Name)
	if err != nil {
		return err
	}
	slices.SortFunc(all, func(a, b forge.Connection) int { return cmp.Compare(a.Name, b.Name) })
	return r.renderPage("forges", adminPage("Forges", all))
}

// findForge returns the organisation's forge with the given name, or the zero value if there is none.
func (s *server) findForge(r *request, name string) (forge.Connection, error) {
	all, err := s.control.Connections(r.ctx, r.who, r.org.Name)
	for _, c := range all {
		if strings.EqualFold(c.Name, name) {
			return c, err
		}
	}
	return forge.Connection{}, err
}

// saveForge stores the forge connection c with the secrets from the form: a private key and a webhook secret for
// GitHub, or else a token.
func (s *server) saveForge(r *request, c forge.Connection) error {
	in := v1.SaveForge{Organisation: r.org.Name, Name: c.Name, Kind: c.Kind, URL: c.URL, AppID: c.AppID}
	if c.Kind == forge.GitHub {
		in.PrivateKey, in.WebhookSecret = r.formText("private_key"), r.formField("webhook_secret")
	} else {
		in.Token = r.formField("token")
	}
	if len(in.PrivateKey)+len(in.WebhookSecret)+len(in.Token) > 16_000 {
		return problem.New(api.Invalid, "invalid credentials: must be at most 16,000 bytes")
	}
	_, err := s.control.SaveForge(r.ctx, r.who, in)
	return err
}

func (s *server) addForge(r *request) error {
	existing, err := s.findForge(r, r.formField("name"))
	if err != nil {
		return err
	}
	if existing.ID != "" {
		return problem.New(api.Conflict, "forge %s already exists", existing.Name).WithHint("choose another name, or replace its credentials below")
	}
	c := forge.Connection{Name: r.formField("name"), Kind: r.formField("kind"), URL: r.formField("url")}
	if c.Kind == forge.GitHub {
		if c.AppID, err = strconv.ParseInt(r.formField("app_id"), 10, 64); err != nil {
			return problem.New(api.Invalid, "invalid App ID: must be a whole number").WithHint("copy it from the App's settings on GitHub")
		}
	}
	return r.finishForm(s.saveForge(r, c), "/repositories", "Forge added. Now connect a repository.")
}

// onForge passes the forge in the path to h. It refuses a form that was opened for an earlier forge with the same name.
func (s *server) onForge(h func(*request, forge.Connection) error) handler {
	return func(r *request) error {
		c, err := s.findForge(r, r.PathValue("forge"))
		if err := cmp.Or(err, r.checkFormID("forge_id", c.ID, "forge")); err != nil {
			return err
		}
		if c.ID == "" {
			return notFound()
		}
		return h(r, c)
	}
}

func (s *server) replaceForgeCredentials(r *request, c forge.Connection) error {
	return r.finishForm(s.saveForge(r, c), "/forges", "Credentials verified and saved.")
}

func (s *server) syncForge(r *request, c forge.Connection) error {
	found, err := s.control.SyncForge(r.ctx, r.who, v1.SyncForge{Organisation: r.org.Name, Forge: c.Name})
	notice := "The forge gives access to " + problem.Count(len(found.Repositories), "repository", "repositories")
	if n := len(found.Repositories); n > 0 {
		notice += ", such as " + strings.Join(found.Repositories[:min(n, 5)], ", ")
	}
	return r.finishForm(err, "/forges", notice+".")
}

func (s *server) deleteForge(r *request, c forge.Connection) error {
	return r.finishForm(s.control.DeleteForge(r.ctx, r.who, v1.DeleteForge{Organisation: r.org.Name, Forge: c.Name}), "/forges", "Forge removed.")
}
