package flow

import (
	"testing"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/require"
)

func lowersOther(st *State) { st.Rollout.Lowered = map[string]require.Set{"live": {Approvals: 1}} }

func mustCheckGate(t *testing.T, st *State, facts ReviewFacts) {
	t.Helper()
	st.ObserveReviews(facts.Reviews, staff{})
	if a, err := st.CheckGate(facts, staff{}); a != nil || err != nil {
		t.Fatalf("got the apply %+v and the error %v", a, err)
	}
}

func TestReviewLayer(t *testing.T) {
	approved := ReviewFacts{Reviews: approvalsOf("head")}
	protected := ReviewFacts{Status: &forge.MergeStatus{Unmet: []string{"signatures"}}}
	for _, tc := range []struct {
		name  string
		given setup
		facts ReviewFacts
		want  string
		polls bool
	}{
		{name: "approved", given: setup{needsApproval}, facts: approved},
		{name: "unapproved", given: setup{needsApproval}, want: "have 0"},
		{name: "approved by a pusher", given: setup{needsApproval, needsFourEyes}, facts: ReviewFacts{Reviews: approved.Reviews, Pushers: []string{"bob"}}, want: "have 0"},
		{name: "an outdated approval stands", given: setup{needsApproval, func(st *State) { st.Standing = approvalsOf("old") }}, facts: ReviewFacts{Reviews: approvalsOf("old")}, want: "bob must revoke it"},
		{
			name:  "a draft that needs no approval gets no advice about one",
			given: setup{func(st *State) { st.Standing, st.PullRequest.Draft = approvalsOf("old"), true }},
			facts: ReviewFacts{Reviews: approvalsOf("old")},
			want:  "[mark it as ready for review]",
		},
		{name: "lower requirements hold the merge", given: setup{lowersOther}, want: "lowers the requirements"},
		{name: "they hold nothing after it", given: setup{lowersOther, merged}},
		{name: "protection is not required", facts: protected},
		{name: "unmet protection is polled", given: setup{needsProtection}, facts: protected, want: "signatures", polls: true},
		{name: "polling ends", given: setup{needsProtection, func(st *State) { st.Now = st.Now.Add(checksPollTime) }}, facts: protected, want: "signatures"},
		{name: "bypassed protection", given: setup{needsProtection, merged}, facts: protected, want: "signatures"},
		{name: "unknown pushers", facts: ReviewFacts{PushersError: errForge}, want: "cannot tell who pushed"},
		{name: "unknown checks", facts: ReviewFacts{StatusError: errForge}, want: "cannot read the checks"},

		{name: "secrets need an approval", given: setup{withholding}, want: "until the pull request is approved ["},
		{name: "secrets have one", given: setup{withholding}, facts: approved},
		{name: "one refusal asks for it", given: setup{withholding, needsApproval}, want: "have 0"},
		{name: "secrets after a void approval", given: setup{withholding, firstVoid}, facts: approved, want: "no longer count"},
		{name: "secrets after a divergence", given: setup{withholding, bobApproved, plannedBeyond}, facts: approved, want: "no longer count"},
	} {
		st := tc.given.build()
		mustCheckGate(t, st, tc.facts)
		expectText(t, tc.name, describeNotices(st.Rollout.Reviews), tc.want)
		expectEqual(t, tc.name+": polls", st.ChecksBlock, tc.polls)
	}
}

func TestNeedsMergeStatus(t *testing.T) {
	for _, tc := range []struct {
		name    string
		given   setup
		applies []Command
		want    bool
	}{
		{name: "no requirement"},
		{name: "a required check", given: setup{needsCheck}, want: true},
		{name: "a merge may have bypassed protection", given: setup{needsProtection, merged}, want: true},
		{name: "nothing to apply", given: setup{needsCheck, unchanged}},
		{name: "a skipped stack", given: setup{needsCheck, skipped}, want: true},
		{name: "unfinished plans", given: setup{needsCheck, planning}},
		{name: "a command during the plans", given: setup{needsCheck, planning}, applies: []Command{{}}, want: true},
		{name: "an apply in progress", given: setup{needsCheck, applying}, want: true},
	} {
		expectEqual(t, tc.name, tc.given.build().NeedsMergeStatus(tc.applies), tc.want)
	}
}

func TestReleasePlans(t *testing.T) {
	for _, tc := range []struct {
		name                string
		given               setup
		reviews             []forge.Review
		approved, requested bool
	}{
		{name: "neither"},
		{name: "an approval", reviews: approvalsOf("head"), approved: true},
		{name: "an approval of a newer head", given: setup{pushedTo}, reviews: approvalsOf("newer")},
		{name: "a void approval", given: setup{firstVoid}, reviews: approvalsOf("head")},
		{name: "a requester's approval", given: setup{bobRequestedOperation}, reviews: approvalsOf("head")},
		{name: "an approval before the operation", given: setup{bobApproved, destroying}, reviews: approvalsOf("head")},
		{name: "a comment", given: setup{func(st *State) { st.ForkScanned = "head" }}, requested: true},
		{name: "a merge", given: setup{merged}, approved: true, requested: true},
		{name: "a release lasts", given: setup{func(st *State) { st.Rollout.PlanApproved, st.Rollout.PlanRequested = true, true }}, approved: true, requested: true},
	} {
		st := tc.given.build(held)
		mustCheckGate(t, st, ReviewFacts{Reviews: tc.reviews})
		expectEqual(t, tc.name+": approved", st.Rollout.PlanApproved, tc.approved)
		expectEqual(t, tc.name+": requested", st.Rollout.PlanRequested, tc.requested)
	}
}
