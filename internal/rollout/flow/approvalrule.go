package flow

import (
	"slices"
	"time"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout/approval"
	"github.com/assize-iac/assize/internal/rollout/approvalrule"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file lets the approval rules of the default branch stand in for reviewers, and start applies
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

// A ruleWait says since when a rollout's rule has waited for a fact that no event announces.
type ruleWait struct {
	Rollout string    `json:"rollout"`
	Since   time.Time `json:"since"`
}

// MayConcernRule reports whether a rule may concern an open pull request. It asks nothing of the forge.
func (st *State) MayConcernRule() bool { return len(st.listRules(true)) > 0 }

// ListConcernedRules returns the rules for an open pull request's author and stacks.
func (st *State) ListConcernedRules(users People) []settings.ApprovalRule {
	return st.listRules(st.isAuthorWriter(users))
}

// isAuthorWriter asks the forge only if a rule is for every writer.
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

	r.ApprovalRule = nil
	if d.Approves() || d.Outcome == v1.RuleNeedsReview {
		r.ApprovalRule = new(d.Document(commit))
		// A cancel still holds the rule back after a push, because bots rebase their branches without being asked.
		isHeld := st.RuleHeld == r.Head || st.KeptOpen
		mayStart := st.PullRequest.Open && r.Appliable() && !r.Rules.OnMerge && !isHeld
		r.ApprovalRule.AutoApply = d.Approves() && d.Rule.AutoApply && mayStart && r.AuthorMayApply(users)
	}
	st.ruleWaits = d.Waits
}

func (st *State) decideOpen(users People) approvalrule.Decision {
	r := st.Rollout
	if len(st.ListConcernedRules(users)) == 0 {
		st.Reviews.recordRule(nil)
		return approvalrule.Decision{Outcome: v1.RuleNotCovered}
	}
	if !st.CanJudgeHead() { // a rule that has only just reached the default branch needs another pass
		return approvalrule.Decision{Outcome: v1.RuleUndecided, Waits: !st.ReadsForRule && !r.Busy()}
	}

	c := r.DescribeChange()
	c.AuthorIsWriter = st.isAuthorWriter(users)
	c.Fork = st.PullRequest.Fork
	c.WithholdsSecrets = st.Repository.WithholdsSecrets
	for i, m := range r.Members {
		// The plan would also apply commits that others have merged or pushed.
		if c.Stacks[i].Obstacle == "" && st.base.mayBeUnapplied(m.Key) && needsCover(m) {
			c.Stacks[i].Obstacle = approvalrule.Pending
		}
	}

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

// decideAgain checks the plans of merged code with the present version of the rule, which may have been narrowed or removed.
func (a *ruleApproval) decideAgain(rules []settings.ApprovalRule, c approvalrule.Change) approvalrule.Decision {
	c.AuthorIsWriter = a.AuthorIsWriter
	c.Pushers = a.Pushers
	c.AppliedBefore = true
	return approvalrule.Decide(slices.DeleteFunc(slices.Clone(rules), func(rule settings.ApprovalRule) bool { return rule.ID != a.ID }), c)
}

func (rv *Reviews) recordRule(a *ruleApproval) { rv.ByRule = a }

func (rv *Reviews) observeRule(d approvalrule.Decision, commit string) {
	if d.Approves() {
		rv.counted.approvers.Rule = &run.RuleApproval{ID: d.Rule.ID, Commit: commit}
	}
}

// requesterRefusals is the gate's requester layer for the apply in progress.
func (st *State) requesterRefusals(users People) []problem.Notice {
	r := st.Rollout
	if r.AppliedByRule == "" {
		return r.RequesterRefusals(users, r.AppliedBy, r.Selected)
	}
	if r.ApprovalRule != nil && r.ApprovalRule.AutoApply {
		return nil
	}
	return []problem.Notice{{What: hosted.LayerRequester, Message: "the rule " + r.AppliedByRule + " no longer applies these plans", Hint: "review them, then comment `assize apply`"}}
}

// DecideRuleApply returns the apply that a rule starts, or nil. It never replies, because the sticky comment lists the blockers.
// Call it after the pass has answered its commands.
func (st *State) DecideRuleApply(users People) (*Apply, error) {
	r := st.Rollout
	waits := st.ruleWaits
	defer func() { st.Gate.noteRuleWait(r.ID, st.Now, waits) }()
	if r.ApprovalRule == nil || !r.ApprovalRule.AutoApply || r.Status == v1.RolloutFailed || r.Busy() || st.Waiting != nil {
		return nil, nil
	}
	if len(r.Unapplied()) == 0 {
		st.Gate.resumeRuleMerge(r)
		return nil, nil
	}

	selected := r.Members.ApplicableKeys()
	lacksStatus := r.NeedsMergeStatus() && st.counted.Status == nil
	waits = lacksStatus || st.PullRequest.Mergeable == nil || st.UnreadRename != 0 || st.Diverged || len(st.reviewRefusals(users, selected)) > 0
	blocked := len(slices.Concat(r.ReaderRefusals(selected, nil), r.StartRefusals(selected), r.StackRefusalsFor(selected))) > 0
	if waits || blocked || users.Err() != nil {
		return nil, users.Err()
	}
	waits = true // schedule another pass, in case another subject takes the locks first
	return &Apply{Selected: selected, rule: r.ApprovalRule.Rule, keepOpen: st.KeptOpen}, nil
}

// resumeRuleMerge asks for the merge of a head that has nothing left to apply, because a rule has applied an earlier
// head. Bots rebase their branches.
func (g *Gate) resumeRuleMerge(r *hosted.Rollout) {
	if g.RuleApplied && r.Rules.AutoMerge != "" && !g.KeptOpen && g.Merge.Head != r.Head {
		g.Merge = pendingMerge{Head: r.Head}
	}
}

// holdRule keeps rules from starting an apply until the next push, because a person has intervened or must intervene.
func (g *Gate) holdRule(head string) { g.RuleHeld = head }

func (g *Gate) noteRuleWait(rollout string, now time.Time, waits bool) {
	if !waits {
		g.RuleWait = ruleWait{}
	} else if g.RuleWait.Rollout != rollout {
		g.RuleWait = ruleWait{Rollout: rollout, Since: now}
	}
}

// ruleInterval returns when a waiting rule reads the pull request again. The delay doubles up to the poll interval.
func (st *State) ruleInterval() (_ time.Duration, waits bool) {
	waited := st.Read.Sub(st.RuleWait.Since)
	return min(max(waited, time.Second), st.Poll), st.RuleWait.Rollout != "" && waited < checksPollTime && st.PullRequest.Open
}

// ListRuleSources returns the stacks of a branch's rollout whose merged pull request was approved by a rule.
func (st *State) ListRuleSources() hosted.Members {
	return slices.DeleteFunc(slices.Clone(st.Rollout.Members), func(m *hosted.Member) bool {
		source := st.Push.sourceOf(st.Rollout, m)
		return source == nil || source.Rule == nil
	})
}

// describeRule returns the rule's approval of a merged pull request, if it was given to the stack's last plan there.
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
func (b *Branch) checkSourceRules(r *hosted.Rollout, facts PushFacts, users People) {
	for i := 0; i < len(b.reviews); i += 2 {
		within := &b.reviews[i]
		keys := slices.Concat(within.Keys, b.reviews[i+1].Keys)
		if b.sourceOf(r, r.Member(keys[0])).Rule != nil {
			objectors := hosted.Objectors(users, facts.Reviews[within.PullRequest.Number].Reviews)
			within.Approvers.Rule = b.decideSource(r, keys, approvalrule.Change{Author: within.PullRequest.Author, Objectors: objectors})
		}
	}
}
