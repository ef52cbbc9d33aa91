package checkout

import (
	"context"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A HoldFunc returns the reason against applying a planned stack that has the given state, or nil.
type HoldFunc func(stack.Key, api.StackResult, stack.State) error

// applyHolds refuses the plans that [Rollout.Hold] objects to, and then every plan that cannot be applied
// without an unsuccessful stack. The stacks that still have a good status can be applied together.
func (r *Rollout) applyHolds(ctx context.Context, keys []stack.Key, results []api.StackResult, observed map[stack.Key]stack.Observed) error {
	byKey := map[string]*api.StackResult{}
	for i := range results {
		byKey[results[i].Stack] = &results[i]
	}
	refuse := func(key string, err error) {
		if err != nil {
			*byKey[key] = r.Driver.concludeStack(*byKey[key], err)
		}
	}
	for _, k := range keys {
		if result := byKey[k.String()]; result.Status.Good() {
			refuse(k.String(), r.Hold(k, *result, observed[k].State))
		}
	}

	last := r.record.state
	last.Stacks = results
	for changed := rollout.Exit(results) != 0 || len(last.FormerDependencies) > 0; changed; {
		ready := r.blockSuccessors(keys, byKey)
		s := r.surveyPlans(ctx, last, ready, settings.Plan)
		violations, err := s.check(ctx)
		if err != nil {
			return err
		}
		errs := s.explainByStack(violations)
		for _, source := range results {
			if source.Status.Good() {
				continue
			}
			for _, destination := range source.MayMoveTo {
				errs[destination] = problem.New(api.Refused, "it would create resources again that %s still has", source.Stack).
					WithRefusal(rollout.UndeclaredMove).
					WithHint("merge the entry that the warning gives, or follow the hint of %s", source.Stack)
			}
		}
		changed = slices.ContainsFunc(ready, func(k stack.Key) bool { return errs[k.String()] != nil })
		for _, k := range ready {
			refuse(k.String(), errs[k.String()])
		}
	}
	return nil
}

// blockSuccessors blocks the stacks that must wait for an unsuccessful stack. It returns the stacks that can still be applied.
func (r *Rollout) blockSuccessors(keys []stack.Key, results map[string]*api.StackResult) (ready []stack.Key) {
	order := rollout.NewOrder(r.Repository.Graph, api.RolloutApply)
	order.HasChanges = func(k stack.Key) bool { return results[k.String()] != nil && rollout.Unfinished(*results[k.String()]) }
	isHeld := func(k stack.Key) bool { return results[k.String()] != nil && !results[k.String()].Status.Good() }
	for _, k := range slices.Concat(stack.Waves(r.Repository.Graph.Ordered(), keys)...) {
		result := results[k.String()]
		if first, waits := order.FindAwaited(k, isHeld); waits && result.Status.Good() {
			result.Status, result.Via = api.StackBlocked, first.String()
		}
		if result.Status.Good() && rollout.Unfinished(*result) {
			ready = append(ready, k)
		}
	}
	return ready
}
