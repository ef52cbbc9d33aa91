package checkout

import (
	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/codeedit"
	"github.com/assize-iac/assize/internal/plan/compare"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner/cloudrun"
)

// An Event reports a job's progress. It is one of the types in this file.
type Event interface{ event() }

type (
	// Warning is a problem that does not stop the job.
	Warning string

	// Planned carries a new plan, before its verdicts.
	Planned struct {
		Plan      *plan.Plan
		CodeDiffs []codeedit.Diff
		Lineage   string // the lineage of the state that the plan was made from
	}

	// Evaluated carries the verdicts on a plan and the overrides that the gate accepted.
	Evaluated struct {
		Verdicts  []api.Verdict
		Overrides []api.Override
		Blocked   run.Phase // the phase that the verdicts ended, if any
	}

	// NotEvaluated reports an apply without any local policy.
	NotEvaluated struct {
		Reason   string
		CloudRun bool // a server made the plan, under its own policies
	}

	// Compared carries the difference between a reviewed plan and the new plan that was made during the apply.
	Compared struct{ Difference compare.Result }

	// Applying is emitted just before the tool's apply command starts.
	Applying struct{}

	// Waiting reports that a stack of a rollout waits on its server, as for an approval.
	Waiting cloudrun.Wait

	// Applied is emitted after a successful apply, before the post-apply hook.
	Applied struct {
		Warrant api.Warrant
		Result  api.Applied
	}
)

func (Warning) event()      {}
func (Planned) event()      {}
func (Evaluated) event()    {}
func (NotEvaluated) event() {}
func (Compared) event()     {}
func (Applying) event()     {}
func (Waiting) event()      {}
func (Applied) event()      {}
