package flow

import (
	"slices"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout/approval"
	"github.com/assize-iac/assize/internal/rollout/approvalrule"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/settings"
)

// This file lets the approval rules of the default branch stand in for reviewers
// (docs/reference/approval-rules.md). Unlike a review, an approval by rule is decided anew in every pass.

// A ruleApproval is the last approval that a rule has given to an open pull request. After the merge, the pull
// request's edits can no longer be told from other edits, so later plans must stay within the plans that the rule
// approved.
type ruleApproval struct {
	ID             string               `json:"id"`
	AuthorIsWriter bool                 `json:"author_is_writer,omitempty"`
	Pushers        approvalrule.Pushers `json:"pushers,omitzero"`
	View           approval.View        `json:"view,omitzero"`
}

// MayConcernRule reports whether any approval rule could apply to an open pull request. It makes no request to the
// forge.
func (st *State) MayConcernRule() bool { return len(st.listRules(true)) > 0 }

// ListConcernedRules returns the rules for an open pull request's author and stacks.
func (st *State) ListConcernedRules(users People) []settings.ApprovalRule {
	return st.listRules(st.isAuthorWriter(users))
}

// isAuthorWriter reports whether the pull request's author has write access. To save a request to the forge, it returns
// false unless an approval rule accepts any author with write access.
func (st *State) isAuthorWriter(users People) bool {
	return slices.ContainsFunc(st.listRules(true), approvalrule.AllowsAnyAuthor) && users.CanPush(st.PullRequest.Author)
}

func (st *State) listRules(authorIsWriter bool) []settings.ApprovalRule {
	r := st.Rollout
	if r == nil || len(r.Rules.Approval) == 0 || !st.PullRequest.Open {
		return nil
	}
	c := r.DescribeChange()
	c.AuthorIsWriter = authorIsWriter
	return slices.DeleteFunc(slices.Clone(r.Rules.Approval), func(rule settings.ApprovalRule) bool { return !approvalrule.Concerns(rule, c) })
}

// CanJudgeHead reports whether the rollout has current plans of the open pull request's head, and this pass has read
// the base branch.
func (st *State) CanJudgeHead() bool {
	r := st.Rollout
	return st.ReadsForRule && r.IsLive() && r.Error == "" && r.Head == st.PullRequest.Head && st.HasApplyBase() && st.HasCurrentTips(r)
}

// HasMergedRuleApproval reports whether a rule had approved the head that was merged.
func (st *State) HasMergedRuleApproval() bool {
	return st.PullRequest.Merged && st.ByRule != nil && st.ByRule.View.Head == st.PullRequest.Head
}

// checkRules decides whether a rule approves the pull request's plans, and shows the result in the rollout.
func (st *State) checkRules(tipRules []settings.ApprovalRule, users People) {
	r := st.Rollout
	d := approvalrule.Decision{Outcome: v1.RuleNotCovered}
	commit := st.FetchedTip
	switch {
	case st.HasMergedRuleApproval():
		d = st.decideMerged(tipRules)
	case st.PullRequest.Open:
		d = st.decideOpen(users)
	}
	st.Reviews.observeRule(d, commit)

	var shown *v1.RuleDecision
	var unmet int
	if d.Rule.ID != "" && d.Outcome != v1.RuleUndecided {
		shown = new(d.Document(commit))
		if !d.Approves() {
			shown.Outcome = v1.RuleNeedsReview
		}
		unmet = st.describeRuleApply(shown, d, users)
	}
	r.ObserveRuleDecision(shown, unmet)
	st.ruleWaits = d.Waits
}

func (st *State) decideOpen(users People) approvalrule.Decision {
	r := st.Rollout
	if len(st.ListConcernedRules(users)) == 0 {
		st.Reviews.recordRule(nil)
		return approvalrule.Decide(r.Rules.Approval, r.DescribeChange()) // it may name a rule that is for other stacks
	}
	// The head commit cannot be evaluated yet. An approval rule that has only just reached the default branch needs
	// another pass.
	if !st.CanJudgeHead() {
		return approvalrule.Decision{Outcome: v1.RuleUndecided, Waits: !st.ReadsForRule && !r.Busy()}
	}

	c := st.describeOpenChange(users)
	d := approvalrule.Decide(r.Rules.Approval, c)
	switch {
	case d.Approves():
		view, _ := describeView(r)
		st.Reviews.recordRule(&ruleApproval{ID: d.Rule.ID, AuthorIsWriter: c.AuthorIsWriter, Pushers: c.Pushers, View: approval.View{Head: r.Head, Runs: view.Runs}})
	case d.Outcome != v1.RuleUndecided && !d.Waits:
		st.Reviews.recordRule(nil)
	}
	return d
}

func (st *State) describeOpenChange(users People) approvalrule.Change {
	r := st.Rollout
	c := r.DescribeChange()
	c.AuthorIsWriter = st.isAuthorWriter(users)
	c.Fork = st.PullRequest.Fork
	c.WithholdsSecrets = st.Repository.WithholdsSecrets
	for i, m := range r.Members {
		c.Stacks[i].BaseUnapplied = st.base.mayBeUnapplied(m.Key) && needsCover(m)
	}
	return c
}

func (st *State) decideMerged(tipRules []settings.ApprovalRule) approvalrule.Decision {
	r := st.Rollout
	c := approvalrule.Change{Author: st.PullRequest.Author, Objectors: r.ChangesRequestedBy, WithholdsSecrets: st.Repository.WithholdsSecrets}
	for _, m := range r.Members {
		s := r.DescribeStack(m)
		if s.Obstacle == "" && !st.ByRule.View.Shows(describePlan(m, nil)) {
			s.Obstacle = approvalrule.Exceeds
		}
		c.Stacks = append(c.Stacks, s)
	}
	return st.ByRule.decideAgain(tipRules, c)
}

// decideAgain checks the plans of a merged pull request against the current version of the rule that approved it,
// because that rule may have been narrowed or removed since.
func (a *ruleApproval) decideAgain(rules []settings.ApprovalRule, c approvalrule.Change) approvalrule.Decision {
	c.AuthorIsWriter = a.AuthorIsWriter
	c.Pushers = a.Pushers
	c.AppliedBefore = true
	c.WithoutBase = true // the plans are within those whose causes were checked before the merge
	return approvalrule.Decide(slices.DeleteFunc(slices.Clone(rules), func(rule settings.ApprovalRule) bool { return rule.ID != a.ID }), c)
}

func (rv *Reviews) recordRule(a *ruleApproval) { rv.ByRule = a }

func (rv *Reviews) observeRule(d approvalrule.Decision, commit string) {
	if d.Approves() {
		rv.counted.approvers.Rule = &run.RuleApproval{ID: d.Rule.ID, Commit: commit}
	}
}

// ListRuleSources returns the stacks of a branch's rollout whose merged pull request was approved by a rule.
func (st *State) ListRuleSources() hosted.Members {
	return slices.DeleteFunc(slices.Clone(st.Rollout.Members), func(m *hosted.Member) bool {
		source := st.Push.sourceOf(st.Rollout, m)
		return source == nil || source.Rule == nil
	})
}

// describeRule returns the approval that a rule gave to a merged pull request, or nil unless that approval covers the
// pull request's last plan of the stack m.
func (c Contributor) describeRule(m *hosted.Member) *ruleApproval {
	if c.ByRule == nil || c.ByRule.View.Head != c.PullRequest.Head || !c.ByRule.View.Shows(approval.Plan{Key: m.Key, Run: m.Run}) {
		return nil
	}
	a := *c.ByRule
	a.View = approval.View{}
	return &a
}

// decideSource returns the rule that approves the branch's plans of one merged pull request's stacks, or nil.
func (b *Branch) decideSource(r *hosted.Rollout, keys []string, c approvalrule.Change) *run.RuleApproval {
	var approved *ruleApproval
	for _, key := range keys {
		m := r.Member(key)
		if approved = b.sourceOf(r, m).Rule; approved == nil || !b.staysWithin(m) {
			return nil
		}
		c.Stacks = append(c.Stacks, r.DescribeStack(m))
	}
	if approved == nil || !approved.decideAgain(r.Rules.Approval, c).Approves() {
		return nil
	}
	return &run.RuleApproval{ID: approved.ID, Commit: r.Tip}
}

// checkSourceRules lets the rules that approved merged pull requests count for the branch's plans.
func (b *Branch) checkSourceRules(r *hosted.Rollout) {
	for i := 0; i < len(b.reviews); i += 2 {
		within := &b.reviews[i]
		keys := slices.Concat(within.Keys, b.reviews[i+1].Keys)
		if b.sourceOf(r, r.Member(keys[0])).Rule != nil {
			within.Approvers.Rule = b.decideSource(r, keys, approvalrule.Change{Author: within.PullRequest.Author, Objectors: within.Objectors})
		}
	}
}
