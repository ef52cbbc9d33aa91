package flow

import (
	"slices"
	"time"

	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/remote"
)

// A waitingApply is an apply command that waits for required checks
// (docs/reference/pull-request-settings.md#waiting-for-checks).
type waitingApply struct {
	Login    string    `json:"login"`
	Stacks   []string  `json:"stacks,omitempty"`
	KeepOpen bool      `json:"keep_open,omitempty"`
	Plans    string    `json:"plans"` // digest of the runs that it is for
	Until    time.Time `json:"until"`
}

func (st *State) plansDigest() string {
	var runs []string
	for _, m := range st.Rollout.Members {
		runs = append(runs, m.Run)
	}
	return rollout.ShortDigest(st.Rollout.ID, runs)
}

// ResumeWaitingApply returns the applies to evaluate. A waiting one goes through the whole gate
// again, like a new comment. Any other command but help cancels it.
func (st *State) ResumeWaitingApply(commands, applies []Command) []Command {
	w := st.Waiting
	switch {
	case w == nil:
		return applies
	case slices.ContainsFunc(commands, func(c Command) bool { return c.Verb != remote.VerbHelp }):
		st.Waiting = nil
		st.queueReply("**Apply cancelled:** a later command replaces the apply that was waiting for checks.")
		return applies
	}
	return []Command{{Command: remote.Command{Verb: remote.VerbApply, Stacks: w.Stacks, KeepOpen: w.KeepOpen}, login: w.Login, resumed: w}}
}

// endWait clears the waiting apply, and reports whether c is one that may no longer start.
func (st *State) endWait(c Command) bool {
	st.Waiting = nil
	switch w := c.resumed; {
	case w == nil:
		return false
	case w.Plans != st.plansDigest() || st.Rollout.Stale:
		st.queueReply("**Apply cancelled:** the plans changed while it was waiting for checks. Review them, then comment `assize apply`.")
	case st.Now.After(w.Until):
		st.queueReply("**Apply refused:** the time limit for required checks has passed (`apply.wait_for_checks`). Comment `assize apply` to wait again.")
	default:
		return false
	}
	return true
}

// waitForChecks stores c as the waiting apply if its refusals allow that, and reports whether it did.
func (st *State) waitForChecks(c Command, selected []string, refusals []problem.Notice) bool {
	wait := st.Rollout.ChecksWait(selected, refusals)
	if wait == 0 {
		return false
	}
	st.Waiting = c.resumed
	if st.Waiting == nil {
		st.Waiting = &waitingApply{Login: c.login, Stacks: c.Stacks, KeepOpen: c.KeepOpen, Plans: st.plansDigest(), Until: st.Now.Add(wait)}
		st.queueReply("**Apply waiting** until " + st.Waiting.Until.UTC().Format("15:04 MST") + ": " + report.Prose(refusals[0].Message) +
			". It starts when they pass. A push or another command cancels it.")
	}
	return true
}
