package flow

import (
	"slices"
	"time"

	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/approval"
	"github.com/assize-iac/assize/internal/rollout/remote"
)

// A waitingApply is an apply command that waits for required checks
// (docs/reference/pull-request-settings.md#waiting-for-checks), or for an automatic replan.
type waitingApply struct {
	Login    string    `json:"login"`
	Stacks   []string  `json:"stacks,omitempty"`
	KeepOpen bool      `json:"keep_open,omitempty"`
	Plans    string    `json:"plans"` // digest of the runs to apply
	Until    time.Time `json:"until"`

	Seen *approval.View `json:"seen,omitempty"` // instead of Plans: the earlier plans, which must show every change
}

func plansDigest(r *remote.Rollout) string {
	var runs []string
	for _, m := range r.Members {
		runs = append(runs, m.Run)
	}
	return rollout.ShortDigest(r.ID, runs)
}

// ResumeWaitingApply returns the applies to evaluate. A waiting one goes through the whole gate
// again, like a new comment. Any other command but help cancels it.
func (st *State) ResumeWaitingApply(commands, applies []Command) []Command {
	w := st.Waiting
	switch {
	case w == nil:
		return applies
	case slices.ContainsFunc(commands, func(c Command) bool { return c.Verb != remote.VerbHelp }):
		st.Gate.cancelWaitingApply()
		st.queueReply("**Apply cancelled:** a later command replaces the apply that was waiting.")
		return applies
	}
	return []Command{{Command: remote.Command{Verb: remote.VerbApply, Stacks: w.Stacks, KeepOpen: w.KeepOpen}, login: w.Login, resumed: w}}
}

// endWait clears the waiting apply, and reports whether c is one that may no longer start.
func (g *Gate) endWait(r *remote.Rollout, now time.Time, out outbox, c Command) bool {
	g.Waiting = nil
	switch w := c.resumed; {
	case w == nil:
		return false
	case !hasPlansOf(r, w):
		out.queueReply("**Apply cancelled:** the plans changed while it was waiting. Review them, then comment `assize apply`.")
	case now.After(w.Until) && w.Seen != nil:
		out.queueReply("**Apply cancelled:** the new plans took more than an hour. Comment `assize apply` again.")
	case now.After(w.Until):
		out.queueReply("**Apply refused:** the time limit for required checks has passed (`apply.wait_for_checks`). Comment `assize apply` to wait again.")
	default:
		return false
	}
	return true
}

// waitForChecks stores c as the waiting apply if its refusals allow that, and reports whether it did.
func (g *Gate) waitForChecks(r *remote.Rollout, now time.Time, out outbox, c Command, selected []string, refusals []problem.Notice) bool {
	wait := r.Members.ChecksWait(selected, refusals)
	if wait == 0 {
		return false
	}
	g.Waiting = c.resumed
	if g.Waiting == nil || g.Waiting.Seen != nil {
		g.Waiting = &waitingApply{Login: c.login, Stacks: c.Stacks, KeepOpen: c.KeepOpen, Plans: plansDigest(r), Until: now.Add(wait)}
		out.queueReply("**Apply waiting** until " + g.Waiting.Until.UTC().Format("15:04 MST") + ": " + report.Prose(refusals[0].Message) +
			". It starts when they pass. A push or another command cancels it.")
	}
	return true
}

// hasPlansOf reports whether the rollout would do only what the author of a waiting apply has seen.
func hasPlansOf(r *remote.Rollout, w *waitingApply) bool {
	if w.Seen == nil {
		return w.Plans == plansDigest(r) && !r.Stale
	}
	seen := approval.Entry{View: *w.Seen, Commit: w.Seen.Head}
	selected, _ := chooseKeys(r.Members.ApplicableKeys(), w.Stacks)
	return !slices.ContainsFunc(r.Members.Needed(selected), func(m *remote.Member) bool { return !seen.Covers(describePlan(m, []string{r.Head})) })
}

// waitForPlans is [State.waitForChecks] for an apply that only an automatic replan holds up. Its author could not foresee that.
func (g *Gate) waitForPlans(r *remote.Rollout, now time.Time, out outbox, c Command, refusals []problem.Notice) bool {
	hasOtherCause := slices.ContainsFunc(refusals, func(n problem.Notice) bool { return n.Code != remote.PlansPending })
	if !r.Automatic || len(refusals) == 0 || hasOtherCause {
		return false
	}
	if c.resumed != nil {
		g.Waiting = c.resumed
		return true
	}
	if c.seen.Head != r.Head {
		return false
	}
	g.Waiting = &waitingApply{Login: c.login, Stacks: c.Stacks, KeepOpen: c.KeepOpen, Seen: &c.seen, Until: now.Add(time.Hour)}
	if !r.Busy() { // the next pass compares the plans
		out.ScheduleAfter(1)
		return true
	}
	out.queueReply("**Apply waiting** for new plans, because other work has outdated the earlier ones. It starts if they have no further changes. A push or another command cancels it.")
	return true
}

// hasAwaitedPlans reports whether the replan that an apply waits for has ended.
func (st *State) hasAwaitedPlans() bool {
	return st.Waiting != nil && st.Waiting.Seen != nil && !st.Rollout.Busy()
}
