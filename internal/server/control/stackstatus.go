package control

import (
	"context"
	"slices"

	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// StackByName returns a stack of an organisation.
func (c *Control) StackByName(ctx context.Context, who identity.Principal, organisation, name string) (postgres.Stack, error) {
	return viewResult(ctx, c, func(v *postgres.View) (postgres.Stack, error) { return v.StackByName(ctx, who, organisation, name) })
}

// ListRuns returns a page of runs, newest first.
func (c *Control) ListRuns(ctx context.Context, who identity.Principal, q postgres.RunQuery) ([]*postgres.Run, error) {
	return viewResult(ctx, c, func(v *postgres.View) ([]*postgres.Run, error) {
		runs, _, err := v.Runs(ctx, who, q)
		return runs, err
	})
}

// Overview returns the items that need attention. Waiting runs are limited to those that the caller can advance.
func (c *Control) Overview(ctx context.Context, who identity.Principal, organisation string, limit int) (postgres.Overview, error) {
	o, err := viewResult(ctx, c, func(v *postgres.View) (postgres.Overview, error) { return v.Overview(ctx, who, organisation, limit) })
	o.Waiting = slices.DeleteFunc(o.Waiting, func(r *postgres.Run) bool { return !waitsFor(r, who) })
	return o, err
}

// waitsFor reports whether a run is waiting for an action that the given user may take, such as an approval or an
// override.
func waitsFor(r *postgres.Run, who identity.Principal) bool {
	switch {
	case r.Stage == run.StageUncertain:
		return r.May(identity.StateRecover)
	case !r.IsRequested() && r.Creator.ID != who.ID:
		return false
	case r.Stage == run.StageNeedsOverride && r.May(identity.PolicyOverrideSoft):
		return true
	case !r.May(identity.RunApply):
		return false
	}

	review := r.Review(r.Now)
	approvers, confirmed := review.Count(r.Warrant)
	switch {
	case approvers < review.Rule.Required:
		approved := slices.ContainsFunc(r.Approvals, func(a gate.Approval) bool { return a.By.ID == who.ID && !a.Automatic })
		return !approved && review.Ineligible(who) == "" || !r.IsRequested()
	case r.Rollout != nil:
		// A pull request's run is applied from the forge, so it does not wait for the user on the server.
		return r.Rollout.PullRequest == 0 && r.Stage == run.StageNeedsApproval
	}
	return !confirmed
}

// StackSource returns a stack's location in its repository, or zero if it has none that the caller can see.
func (c *Control) StackSource(ctx context.Context, who identity.Principal, s postgres.Stack) (postgres.StackSource, error) {
	return viewResult(ctx, c, func(v *postgres.View) (postgres.StackSource, error) {
		found, err := v.StackSources(ctx, who, s.Organisation, s.ID)
		if len(found) == 0 {
			return postgres.StackSource{}, err
		}
		return found[0], err
	})
}
