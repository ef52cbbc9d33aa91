package remote

import (
	"slices"

	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/run"
)

// A Wait is the reason why a run does not go on. At most one cause is set.
type Wait struct {
	Agent string // why no agent takes it
	Pause string // the operator's refusal
	Lock  *StackLock
}

// A StackLock is the server's lock of a stack's state.
type StackLock struct {
	Holder, Reason string
	Run            run.Stage // of the holder, if that is a run
}

// SetWait records why the stack's run does not go on.
func (m *Member) SetWait(w Wait) {
	m.Waiting, m.Wait = w.Agent, nil
	if w.Pause != "" {
		m.Wait = &problem.Notice{Code: RunsPaused, What: LayerLock, Message: w.Pause, Hint: "ask a site administrator to run `assize run resume`"}
	}
	l := w.Lock
	if l == nil {
		return
	}

	m.Wait = &problem.Notice{Code: StackLocked, What: LayerLock, Stacks: []string{m.Key}, Message: m.Key + " is locked by " + l.Holder}
	switch {
	case l.Run == run.StageUncertain:
		m.Wait.Hint = "its apply was interrupted; run `assize run recover " + l.Holder + "`"
	case l.Run.Reviewable():
		m.Wait.Hint = "it waits for a review; approve it, or run `assize run discard " + l.Holder + "`"
	case l.Run != "":
		m.Wait.Hint = "wait for that run, or follow it with `assize run show " + l.Holder + "`"
	default:
		m.Wait.Hint = "ask the holder to run `assize stack unlock " + m.StackName + "`; a maintainer can add `--force`"
	}
	if l.Reason != "" {
		m.Wait.Message += ": " + l.Reason
	}
}

func (r *Rollout) listWaits() (waits []problem.Notice) {
	for _, m := range r.Members {
		if m.Wait != nil && r.Busy() && (m.Wait.Code != RunsPaused || !problem.HasNotice(waits, RunsPaused)) {
			waits = append(waits, *m.Wait)
		}
	}
	return waits
}

// Waits reports whether one of the stacks waits for something outside the rollout.
func (r *Rollout) Waits() bool {
	return slices.ContainsFunc(r.Members, func(m *Member) bool { return m.Wait != nil || m.Waiting != "" || m.LockedBy > 0 })
}
