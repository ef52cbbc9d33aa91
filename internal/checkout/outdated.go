package checkout

import (
	"context"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/stack"
)

// affectsDependents reports whether a plan changes a resource or an output.
func affectsDependents(p *plan.Plan, summary api.Summary) bool {
	return summary.BlastRadius > 0 || slices.ContainsFunc(p.Outputs, func(o plan.Output) bool { return o.Action != plan.NoOp })
}

// markDependents records which stacks the job's apply has left out of date. The argument before is the stack's
// result from before the apply.
func (j *Job) markDependents(g stack.Graph, before api.StackResult) error {
	if !j.appliedChanges {
		return nil
	}
	reopened := !rollout.Unfinished(before)
	return j.record.update(func(all *api.Rollout) { rollout.MarkOutdated(g, all, j.Key, reopened) })
}

// markDependentsAlone is [Job.markDependents] for a single-stack apply. It scans the repository only if a
// stack of a later wave has already finished.
func (j *Job) markDependentsAlone(ctx context.Context, before api.StackResult) error {
	finishedLater := func(s api.StackResult) bool { return s.Wave > before.Wave && !rollout.Unfinished(s) }
	if !j.appliedChanges || !slices.ContainsFunc(j.record.state.Stacks, finishedLater) {
		return nil
	}
	repository, err := repo.Load(context.WithoutCancel(ctx), j.Config)
	if err != nil {
		j.warn("its dependents may be out of date, and cannot be listed: " + err.Error())
		return nil
	}
	return j.markDependents(repository.Graph, before)
}
