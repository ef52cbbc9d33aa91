package flow

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file handles the comment assize cancel (docs/reference/comment-commands.md#cancelling).

const nothingToCancel = "There is nothing to cancel: no plan or apply of this pull request is running or waiting."

// cancelledPlans names the head commit whose plans a user has cancelled, so that no automatic replan starts them again.
type cancelledPlans struct {
	Head  string `json:"head"`
	Login string `json:"login"`
}

// A cancellation lists what a cancel command has stopped.
type cancellation struct {
	plans, applies []string // the keys of the stacks whose plans are stopped, and whose applies were queued or running

	withdrawn []string // the keys of the stacks whose applies were held up, as by a pause, and so had not begun

	mayFinish bool // a plan is running, and may end before its interrupt arrives
	nextPlans bool // a new rollout was due
	request   bool // an apply had been requested, and had not ended
	autoMerge bool
}

// DecideCancel accepts or refuses a cancel command. applies are the apply commands that precede it in this pass, and
// left are the apply commands that remain. Any user with write access may cancel plans, but only a user who may start
// an apply may cancel an apply.
func (st *State) DecideCancel(c Command, applies []Command, users People) (left []Command, _ error) {
	r := st.Rollout
	if r != nil {
		if keys := st.listApplyKeys(applies); len(keys) > 0 && !st.admitCancel(c, r.RequesterRefusals(users, c.login, keys), users) {
			return applies, users.Err()
		}
	}

	stopped := cancellation{
		nextPlans: !st.HasEnded() && (r == nil || r.Stale || r.Head != st.PullRequest.Head),
		request:   len(applies) > 0 || st.Waiting != nil || st.MergeApply || (r != nil && (r.AwaitsRuleApply() || r.AwaitsBasePlans())),
		autoMerge: st.awaitsMerge() || (r != nil && st.mayMergeWithoutApply() && r.HasRuleForUnchanged()),
	}
	st.Gate.holdRule(st.PullRequest.Head)
	if r != nil && !r.Retired() {
		stopped.cancelRollout(r, c.login)
	}
	if stopped.nextPlans || len(stopped.plans) > 0 {
		st.Requests.cancelPlans(st.PullRequest.Head, c.login)
		st.Published.setAsked(false)
	}
	if stopped.request || stopped.autoMerge {
		st.Gate.cancelAll()
	}
	st.queueReply(stopped.describe(c.login, st.PullRequest.Open || st.PullRequest.Merged))
	return nil, nil
}

// listApplyKeys returns the keys of the stacks whose applies are running or requested. An automatic merge counts as an apply of all stacks.
func (st *State) listApplyKeys(applies []Command) []string {
	r := st.Rollout
	if st.MergeApply || st.awaitsMerge() {
		return r.Members.OwnKeys()
	}

	keys := rollout.Union(r.Selected, r.Keys(api.StackApplying))
	add := func(patterns []string) {
		chosen, _ := chooseKeys(r.Members.ApplicableKeys(), patterns)
		keys = rollout.Union(keys, chosen)
	}
	if st.Waiting != nil {
		add(st.Waiting.Stacks)
	}
	for _, c := range applies {
		add(c.Stacks)
	}
	return keys
}

// admitCancel reports whether a cancel command may stop an apply, given the refusals that its author would meet when starting that apply.
func (st *State) admitCancel(c Command, refusals []problem.Notice, users People) bool {
	if users.Err() != nil {
		return false
	}
	if len(refusals) > 0 {
		st.refuseCommand(c, "only someone who may start the apply can cancel it, so nothing is cancelled.\n\n"+report.GateRefusals(problem.Refusals(refusals)))
	}
	return len(refusals) == 0
}

// cancelBranchApply answers a cancel command on a merged pull request or an issue. It stops the branch's apply only if a
// comment in the same place has started that apply.
func (st *State) cancelBranchApply(request *hosted.PushRequest, users People) {
	defer st.RedirectReplies(request)
	r := st.Rollout
	keys := rollout.Union(r.Selected, r.Keys(api.StackApplying))
	starter := st.Push.Requester
	startedHere := starter != nil && starter.PullRequest == request.PullRequest && starter.Issue == request.Issue
	if len(keys) == 0 || !startedHere {
		reply := nothingToCancel
		if request.Issue != 0 {
			reply = nothingToCancelOnIssue
		}
		st.queueReply(reply)
		return
	}

	refusals := slices.DeleteFunc(st.pushRefusals(users, request, keys), func(n problem.Notice) bool { return n.What != hosted.LayerRequester })
	if st.admitCancel(Command{}, refusals, users) {
		var stopped cancellation
		stopped.cancelRollout(r, request.Login)
		st.queueReply(stopped.describe(request.Login, true))
	}
}

func (stopped *cancellation) cancelRollout(r *hosted.Rollout, login string) {
	for _, m := range r.Members {
		if m.Is(api.StackApplying) && m.IsHeldUp() {
			stopped.withdrawn = append(stopped.withdrawn, m.Key)
		} else if m.Is(api.StackApplying) {
			stopped.applies = append(stopped.applies, m.Key)
		}
	}
	stopped.request = stopped.request || r.Status == v1.RolloutApplying || r.Selected != nil
	stopped.plans = r.Cancel(login)
	stopped.mayFinish = len(r.Keys(v1.StackPlanning))+len(r.DestroyPreview.Members.Keys(v1.StackPlanning)) > 0
	r.Settle()
}

// describe returns the reply to a cancel command. takesCommands is false for a pull request that was closed without a merge.
func (stopped *cancellation) describe(login string, takesCommands bool) string {
	var items []string
	if len(stopped.applies) > 0 {
		items = append(items, "- The apply of "+report.StackList(stopped.applies)+" is interrupted, or withdrawn if it has not begun. The tool saves its state first, and finished changes stay.")
	}
	if len(stopped.withdrawn) > 0 {
		items = append(items, "- The waiting apply of "+report.StackList(stopped.withdrawn)+" is withdrawn.")
	}
	if stopped.request {
		items = append(items, "- No further stack is applied.")
	}
	if stopped.autoMerge {
		items = append(items, "- The pull request is not merged automatically. You can merge it yourself.")
	}
	stopsPlans := stopped.nextPlans || len(stopped.plans) > 0
	if stopped.nextPlans {
		items = append(items, "- Planning is stopped.")
	} else if stopped.mayFinish {
		items = append(items, "- Planning is stopped for "+report.StackList(stopped.plans)+", unless a plan finishes before the interrupt reaches it. "+
			"A finished plan stays, and the checks show its result.")
	} else if stopsPlans {
		items = append(items, "- Planning is stopped for "+report.StackList(stopped.plans)+".")
	}
	if len(items) == 0 {
		return nothingToCancel
	}

	next := "None of this starts again by itself."
	switch {
	case !takesCommands:
	case len(stopped.applies) > 0:
		next += " To go on once the apply has ended, comment `assize plan`, review what is left, then comment `assize apply`."
	case stopsPlans:
		next += " To plan what was stopped, comment `assize plan`."
	case stopped.request:
		next += " To go on, comment `assize apply`."
	}
	return "**Cancelled** by " + report.Code(login) + ":\n\n" + strings.Join(items, "\n") + "\n\n" + next
}

// cancelAll drops the waiting apply and the automatic merge, and marks the apply of the merge as cancelled.
func (g *Gate) cancelAll() {
	g.cancelWaitingApply()
	g.keepOpen()
	g.MergeCancelled = g.MergeApply
}

// dropCancelledMergeApply clears the apply that follows a pull request's merge, if a user has cancelled that apply.
// Call it only after the merge commit has been scanned, because the requirements that held at the merge are recorded
// only while the apply is still waiting.
func (g *Gate) dropCancelledMergeApply() {
	if g.MergeCancelled {
		g.MergeApply = false
		g.MergeCancelled = false
	}
}

func (rq *Requests) cancelPlans(head, login string) {
	rq.Cancelled = &cancelledPlans{Head: head, Login: login}
}

func (rq *Requests) resumePlans() { rq.Cancelled = nil }

// keepCancelled cancels the plans of a new rollout of the head whose plans were cancelled. A push ends the cancellation.
func (st *State) keepCancelled(r *hosted.Rollout) {
	if st.Cancelled != nil && st.Cancelled.Head == r.Head {
		r.Cancel(st.Cancelled.Login)
	} else {
		st.Requests.resumePlans()
	}
}

// resumeAtMerge plans the cancelled stacks again if the merge has asked for their apply.
func (st *State) resumeAtMerge() {
	if st.Cancelled != nil && st.MergeApply {
		st.Requests.resumePlans()
		outdate(st.Rollout, requested)
	}
}

// InterruptRun stops the run of a cancelled stack. A plan that is finished, or whose apply has not begun, can still be applied later.
func InterruptRun(x *run.Remote, by run.Actor, conditions run.Conditions) {
	if x.Stage.Reviewable() || x.Stage == run.StageApplyQueued {
		x.Hold(by, conditions)
		return
	}
	_ = x.Cancel(by, "assize cancel") // fails only if the run has ended in the meantime
}
