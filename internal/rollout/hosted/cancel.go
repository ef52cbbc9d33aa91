package hosted

import (
	"cmp"
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/run"
)

// Cancel ends the apply in progress and the plans that have not started, and marks the stacks whose runs must be
// interrupted (docs/reference/comment-commands.md#cancelling). It returns the keys of the stacks whose plans it stops.
func (r *Rollout) Cancel(login string) (plans []string) {
	busy := r.Busy()
	r.Selected = nil
	r.YieldsTo = nil
	for _, m := range slices.Concat(r.Members, r.DestroyPreview.Members) {
		// Cancel the deferred stacks too. Otherwise they would be planned automatically if the interrupted apply of a
		// dependency still succeeded.
		waits := m.Is(v1.StackPending) || m.Undecided || (busy && m.Is(api.StackDeferred))
		if waits || m.Is(v1.StackPlanning) {
			plans = append(plans, m.Key)
		}
		if waits || m.isRunning() {
			m.CancelledBy = login
		}
		if waits {
			m.endCancelled("")
		}
	}
	return plans
}

// IsCancelled reports whether a comment has ended the stack's plan or apply.
func (m *Member) IsCancelled() bool { return m.CancelledBy != "" && m.Is(api.StackFailed) }

// EndedByCancel reports whether a user has cancelled the stack's run before it applied its whole plan.
func (m *Member) EndedByCancel() bool {
	return m.Canceled && m.Is(api.StackFailed) && (m.Apply == nil || !m.Apply.Complete)
}

// endCancelled fails a cancelled stack. runError is the error of its run, if that did not stop cleanly.
func (m *Member) endCancelled(runError string) {
	m.Status = api.StackFailed
	m.Canceled = true
	m.Undecided = false
	m.Error = cmp.Or(runError, "cancelled by "+m.CancelledBy)
}

// observeCancel corrects the status that a cancelled stack has taken from its run.
func (m *Member) observeCancel(x *run.Remote) {
	ended := x.Stage.Final() || x.Stage.Reviewable()
	switch {
	case m.CancelledBy == "" || !ended:
	// Keep the cancelled run's error, because it may warn that the tool has left the state locked.
	case x.Stage == run.StageCanceled && x.Error != "":
		m.endCancelled(m.Error)
	case x.Stage == run.StageCanceled || m.Undecided || m.Is(api.StackDeferred):
		m.endCancelled("")
	default:
		m.CancelledBy = ""
	}
}

// OnlyCancelled reports whether a cancel command is the rollout's only failure.
func (r *Rollout) OnlyCancelled() bool {
	return r.Members.onlyCancelled() && len(r.Members.activeKeys(api.StackRefused, v1.StackUncertain)) == 0
}

// onlyCancelled reports whether stacks have failed, but only because a comment has cancelled them.
func (members Members) onlyCancelled() bool {
	cancelled := members.matchingKeys(func(m *Member) bool { return m.IsCancelled() && !m.IsSkipped() })
	return len(cancelled) > 0 && len(cancelled) == len(members.activeKeys(api.StackFailed))
}
