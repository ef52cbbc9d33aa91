package flow

import (
	"fmt"
	"testing"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/rollout/approvalrule"
	"github.com/assize-iac/assize/internal/settings"
)

func withAutoMerge(st *State)  { st.Rollout.Rules.AutoMerge = "squash" }
func keptOpen(st *State)       { st.KeptOpen = true }
func allApplied(st *State)     { st.Rollout.Status, dbOf(st).Status = v1.RolloutApplied, api.StackApplied }
func withMergeFacts(st *State) { st.counted.Merge = &approvalrule.MergeFacts{} }
func noMergeFacts(st *State)   { st.counted.Merge = nil }
func onlyApproves(st *State) {
	st.Rollout.Rules.Approval[0].AutoApply, st.Rollout.ApprovalRule.AutoApply = false, false
}

func applyingByRule(st *State) {
	applying(st)
	st.Rollout.AppliedByRule = "r"
}

func withRequiredCheck(state forge.CheckState) func(*State) {
	return func(st *State) {
		st.counted.Merge.Status.Checks = []forge.CheckResult{{Name: "test", State: state, Required: true}}
	}
}

// withinRule gives db a plan of ann's that the rule of approvedByRule allows.
func withinRule(st *State) {
	st.ReadsForRule = true
	rule := &st.Rollout.Rules.Approval[0]
	rule.Authors, rule.MaxChanges = []string{"ann"}, 1
	rule.Allow = []settings.Allowance{{Types: []string{"role"}, Actions: []plan.Action{plan.Update}}}
	st.Rollout.RuleFacts.Pushers.Complete = true
	changes := []approvalrule.ResourceChange{{Address: "role.a", Type: "role", Action: plan.Update}}
	dbOf(st).Outline = &approvalrule.Outline{Changes: changes, Causes: approvalrule.Causes{Compared: true}}
	dbOf(st).Outlined = dbOf(st).Run
}

func TestNeedsMergeFacts(t *testing.T) {
	noReview := func(st *State) { st.Rollout.Rules.Approval[0].ForgeReview = false }
	for _, c := range []struct {
		name            string
		given           setup
		needed, outlook bool
	}{
		{name: "an apply is due", needed: true},
		{name: "a merge follows", given: setup{withAutoMerge}, needed: true, outlook: true},
		{name: "another author", given: setup{func(st *State) { st.Rollout.PullRequest.Author = "bob" }}},
		{name: "an unplanned head", given: setup{pushedTo}},
		{name: "an unread base", given: setup{func(st *State) { st.ReadsForRule = false }}},
		{name: "beyond the rule", given: setup{func(st *State) { st.Rollout.Rules.Approval[0].MaxChanges = 0 }}},
		{name: "a person applies", given: setup{onlyApproves}},
		{name: "the rule's review meets protection", given: setup{onlyApproves, needsProtection}, needed: true, outlook: true},
		{name: "protection without its review", given: setup{onlyApproves, needsProtection, noReview}},
		{name: "the rule's apply", given: setup{withAutoMerge, applyingByRule}, needed: true},
		{name: "a person's apply", given: setup{applying}},
		{name: "planning", given: setup{planning}},
		{name: "applied", given: setup{allApplied}},
	} {
		needed, outlook := c.given.build(approvedByRule, withinRule).NeedsMergeFacts(staff{})
		expectEqual(t, c.name, [2]bool{needed, outlook}, [2]bool{c.needed, c.outlook})
	}
}

func TestDescribeRuleApply(t *testing.T) {
	failedBefore := func(st *State) {
		st.Rollout.RuleFacts.Code.Digest = "edits"
		st.Gate.noteFailedApply(st.Rollout)
	}
	pending := withRequiredCheck(forge.Pending)
	for _, c := range []struct {
		name      string
		given     setup
		refuses   bool
		autoApply bool
		hold      string
	}{
		{name: "free", autoApply: true},
		{name: "unread facts", given: setup{noMergeFacts}, autoApply: true},
		{name: "a pending check", given: setup{pending}, autoApply: true, hold: v1.HoldChecksPending},
		{name: "a pending check in the apply", given: setup{pending, applyingByRule}, autoApply: true},
		{name: "a pending check after the apply", given: setup{pending, allApplied}, autoApply: true},
		{name: "refused", given: setup{pending}, refuses: true},
		{name: "no opt-in", given: setup{onlyApproves}},
		{name: "closed", given: setup{closed}},
		{name: "on merge", given: setup{func(st *State) { st.Rollout.Rules.OnMerge = true }}},
		{name: "on trial", given: setup{func(st *State) { st.Rollout.PlanOnly = true }}},
		{name: "outside the team", given: setup{func(st *State) { dbOf(st).Requires.Teams = []string{"acme/db"} }}},
		{name: "cancelled", given: setup{keptOpen}},
		{name: "held", given: setup{func(st *State) { st.Gate.holdRule("head") }}},
		{name: "an earlier head was held", given: setup{func(st *State) { st.Gate.holdRule("earlier") }}, autoApply: true},
		{name: "failed before", given: setup{failedBefore}, hold: v1.HoldApplyFailed},
		{name: "failed just now", given: setup{failedBefore, applyingByRule}, refuses: true, hold: v1.HoldApplyFailed},
		{name: "failed, and refused since", given: setup{failedBefore}, refuses: true},
	} {
		st := c.given.build(approvedByRule, withMergeFacts)
		d := approvalrule.Decision{Outcome: v1.RuleApproved, Rule: st.Rollout.Rules.Approval[0]}
		if c.refuses {
			d.Outcome = v1.RuleNeedsReview
		}
		var shown v1.RuleDecision
		st.describeRuleApply(&shown, d, staff{})
		expectEqual(t, c.name+": applies", shown.AutoApply, c.autoApply)
		expectEqual(t, c.name+": hold", shown.Hold, c.hold)
	}
}

func TestRuleContinuesItsApply(t *testing.T) {
	for _, c := range []struct {
		name  string
		given setup
		want  string
	}{
		{name: "nothing has changed"},
		{name: "unread facts", given: setup{noMergeFacts}},
		{name: "a check runs again", given: setup{withRequiredCheck(forge.Pending)}},
		{name: "a check has failed", given: setup{withRequiredCheck(forge.Failure)}, want: "required checks failed"},
		{name: "the rule only approves", given: setup{onlyApproves}, want: "no longer applies"},
		{name: "the rule is gone", given: setup{func(st *State) { st.Rollout.ApprovalRule = nil }}, want: "no longer applies"},
	} {
		st := c.given.build(approvedByRule, withMergeFacts, applyingByRule)
		expectText(t, c.name, describeNotices(st.ruleRefusals("r")), c.want)
	}
}

func TestDecideRuleApply(t *testing.T) {
	withOutlook := func(st *State) { st.counted.Merge.Outlook = &forge.MergeOutlook{} }
	withStatus := func(st *State) { st.counted.Status = &forge.MergeStatus{} }
	for _, c := range []struct {
		name           string
		given          setup
		applies, polls bool
	}{
		{name: "free", applies: true, polls: true},
		{name: "no rule", given: setup{func(st *State) { st.Rollout.ApprovalRule = nil }}},
		{name: "no opt-in", given: setup{onlyApproves}},
		{name: "failed", given: setup{func(st *State) { st.Rollout.Status = v1.RolloutFailed }, noMergeFacts}},
		{name: "planning", given: setup{planning, noMergeFacts}},
		{name: "a person's apply waits", given: setup{func(st *State) { st.Waiting = &waitingApply{} }}},
		{name: "held", given: setup{func(st *State) { st.Rollout.ApprovalRule.Hold = v1.HoldChecksPending }}, polls: true},
		{name: "applied", given: setup{allApplied}},
		{name: "unread facts", given: setup{noMergeFacts, withAutoMerge}, polls: true},
		{name: "unread protection", given: setup{needsProtection}, polls: true},
		{name: "protection", given: setup{needsProtection, withStatus}, applies: true, polls: true},
		{name: "an unread outlook", given: setup{withAutoMerge}, polls: true},
		{name: "an outlook", given: setup{withAutoMerge, withOutlook}, applies: true, polls: true},
		{name: "unchecked conflicts", given: setup{func(st *State) { st.PullRequest.Mergeable = nil }}, polls: true},
		{name: "an unread rename", given: setup{func(st *State) { st.UnreadRename = 2 }}, polls: true},
		{name: "a diverged plan", given: setup{diverged}, polls: true},
		{name: "a draft", given: setup{func(st *State) { st.PullRequest.Draft = true }}, polls: true},
		{name: "locked", given: setup{lockedByOther}},
	} {
		st := c.given.build(approvedByRule, withMergeFacts)
		a, err := st.DecideRuleApply(staff{})
		expectEqual(t, c.name, err, nil)
		expectEqual(t, c.name+": applies", a != nil, c.applies)
		expectEqual(t, c.name+": polls", st.RuleWait.Rollout != "", c.polls)
	}

	a, err := setup{approvedByRule, withMergeFacts}.build().DecideRuleApply(staff{errForge})
	expectEqual(t, "a failed lookup", a == nil, true)
	expectEqual(t, "a failed lookup", err, errForge)
}

func TestRuleMergesARebasedHead(t *testing.T) {
	byRule := func(st *State) { st.RuleApplied = true }
	next := time.Unix(2e9, 0)
	for _, c := range []struct {
		name  string
		given setup
		want  pendingMerge
	}{
		{name: "rebased", given: setup{byRule, withAutoMerge}, want: pendingMerge{Head: "head"}},
		{name: "a person's apply", given: setup{withAutoMerge}},
		{name: "no automatic merge", given: setup{byRule}},
		{name: "cancelled", given: setup{byRule, withAutoMerge, keptOpen}},
		{name: "already waiting", given: setup{byRule, withAutoMerge, func(st *State) { st.Merge = pendingMerge{Head: "head", Next: next} }},
			want: pendingMerge{Head: "head", Next: next}},
	} {
		st := c.given.build()
		st.Gate.resumeRuleMerge(st.Rollout)
		expectEqual(t, c.name, st.Merge, c.want)
	}
}

func TestFailedEditsAreLimited(t *testing.T) {
	st := setup{}.build()
	fail := func(digest string) {
		st.Rollout.RuleFacts.Code.Digest = digest
		st.Gate.noteFailedApply(st.Rollout)
	}
	for _, digest := range []string{"", "a", "a"} {
		fail(digest)
	}
	expectEqual(t, "unread and repeated edits", st.FailedEdits, []string{"a"})
	for i := range failedEditsMax {
		fail(fmt.Sprint(i))
	}
	expectEqual(t, "the oldest", st.FailedEdits[0], "0")
	expectEqual(t, "count", len(st.FailedEdits), failedEditsMax)
}

func TestRuleWaitBacksOff(t *testing.T) {
	st := setup{}.build()
	st.Poll = time.Minute
	read := func(rollout string, after time.Duration, waits bool) time.Duration {
		st.Read = st.Now.Add(after)
		st.Gate.noteRuleWait(rollout, st.Read, waits)
		if interval, polls := st.ruleInterval(); polls {
			return interval
		}
		return 0
	}
	expectEqual(t, "at first", read("a", 0, true), time.Second)
	expectEqual(t, "later", read("a", 8*time.Second, true), 8*time.Second)
	expectEqual(t, "much later", read("a", 5*time.Minute, true), time.Minute)
	expectEqual(t, "too late", read("a", checksPollTime, true), 0)
	expectEqual(t, "another rollout", read("b", checksPollTime, true), time.Second)
	expectEqual(t, "decided", read("b", checksPollTime, false), 0)
	closed(st)
	expectEqual(t, "closed", read("b", checksPollTime, true), 0)
}
