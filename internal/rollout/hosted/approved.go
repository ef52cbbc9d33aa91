package hosted

import (
	"fmt"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
)

// This file shows reviewers what has changed since the last approval.

// HasUnappliedChanges reports whether a member of an approved rollout has planned changes that have not been applied yet.
func (m *Member) HasUnappliedChanges() bool {
	return m.Summary != nil && !m.Linked && !m.Is(api.StackUnchanged, api.StackApplied)
}

// CompareWithApproved lists in a new rollout the stacks that it lacks, although they have unapplied changes in the
// approved rollout.
func (r *Rollout) CompareWithApproved(approved *Rollout) {
	for _, m := range approved.Members {
		if r.Member(m.Key) == nil && m.HasUnappliedChanges() {
			r.Dropped = append(r.Dropped, m.Key)
		}
	}
}

// ForgetApprovalNotes drops what was said about an earlier plan's difference from the approved plan.
func (m *Member) ForgetApprovalNotes() {
	m.SinceApproval = ""
	m.ApprovalNote = ""
}

// ObserveVanishedChanges notes that the stack's plan has none of the approved changes.
func (m *Member) ObserveVanishedChanges() {
	m.ApprovalNote = "The plan has no changes now: the approved ones will not be applied."
}

// ObserveChangesSinceApproval records how the stack's plan differs from the approved plan. reason is "" if it does not.
func (m *Member) ObserveChangesSinceApproval(reason string, changes v1.ChangeList) {
	m.SinceApproval = reason
	m.Review.SinceApproval = changes
}

// ObserveEditsSince notes what a comparison of plans leaves open, because the stack's code has been edited since the
// approved rollout.
func (m *Member) ObserveEditsSince(approved *Rollout) {
	if approved.Member(m.Key) != nil {
		m.ApprovalNote = fmt.Sprintf("Plans do not show edits to provider settings, to provisioners or to values that are known only after the apply. "+
			"For those, read the commits since %.8s.", approved.Head)
	}
	if m.SinceApproval == "" {
		m.ApprovalNote = "The plan reads the same as the approved one. " + m.ApprovalNote
	}
}

// ObserveApproval notes that the rollout's own plans are now the approved ones, so that nothing has changed since.
func (r *Rollout) ObserveApproval() {
	r.Dropped = nil
	for _, m := range r.Members {
		m.ForgetApprovalNotes()
		if m.Review != nil {
			m.Review.SinceApproval = v1.ChangeList{}
		}
	}
}
