package tfc

import (
	"encoding/json"
	"net/url"
	"slices"
	"time"

	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/vcslink"
)

func policySets() []route {
	n := policySetNoun()
	routes := []route{
		{pattern: "GET /api/v2/organizations/{organisation}/policy-sets", do: n.listHandler(inOrganisation)},
		{pattern: "POST /api/v2/organizations/{organisation}/policy-sets", do: n.createHandler(inOrganisation)},
		{pattern: "GET /api/v2/policy-sets/{id}", do: n.handleRead},
		{pattern: "PATCH /api/v2/policy-sets/{id}", do: n.handleUpdate},
		{pattern: "DELETE /api/v2/policy-sets/{id}", do: n.handleRemove},
	}
	for _, each := range []struct{ path, relation, kind string }{
		{"policies", "policies", "policies"},
		{"workspaces", "stacks", "workspaces"},
		{"workspace-exclusions", "stack_exclusions", "workspaces"},
		{"projects", "projects", "projects"},
		{"project-exclusions", "project_exclusions", "projects"},
	} {
		path := "/api/v2/policy-sets/{id}/relationships/" + each.path
		routes = append(routes, route{pattern: "POST " + path, do: n.linkHandler(each.relation, each.kind)},
			route{pattern: "DELETE " + path, do: n.unlinkHandler(each.relation, each.kind)})
	}
	return routes
}

// A policySetDoc is a policy set and the workspaces that it applies to.
type policySetDoc struct {
	ID                  string               `jsonapi:"primary,policy-sets"`
	Name                *string              `jsonapi:"attr,name"`
	PolicyCount         int                  `jsonapi:"attr,policy-count"`
	WorkspaceCount      int                  `jsonapi:"attr,workspace-count"`
	ProjectCount        int                  `jsonapi:"attr,project-count"`
	CreatedAt           time.Time            `jsonapi:"attr,created-at,iso8601"`
	UpdatedAt           time.Time            `jsonapi:"attr,updated-at,iso8601"`
	Settings            policySetSettings    `jsonapi:"attr,*"`
	Organisation        *organisationDoc     `jsonapi:"relation,organization"`
	Policies            []*policyRef         `jsonapi:"relation,policies"`
	Workspaces          []*workspaceRef      `jsonapi:"relation,workspaces"`
	WorkspaceExclusions []*workspaceRef      `jsonapi:"relation,workspace-exclusions"`
	Projects            []*projectRef        `jsonapi:"relation,projects"`
	ProjectExclusions   []*projectRef        `jsonapi:"relation,project-exclusions"`
	NewestVersion       *policySetVersionDoc `jsonapi:"relation,newest-version"`
	CurrentVersion      *policySetVersionDoc `jsonapi:"relation,current-version"`
}

type policySetRef struct {
	ID string `jsonapi:"primary,policy-sets"`
}

// policySetSettings are a set's stored settings, other than its name and links.
type policySetSettings struct {
	Description  string   `json:"description"`
	Kind         string   `json:"kind"`
	Overridable  *bool    `json:"overridable"`
	Global       bool     `json:"global"`
	AgentEnabled bool     `json:"agent-enabled"`
	ToolVersion  string   `json:"policy-tool-version"`
	Patterns     []string `json:"policy-update-patterns"`

	VCSRepo      json.RawMessage `json:"vcs-repo"`
	PoliciesPath string          `json:"policies-path,omitempty"`
}

func policySetNoun() resourceType[policySetDoc, policySetSettings] {
	return resourceType[policySetDoc, policySetSettings]{kind: postgres.PolicySet, put: putPolicySet, show: showPolicySet,
		fits: func(q url.Values, doc *policySetDoc) bool { return fitsPolicies(q, *doc.Name, doc.Settings.Kind) }}
}

func putPolicySet(r *request, d *postgres.Resource, s *policySetSettings, was policySetSettings, sent *policySetDoc) (err error) {
	if s.VCSRepo, err = vcslink.MergeRepo(was.VCSRepo, s.VCSRepo); err != nil {
		return err
	}
	if s.Kind, err = kindOfPolicies(was.Kind, s.Kind); err != nil {
		return err
	}
	r.warnUnsupported("policy-sets", map[string]any{"kind": s.Kind}) // warn even if the client omitted the kind
	setIfSent(&d.Name, sent.Name)
	workspace, project := func(r *workspaceRef) string { return r.ID }, func(r *projectRef) string { return r.ID }
	d.Links["policies"] = idsIfSent(d.Links["policies"], sent.Policies, func(r *policyRef) string { return r.ID })
	d.Links["stacks"] = idsIfSent(d.Links["stacks"], sent.Workspaces, workspace)
	d.Links["stack_exclusions"] = idsIfSent(d.Links["stack_exclusions"], sent.WorkspaceExclusions, workspace)
	d.Links["projects"] = idsIfSent(d.Links["projects"], sent.Projects, project)
	d.Links["project_exclusions"] = idsIfSent(d.Links["project_exclusions"], sent.ProjectExclusions, project)
	return nil
}

func showPolicySet(r *request, v *postgres.View, d postgres.Resource, s policySetSettings) (*policySetDoc, error) {
	switch {
	case s.Kind == "sentinel" && !s.AgentEnabled: // such a set has no overridable flag or tool version
		s.Overridable, s.ToolVersion = nil, ""
	case s.Overridable == nil:
		s.Overridable = new(bool)
	}
	workspace := func(id string) *workspaceRef { return &workspaceRef{ID: id} }
	project := func(id string) *projectRef { return &projectRef{ID: id} }
	doc := &policySetDoc{ID: d.ID, Name: &d.Name, Settings: s, CreatedAt: d.Created, UpdatedAt: d.Updated,
		Organisation:        &organisationDoc{ID: d.OrganisationName},
		Policies:            refsTo(d.Links["policies"], func(id string) *policyRef { return &policyRef{ID: id} }),
		Workspaces:          refsTo(d.Links["stacks"], workspace),
		WorkspaceExclusions: refsTo(d.Links["stack_exclusions"], workspace),
		Projects:            refsTo(d.Links["projects"], project),
		ProjectExclusions:   refsTo(d.Links["project_exclusions"], project),
	}
	doc.PolicyCount, doc.WorkspaceCount, doc.ProjectCount = len(doc.Policies), len(doc.Workspaces), len(doc.Projects)
	if err := r.nameWorkspaces(v, d.Organisation, slices.Concat(doc.Workspaces, doc.WorkspaceExclusions)); err != nil {
		return nil, err
	}
	if err := r.warnAboutLink(v, "policy-sets", d.Organisation, d.ID, s.VCSRepo); err != nil {
		return nil, err
	}
	return doc, doc.putVersions(r, v)
}

// putVersions adds the newest version and the newest uploaded version to a set's document.
func (doc *policySetDoc) putVersions(r *request, v *postgres.View) error {
	versions, err := v.Resources(r.Context(), r.who, postgres.PolicySetVersion, doc.ID)
	if err != nil {
		return err
	}
	for _, version := range slices.Backward(versions) {
		if doc.NewestVersion != nil && version.Digest == "" {
			continue
		}
		shown, err := policySetVersionNoun().document(r, v, version)
		if err != nil {
			return err
		}
		if doc.NewestVersion == nil {
			doc.NewestVersion = shown
		}
		if version.Digest != "" {
			doc.CurrentVersion = shown
			break
		}
	}
	return nil
}
