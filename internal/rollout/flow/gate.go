package flow

import (
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Gate is the part of a [Record] that holds the applies and the merge that users have asked for, but that cannot start yet.
type Gate struct {
	Waiting *waitingApply `json:"waiting,omitempty"`
	Merge   pendingMerge  `json:"merge,omitzero"`
	// A cancel, or the latest apply command, has turned off both the automatic merge and the applies that approval
	// rules start.
	KeptOpen   bool `json:"kept_open,omitempty"`
	MergeApply bool `json:"merge_apply,omitempty"` // the pull request is merged, and the apply that follows the merge still waits for plans or locks

	MergeCancelled bool `json:"merge_cancelled,omitempty"` // a comment has cancelled the apply that follows the merge, and MergeApply is not cleared yet

	RuleHeld    string   `json:"rule_held,omitempty"`    // the head commit that no approval rule may apply
	RuleApplied bool     `json:"rule_applied,omitempty"` // an approval rule has started the latest apply
	RuleWait    ruleWait `json:"rule_wait,omitzero"`
	// FailedEdits has the digests of the pull request's edits whose apply has failed since a user last started one.
	FailedEdits []string       `json:"failed_edits,omitempty"`
	Supplied    suppliedReview `json:"supplied_review,omitzero"`
}

func (g *Gate) setMergeApply(waits bool) { g.MergeApply = waits }

func (g *Gate) cancelWaitingApply() { g.Waiting = nil }

func (g *Gate) cancelAutoMerge() { g.Merge = pendingMerge{} }

// keepOpen turns off the automatic merge until an apply asks for it again.
func (g *Gate) keepOpen() {
	g.cancelAutoMerge()
	g.KeptOpen = true
}

// observeStart notes that an apply has started. With apply.auto_merge, the apply of a pull request asks for the merge of its head.
func (g *Gate) observeStart(r *hosted.Rollout, a *Apply) {
	if a.ofMerge {
		g.MergeApply = false
	}
	g.RuleApplied = a.rule != ""
	if !g.RuleApplied {
		g.FailedEdits = nil
	}
	if a.request != nil || a.keepOpen {
		return
	}
	g.KeptOpen = false
	if r.Rules.AutoMerge != "" {
		g.Merge = pendingMerge{Head: r.Head}
	}
}

// CheckGate updates the rollout's refusals about reviews, and stops an apply in progress that the gate
// no longer allows. If a merged pull request's apply is due and allowed, CheckGate returns that apply.
func (st *State) CheckGate(facts ReviewFacts, users People) (*Apply, error) {
	r := st.Rollout
	st.observeReviewFacts(facts, users)
	st.checkRules(facts.TipRules, users)
	st.allowPlans()
	r.ObserveReviewLayer(st.reviewRefusals(users, nil))
	refusals := st.recheckApply(users)
	if users.Err() != nil {
		return nil, users.Err()
	}
	st.haltApply(refusals)
	st.Gate.observeReadiness(r.Head, st.isReadyWithoutApply())

	st.Gate.dropCancelledMergeApply()
	if !st.IsMergeApplyDue() {
		return nil, nil
	}
	a, err := st.decideMergeApply(users)
	st.Gate.setMergeApply(a != nil || err != nil)
	return a, err
}

// IsMergeApplyDue reports whether the apply that follows a merge can go to the gate: its plans are ready, and no other
// pull request or branch has locked its stacks.
func (st *State) IsMergeApplyDue() bool {
	r := st.Rollout
	if !st.MergeApply {
		return false
	}
	hasPlans := !r.Busy() && !r.Stale
	return hasPlans && st.UnreadRename == 0 && !isLocked(r.Members.Needed(nil))
}

// haltApply stops the apply in progress from starting more stacks, and keeps the refusals
// for its closing comment. It does nothing without refusals.
func (st *State) haltApply(refusals []problem.Notice) {
	if len(refusals) > 0 && st.Rollout.Selected != nil {
		st.adoptApply()
		st.Rollout.HaltApply(refusals)
		// The base branch changed a stack during the apply, which delayed planning the pull request against the new
		// base. Schedule that plan now that the apply has stopped.
		if isBehind(st.Rollout) {
			st.ScheduleAfter(time.Second)
		}
	}
}

// DecideApply evaluates the gate for an apply command. It returns the apply if the gate
// allows it, and nil if the command is refused or must wait.
func (st *State) DecideApply(c Command, users People) (*Apply, error) {
	if st.Gate.endWait(st.Rollout, st.Now, st, c) || st.refuseLinkedApply(c) {
		return nil, nil
	}
	r := st.Rollout
	pr := st.PullRequest
	selected, unknown := chooseKeys(r.Members.ApplicableKeys(), c.Stacks)
	switch {
	case r.Rules.OnMerge && !pr.Merged:
		st.queueReply("**Apply refused:** this repository applies on merge (`apply.mode: on_merge`).")
		return nil, nil
	case len(c.Releases) > 0:
		st.queueReply("**Apply refused:** to promote a release with this pull request, comment `assize plan STACK --release NUMBER`, review the plans, then comment `assize apply`.")
		return nil, nil
	case st.refuseSkippedApply(unknown):
		return nil, nil
	case len(unknown) > 0:
		st.queueReply("**Apply refused:** no planned stack matches " + report.StackList(unknown) + suggestKey(unknown[0], r.Members.OwnKeys()) + ".")
		return nil, nil
	case !r.Busy() && len(r.StackRefusals()) == 0 && len(r.Unapplied()) == 0:
		if c.KeepOpen {
			st.Gate.keepOpen()
		}
		reply := "There is nothing to apply. " + r.ResumeAdvice()
		if problem.HasNotice(r.Blockers, hosted.DeletionUndecided) {
			reply += "\n\n" + report.GateRefusals(problem.Refusals(r.Blockers))
		}
		st.queueReply(strings.TrimSpace(reply))
		return nil, nil
	}
	st.stopYielding()
	a := &Apply{Selected: selected, requester: c.login, named: c.Stacks, unseen: c.unseen, keepOpen: c.KeepOpen}
	if overlaps(a.Selected, a.unseen) {
		st.Published.showAtOnce()
	}
	refusals := st.admit(a, users)
	if users.Err() != nil || st.Gate.waitForPlans(r, st.Now, st, c, refusals) || st.Gate.waitForChecks(r, st.Now, st, c, selected, refusals) {
		return nil, users.Err()
	}
	if c.KeepOpen {
		st.Gate.keepOpen()
	}
	return st.answerApply(a, refusals), nil
}

func (st *State) decideMergeApply(users People) (*Apply, error) {
	r := st.Rollout
	if len(r.StackRefusals())+len(r.Unapplied()) == 0 {
		return nil, nil
	}
	a := &Apply{Selected: r.Members.ApplicableKeys(), requester: st.PullRequest.MergedBy, ofMerge: true}
	for _, m := range r.Members {
		if !st.Ledger.Merge.Shows(st.Reviews.planOf(st.PullRequest.Head, m)) {
			a.unseen = append(a.unseen, m.Key)
		}
	}
	refusals := st.admit(a, users)
	if users.Err() != nil {
		return nil, users.Err()
	}
	return st.answerApply(a, refusals), nil
}

// answerApply returns the apply if there are no refusals. Otherwise it replies with the refusals and returns nil.
func (st *State) answerApply(a *Apply, refusals []problem.Notice) *Apply {
	if a.request != nil {
		defer st.RedirectReplies(a.request)
	}
	if len(refusals) == 0 {
		return a
	}
	st.refuseApply(refusals)
	return nil
}

func (st *State) refuseApply(refusals []problem.Notice) {
	st.queueReply("**Apply refused.**\n\n" + report.GateRefusals(problem.Refusals(withoutRepeats(refusals))))
}

// StartApply starts an apply whose stacks the caller has locked. If another pull request or branch took the locks
// first, a user's apply is refused, and the apply that follows a merge is retried.
func (st *State) StartApply(a *Apply, locked bool) {
	r := st.Rollout
	if !locked {
		st.ScheduleAfter(time.Second)
		refusals := []problem.Notice{justLocked()}
		if a.request != nil {
			r.RecheckRequest(refusals)
		}
		if !a.ofMerge && a.rule == "" {
			st.answerApply(a, refusals)
		}
		return
	}

	st.closeApply() // report the end of the previous apply first, in case that apply has only just ended
	r.StartApply(a.Selected, a.requester, a.rule)
	st.Gate.observeStart(r, a)
	if a.request != nil {
		st.Push.observeStart(a.request)
	}
	r.TrackApply(st.describeApply())
	st.Settle()
}

// refuseLinkedApply rejects an apply command that selects only linked stacks, because write
// access to the repository gives no permission to apply a linked stack.
func (st *State) refuseLinkedApply(c Command) (refused bool) {
	r := st.Rollout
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
	st.queueReply("**Apply refused:** linked stacks run after the merge: " + report.StackList(linked) + ".")
	return true
}
