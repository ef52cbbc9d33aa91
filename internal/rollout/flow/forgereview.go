package flow

import (
	"fmt"
	"time"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout/approvalrule"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file checks an automatic merge against the forge, and lets an approval rule supply the review that the forge
// requires for it (docs/reference/approval-rules.md#the-forges-review).

// A suppliedReview records the approvals that Assize's account has given to a pull request for a rule.
type suppliedReview struct {
	Login  string    `json:"login"` // the account; none of its approvals of this pull request counts as a person's
	Head   string    `json:"head"`
	Count  int       `json:"count"`            // the approvals of Head so far
	Next   time.Time `json:"next,omitzero"`    // the earliest time for another
	Stands bool      `json:"stands,omitempty"` // the last approval may be on the forge, and no merge has followed it
}

// Each approval and its withdrawal notify the reviewers and start another pass, so they are few and far apart.
const (
	suppliedMax   = 4
	suppliedDelay = 5 * time.Second // before the second approval; it quadruples for each further one
)

// listNonApprovers returns the users besides authors and pushers whose approvals do not count.
func (rec *Record) listNonApprovers() []string {
	logins := rec.listRequesters()
	if rec.Supplied.Login != "" {
		logins = append(logins, rec.Supplied.Login)
	}
	return logins
}

// findReviewingRule returns the rule that approves the pull request in this pass, if it may supply the forge's review.
func (st *State) findReviewingRule() (_ settings.ApprovalRule, found bool) {
	if st.counted.approvers.Rule == nil {
		return settings.ApprovalRule{}, false
	}
	rule, _ := st.Rollout.Rules.FindApproval(st.counted.approvers.Rule.ID)
	return rule, rule.ForgeReview
}

// MaySupplyReview reports whether [State.CheckMerge] needs the outlook of the merge.
func (st *State) MaySupplyReview() bool {
	_, found := st.findReviewingRule()
	return found
}

// A MergeStep is the result of [State.CheckMerge].
type MergeStep struct {
	Refusals []problem.Notice // the reasons against the merge
	Waits    bool             // make no attempt in this pass
	// Review is the text of the approval that must precede the merge, or "". Save the record before giving it.
	Review string
}

// CheckMerge decides on a merge that is due. It verifies the required checks itself, because an account that is exempt
// from reviews may be exempt from checks too.
func (st *State) CheckMerge(facts approvalrule.MergeFacts) MergeStep {
	refuse := func(message, hint string) MergeStep {
		return MergeStep{Refusals: []problem.Notice{{What: "merge", Message: message, Hint: hint}}}
	}
	switch hold := facts.CheckHold(); hold.Kind {
	case v1.HoldChecksPending:
		return MergeStep{Refusals: []problem.Notice{{Code: MergeLags, What: "merge", Message: hold.Reason, Hint: "wait for them"}}}
	case v1.HoldChecksFailed:
		return refuse(hold.Reason, "fix them, or run them again")
	case v1.HoldUnmergeable:
		return refuse(hold.Reason, problem.Hint(facts.Refusal))
	}

	rule, found := st.findReviewingRule()
	if !found || facts.Outlook == nil || facts.Outlook.Approval == "" {
		return MergeStep{}
	}
	if hold := facts.FindHold(rule); hold.Kind != "" {
		return refuse(hold.Reason, "meet that rule on the forge")
	}
	head := st.Rollout.Head
	switch given := st.Supplied; {
	case given.Head == head && given.Count >= suppliedMax:
		return refuse("the forge has refused the merge after each approval by Assize", "approve the pull request yourself")
	case given.Head == head && st.Now.Before(given.Next):
		st.ScheduleAfter(given.Next.Sub(st.Now))
		return MergeStep{Waits: true}
	}

	st.Gate.noteSuppliedReview(facts.Outlook.Account, head, st.Now)
	commit := st.counted.approvers.Rule.Commit
	st.auditReview("forge_review", fmt.Sprintf("the rule %s of commit %s approves %s", rule.ID, commit, head))
	return MergeStep{Review: fmt.Sprintf("Approved for the merge by the rule %s of commit `%.8s`. No person gave this review.", report.Code(rule.ID), commit)}
}

func (g *Gate) noteSuppliedReview(login, head string, now time.Time) {
	count := 0
	if g.Supplied.Head == head {
		count = g.Supplied.Count
	}
	g.Supplied = suppliedReview{Login: login, Head: head, Count: count + 1, Next: now.Add(suppliedDelay << (2 * count)), Stands: true}
}

func (st *State) auditReview(verb, reason string) {
	entry := hosted.AuditedCommand{Login: st.Supplied.Login, Accepted: true}
	entry.Verb = verb
	entry.Override.Reason = reason
	st.Audit = append(st.Audit, entry)
}

// WithdrawalReason is the text with which Assize takes back its approval.
const WithdrawalReason = "The merge did not follow, so Assize withdraws its approval."

// MustWithdrawReview reports whether an approval by Assize may stand although the pull request was not merged.
func (st *State) MustWithdrawReview() bool { return st.Supplied.Stands && st.PullRequest.Open }

// SettleSuppliedReview notes that the last approval by Assize needs no withdrawal, as after the merge.
func (g *Gate) SettleSuppliedReview() { g.Supplied.Stands = false }

// ObserveWithdrawal records the withdrawal of Assize's approval. If the forge has refused it, a person is asked for it.
func (st *State) ObserveWithdrawal(refusal error) {
	st.Gate.SettleSuppliedReview()
	if refusal == nil {
		st.auditReview("forge_review_withdraw", "the merge of "+st.Supplied.Head+" did not follow")
		return
	}
	st.queueReply("**Assize cannot withdraw its approval,** although the merge did not follow: " + report.Prose(refusal.Error()) +
		". Dismiss that review, and allow Assize's account to dismiss reviews." + st.mentionApprovingRule())
}

// mentionApprovingRule is [State.mentionRuleContacts] for the rule that applies and merges the pull request, if any.
func (st *State) mentionApprovingRule() string {
	if d := st.Rollout.ApprovalRule; d != nil && d.AutoApply {
		return st.mentionRuleContacts(d.Rule)
	}
	return ""
}
