package tfc

import (
	"encoding/json"
	"net/http"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/kinds"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/vcslink"
)

func vcsRoutes() []route {
	return []route{
		{pattern: "POST /api/v2/registry-modules", do: createLinkedModule},
		{pattern: "POST /api/v2/organizations/{organisation}/registry-modules/vcs", do: createLinkedModule},
		{pattern: "GET /api/v2/github-app/installations", do: listInstallations},
	}
}

// warnAboutLink says why the vcs-repo of a resource that the request has written has no effect.
func (r *request) warnAboutLink(v *postgres.View, resource, organisation, target string, repo json.RawMessage) error {
	if r.Method == http.MethodGet || len(repo) == 0 || string(repo) == "null" {
		return nil
	}
	found, err := v.VCSLinks(r.Context(), r.who, organisation, target)
	for _, l := range found {
		if l.Repository == "" {
			r.warnUnsupported("unlinked "+resource, map[string]any{"vcs-repo": true})
		} else if obstacle := l.Obstacle(); obstacle != "" {
			r.addWarning(resource + ": vcs-repo has no effect: " + obstacle)
		}
	}
	return err
}

// createLinkedModule creates a registry module that is linked to a repository. It also serves an older API path, where
// the request body names the organisation.
func createLinkedModule(r *request) (apiResponse, error) {
	var sent moduleDoc
	settings, err := r.decodeChange(&sent)
	if err != nil {
		return apiResponse{}, err
	}
	var in struct {
		VCSRepo struct {
			Identifier   string `json:"identifier"`
			Organisation string `json:"organization-name"`
		} `json:"vcs-repo"`
	}
	if err := settings.applyTo(&in); err != nil {
		return apiResponse{}, err
	}
	if r.PathValue("organisation") == "" {
		r.SetPathValue("organisation", in.VCSRepo.Organisation)
	}
	doc, err := moduleNoun().createResource(r, func(r *request, v *postgres.View) (string, error) {
		if r.PathValue("organisation") == "" {
			return "", invalidError("vcs-repo needs an organization-name")
		}
		id, err := inOrganisation(r, v)
		if err == nil && in.VCSRepo.Identifier == "" {
			return "", invalidError("vcs-repo needs an identifier")
		}
		return id, err
	}, &sent, settings)
	if err != nil {
		return apiResponse{}, err
	}
	return createdResponse(doc), r.warnAboutModuleLink(doc)
}

func (r *request) warnAboutModuleLink(doc *moduleDoc) error {
	if len(doc.Link.VCSRepo) == 0 {
		return nil
	}
	return r.view(func(v *postgres.View) error {
		o, err := r.memberOrganisation(v)
		if err != nil {
			return err
		}
		return r.warnAboutLink(v, "registry-modules", o.ID, doc.ID, doc.Link.VCSRepo)
	})
}

// completeVCSRepo merges a module's vcs-repo into the stored one, and names a new module
// after its repository.
func (s *moduleSettings) completeVCSRepo(was moduleSettings) (err error) {
	if string(s.VCSRepo) == string(was.VCSRepo) {
		return nil
	}
	if s.VCSRepo, err = vcslink.MergeRepo(was.VCSRepo, s.VCSRepo); err != nil || s.VCSRepo == nil {
		return err
	}
	var repo struct{ Identifier string }
	if json.Unmarshal(s.VCSRepo, &repo) != nil || s.Registry == "public" {
		return invalidError("vcs-repo needs a private module and an identifier")
	}
	if s.VCSRepo, err = vcslink.MergeRepo(s.VCSRepo, json.RawMessage(`{"tags": true}`)); err != nil || s.Name != "" && s.Provider != "" {
		return err
	}
	s.Name, s.Provider, err = vcslink.ModuleName(repo.Identifier)
	return err
}

// listOAuthClients appends the organisation's forges to the stored clients. A vcs-repo needs
// the ID of a token, although only its identifier selects the repository.
func listOAuthClients(r *request) (apiResponse, error) {
	p := r.parsePaging()
	var docs []*oauthClientDoc
	err := r.view(func(v *postgres.View) error {
		o, err := r.organisationFromPath(v)
		if err != nil {
			return err
		}
		if docs, err = oauthClientNoun().listDocuments(r, v, o.ID); err != nil {
			return err
		}
		forges, err := v.ForgeNames(r.Context(), r.who, o.ID)
		for _, f := range forges {
			docs = append(docs, newForgeClientDoc(o.Name, f))
		}
		return err
	})
	docs = slicePage(docs, &p)
	return pageResponse(docs, p), err
}

// forgeClientPrefix starts the ID of a forge as an OAuth client. The organisation's name
// follows after the forge's ID, because a read by ID has no other way to name it.
const forgeClientPrefix = "oc-frg"

func newForgeClientDoc(organisation string, f forge.Connection) *oauthClientDoc {
	id := strings.TrimPrefix(f.ID, "frg_")
	s := oauthClientSettings{Name: &f.Name, HTTPURL: f.URL, OrganisationScoped: new(true)}
	var display string
	if kind, err := kinds.Find(f.Kind); err == nil {
		p := kind.Provider(f.URL)
		s.ServiceProvider, s.APIURL, display = p.ID, p.API, p.Name
	}
	return &oauthClientDoc{ID: forgeClientPrefix + id + "-" + organisation, ServiceProviderName: display, Settings: s,
		Organisation: &organisationDoc{ID: organisation}, OAuthTokens: []*oauthTokenRef{{ID: "ot-" + id}}}
}

func readOAuthClient(r *request) (apiResponse, error) {
	rest, isForge := strings.CutPrefix(r.PathValue("id"), forgeClientPrefix)
	id, organisation, named := strings.Cut(rest, "-")
	if !isForge || !named {
		return oauthClientNoun().handleRead(r)
	}
	var doc *oauthClientDoc
	err := r.view(func(v *postgres.View) error {
		o, err := v.Organisation(r.Context(), r.who, organisation)
		if err != nil {
			return err
		}
		forges, err := v.ForgeNames(r.Context(), r.who, o.ID)
		if err != nil {
			return err
		}
		i := slices.IndexFunc(forges, func(f forge.Connection) bool { return f.ID == "frg_"+id })
		if i < 0 {
			return notFoundError()
		}
		doc = newForgeClientDoc(o.Name, forges[i])
		return nil
	})
	return okResponse(doc), err
}

// An installationDoc is an installation of a GitHub App.
type installationDoc struct {
	ID           string `jsonapi:"primary,github-app-installations"`
	Name         string `jsonapi:"attr,name"`
	Installation int64  `jsonapi:"attr,installation-id"`
}

// listInstallations returns the installations of the connected repositories that the client can see.
func listInstallations(r *request) (apiResponse, error) {
	p := r.parsePaging()
	var docs []*installationDoc
	err := r.view(func(v *postgres.View) error {
		grants, err := v.OwnGrants(r.Context(), r.who)
		if err != nil {
			return err
		}
		var organisations []string
		for _, g := range grants {
			organisations = append(organisations, g.Scope.Organisation)
		}
		for _, organisation := range slices.Compact(slices.Sorted(slices.Values(organisations))) {
			repositories, err := v.Repositories(r.Context(), r.who, organisation)
			if err != nil {
				return err
			}
			for _, repository := range repositories {
				doc := &installationDoc{ID: "ghain-" + strconv.FormatInt(repository.Installation, 10), Name: path.Dir(repository.Name), Installation: repository.Installation}
				if doc.Installation != 0 && !slices.ContainsFunc(docs, func(known *installationDoc) bool { return *known == *doc }) {
					docs = append(docs, doc)
				}
			}
		}
		return nil
	})
	docs = slicePage(docs, &p)
	return pageResponse(docs, p), err
}
