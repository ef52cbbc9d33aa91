package hosted

import (
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/support/problem"
)

// An OpenApply is an apply whose end has not been reported on a pull request yet. Unlike
// [Rollout.Selected], it remains while the last runs of a stopped apply finish.
type OpenApply struct {
	ID            string   `json:"id"` // identifies the closing comment
	Selected      []string `json:"selected"`
	AppliesBefore int      `json:"applies_before,omitempty"` // Rollout.Applies when the apply started

	Login        string `json:"login,omitempty"`         // the requester on the forge; "" for a user of the server
	Rule         string `json:"rule,omitempty"`          // the ID of the approval rule that has started the apply
	PullRequests []int  `json:"pull_requests,omitempty"` // for a branch's apply, the merged pull requests that get the closing comment

	Stops []problem.Notice `json:"stops,omitempty"` // why the apply was stopped before its last stack
}

// HasApplied reports whether the apply has completed a run of the stack.
func (a *OpenApply) HasApplied(m *Member) bool { return m.AppliedAt > a.AppliesBefore }

// HasEndedApply reports whether the rollout has an open apply with nothing left to wait for. The plans that the apply has
// started count as a part of it, because their results decide the next step, unless something outside holds them up.
func (r *Rollout) HasEndedApply() bool {
	if r.OpenApply == nil || r.Selected != nil || len(r.Keys(api.StackApplying)) > 0 {
		return false
	}
	replans := slices.ContainsFunc(r.Members, func(m *Member) bool { return m.Is(v1.StackPlanning) && m.FollowsApply() })
	return !replans || r.Stale || r.Members.Waits()
}

// HasQueuedApply reports whether an accepted apply waits, as for the end of a pause. It starts by itself however late
// that is, so the gate must be checked again meanwhile. r may be nil.
func (r *Rollout) HasQueuedApply() bool {
	return r != nil && r.Selected != nil && r.Members.Waits()
}

// FailedInApply reports whether the stack's run has failed after its apply was granted.
func (m *Member) FailedInApply() bool {
	granted := m.Granted || m.PartlyApplied || m.Apply != nil // older releases did not store Granted
	return granted && m.Is(api.StackFailed)
}

// StartApply starts an apply of the selected stacks, which a user or else an approval rule has asked for.
func (r *Rollout) StartApply(selected []string, requester, rule string) {
	r.Selected = selected
	r.AppliedBy = requester
	r.AppliedByRule = rule
}

// TrackApply remembers the apply in progress until [Rollout.CloseApply], so that its end is reported.
func (r *Rollout) TrackApply(a OpenApply) { r.OpenApply = &a }

// HaltApply keeps the tracked apply from starting more stacks, and keeps the refusals for its closing comment.
func (r *Rollout) HaltApply(refusals []problem.Notice) {
	r.OpenApply.Stops = refusals
	r.Selected = nil
}

// CloseApply notes that the tracked apply gets its closing comment.
func (r *Rollout) CloseApply() { r.OpenApply = nil }
