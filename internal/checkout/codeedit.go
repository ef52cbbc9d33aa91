package checkout

import (
	"context"
	"slices"
	"sync"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/codeedit"
	"github.com/assize-iac/assize/internal/plan/mark"
	"github.com/assize-iac/assize/internal/rollout"
)

// lazyFormerCode caches the source files as they were before the change. The stacks of a command that were
// last applied at the same commit share one read from Git.
type lazyFormerCode struct {
	mu     sync.Mutex
	byBase map[formerBase]codeedit.Former
}

// A formerBase holds the arguments of [repo.Config.ReadFormerCode].
type formerBase struct{ ref, applied string }

func (l *lazyFormerCode) get(ctx context.Context, j *Job) codeedit.Former {
	base := formerBase{ref: j.freshness.Ref, applied: j.findAppliedCommit()}
	l.mu.Lock()
	defer l.mu.Unlock()
	former, known := l.byBase[base]
	if known {
		return former
	}
	if l.byBase == nil {
		l.byBase = map[formerBase]codeedit.Former{}
	}
	// Ignore the error: a plan must also work without Git or a base branch.
	former, _ = j.Config.ReadFormerCode(ctx, base.ref, base.applied)
	l.byBase[base] = former
	return former
}

func (j *Job) readFormerCode() (root string, files codeedit.Former) {
	return j.Config.Root, j.driver.formerCode.get(context.Background(), j)
}

// findAppliedCommit returns the commit of the stack's last complete apply in this checkout, or "".
func (j *Job) findAppliedCommit() string {
	entries, _ := j.Stack.Entries() // ignore a damaged audit log here; assize audit verify reports it
	for _, e := range slices.Backward(entries) {
		if e.Action == "apply" && e.Outcome == "done" {
			return e.Detail["commit"]
		}
	}
	return ""
}

// DiffSavedCode is [Job.diffHiddenCode] for a plan from [Job.SavedPlan]. If the stack has work left in the
// last rollout, the code is compared with that rollout's base branch.
func (j *Job) DiffSavedCode(ctx context.Context, p *plan.Plan) []codeedit.Diff {
	if last, _ := LastRollout(j.Config); rollout.Unfinished(rollout.Find(&last, j.Key)) {
		j.freshness.Ref = last.BaseRef
	}
	return j.diffHiddenCode(ctx, p)
}

// diffHiddenCode returns the edits to the source code that a plan hides, because the edited documents are "known after apply".
func (j *Job) diffHiddenCode(ctx context.Context, p *plan.Plan) []codeedit.Diff {
	if !slices.ContainsFunc(p.Changes, func(c plan.Change) bool { return mark.Any(c.AfterUnknown) }) {
		return nil
	}
	former := j.driver.formerCode.get(ctx, j)
	diffs, err := j.Stack.DiffHiddenCode(j.Config.Root, former, func() (*plan.Plan, error) { return p, nil })
	if err != nil {
		j.warn("the edits behind unknown values are not shown: " + err.Error())
	}
	return diffs
}
