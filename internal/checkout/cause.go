package checkout

import (
	"context"
	"slices"
	"sync"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/cause"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/runner"
)

// lazyChange caches the work tree's differences from its base, which all stacks of a command share.
type lazyChange struct {
	once   sync.Once
	change repo.Change
}

// addCauses gives a new plan the causes of its changes, and binds their evidence, so that later commands find the same
// causes. The work tree's differences from its base stand for the pull request.
func (j *Job) addCauses(ctx context.Context, planned *runner.Planned, o PlanOptions) {
	e := cause.Evidence{History: j.driver.Histories[j.Key]}
	e.History.UpstreamChanged = len(o.upstream) > 0 || o.verified != nil || o.deferred != nil
	if slices.ContainsFunc(planned.Plan.Changes, func(c plan.Change) bool { return c.HasCause() }) {
		l := &j.driver.change
		// Without Git or a base branch, the causes are unknown.
		l.once.Do(func() { l.change, _ = j.Config.ReadChange(ctx, j.freshness.Ref) })
		e.Reach = j.Stack.TraceEdits(j.Config.Root, l.change.Former, l.change.Files)
	}
	planned.Binding.Causes = e.Encode()
	planned.Plan.Flags.Causes = cause.Find(planned.Plan, e)
}
