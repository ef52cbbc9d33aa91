package flow

import (
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout/remote"
	"github.com/assize-iac/assize/internal/stack"
)

// An Apply has passed the gate. The driver tries to lock its stacks, and then calls [Gate.StartApply].
type Apply struct {
	Selected []string

	requester string
	keepOpen  bool
	ofMerge   bool
	request   *remote.PushRequest // for a branch
}

// CheckGate evaluates the review layer, and the whole gate for an apply in progress. It returns
// the merge's apply when that is due.
func (g Gate) CheckGate(facts ReviewFacts, users People) (*Apply, error) {
	st := g.state
	r := st.Rollout
	st.Reviews().observeReviewFacts(facts, users)
	st.Reviews().releasePlans()
	r.Reviews = st.Reviews().reviewRefusals(users, nil)
	var refusals []problem.Notice
	if r.Selected != nil {
		refusals = slices.Concat(r.RequesterRefusals(users, r.AppliedBy, r.Selected), st.Reviews().reviewRefusals(users, r.Selected), r.StackRefusals())
	}
	if users.Err() != nil {
		return nil, users.Err()
	}
	st.haltApply(refusals)

	if !g.IsMergeApplyDue() {
		return nil, nil
	}
	a, err := g.decideMergeApply(users)
	st.MergeApply = a != nil || err != nil
	return a, err
}

// IsMergeApplyDue reports whether the merge's apply has its plans, and waits for no lock.
func (g Gate) IsMergeApplyDue() bool {
	st := g.state
	r := st.Rollout
	if !st.MergeApply {
		return false
	}
	hasPlans := !r.Busy() && !r.Stale
	return hasPlans && st.UnreadRename == 0 && !isLocked(r.Members.Needed(nil))
}

// haltApply stops the apply in progress if there is a reason.
func (st *State) haltApply(refusals []problem.Notice) {
	if len(refusals) > 0 && st.Rollout.Selected != nil {
		st.Rollout.Selected = nil
		if isBehind(st.Rollout) { // the new merge has waited for this apply
			st.ScheduleAfter(time.Second)
		}
		st.queueReply("**Apply stopped.**\n\n" + report.GateRefusals(problem.Refusals(refusals)))
	}
}

// DecideApply answers an apply command. It returns nil unless the gate allows it.
func (g Gate) DecideApply(c Command, users People) (*Apply, error) {
	st := g.state
	if g.endWait(c) || g.refuseLinkedApply(c) {
		return nil, nil
	}
	r := st.Rollout
	pr := st.PullRequest
	selected, unknown := chooseKeys(r.Members.ApplicableKeys(), c.Stacks)
	switch {
	case r.Rules.OnMerge && !pr.Merged:
		st.queueReply("**Apply refused:** this repository applies on merge (`apply.mode: on_merge`).")
		return nil, nil
	case st.refuseSkippedApply(unknown):
		return nil, nil
	case len(unknown) > 0:
		st.queueReply("**Apply refused:** no planned stack matches " + report.StackList(unknown) + suggestKey(unknown[0], r.Members.OwnKeys()) + ".")
		return nil, nil
	case !r.Busy() && len(r.StackRefusals()) == 0 && len(r.Unapplied()) == 0:
		st.queueReply(strings.TrimSpace("There is nothing to apply. " + r.Members.ResumeAdvice()))
		return nil, nil
	}
	st.stopYielding()
	refusals := r.ReaderRefusals(selected, c.Stacks)
	if pr.Open && pr.Mergeable == nil {
		refusals = append(refusals, problem.Notice{What: remote.LayerReview, Message: "the forge has not checked for conflicts yet", Hint: "comment again"})
	}
	if st.UnreadRename != 0 {
		refusals = append(refusals, problem.Notice{What: remote.LayerPlan, Message: "the server is still renaming the stacks of " + remote.HolderName(st.UnreadRename), Hint: "comment again"})
	}
	if slices.ContainsFunc(r.Held(), func(key string) bool { return slices.Contains(selected, key) }) {
		refusals = append(refusals, problem.Notice{What: remote.LayerPlan, Message: "planning waits for an approval or for `assize plan`", Hint: "follow the next step in Assize's comment"})
	}
	if st.Diverged {
		refusals = append(refusals, problem.Notice{What: remote.LayerPlan, Message: "a plan has changed since the comment", Hint: "review the difference"})
	} else if c.predatesPlans(selected) {
		refusals = append(refusals, earlyComment())
	}

	refusals = g.applyRefusals(users, c.login, selected, refusals)
	if users.Err() != nil || g.waitForPlans(c, refusals) || g.waitForChecks(c, selected, refusals) {
		return nil, users.Err()
	}
	if c.KeepOpen {
		st.Merge = pendingMerge{}
	}
	return g.admitApply(&Apply{Selected: selected, requester: c.login, keepOpen: c.KeepOpen}, refusals), nil
}

func earlyComment() problem.Notice {
	return problem.Notice{Code: remote.PlansPending, What: remote.LayerPlan, Message: "the comment was written before the plans were ready", Hint: "review them, then comment again"}
}

func (g Gate) decideMergeApply(users People) (*Apply, error) {
	st := g.state
	r := st.Rollout
	if len(r.StackRefusals())+len(r.Unapplied()) == 0 {
		return nil, nil
	}

	var refusals []problem.Notice
	if slices.ContainsFunc(r.Members.Needed(nil), func(m *remote.Member) bool { return !st.Ledger.Merge.Shows(st.planOf(m)) }) {
		refusals = []problem.Notice{{What: remote.LayerPlan, Message: "these plans differ from those before the merge", Hint: "review them, then comment `assize apply`"}}
	}
	if len(st.Ledger.Merge.Runs) == 0 && len(refusals) > 0 {
		refusals[0].Message += ", when no plans were ready"
	}
	if st.predatesResume(st.PullRequest.MergedAt) {
		refusals = append(refusals, restoredRefusal())
	}

	a := &Apply{Selected: r.Members.ApplicableKeys(), requester: st.PullRequest.MergedBy, ofMerge: true}
	if refusals = g.applyRefusals(users, a.requester, a.Selected, refusals); users.Err() != nil {
		return nil, users.Err()
	}
	return g.admitApply(a, refusals), nil
}

// applyRefusals evaluates all five layers of the gate.
func (g Gate) applyRefusals(users People, login string, selected []string, more []problem.Notice) []problem.Notice {
	st := g.state
	r := st.Rollout
	return slices.Concat(r.RequesterRefusals(users, login, selected), r.SelfApprovalRefusals(users, st.Reviews().mergeConsent(), login, st.review.approvers, selected),
		st.Reviews().reviewRefusals(users, selected), more, r.StartRefusals(selected), r.StackRefusalsFor(selected))
}

// admitApply returns a, or answers with the refusals and returns nil.
func (g Gate) admitApply(a *Apply, refusals []problem.Notice) *Apply {
	if a.request != nil {
		g.state.Rollout.Refusals = refusals
		defer g.state.RedirectReplies(a.request)
	}
	if len(refusals) == 0 {
		return a
	}
	g.refuseApply(refusals)
	return nil
}

func (g Gate) refuseApply(refusals []problem.Notice) {
	g.state.queueReply("**Apply refused.**\n\n" + report.GateRefusals(problem.Refusals(refusals)))
}

// StartApply starts an apply, unless another subject has locked its stacks first. The apply of a merge is then retried.
func (g Gate) StartApply(a *Apply, locked bool) {
	st := g.state
	r := st.Rollout
	if !locked {
		st.ScheduleAfter(time.Second)
		if !a.ofMerge {
			g.admitApply(a, []problem.Notice{justLocked()})
		}
		return
	}

	r.Selected = a.Selected
	r.AppliedBy = a.requester
	st.MergeApply = st.MergeApply && !a.ofMerge
	if a.request != nil {
		st.Push.Requester = a.request
	} else if r.Rules.AutoMerge != "" && !a.keepOpen {
		st.Merge = pendingMerge{Head: r.Head}
	}
	r.Settle()
}

// refuseLinkedApply rejects an apply command that selects nothing but linked stacks. Write access to the
// repository does not grant permission to apply those.
func (g Gate) refuseLinkedApply(c Command) (refused bool) {
	r := g.state.Rollout
	own, _ := chooseKeys(r.Members.OwnKeys(), c.Stacks)
	var linked []string
	for _, m := range r.Members {
		named := slices.ContainsFunc(c.Stacks, func(pattern string) bool { return pattern == m.StackName || stack.Selects(pattern, m.Key) })
		if m.Linked && (named || len(c.Stacks) == 0) {
			linked = append(linked, m.Key)
		}
	}
	if len(own) > 0 || len(linked) == 0 {
		return false
	}
	g.state.queueReply("**Apply refused:** linked stacks run after the merge: " + report.StackList(linked) + ".")
	return true
}
