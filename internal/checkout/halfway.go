package checkout

import (
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// checkCompletable implements [ApplyOptions.RefuseHalfway]. A stack that cannot be applied causes a refusal only if one
// of its dependencies has a plan left to apply (docs/reference/mcp.md#rollouts).
func (r *Rollout) checkCompletable(keys []stack.Key, o ApplyOptions, start applyStart) error {
	if !o.RefuseHalfway {
		return nil
	}
	wouldApply := func(k stack.Key) bool {
		_, saved := start.warrants[k]
		return saved && r.Unfinished(k) && r.findObstacle(k, start) == ""
	}
	for _, k := range keys {
		obstacle := r.findObstacle(k, start)
		if obstacle == "" {
			continue
		}
		dependencies := r.Repository.Graph.Dependencies(k)
		if i := slices.IndexFunc(dependencies, wouldApply); i >= 0 {
			return problem.New(api.Refused, "the rollout would stop halfway, after %s, because %s %s; nothing was applied", dependencies[i], k, obstacle).
				WithRefusal("halfway").
				WithHint("resolve that, and apply again; or plan the rollout again without %s", k)
		}
	}
	return nil
}

// findObstacle says why a stack's apply is certain to be refused, or returns "".
func (r *Rollout) findObstacle(k stack.Key, start applyStart) string {
	last := r.record.findResult(k)
	w, saved := start.warrants[k]
	isPlannedLater := last.Deferred != nil || len(last.Upstream) > 0
	switch {
	case last.Status.Good() || isPlannedLater:
		return ""
	case !saved && rollout.WasDenied(last):
		return "was denied by a policy, and has no plan"
	case !saved:
		return "has no plan"
	case last.NeedsOverride && w.Run == last.Run && !r.hasOverrides(k):
		return "needs a person to run assize override"
	}
	return ""
}

func (r *Rollout) hasOverrides(k stack.Key) bool {
	j, err := r.Driver.Open(r.Repository.Config, k, settings.Apply)
	return err == nil && disk.Exists(j.Stack.Plans.OverrideFile(""))
}
