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

// An earlierPlan is a saved plan that a new plan replaces. A nil earlierPlan means that no plan was saved.
type earlierPlan struct {
	warrant   api.Warrant
	backup    *planstore.Backup
	overrides []api.Override
	plan      *plan.Plan // set only if there are overrides; nil if the plan cannot be read
}

// holdPlan backs up the plan saved in file and its overrides, before a new plan removes them. The caller closes the result.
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
	var noSecrets input.Canaries // no secrets to search for here, because the apply checks the overrides for secrets
	if e.overrides, _ = j.readOverrides(ApplyOptions{File: file}, noSecrets); len(e.overrides) > 0 {
		e.plan = j.Stack.Plans.CachedPlan(saved.Taken, r.Warrant.Binding)
	}
	return e
}

// holdPlans is [Job.holdPlan] for the stacks of a new rollout.
func (r *Rollout) holdPlans(keys []stack.Key) (held map[stack.Key]*earlierPlan, release func()) {
	held = map[stack.Key]*earlierPlan{}
	for _, k := range keys {
		if !hasPlanFile(r.Repository.Config, k) {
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

// restoreAfterLock restores the earlier saved plan if the new plan failed on a held state lock. The earlier
// plan must have been made for the same request, or an apply would mistake it for the plan that the user asked
// for. A destroy plan is never restored, because its rollout guards the order of its apply.
func (j *Job) restoreAfterLock(o PlanOptions, failure error) (restored bool, _ error) {
	e := o.earlier
	if failure == nil || e == nil || !j.Stack.LockWasHeld() || rollout.Destroys(e.warrant) || !j.Stack.Repeats(e.warrant.Binding, o.Flags) || !e.backup.Restore() {
		return false, failure
	}
	return true, problem.New(problem.Code(failure), "%w", failure).
		WithHint("the plan of %s is kept; once the lock is released, plan again or apply this stack by name", e.warrant.Created)
}

// inheritOverrides carries the earlier plan's overrides over to the new plan, if they cover all its soft
// failures. It reports whether it did, in which case the new plan needs no further override.
func (j *Job) inheritOverrides(ctx context.Context, r PlanResult, verdicts []api.Verdict, o PlanOptions) bool {
	e := o.earlier
	if e == nil || len(e.overrides) == 0 {
		return false
	}
	if j.Stack.Work.EncryptsState() { // the plans of a stack with encrypted state are not cached
		e.plan = j.Stack.RenderBackup(ctx, e.backup, e.warrant.Binding)
	}
	if e.plan == nil || r.Status == run.Conditional || !run.HasSameChanges(e.plan, r.Plan) {
		return false
	}
	doc, err := gate.CarryOverrides(e.overrides, e.warrant, r.Warrant, verdicts, j.driver.Now())
	if err != nil || len(doc.Overrides) < len(r.SoftFailures()) {
		// Carry all overrides or none, because assize override cannot add to an existing file.
		return false
	}
	data, err := gate.EncodeOverrides(doc)
	if err != nil || j.Stack.Plans.SaveOverride(j.OverrideFile(o.File), data) != nil {
		return false
	}

	j.warn("the changes and findings are the same, so the override still holds until " + doc.Overrides[0].Expires)
	return true
}
