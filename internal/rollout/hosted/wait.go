package hosted

import (
	"slices"

	"github.com/assize-iac/assize/internal/rollout"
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
	case wait.Held:
		notice.Stacks = []string{m.Key}
	case wait.Stopping:
		notice.Code = RunStarting
		notice.Stacks = []string{m.Key}
	case wait.Starting:
		notice.Code = RunStarting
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

// findLastingWait returns the kind of obstacle that a person must remove before the stack's run goes on, or "".
func (m *Member) findLastingWait() string {
	switch {
	case m.Waiting != "":
		return string(wait.Agent)
	case m.Wait == nil || m.Wait.Code == SandboxesBusy || m.Wait.Code == RunStarting:
		return ""
	}
	return string(m.Wait.Code)
}

// IsHeldUp reports whether the stack's run waits until a person removes an obstacle.
func (m *Member) IsHeldUp() bool { return m.isRunning() && m.findLastingWait() != "" }

// ListLastingWaits returns, sorted, the kinds of obstacles that a person must remove before the rollout's runs go on.
func (r *Rollout) ListLastingWaits() (kinds []string) {
	for _, m := range r.Members {
		if kind := m.findLastingWait(); kind != "" && r.Busy() {
			kinds = append(kinds, kind)
		}
	}
	return rollout.Union(kinds, nil)
}

// IsSettled reports whether the rollout stays as it is until a person acts: it has its result, or all its work is held up.
func (r *Rollout) IsSettled() bool {
	if !r.IsLive() {
		return false
	}
	if !r.Busy() {
		return true
	}
	advances := func(m *Member) bool { return m.isRunning() && !m.Undecided && !m.IsHeldUp() }
	isHeldUp := len(r.ListLastingWaits())+len(r.Held()) > 0
	return isHeldUp && len(r.YieldsTo) == 0 && !slices.ContainsFunc(r.Members, advances)
}
