package flow

import (
	"errors"
	"strings"
	"testing"
	"time"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/approvalrule"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/settings"
)

func approvedByRule(st *State) {
	st.Rollout.Rules.Approval = []settings.ApprovalRule{{ID: "r", AutoApply: true, ForgeReview: true}}
	st.Rollout.ApprovalRule = &v1.RuleDecision{Outcome: v1.RuleApproved, Rule: "r", AutoApply: true}
	st.counted = &reviewFacts{approvers: hosted.Approvers{Rule: &run.RuleApproval{ID: "r", Commit: "tip"}}}
}

func lackingApproval(noApproval string) approvalrule.MergeFacts {
	return approvalrule.MergeFacts{Outlook: &forge.MergeOutlook{Unmet: []string{"one"}, Approval: "one", NoApproval: noApproval, Account: "assize"}}
}

func describeStep(step MergeStep) string {
	switch {
	case len(step.Refusals) > 0:
		return "refuse"
	case step.Waits:
		return "wait"
	case step.Review != "":
		return "review"
	}
	return "merge"
}

func TestCheckMerge(t *testing.T) {
	withCheck := func(state forge.CheckState) approvalrule.MergeFacts {
		facts := lackingApproval("")
		facts.Status.Checks = []forge.CheckResult{{Name: "test", State: state, Required: true}}
		return facts
	}
	byPerson := func(st *State) { st.counted.approvers.Rule = nil }
	for _, tc := range []struct {
		name  string
		given setup
		facts approvalrule.MergeFacts
		want  string
	}{
		{name: "nothing is missing", facts: approvalrule.MergeFacts{Outlook: &forge.MergeOutlook{}}, want: "merge"},
		{name: "no outlook", want: "merge"},
		{name: "a review is missing", facts: withCheck(forge.Success), want: "review"},
		{name: "a person's merge", given: setup{byPerson}, facts: withCheck(forge.Success), want: "merge"},
		{name: "no opt-in", given: setup{func(st *State) { st.Rollout.Rules.Approval[0].ForgeReview = false }}, facts: lackingApproval(""), want: "merge"},
		{name: "a failed check", given: setup{byPerson}, facts: withCheck(forge.Failure), want: "refuse"},
		{name: "a pending check", given: setup{byPerson}, facts: withCheck(forge.Pending), want: "refuse"},
		{name: "unreadable checks", facts: approvalrule.MergeFacts{Refusal: errors.New("no access")}, want: "refuse"},
		{name: "approvals outlive a push", facts: lackingApproval(forge.KeepsApprovals), want: "refuse"},
	} {
		st := tc.given.build(approvedByRule)
		expectEqual(t, tc.name, describeStep(st.CheckMerge(tc.facts)), tc.want)
		expectEqual(t, tc.name+": reads the outlook", st.MaySupplyReview(), st.counted.approvers.Rule != nil && st.Rollout.Rules.Approval[0].ForgeReview)
		expectEqual(t, tc.name+": recorded", st.MustWithdrawReview() && len(st.Audit) == 1, tc.want == "review")
	}
}

func TestSuppliedReviewsAreFewAndFarApart(t *testing.T) {
	st := setup{approvedByRule}.build()
	var steps []string
	attempt := func(after time.Duration) {
		st.Now = st.Now.Add(after)
		steps = append(steps, describeStep(st.CheckMerge(lackingApproval(""))))
		st.ObserveWithdrawal(nil)
	}
	for _, after := range []time.Duration{0, time.Second, 5 * time.Second, 5 * time.Second, time.Hour, time.Hour, time.Hour} {
		attempt(after)
	}
	st.Rollout.Head = "newer"
	attempt(0)
	st.Rollout.Head = "newest"
	attempt(0)
	attempt(5 * time.Second)
	expectEqual(t, "steps", strings.Join(steps, " "), "review wait review wait review review refuse review review review")
	expectEqual(t, "replies", len(st.Published.Replies), 0)

	st.ObserveWithdrawal(errors.New("not allowed"))
	expectEqual(t, "replies after a refused withdrawal", len(st.Published.Replies), 1)
}

func TestSuppliedReviewIsNoPersons(t *testing.T) {
	for login, blockers := range map[string]int{"": 0, "bob": 1} {
		st := setup{needsApproval, bobApproved}.build()
		st.Supplied.Login = login
		mustCheckGate(t, st, ReviewFacts{Reviews: approvalsOf("head")})
		expectEqual(t, "blockers with the account "+login, len(st.Rollout.Reviews), blockers)
	}
}

func TestMentionRuleContacts(t *testing.T) {
	st := setup{approvedByRule}.build()
	r := st.Rollout
	expectEqual(t, "nobody", st.mentionApprovingRule(), "")
	r.Rules.PolicyOwners.Teams = []string{"acme/security"}
	expectEqual(t, "policy owners", st.mentionApprovingRule(), " · cc @acme/security")
	dbOf(st).Requires.Owners = [][]string{{"@acme/db", "ann@example.test"}}
	expectEqual(t, "code owners", st.mentionApprovingRule(), " · cc @acme/db")
	r.Rules.Approval[0].Notify = []string{"fay"}
	expectEqual(t, "notify", st.mentionApprovingRule(), " · cc @fay")
	expectEqual(t, "a person's apply", st.mentionRuleContacts(""), "")
	r.ApprovalRule.AutoApply = false
	expectEqual(t, "a person's merge", st.mentionApprovingRule(), "")
	r.ApprovalRule = nil
	expectEqual(t, "no rule", st.mentionApprovingRule(), "")
}
