package hosted

import (
	"slices"

	"github.com/assize-iac/assize/internal/run/wait"
	"github.com/assize-iac/assize/internal/support/problem"
)

// SetWait records why the stack's run is waiting, or clears that reason.
func (m *Member) SetWait(w wait.Wait) {
	m.Waiting = ""
	m.Wait = nil
	notice := &problem.Notice{Code: RunQueued, What: LayerLock, Message: w.Message, Hint: w.Hint}
	switch w.Cause {
	case "":
		return
	case wait.Busy:
		notice.Code = SandboxesBusy
	case wait.Agent:
		m.Waiting = w.String()
		return
	case wait.Paused:
		notice.Code = RunsPaused
	case wait.Locked, wait.RunAhead:
		notice.Code = StackLocked
		notice.Stacks = []string{m.Key}
	case wait.Held, wait.Stopping:
		notice.Stacks = []string{m.Key}
	}
	m.Wait = notice
}

func (r *Rollout) listWaits() (waits []problem.Notice) {
	listed := map[string]bool{}
	for _, m := range r.Members {
		if m.Wait != nil && r.Busy() && !listed[m.Wait.Message] {
			listed[m.Wait.Message] = true
			waits = append(waits, *m.Wait)
		}
	}
	return waits
}

// Waits reports whether one of the stacks waits for something outside the rollout, such as a lock or an agent.
// Waiting for a free sandbox does not count, because that queue advances by itself.
func (members Members) Waits() bool {
	return slices.ContainsFunc(members, func(m *Member) bool {
		blocked := m.Wait != nil && m.Wait.Code != SandboxesBusy
		return blocked || m.Waiting != "" || m.LockedBy > 0
	})
}
