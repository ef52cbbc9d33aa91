package checkout

import (
	"context"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy/input"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner/planstore"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// An earlierPlan is a saved plan that a new one replaces. Nil stands for none.
type earlierPlan struct {
	warrant   api.Warrant
	backup    *planstore.Backup
	overrides []api.Override
	plan      *plan.Plan // only with overrides; nil if it cannot be read
}

// holdPlan returns the plan in file before it is voided. The caller closes it.
func (j *Job) holdPlan(file string) *earlierPlan {
	saved, err := j.Stack.Take(file)
	if err != nil {
		return nil
	}
	defer saved.Close()
	r, err := resumeRun(saved)
	if err != nil {
		return nil
	}

	e := &earlierPlan{warrant: r.Warrant}
	if e.backup, err = j.Stack.Plans.BackUp(file); err != nil {
		return nil
	}
	var noSecrets input.Canaries // the apply checks them
	if e.overrides, _ = j.readOverrides(ApplyOptions{File: file}, noSecrets); len(e.overrides) > 0 {
		e.plan = j.Stack.Plans.CachedPlan(saved.Taken, r.Warrant.Binding)
	}
	return e
}

// holdPlans is [Job.holdPlan] for the stacks of a new rollout.
func (r *Rollout) holdPlans(keys []stack.Key) (held map[stack.Key]*earlierPlan, release func()) {
	held = map[stack.Key]*earlierPlan{}
	for _, k := range keys {
		if !hasPlanFile(r.Repository.Config.Root, k) {
			continue
		}
		if j, err := r.Driver.Open(r.Repository.Config, k, settings.Plan); err == nil {
			held[k] = j.holdPlan("")
		}
	}

	return held, func() {
		for _, e := range held {
			e.close()
		}
	}
}

func (e *earlierPlan) close() {
	if e != nil {
		e.backup.Close()
	}
}

// restoreAfterLock gives the earlier plan back if a held lock stopped the same request. An apply
// would otherwise take it for another one. A destroy is never restored, because its rollout guards its order.
func (j *Job) restoreAfterLock(o PlanOptions, failure error) (restored bool, _ error) {
	e := o.earlier
	if failure == nil || e == nil || !j.Stack.LockWasHeld() || rollout.Destroys(e.warrant) || !j.Stack.Repeats(e.warrant.Binding, o.Flags) || !e.backup.Restore() {
		return false, failure
	}
	return true, problem.New(problem.Code(failure), "%w", failure).
		WithHint("the plan of %s is kept; once the lock is released, plan again or apply this stack by name", e.warrant.Created)
}

// inheritOverrides saves the earlier plan's overrides that hold for the new one, and reports whether it needs no other.
func (j *Job) inheritOverrides(ctx context.Context, r PlanResult, verdicts []api.Verdict, o PlanOptions) bool {
	e := o.earlier
	if e == nil || len(e.overrides) == 0 {
		return false
	}
	if j.Stack.Work.EncryptsState() { // its plans are not cached
		e.plan = j.Stack.RenderBackup(ctx, e.backup, e.warrant.Binding)
	}
	if e.plan == nil || r.Status == run.Conditional || !run.HasSameChanges(e.plan, r.Plan) {
		return false
	}
	doc, err := gate.CarryOverrides(e.overrides, e.warrant, r.Warrant, verdicts, j.driver.Now())
	if err != nil || len(doc.Overrides) < len(r.SoftFailures()) { // assize override does not add to a file
		return false
	}
	data, err := gate.EncodeOverrides(doc)
	if err != nil || j.Stack.Plans.SaveOverride(j.OverrideFile(o.File), data) != nil {
		return false
	}

	j.warn("the changes and findings are the same, so the override still holds until " + doc.Overrides[0].Expires)
	return true
}
