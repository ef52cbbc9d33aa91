package control

import (
	"context"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/inventory"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// findSharedObjects returns the objects that p imports or destroys and another stack manages.
func (c *Control) findSharedObjects(ctx context.Context, r *postgres.Run, p *plan.Plan) (shared run.SharedObjects, err error) {
	takeovers := inventory.Takeovers(p)
	if len(takeovers) == 0 {
		return shared, nil
	}
	var objects []string
	for _, t := range takeovers {
		objects = append(objects, t.Object)
	}
	managers, err := c.store.ObjectManagers(ctx, r.Organisation.ID, r.Stack.ID, objects)
	if err != nil || len(managers) == 0 {
		return shared, err
	}
	_, filter, err := c.planFilter(ctx, r, inventory.Filter{})
	if err != nil {
		return shared, err
	}
	for _, t := range takeovers {
		if stacks := managers[t.Object]; len(stacks) > 0 {
			shared.Add(run.SharedObject{Address: filter.MaskAddress(t.Address), Action: t.Action, Stacks: stacks})
		}
	}
	return shared, nil
}

// SharingStacks returns, by ID, the stacks of a run's shared objects that the caller can see.
func (c *Control) SharingStacks(ctx context.Context, who identity.Principal, r *postgres.Run) (map[string]v1.StackRef, error) {
	if r.Shared.Count == 0 {
		return nil, nil
	}
	visible, err := viewResult(ctx, c, func(v *postgres.View) ([]v1.StackRef, error) {
		return v.VisibleStacks(ctx, who, r.Organisation.ID, r.Shared.Stacks())
	})
	byID := map[string]v1.StackRef{}
	for _, s := range visible {
		byID[s.ID] = s
	}
	return byID, err
}
