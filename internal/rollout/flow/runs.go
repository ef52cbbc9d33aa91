package flow

import (
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
)

// SelectChangedRuns returns the stacks whose runs have changed since the last pass, so that the caller must read those
// runs again. It fails a stack whose run has disappeared.
func (st *State) SelectChangedRuns(runs []hosted.RunProgress) (changed []*hosted.Member) {
	r := st.Rollout
	events := map[string]int{}
	for _, x := range runs {
		events[x.ID] = x.Events
	}
	if st.mayApply() {
		st.checkBasis()
	}

	for _, m := range r.Members {
		// Some runs must be read again even without a new event: an override can expire, and the
		// stack's settings can come to forbid a destroy.
		mayExpire := len(m.RunBlockers) > 0 || (m.Is(api.StackPlanned) && len(m.Overridden) > 0)
		switch n := events[m.Run]; {
		case m.Run == "" || (r.Stale && !m.Is(api.StackApplying)):
		case n == 0:
			m.ObserveLostRun()
		case n != m.Events, st.Hinted && mayExpire, m.Is(api.StackPlanned) && m.Destroys():
			changed = append(changed, m)
		}
	}
	return changed
}

// ObserveRun updates a stack's status, blockers and overrides from its run.
func (st *State) ObserveRun(m *hosted.Member, x *run.Remote, conditions run.Conditions) {
	if m.HasNewPlan(x) {
		st.newPlans = append(st.newPlans, m.Key)
	}
	m.ObserveBlockers(x, conditions, st.Now)
	m.ObserveFindings(labelOverridden(m))
	if len(x.Overrides) > 0 {
		st.Requests.noteOverride(m.Key, x.ID)
	}
	st.Rollout.Observe(m, x)
	st.Rollout.PassHolds(m)
	st.spendApprovals(m)
	if m.FailedInApply() || m.Canceled || m.Is(v1.StackUncertain) {
		st.Gate.holdRule(st.Rollout.Head)
	}
	if m.FailedInApply() || m.Is(v1.StackUncertain) {
		st.Gate.noteFailedApply(st.Rollout)
	}
}

// labelOverridden returns a stack's findings with the labels that its present overrides call for.
func labelOverridden(m *hosted.Member) hosted.Findings {
	s := v1.RolloutStack{Findings: slices.Clone(m.Findings), FindingLayout: slices.Clone(m.FindingLayout)}
	report.MarkOverridden(&s, m.Overridden)
	return hosted.Findings{Lines: s.Findings, Layout: s.FindingLayout, Omitted: m.FindingsOmitted}
}

// SettleRuns updates the rollout after the pass has read its runs, locks and named checks.
// It stops an apply that can no longer go on, and outdates the plans that no longer hold.
func (st *State) SettleRuns() {
	r := st.Rollout
	if r.Selected != nil && !r.Stale {
		if slices.ContainsFunc(r.Members.Needed(r.Selected), func(m *hosted.Member) bool { return m.HasPlan() && st.isRelinked(m) }) {
			outdate(st.Rollout, baseChanged)
		}
		r.HoldAfterFailures()
		st.haltApply(r.StackRefusals())
	}
	st.noteUndoneApplies()
	r.NextPlans() // called for its side effect: it marks the blocked and deferred stacks, which then count as planned
	r.Settle()

	if r.Selected != nil {
		return
	}
	if st.hasFinishedPlanning() {
		r.RetractEmptiedStates()
		r.NoteCutovers()
	}
	if st.PullRequest.Open || st.MergeApply {
		// Check whether the plans are still current. If another pull request released a lock during this apply, the
		// plans become outdated only now.
		st.checkBasis()
	}
	if st.TakeoverAllowed {
		outdate(st.Rollout, takenOver)
	}
}

// hasFinishedPlanning reports whether this pass has read the last outstanding plan of a rollout that is not applying.
func (st *State) hasFinishedPlanning() bool {
	r := st.Rollout
	return r.Selected == nil && len(st.newPlans) > 0 && !r.Busy()
}

// SelectMoveCandidates returns the stacks whose plans the caller must search for resources that seem to have moved
// between stacks without a declared move. It returns them only in the pass that finishes planning.
func (st *State) SelectMoveCandidates() hosted.Members {
	if !st.hasFinishedPlanning() {
		return nil
	}
	return st.Rollout.ListMoveCandidates()
}

// SelectApplies returns the stacks of the apply in progress that must now be planned again, or applied.
func (st *State) SelectApplies() (replan, apply []*hosted.Member) {
	st.releaseSecrets()
	if st.Rollout.Selected != nil {
		st.haltApply(st.Rollout.StackRefusals())
	}
	return st.Rollout.NextApplies()
}

// ReleaseRun allows a planned run to apply. It first stores in the run who approved it, and what it applies without a merge.
func (st *State) ReleaseRun(x *run.Remote, by run.Actor, conditions run.Conditions) {
	if x.Stage.Reviewable() {
		st.recordReview(x.Rollout)
		st.recordUnmerged(x)
	}
	x.Release(by, conditions)
}

// A Stop tells the caller to end a run that the rollout no longer needs. With KeepPlan, the caller only withdraws the
// run's queued apply, because the rollout's apply was stopped, or now holds the stack.
type Stop struct {
	hosted.RunProgress
	KeepPlan bool

	// The login of the user who has cancelled the run. Such a run is stopped with [InterruptRun], even if it is
	// applying.
	CancelledBy string
}

// SelectStops returns the runs to end because the rollout no longer needs them, and the runs
// whose queued apply must be taken back. A run that is already applying is stopped only if a user has cancelled it.
func (st *State) SelectStops(runs []hosted.RunProgress) (stops []Stop) {
	r := st.Rollout
	current := map[string]bool{}
	selected := map[string]bool{}
	cancelledBy := map[string]string{}
	for _, m := range slices.Concat(r.Members, r.DestroyPreview.Members) {
		current[m.Run] = !r.Stale
		selected[m.Run] = slices.Contains(r.Selected, m.Key)
		current[m.BasePlan.Run] = !r.Stale
		cancelledBy[m.Run] = m.CancelledBy
	}
	for _, id := range slices.Concat(r.Reserved, r.ListOffered()) {
		current[id] = true
	}
	for _, x := range runs {
		applying := x.Stage == run.StageApplying
		switch {
		case x.Stage.Final() || x.Stage == run.StageUncertain:
		case cancelledBy[x.ID] != "" && (applying || current[x.ID]):
			stops = append(stops, Stop{RunProgress: x, CancelledBy: cancelledBy[x.ID]})
		case applying:
		case !current[x.ID] || (x.Released && !selected[x.ID]):
			stops = append(stops, Stop{RunProgress: x, KeepPlan: current[x.ID]})
		}
	}
	return stops
}
