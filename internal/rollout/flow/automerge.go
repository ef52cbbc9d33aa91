package flow

import (
	"time"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A pendingMerge is the merge that Assize attempts with apply.auto_merge, once the pull request has nothing left to apply.
type pendingMerge struct {
	Head     string    `json:"head"` // the head commit that was applied, and is to be merged
	Attempts int       `json:"attempts,omitempty"`
	Next     time.Time `json:"next,omitzero"`
	Refused  string    `json:"refused,omitempty"`  // the digest of the reasons for which the last attempt to merge was refused
	Reported string    `json:"reported,omitempty"` // the digest of the reasons that were last reported in a reply

	RefusedSince time.Time `json:"refused_since,omitzero"` // the first attempt that met the reasons in Refused

	// The merge was triggered by an approval of the pull request, and not by an apply.
	WithoutApply bool `json:"without_apply,omitempty"`
}

// mayMergeWithoutApply reports whether an approval is enough to merge the pull request, because none of its stacks has changes.
func (st *State) mayMergeWithoutApply() bool {
	return st.Rollout.MergesUnchanged() && st.PullRequest.Open && !st.KeptOpen
}

// isReadyWithoutApply reports whether a pull request without changes is approved, and passes the review layer
// of the gate. It needs one approval even if its stacks require none, because no command has asked for the merge.
func (st *State) isReadyWithoutApply() bool {
	r := st.Rollout
	byRule := r.HasRuleForUnchanged() && r.ApprovalRule.Hold == "" && st.RuleHeld != r.Head
	isApproved := byRule || (r.Rules.MergeWhenReady && r.Members.HasApproval(st.counted.approvers, nil))
	return st.mayMergeWithoutApply() && len(r.Reviews) == 0 && isApproved
}

// observeReadiness asks for the merge of a head that is ready without an apply, and withdraws the request once the head is not.
func (g *Gate) observeReadiness(head string, ready bool) {
	if ready && g.Merge.Head != head {
		g.Merge = pendingMerge{Head: head, WithoutApply: true}
	} else if !ready && g.Merge.WithoutApply {
		g.cancelAutoMerge()
	}
}

// awaitsMerge reports whether the pull request's head is completely applied, so that apply.auto_merge should now merge it.
func (st *State) awaitsMerge() bool {
	r := st.Rollout
	pr := st.PullRequest
	if r == nil || r.Rules.AutoMerge == "" {
		return false
	}
	sameHead := r.Head == pr.Head && st.Merge.Head == pr.Head
	if !pr.Open || !sameHead {
		return false
	}
	_, apply := r.CheckStates()
	return apply == forge.Success
}

// DecideMerge reports whether an attempt at the automatic merge is due, and returns the reasons against merging.
func (st *State) DecideMerge() (due bool, refusals []problem.Notice) {
	if !st.awaitsMerge() {
		return false, nil
	}
	if st.counted == nil { // this pass has not read the reviews from the forge, so leave the attempt to the pass at Merge.Next
		st.ScheduleAfter(st.Merge.Next.Sub(st.Now))
		return false, nil
	}
	return true, st.mergeRefusals()
}

func (st *State) mergeRefusals() []problem.Notice {
	r := st.Rollout
	if len(r.Reviews) > 0 {
		return r.Reviews
	}
	for _, s := range r.Removed {
		if s.StateUsedBy != "" {
			return []problem.Notice{{What: hosted.LayerPlan, Message: s.StateUsedBy + " uses the state of the deleted stack " + s.Key, Hint: "check that this is intended, then merge"}}
		}
	}
	for _, m := range r.Members {
		if m.LeavesState && !m.Ties.StateChange.Emptied {
			return []problem.Notice{{What: hosted.LayerPlan, Message: "the former state of " + m.Key + " may still have resources", Hint: "check that they were moved, then merge"}}
		}
	}
	return nil
}

// ObserveMergeAttempt schedules another attempt to merge, because no webhook announces that a merge has become possible.
// It replies with the refusals once two attempts in a row have met them.
func (st *State) ObserveMergeAttempt(refusals []problem.Notice) {
	needsReply := st.Gate.countMergeAttempt(st.Facts, refusals)
	st.ScheduleAfter(st.Merge.Next.Sub(st.Now))
	if !needsReply {
		return
	}
	headline := "**Applied, but not merged.**"
	if st.Merge.WithoutApply {
		headline = "**Approved, but not merged.**"
	}
	st.queueReply(headline + " Assize keeps trying until the next push; you can also merge it yourself." + st.mentionApprovingRule() + "\n\n" + report.GateRefusals(problem.Refusals(refusals)))
}

// uncheckedAttempts is how often a merge may wait for the forge's check for conflicts before a person is told. Gitea
// repeats that check for every pull request after each merge.
const uncheckedAttempts = 10

// MergeLags is the code of a refusal to merge that may only mean that the forge has not yet processed the checks.
const MergeLags problem.NoticeCode = "merge_lags"

// forgeLag is how long a forge may refuse a merge before a person is told. GitLab derives a pipeline's result from its
// statuses in the background.
const forgeLag = 15 * time.Second

// countMergeAttempt doubles the delay before the next attempt to merge, and reports whether the refusals need a reply.
// The forge may need a moment to notice that assize/apply has passed, so only a repeated refusal needs a reply.
func (g *Gate) countMergeAttempt(f Facts, refusals []problem.Notice) (needsReply bool) {
	m := &g.Merge
	m.Next = f.Now.Add(min(time.Second<<min(m.Attempts, 16), rereadPolls*f.Poll))
	m.Attempts++
	reasons := rollout.ShortDigest(problem.Refusals(refusals))
	if reasons != m.Refused {
		m.RefusedSince = f.Now
	}
	mayLag := len(refusals) == 1 && refusals[0].Code == MergeLags && f.Now.Sub(m.RefusedSince) < min(forgeLag, rereadPolls*f.Poll)
	isPassing := mayLag || (hosted.OnlyUnchecked(refusals) && m.Attempts < uncheckedAttempts)
	needsReply = len(refusals) > 0 && !isPassing && reasons == m.Refused && reasons != m.Reported
	if needsReply {
		m.Reported = reasons
	}
	m.Refused = reasons
	return needsReply
}
