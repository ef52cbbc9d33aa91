package migrate

import (
	"context"
	"net/http"

	"github.com/assize-iac/assize/internal/cli/origin"
)

// Copied policy sets exist only in /api/v2, so assize policy manages them through these methods.

// PolicySets lists the organisation's sets.
func (d Destination) PolicySets(ctx context.Context) ([]origin.Resource, error) {
	return d.listResources(ctx, d.organisationPath("policy-sets"))
}

// Policies lists the organisation's individually managed policies.
func (d Destination) Policies(ctx context.Context) ([]origin.Resource, error) {
	return d.listResources(ctx, d.organisationPath("policies"))
}

// SetPolicySetGlobal changes whether a set covers the whole organisation.
func (d Destination) SetPolicySetGlobal(ctx context.Context, set string, global bool) error {
	return d.patchResource(ctx, joinPath("policy-sets", set), "policy-sets", map[string]any{"global": global})
}

// RelatePolicySet adds a workspace or project to one of a set's relationships, or removes it.
func (d Destination) RelatePolicySet(ctx context.Context, set, relationship, kind, id string, add bool) error {
	method := http.MethodDelete
	if add {
		method = http.MethodPost
	}
	_, err := d.sendDocument(ctx, method, joinPath("policy-sets", set, "relationships", relationship), resourceIdentifiers(kind, []string{id}), nil)
	return err
}

// DeletePolicySet deletes a set and keeps its individually managed policies.
func (d Destination) DeletePolicySet(ctx context.Context, set string) error {
	_, err := d.callAPI(ctx, http.MethodDelete, "/api/v2/"+joinPath("policy-sets", set), nil, nil)
	return err
}
