package tfc

import (
	"github.com/assize-iac/assize/internal/server/postgres"
)

func policySetParameters() []route {
	n := policySetParameterNoun()
	return []route{
		{pattern: "GET /api/v2/policy-sets/{in}/parameters", do: n.listHandler(parentFromPath("in"))},
		{pattern: "POST /api/v2/policy-sets/{in}/parameters", do: n.createHandler(parentFromPath("in"))},
		{pattern: "GET /api/v2/policy-sets/{in}/parameters/{id}", do: n.handleRead},
		{pattern: "PATCH /api/v2/policy-sets/{in}/parameters/{id}", do: n.handleUpdate},
		{pattern: "DELETE /api/v2/policy-sets/{in}/parameters/{id}", do: n.handleRemove},
	}
}

// A policySetParameterDoc is a named input to a set's policies. Sensitive values are write-only.
type policySetParameterDoc struct {
	ID           string                     `jsonapi:"primary,vars"`
	Key          *string                    `jsonapi:"attr,key"`
	Category     *string                    `jsonapi:"attr,category"`
	Settings     policySetParameterSettings `jsonapi:"attr,*"`
	Configurable *policySetRef              `jsonapi:"relation,configurable"`
}

// policySetParameterSettings are a parameter's unencrypted settings. A sensitive value is stored as
// a secret of the resource instead.
type policySetParameterSettings struct {
	Value     *string `json:"value"`
	Sensitive bool    `json:"sensitive"`
}

func policySetParameterNoun() resourceType[policySetParameterDoc, policySetParameterSettings] {
	return resourceType[policySetParameterDoc, policySetParameterSettings]{kind: postgres.PolicySetParameter,
		put: putPolicySetParameter, show: showPolicySetParameter}
}

const policySetCategory = "policy-set"

func putPolicySetParameter(r *request, d *postgres.Resource, s *policySetParameterSettings, was policySetParameterSettings, sent *policySetParameterDoc) error {
	setIfSent(&d.Name, sent.Key)
	if s.Value == nil {
		s.Value = was.Value
	}
	switch {
	case d.Name == "":
		return invalidError("the parameter has no key")
	case sent.Category != nil && *sent.Category != policySetCategory:
		return invalidError("invalid parameter category: must be %s", policySetCategory)
	case was.Sensitive && !s.Sensitive:
		return invalidError("a sensitive parameter cannot be made non-sensitive").WithHint("delete the parameter and create it again")
	case !s.Sensitive || s.Value == nil:
		return nil
	}
	value := *s.Value // the value was sent in this request, or was stored unencrypted while not sensitive
	s.Value = nil
	return r.control.EncryptSecret(r.Context(), d, "value", value)
}

func showPolicySetParameter(_ *request, _ *postgres.View, d postgres.Resource, s policySetParameterSettings) (*policySetParameterDoc, error) {
	if s.Value == nil && !s.Sensitive {
		s.Value = new(string)
	}
	category := policySetCategory
	return &policySetParameterDoc{ID: d.ID, Key: &d.Name, Category: &category, Settings: s, Configurable: &policySetRef{ID: d.Parent}}, nil
}
