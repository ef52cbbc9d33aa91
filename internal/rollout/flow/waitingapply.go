package flow

import (
	"slices"
	"time"

	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/approval"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A waitingApply is an apply command that cannot start yet, because it waits for required checks
// (docs/reference/pull-request-settings.md#waiting-for-checks) or for an automatic replan.
type waitingApply struct {
	Login    string    `json:"login"`
	Stacks   []string  `json:"stacks,omitempty"`
	KeepOpen bool      `json:"keep_open,omitempty"`
	Plans    string    `json:"plans"` // while the apply waits for checks, the digest of the runs that it will apply
	Until    time.Time `json:"until"`

	Seen *approval.View `json:"seen,omitempty"` // while the apply waits for a replan, the plans that its author saw; the new plans must have no further changes
}

func plansDigest(r *hosted.Rollout) string {
	var runs []string
	for _, m := range r.Members {
		runs = append(runs, m.Run)
	}
	return rollout.ShortDigest(r.ID, runs)
}

// ResumeWaitingApply returns the apply commands that the gate must evaluate in this pass. An apply that has been
// waiting goes through the whole gate again, like a new comment. A new command replaces the waiting apply, except help, and
// cancel, which has its own rules.
func (st *State) ResumeWaitingApply(commands, applies []Command) []Command {
	w := st.Waiting
	switch {
	case w == nil:
		return applies
	case slices.ContainsFunc(commands, func(c Command) bool { return c.Verb != hosted.VerbHelp && c.Verb != hosted.VerbCancel }):
		st.Gate.cancelWaitingApply()
		st.queueReply("**Apply cancelled:** a later command replaces the apply that was waiting.")
		return applies
	}
	return []Command{{Command: hosted.Command{Verb: hosted.VerbApply, Stacks: w.Stacks, KeepOpen: w.KeepOpen}, login: w.Login, resumed: w}}
}

// endWait clears the stored waiting apply. It reports whether c is a resumed apply that must be
// cancelled, because its plans have changed or its time is up, and if so replies with the reason.
func (g *Gate) endWait(r *hosted.Rollout, now time.Time, out outbox, c Command) bool {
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

// waitForChecks stores the command c as the waiting apply if only unfinished required checks
// refuse it and the settings allow waiting. It reports whether the apply now waits.
func (g *Gate) waitForChecks(r *hosted.Rollout, now time.Time, out outbox, c Command, selected []string, refusals []problem.Notice) bool {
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

// hasPlansOf reports whether the rollout would make only the changes that the author of a waiting apply has seen.
func hasPlansOf(r *hosted.Rollout, w *waitingApply) bool {
	if w.Seen == nil {
		return w.Plans == plansDigest(r) && !r.Stale
	}
	seen := approval.Entry{View: *w.Seen, Commit: w.Seen.Head}
	selected, _ := chooseKeys(r.Members.ApplicableKeys(), w.Stacks)
	return !slices.ContainsFunc(r.Members.Needed(selected), func(m *hosted.Member) bool { return !seen.Covers(describePlan(m, []string{r.Head})) })
}

// waitForPlans keeps the apply command c for later if only an automatic replan blocks it, because the command's author
// could not foresee that replan. It reports whether the apply now waits.
func (g *Gate) waitForPlans(r *hosted.Rollout, now time.Time, out outbox, c Command, refusals []problem.Notice) bool {
	hasOtherCause := slices.ContainsFunc(refusals, func(n problem.Notice) bool { return n.Code != hosted.PlansPending })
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
	if !r.Busy() { // the new plans are already finished, so no reply is needed: the next pass compares them and resumes the apply
		out.ScheduleAfter(1)
		return true
	}
	out.queueReply("**Apply waiting** for new plans, because other work has outdated the earlier ones. It starts if they have no further changes. A push or another command cancels it.")
	return true
}

// hasAwaitedPlans reports whether an apply waits for an automatic replan, and that replan has finished.
func (st *State) hasAwaitedPlans() bool {
	return st.Waiting != nil && st.Waiting.Seen != nil && !st.Rollout.Busy()
}
