package flow

import (
	"cmp"
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Comparison asks the caller to find out whether a stack's new plan has changes that an earlier plan did not show.
type Comparison struct {
	Run    string // the ID of the run that made the earlier plan; "" if the stack had no earlier plan
	Edited bool   // the two plans are of different commits, so every difference is reported, not only additional changes
}

// SelectComparison returns the earlier plan with which the caller must compare a stack's new plan, or nil if no
// comparison is needed. approved is the rollout that was last approved, and is empty if there is none.
func (st *State) SelectComparison(m *hosted.Member, x *run.Remote, approved *hosted.Rollout) *Comparison {
	switch {
	case m.Linked: // an approval on the forge never covers the apply of a linked stack
		return nil
	// The stack is already applied, and this plan only forgets the objects that have moved to other stacks.
	case m.AppliedAt > 0 && !x.HasChanges:
		return nil
	case m.FollowsApply() && (x.HasChanges || x.MovesObjects()):
		return &Comparison{Run: m.Reviewed}
	case m.FollowsApply():
		return nil
	}

	m.ForgetApprovalNotes()
	if st.Approved == "" || st.Approved == st.Rollout.ID {
		return nil
	}
	was := cmp.Or(approved.Member(m.Key), approved.DestroyPreview.Members.Find(m.Key), &hosted.Member{})
	if x.HasChanges || x.MovesObjects() {
		// After the merge, it only matters whether the new plan stays within the approved plan, even if the commits differ.
		return &Comparison{Run: was.Run, Edited: st.isEditedSince(approved, m) && st.PullRequest.Open}
	}
	sameUpdate := x.UpdatesState && was.Summary != nil && *was.Summary == (api.Summary{})
	if was.HasUnappliedChanges() && !sameUpdate {
		m.ObserveVanishedChanges()
	}
	return nil
}

func (st *State) isEditedSince(approved *hosted.Rollout, m *hosted.Member) bool {
	return approved.ID != "" && !slices.Contains(st.Reviews.listHeads(st.PullRequest.Head, m.Key), approved.Head)
}

// ObserveComparison takes the result of a [Comparison]. reason says how the new plan exceeds the earlier
// plan, and is "" if it does not. During an apply, a plan that exceeds its preview stops the apply.
func (st *State) ObserveComparison(m *hosted.Member, approved *hosted.Rollout, reason string, changes v1.ChangeList) {
	if m.FollowsApply() {
		m.ObserveDifference(reason, changes)
		if reason != "" {
			st.Reviews.noteDivergence()
			st.haltApply([]problem.Notice{unreviewedPlan(m)})
		}
		return
	}

	m.ObserveChangesSinceApproval(reason, changes)
	if st.isEditedSince(approved, m) {
		m.ObserveEditsSince(approved)
	}
}

// unreviewedPlan explains why a stack's new plan stops the apply.
func unreviewedPlan(m *hosted.Member) problem.Notice {
	if m.WasDeferred {
		return problem.Notice{What: hosted.LayerPlan, Stacks: []string{m.Key},
			Message: "the deferred stack " + m.Key + " now has a plan", Hint: "review it; earlier approvals do not cover it"}
	}
	return problem.Notice{What: hosted.LayerPlan, Stacks: []string{m.Key},
		Message: "the plan of " + m.Key + " exceeds its preview", Hint: "review the difference; earlier approvals do not cover it"}
}
