package flow

import (
	"slices"
	"strings"
	"time"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/approvalrule"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file lets an approval rule start applies (docs/reference/approval-rules.md#automatic-applies).

// A ruleWait records since when an approval rule has been waiting, in one rollout, for a fact that no webhook
// announces.
type ruleWait struct {
	Rollout string    `json:"rollout"`
	Since   time.Time `json:"since"`
}

// NeedsMergeFacts reports whether the caller must read [ReviewFacts].Merge, and whether that needs its outlook. To
// save requests, it is false until a rule approves. Call it after the facts of the approval rules have been read.
func (st *State) NeedsMergeFacts(users People) (needed, withOutlook bool) {
	r := st.Rollout
	if len(st.ListConcernedRules(users)) == 0 || !st.CanJudgeHead() {
		return false, false
	}
	d := approvalrule.Decide(r.Rules.Approval, st.describeOpenChange(users))
	switch {
	case !d.Approves():
		return false, false
	case d.Rule.ForgeReview && r.NeedsMergeStatus():
		return true, true
	case !d.Rule.AutoApply:
		return false, false
	case r.Selected != nil:
		return r.AppliedByRule != "", false
	}
	return !r.Busy() && r.Status != v1.RolloutApplied, r.Rules.AutoMerge != ""
}

// describeRuleApply adds to the public form of a decision whether the rule starts the apply, and what holds that back.
// It returns the number of the forge's requirements that do.
func (st *State) describeRuleApply(shown *v1.RuleDecision, d approvalrule.Decision, users People) (unmet int) {
	r := st.Rollout
	if !d.Rule.AutoApply || !st.PullRequest.Open {
		return 0
	}
	if st.hasFailedBefore() && (d.Approves() || r.AppliedByRule != "") {
		shown.Hold = v1.HoldApplyFailed
		shown.HoldReason = "an apply of these changes has failed, and the rule does not repeat it"
		return 0
	}
	// After a user's cancel, an approval rule may not start an apply even for a later push, because bots rebase
	// their branches without being asked.
	isHeld := st.RuleHeld == r.Head || st.KeptOpen
	shown.AutoApply = d.Approves() && r.Appliable() && !r.Rules.OnMerge && !isHeld && r.AuthorMayApply(users)
	if facts := st.counted.Merge; shown.AutoApply && facts != nil && r.Selected == nil && r.Status != v1.RolloutApplied {
		hold := facts.FindHold(d.Rule)
		shown.Hold = hold.Kind
		shown.HoldReason = hold.Reason
		unmet = hold.Unmet
	}
	return unmet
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
	if r.ApprovalRule.Hold != "" { // no webhook announces the results of checks
		waits = true
		return nil, nil
	}
	if len(r.Unapplied()) == 0 {
		st.Gate.resumeRuleMerge(r)
		return nil, nil
	}

	if facts := st.counted.Merge; facts == nil || (r.Rules.AutoMerge != "" && facts.Outlook == nil) { // the hold is unknown
		waits = true
		return nil, nil
	}

	a := &Apply{Selected: r.Members.ApplicableKeys(), rule: r.ApprovalRule.Rule, keepOpen: st.KeptOpen}
	refusals := st.admit(a, users)
	// The end of a lock wakes the pull request. An admitted apply may still lose the race for its locks.
	waits = !slices.ContainsFunc(refusals, func(n problem.Notice) bool { return n.What == hosted.LayerLock })
	if len(refusals) > 0 || users.Err() != nil {
		return nil, users.Err()
	}
	return a, nil
}

// resumeRuleMerge requests the automatic merge of the pull request's new head commit, if an approval rule has applied
// an earlier head. Bots rebase their branches, which leaves the new head with nothing to apply.
func (g *Gate) resumeRuleMerge(r *hosted.Rollout) {
	if g.RuleApplied && r.Rules.AutoMerge != "" && !g.KeptOpen && g.Merge.Head != r.Head {
		g.Merge = pendingMerge{Head: r.Head}
	}
}

// holdRule keeps rules from starting an apply until the next push, because a person has intervened or must intervene.
func (g *Gate) holdRule(head string) { g.RuleHeld = head }

// failedEditsMax limits [Gate.FailedEdits]. The oldest are forgotten.
const failedEditsMax = 20

// noteFailedApply keeps rules from applying the same edits again, in whichever commit.
func (g *Gate) noteFailedApply(r *hosted.Rollout) {
	if digest := r.RuleFacts.Code.Digest; digest != "" && !slices.Contains(g.FailedEdits, digest) {
		g.FailedEdits = append(g.FailedEdits[max(len(g.FailedEdits)+1-failedEditsMax, 0):], digest)
	}
}

func (st *State) hasFailedBefore() bool {
	return slices.Contains(st.FailedEdits, st.Rollout.RuleFacts.Code.Digest)
}

func (g *Gate) noteRuleWait(rollout string, now time.Time, waits bool) {
	if !waits {
		g.RuleWait = ruleWait{}
	} else if g.RuleWait.Rollout != rollout {
		g.RuleWait = ruleWait{Rollout: rollout, Since: now}
	}
}

// ruleInterval returns how long to wait before reading the pull request again for an undecided approval rule, and
// whether to wait at all. The delay doubles up to the poll interval.
func (st *State) ruleInterval() (_ time.Duration, waits bool) {
	waited := st.Read.Sub(st.RuleWait.Since)
	return min(max(waited, time.Second), st.Poll), st.RuleWait.Rollout != "" && waited < checksPollTime && st.PullRequest.Open
}

const mentionsMax = 10

// mentionable matches a login or a team, but neither an email address nor one of GitLab's roles.
var mentionable = lazy.Regexp(`^@?\w[\w./-]*$`)

// mentionRuleContacts returns a suffix for a comment that mentions the people behind a rule, or "". Nobody is subscribed
// to a bot's pull request, so a comment without a mention reaches nobody.
func (st *State) mentionRuleContacts(id string) string {
	r := st.Rollout
	rule, found := r.Rules.FindApproval(id)
	if !found {
		return ""
	}
	names := rule.Notify
	if len(names) == 0 {
		names = listOwners(r)
	}
	var mentions []string
	for _, name := range names {
		if mentionable().MatchString(name) {
			mentions = append(mentions, "@"+strings.TrimPrefix(name, "@"))
		}
	}
	if mentions, _ = rollout.Limit(rollout.Union(mentions, nil), mentionsMax); len(mentions) == 0 {
		return ""
	}
	return " · cc " + strings.Join(mentions, " ")
}

// listOwners returns the code owners whose review the stacks require, or else the owners of the policies.
func listOwners(r *hosted.Rollout) (names []string) {
	for _, m := range r.Members {
		for _, list := range m.Requires.Owners {
			_, owners := forge.SplitQuorum(list)
			names = append(names, owners...)
		}
	}
	if len(names) == 0 {
		return slices.Concat(r.Rules.PolicyOwners.Users, r.Rules.PolicyOwners.Teams)
	}
	return names
}
