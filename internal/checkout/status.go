package checkout

import (
	"context"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Status is the last rollout as an apply would find it. It is only displayed, and never stored.
type Status struct {
	api.Rollout
	AbandonedBy string // the stack whose newer, ordinary plan keeps a destroy from continuing
}

// ReadStatus returns a copy of the last rollout, updated with the newer saved plans that have replaced the rollout's plans,
// and with the refusals that its apply would meet.
func (d *Driver) ReadStatus(ctx context.Context, cfg repo.Config, last api.Rollout) Status {
	status := Status{Rollout: last}
	if last.Discarded || !slices.ContainsFunc(last.Stacks, rollout.Unfinished) {
		return status
	}

	status.Stacks = slices.Clone(last.Stacks)
	var keys, ready []stack.Key
	for i, result := range last.Stacks {
		k, err := stack.ParseKey(result.Stack)
		if err != nil { // the apply reports an invalid key
			continue
		}
		keys = append(keys, k)
		if rollout.Unfinished(result) && result.Status.Good() {
			ready = append(ready, k)
		}
		if !rollout.Unfinished(result) || result.Run == "" {
			continue
		}
		if saved, err := d.savedWarrant(cfg, k); err == nil && saved.Run != result.Run {
			status.Stacks[i] = describeReplacement(&last, result, saved)
		}
	}
	for k, refusal := range d.Admit(ctx, cfg, ready, "", &repo.PolicyOptions{}) {
		result := &status.Stacks[slices.IndexFunc(status.Stacks, func(r api.StackResult) bool { return r.Stack == k.String() })]
		result.Status, result.Error, result.Hint = api.StackRefused, refusal.Error(), problem.Hint(refusal)
	}
	if last.Kind == api.RolloutDestroy {
		status.AbandonedBy, _ = d.findOrdinaryPlan(cfg, last, keys)
	}
	return status
}

// describeReplacement returns a stack's result in the last rollout, updated with the change counts of the newer saved
// plan that has replaced the rollout's plan.
func describeReplacement(last *api.Rollout, result api.StackResult, saved api.Warrant) api.StackResult {
	result.Summary, result.At = &saved.Summary, saved.Created
	result.OutputChanges = 0 // a warrant does not count changes to outputs
	result.Causes = nil
	if err := rollout.CheckSaved(last, result, saved); err != nil {
		result.Status, result.Error, result.Hint = api.StackRefused, err.Error(), ""
	}
	return result
}
