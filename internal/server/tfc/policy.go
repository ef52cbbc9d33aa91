package tfc

import (
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/assize-iac/assize/internal/server/postgres"
)

func policyRoutes() []route {
	n := policyNoun()
	return slices.Concat(policyChecks(), policyEvaluations(), []route{
		{pattern: "GET /api/v2/organizations/{organisation}/policies", do: n.listHandler(inOrganisation)},
		{pattern: "POST /api/v2/organizations/{organisation}/policies", do: n.createHandler(inOrganisation)},
		{pattern: "GET /api/v2/policies/{id}", do: n.handleRead},
		{pattern: "PATCH /api/v2/policies/{id}", do: n.handleUpdate},
		{pattern: "DELETE /api/v2/policies/{id}", do: n.handleRemove},
		{pattern: "PUT /api/v2/policies/{id}/upload", do: uploadPolicy},
		{pattern: "GET /api/v2/policies/{id}/download", do: downloadPolicy},
	})
}

// A policyDoc is a policy (docs/reference/policy-sets.md#hcp-terraform-policies).
type policyDoc struct {
	ID             string           `jsonapi:"primary,policies"`
	Name           *string          `jsonapi:"attr,name"`
	Enforce        []*enforcement   `jsonapi:"attr,enforce"` // an older form of the level
	PolicySetCount int              `jsonapi:"attr,policy-set-count"`
	UpdatedAt      time.Time        `jsonapi:"attr,updated-at,iso8601"`
	Settings       policySettings   `jsonapi:"attr,*"`
	Organisation   *organisationDoc `jsonapi:"relation,organization"`
}

type enforcement struct {
	Path string `jsonapi:"attr,path"`
	Mode string `jsonapi:"attr,mode"`
}

// policySettings are a policy's stored settings, other than its name and text.
type policySettings struct {
	Kind        string  `json:"kind"`
	Query       *string `json:"query"` // only for the kind opa
	Description string  `json:"description"`
	Level       string  `json:"enforcement-level"`
	Path        string  `json:"path"`
}

type policyRef struct {
	ID string `jsonapi:"primary,policies"`
}

func policyNoun() resourceType[policyDoc, policySettings] {
	return resourceType[policyDoc, policySettings]{kind: postgres.Policy, put: putPolicy, show: showPolicy,
		fits: func(q url.Values, doc *policyDoc) bool { return fitsPolicies(q, *doc.Name, doc.Settings.Kind) }}
}

// fitsPolicies reports whether a query matches a policy or set with this name and kind.
func fitsPolicies(q url.Values, name, kind string) bool {
	requested := q.Get("filter[kind]")
	return containsFold(name, q.Get("search[name]")) && (requested == "" || requested == kind)
}

// kindOfPolicies returns the kind of a policy or set, which is fixed at creation.
func kindOfPolicies(was, sent string) (string, error) {
	switch {
	case was != "":
		return was, nil
	case sent == "":
		return "sentinel", nil
	case sent != "opa" && sent != "sentinel":
		return "", invalidError("invalid policy kind").WithHint("kinds are opa and sentinel")
	}
	return sent, nil
}

func putPolicy(r *request, d *postgres.Resource, s *policySettings, was policySettings, sent *policyDoc) (err error) {
	if s.Kind, err = kindOfPolicies(was.Kind, s.Kind); err != nil {
		return err
	}
	setIfSent(&d.Name, sent.Name)
	if s.Kind != "opa" {
		s.Query = nil
		r.warnUnsupported("policies", map[string]any{"kind": s.Kind}) // warn even if the client omitted the kind
	}
	if len(sent.Enforce) > 0 {
		s.Path, s.Level = sent.Enforce[0].Path, sent.Enforce[0].Mode
	}
	if s.Path == "" {
		s.Path = d.Name + map[string]string{"opa": ".rego", "sentinel": ".sentinel"}[s.Kind]
	}
	if !slices.Contains([]string{"advisory", "soft-mandatory", "hard-mandatory", "mandatory"}, s.Level) {
		return invalidError("invalid or missing policy enforcement level").
			WithHint("levels are advisory, soft-mandatory, hard-mandatory and mandatory")
	}
	return nil
}

func showPolicy(_ *request, _ *postgres.View, d postgres.Resource, s policySettings) (*policyDoc, error) {
	doc := &policyDoc{ID: d.ID, Name: &d.Name, Settings: s, PolicySetCount: d.LinkedBy, UpdatedAt: d.Updated,
		Organisation: &organisationDoc{ID: d.OrganisationName}}
	if d.Digest != "" {
		doc.Enforce = []*enforcement{{Path: s.Path, Mode: s.Level}}
	}
	return doc, nil
}

func uploadPolicy(r *request) (apiResponse, error) {
	_, err := r.control.Upload(r.Context(), r.who, postgres.Policy, r.PathValue("id"), r.Body)
	return apiResponse{status: http.StatusOK}, err
}

func downloadPolicy(r *request) (apiResponse, error) {
	return r.downloadUpload(postgres.Policy, r.PathValue("id"), "application/octet-stream")
}
