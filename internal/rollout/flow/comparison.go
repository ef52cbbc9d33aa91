package flow

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/rollout/remote"
	"github.com/assize-iac/assize/internal/run"
)

// hasUnappliedChanges reports whether an approval of m covered changes that are still to be made.
func hasUnappliedChanges(m *remote.Member) bool {
	return m.Summary != nil && !m.Linked && !m.Is(api.StackUnchanged, api.StackApplied)
}

// ListDropped returns the keys of the stacks whose approved changes r lacks altogether.
func ListDropped(approved, r *remote.Rollout) (keys []string) {
	for _, m := range approved.Members {
		if r.Member(m.Key) == nil && hasUnappliedChanges(m) {
			keys = append(keys, m.Key)
		}
	}
	return keys
}

// A Comparison asks the driver how a stack's new plan exceeds an earlier one.
type Comparison struct {
	Run    string // of the earlier plan; "" if there is none
	Edited bool   // the plans are of different commits, so any difference counts
}

// SelectComparison returns the comparison that a new plan needs, or nil. approved is the
// rollout that [Approvals] names, and empty if there is none.
func (st *State) SelectComparison(m *remote.Member, x *run.Remote, approved *remote.Rollout) *Comparison {
	switch {
	case m.Linked: // no approval on the forge covers its apply
		return nil
	case m.AppliedAt > 0 && !x.HasChanges: // the plan only forgets the objects that have moved to other stacks
		return nil
	case m.FollowsApply() && (x.HasChanges || x.MovesObjects()):
		return &Comparison{Run: m.Reviewed}
	case m.FollowsApply():
		return nil
	}

	m.SinceApproval = ""
	m.ApprovalNote = ""
	if st.Approved == "" || st.Approved == st.Rollout.ID {
		return nil
	}
	was := cmp.Or(approved.Member(m.Key), &remote.Member{})
	if x.HasChanges || x.MovesObjects() {
		// After the merge, the question is only whether the plan stays within the approved one.
		return &Comparison{Run: was.Run, Edited: st.isEditedSince(approved, m) && st.PullRequest.Open}
	}
	sameUpdate := x.UpdatesState && was.Summary != nil && *was.Summary == (api.Summary{})
	if hasUnappliedChanges(was) && !sameUpdate {
		m.ApprovalNote = "The plan has no changes now: the approved ones will not be applied."
	}
	return nil
}

func (st *State) isEditedSince(approved *remote.Rollout, m *remote.Member) bool {
	return approved.ID != "" && !slices.Contains(st.Reviews.listHeads(st.PullRequest.Head, m.Key), approved.Head)
}

// ObserveComparison takes the result of a [Comparison]. reason is "" if the plan stays within the earlier one.
func (st *State) ObserveComparison(m *remote.Member, approved *remote.Rollout, reason string, changes v1.ChangeList) {
	if m.FollowsApply() {
		if m.Difference, m.Review.Difference = reason, changes; reason != "" {
			st.Reviews.noteDivergence()
			st.haltApply([]problem.Notice{unreviewedPlan(m)})
		}
		return
	}

	m.SinceApproval = reason
	m.Review.SinceApproval = changes
	if !st.isEditedSince(approved, m) {
		return
	}
	if approved.Member(m.Key) != nil {
		m.ApprovalNote = fmt.Sprintf("Plans do not show edits to provider settings, to provisioners or to values that are known only after the apply. "+
			"For those, read the commits since %.8s.", approved.Head)
	}
	if m.SinceApproval == "" {
		m.ApprovalNote = "The plan reads the same as the approved one. " + m.ApprovalNote
	}
}

// unreviewedPlan explains why a stack's new plan stops the apply.
func unreviewedPlan(m *remote.Member) problem.Notice {
	if m.WasDeferred {
		return problem.Notice{What: remote.LayerPlan, Stacks: []string{m.Key},
			Message: "the deferred stack " + m.Key + " now has a plan", Hint: "review it; earlier approvals do not cover it"}
	}
	return problem.Notice{What: remote.LayerPlan, Stacks: []string{m.Key},
		Message: "the plan of " + m.Key + " exceeds its preview", Hint: "review the difference; earlier approvals do not cover it"}
}
