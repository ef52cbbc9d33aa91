package notify

import (
	"cmp"

	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// reportBytes limits the errors and resources in a notification.
const reportBytes = 4 << 10

// transitions maps the actions that notify to their trigger and Terraform Cloud status.
var transitions = map[run.Stage]Event{
	"created":              {Trigger: RunCreated, Status: "pending"},
	run.StagePlanning:      {Trigger: RunPlanning, Status: "planning"},
	run.StageNeedsOverride: {Trigger: RunNeedsAttention, Status: "policy_override"},
	run.StageNeedsApproval: {Trigger: RunNeedsAttention, Status: "planned"},
	run.StageApplying:      {Trigger: RunApplying, Status: "applying"},
	run.StageApplied:       {Trigger: RunCompleted, Status: "applied"},
	run.StageFinished:      {Trigger: RunCompleted, Status: "planned_and_finished"},
	run.StageDiscarded:     {Trigger: RunErrored, Status: "discarded"},
	run.StageUncertain:     {Trigger: RunErrored, Status: "errored"},
	run.StageDenied:        {Trigger: RunErrored, Status: "errored"},
	run.StageFailed:        {Trigger: RunErrored, Status: "errored"},
	run.StageCanceled:      {Trigger: RunErrored, Status: "canceled"},
}

// FromRun returns the notification for an entry of a run's history, if it has one.
// A drift run notifies only of drift or failure, and a speculative plan never does. A plan that is
// saved to a file asks for attention only once its creator applies it.
func FromRun(r *run.Remote, entry run.Event) (Event, bool) {
	stage := run.Stage(entry.Action)
	e, ok := transitions[stage]
	switch {
	case !r.IsRequested() && stage.In(run.StageNeedsOverride, run.StageNeedsApproval, run.StageDiscarded):
		ok = false
	case r.IsSavedByCLI() && entry.Action == "approved" && entry.By.ID == r.Creator.ID && r.Stage.Reviewable():
		e, ok = transitions[r.Stage], true
	case r.Request.Source != run.FromDrift:
		ok = ok && !r.Request.PlanOnly
	case stage == run.StageFailed:
		e.Trigger = AssessmentFailed
	default:
		e.Trigger, ok = Drifted, stage.In(run.StageFinished, run.StageDenied) && r.FoundDrift()
	}
	e.Run, e.Message, e.ResourcesDrifted = r.ID, cmp.Or(r.Request.Message, r.Title()), r.Drifted
	e.Created, e.CreatedBy, e.Updated, e.UpdatedBy = r.Time("created"), r.Creator.Name, entry.At, entry.By.Name
	if stage.In(run.StageFailed, run.StageUncertain) {
		reason, report := r.Published(r.Rollout != nil && !r.Rollout.ShowValues, reportBytes)
		report = diagnostic.Report{Diagnostics: report.Errors(), Omitted: report.Omitted, Apply: report.Apply}
		if report.Apply != nil { // report.Apply is a copy, so its outputs can be dropped; notifications do not need them
			report.Apply.Outputs, report.Apply.OutputsOmitted = nil, 0
		}
		e.Error, e.Report = reason, report
	}
	return e, ok
}
