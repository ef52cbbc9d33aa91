package pullrequest

import (
	"slices"
	"time"

	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout"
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

func (p *pass) plansDigest() string {
	var runs []string
	for _, m := range p.rollout.Members {
		runs = append(runs, m.Run)
	}
	return rollout.ShortDigest(p.rollout.ID, runs)
}

// resumeWaitingApply returns the applies to evaluate. A waiting one goes through the whole gate
// again, like a new comment. Any other command but help cancels it.
func (p *pass) resumeWaitingApply(commands, applies []command) []command {
	w := p.Waiting
	switch {
	case w == nil:
		return applies
	case slices.ContainsFunc(commands, func(c command) bool { return c.Verb != rollout.VerbHelp }):
		p.Waiting = nil
		p.queueReply("**Apply cancelled:** a later command replaces the apply that was waiting for checks.")
		return applies
	}
	return []command{{Command: rollout.Command{Verb: rollout.VerbApply, Stacks: w.Stacks, KeepOpen: w.KeepOpen}, login: w.Login, resumed: w}}
}

// endWait clears the waiting apply, and reports whether c is one that may no longer start.
func (p *pass) endWait(c command) bool {
	p.Waiting = nil
	switch w := c.resumed; {
	case w == nil:
		return false
	case w.Plans != p.plansDigest() || p.rollout.Stale:
		p.queueReply("**Apply cancelled:** the plans changed while it was waiting for checks. Review them, then comment `assize apply`.")
	case p.System.Now().After(w.Until):
		p.queueReply("**Apply refused:** the time limit for required checks has passed (`apply.wait_for_checks`). Comment `assize apply` to wait again.")
	default:
		return false
	}
	return true
}

// waitForChecks stores c as the waiting apply if its refusals allow that, and reports whether it did.
func (p *pass) waitForChecks(c command, selected []string, refusals []problem.Notice) bool {
	wait := p.rollout.ChecksWait(selected, refusals)
	if wait == 0 {
		return false
	}
	p.Waiting = c.resumed
	if p.Waiting == nil {
		p.Waiting = &waitingApply{Login: c.login, Stacks: c.Stacks, KeepOpen: c.KeepOpen, Plans: p.plansDigest(), Until: p.System.Now().Add(wait)}
		p.queueReply("**Apply waiting** until " + p.Waiting.Until.UTC().Format("15:04 MST") + ": " + report.Code(refusals[0].Message) +
			". It starts when they pass. A push or another command cancels it.")
	}
	return true
}
