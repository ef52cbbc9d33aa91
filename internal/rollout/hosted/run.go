package hosted

import (
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/run"
)

// This file follows the run of a stack, from its start to its end.

// StartPlan assigns a new run to a stack, and clears the results of the stack's previous run.
func (r *Rollout) StartPlan(m *Member, id, url string, started time.Time) {
	next := CurrentRun{PlanStarted: started, PlannedAt: r.Applies, Replanned: r.IsReplan(m), WasDeferred: m.Is(api.StackDeferred), Narrowed: m.Narrow}
	if !next.WasDeferred {
		next.Reviewed = m.Run
	}
	m.CurrentRun = next
	m.RolloutStack = showNewRun(m.RolloutStack, id, url)
	m.Plans++
}

// showNewRun returns the public part of a stack with a new run. The API has released that part as one struct, so it
// cannot be grouped by lifetime. Instead, a test requires a decision for each of its fields.
func showNewRun(s v1.RolloutStack, id, url string) v1.RolloutStack {
	s.Run = id
	s.RunURL = url
	s.Status = v1.StackPlanning
	s.Error = ""
	s.SkipReason = ""
	s.Kept = nil
	s.Diagnostics = nil
	s.DiagnosticsOmitted = 0
	s.Apply = nil
	s.Cost = nil
	s.Sections = nil
	return s
}

// ObservePause notes that the stack's run cannot start while the server's runs are paused.
func (m *Member) ObservePause() { m.Error = "" }

// FailToStart fails a stack whose run could not be created.
func (m *Member) FailToStart(reason string) {
	m.fail(reason)
	m.Run = ""
}

// ObserveLostRun fails a stack whose run no longer exists.
func (m *Member) ObserveLostRun() { m.fail("the stack was deleted on the server") }

func (m *Member) fail(reason string) {
	m.Status = api.StackFailed
	m.Error = reason
}

// ObserveRelease notes that the stack's run has been allowed to apply, so that the next pass reads it again.
func (m *Member) ObserveRelease() {
	m.Status = api.StackApplying
	m.Events = 0
}

// HasNewPlan reports whether the stack's run has finished a plan that the rollout has not read yet.
func (m *Member) HasNewPlan(x *run.Remote) bool {
	return m.Is(v1.StackPlanning) && x.Files[run.FileResults] != "" && !x.Expired
}

// ObserveBlockers records what keeps the stack's run from being applied at the time now, and which policies are
// overridden. Call it before [Rollout.Observe].
func (m *Member) ObserveBlockers(x *run.Remote, conditions run.Conditions, now time.Time) {
	if m.HasNewPlan(x) {
		m.PlanRead = now
	}
	m.RunBlockers = x.ReleaseBlockers(conditions, now)
	m.Overridden = x.OverriddenPolicies(conditions, now)
}

// SpendApprovals reports, once for each run, that the stack's apply has ended and may have made changes. The caller
// must then mark those changes as used in the approvals.
func (m *Member) SpendApprovals() bool {
	ended := m.Is(api.StackApplied) || m.PartlyApplied
	if !ended || m.Spent {
		return false
	}
	m.Spent = true
	return true
}

// Observe derives a stack's status from its run.
func (r *Rollout) Observe(m *Member, x *run.Remote) {
	// Soft policy failures can be overridden only in a plan that can be applied. So a preview with soft failures counts
	// as finished, and the plan that later replaces it will need the override. A linked stack gets no later plan that
	// could stop the merge, so it counts as denied.
	soft := x.Stage == run.StageDenied && x.PolicyStatus() == api.StandsSoftFailed
	reason, report := x.Published(m.SummaryOnly, ReportBytes(len(r.Members)))
	m.Events = len(x.Events)
	m.Error = reason
	m.NoChanges = !x.HasChanges && !x.MovesObjects()
	m.Incomplete = x.Request.IsPartial() || (x.Request.Destroy && !m.Destroys())
	m.Diagnostics = report.Diagnostics
	m.DiagnosticsOmitted = report.Omitted
	m.Apply = report.Apply
	m.Sections = report.Sections
	m.SkipReason = ""
	m.Granted = x.Granted != nil
	m.Canceled = x.Stage == run.StageCanceled
	m.OnlySoft = soft
	m.OnlyChecks = onlyChecksBlock(x.Composition)
	partial := x.PartialOperation()
	if m.PartlyApplied = partial != nil; m.Operation != nil {
		m.Partial = partial
	}
	if x.IsSkipped() {
		m.SkipReason = run.SkipReason
	}
	onlyRenamed := x.UpdatesState && m.MovedFrom != "" && len(x.Request.Moves) == 0
	switch {
	// The plan only updates the state for the stack's rename. It needs no apply, because the stack's next plan has the
	// same state update.
	case x.Stage.Reviewable() && onlyRenamed:
		m.Status = api.StackUnchanged
		m.RunBlockers = nil
	case x.Stage.Reviewable():
		m.Status = api.StackPlanned
	case x.Stage.In(run.StageApplyQueued, run.StageApplying):
		m.Status = api.StackApplying
	case x.Stage == run.StageUncertain:
		m.Status = v1.StackUncertain
	case x.Stage == run.StageApplied:
		if m.Status != api.StackApplied {
			r.Applies++
			m.Status = api.StackApplied
			m.AppliedAt = r.Applies
		}
	case !x.Stage.Final():
		m.Status = v1.StackPlanning
	case x.Stage == run.StageFinished || (soft && !m.Linked):
		m.Status = r.finishedStatus(m, x)
	case x.Stage == run.StageDenied:
		m.Status = api.StackRefused
		m.Unevaluated = x.PolicyStatus() == api.StandsErrored
	case x.Stage == run.StageDiscarded && r.Stale && x.Abandoned != "":
		m.Status = api.StackSkipped
		m.Error = "its apply was withdrawn"
	case x.Stage == run.StageDiscarded && m.LockedBy != 0:
		// The run was discarded because the holder of the stack's lock changed the state. That is no failure: the stack
		// is planned again when the lock is released.
		m.Status = api.StackPlanned
		m.Error = ""
	case x.Rollout.Deferred:
		m.Status = api.StackDeferred
		m.Error = ""
	case r.mayDefer(m, x):
		m.Status = v1.StackPlanning
		m.Undecided = true
	case x.Error == "":
		m.Status = api.StackFailed
		m.Error = "the run was " + string(x.Stage)
	default:
		m.Status = api.StackFailed
	}
	m.observeCancel(x)
	m.observeMoves(x)
}

func (r *Rollout) finishedStatus(m *Member, x *run.Remote) api.StackStatus {
	needsApply := x.HasChanges || x.ChecksNeedOverride() || x.MovesObjects()
	switch {
	case r.Kind == v1.RolloutDrift && x.FoundDrift() && (!m.isHeld() || len(m.Changes) > 0):
		return api.StackDrifted
	case r.Kind == v1.RolloutDrift || !needsApply:
		return api.StackUnchanged
	case r.Appliable() && !m.Linked:
		return api.StackConditional
	}
	return api.StackPlanned
}
