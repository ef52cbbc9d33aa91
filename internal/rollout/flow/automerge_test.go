package flow

import (
	"testing"
	"time"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/support/problem"
)

func TestMergeWithoutApply(t *testing.T) {
	whenReady := func(st *State) { st.Rollout.Rules.AutoMerge, st.Rollout.Rules.MergeWhenReady = "squash", true }
	approved := ReviewFacts{Reviews: approvalsOf("head"), Status: &forge.MergeStatus{}}
	keptOpen := func(st *State) {
		_, err := st.DecideApply(Command{Command: hosted.Command{KeepOpen: true}, login: "bob"}, staff{})
		expectEqual(t, "error", err, nil)
	}
	for _, tc := range []struct {
		name   string
		given  setup
		facts  ReviewFacts
		merges bool
	}{
		{name: "an approval", given: setup{bobApproved}, facts: approved, merges: true},
		{name: "no approval, although none is required"},
		{name: "an approval that is withdrawn", given: setup{bobApproved, func(st *State) { mustCheckGate(t, st, approved) }}},
		{name: "a plain merge method", given: setup{bobApproved, func(st *State) { st.Rollout.Rules.MergeWhenReady = false }}, facts: approved},
		{name: "too few approvals", given: setup{bobApproved, func(st *State) { dbOf(st).Requires.Approvals = 2 }}, facts: approved},
		{name: "a required check", given: setup{needsCheck, bobApproved}, facts: approved},
		{name: "a request for changes", given: setup{bobApproved, func(st *State) { st.Rollout.ChangesRequestedBy = []string{"cy"} }}, facts: approved},
		{name: "a draft", given: setup{bobApproved, func(st *State) { st.PullRequest.Draft = true }}, facts: approved},
		{name: "no stack", given: setup{withoutDB, bobApproved}, facts: approved},
		{name: "only a linked stack", given: setup{linked, bobApproved}, facts: approved},
		{name: "a stack with changes", given: setup{withDNS, bobApproved}, facts: approved},
		{name: "a skipped stack", given: setup{skipped, bobApproved}, facts: approved},
		{name: "a comment that keeps it open", given: setup{bobApproved, keptOpen}, facts: approved},
	} {
		st := tc.given.build(whenReady, unchanged)
		mustCheckGate(t, st, tc.facts)
		st.Settle()
		due, refusals := st.DecideMerge()
		expectEqual(t, tc.name, due && len(refusals) == 0, tc.merges)
	}
	expectEqual(t, "reads the required checks", setup{whenReady, unchanged, needsCheck}.build().NeedsMergeStatus(nil), true)
}

func TestUncheckedMergeTellsNobodyAtFirst(t *testing.T) {
	for code, want := range map[problem.NoticeCode]int{hosted.Conflicts: 2, hosted.MergeUnchecked: uncheckedAttempts} {
		st := setup{}.build()
		for len(st.Published.Replies) == 0 && st.Merge.Attempts < 100 {
			st.ObserveMergeAttempt([]problem.Notice{{Code: code, What: hosted.LayerReview, Message: "not yet"}})
		}
		expectEqual(t, "attempts before the reply for "+string(code), st.Merge.Attempts, want)
	}
}

func TestLaggingForgeTellsNobodyAtFirst(t *testing.T) {
	st := setup{}.build()
	st.Poll = time.Minute
	start := st.Now
	for len(st.Published.Replies) == 0 && st.Merge.Attempts < 100 {
		st.Now = st.Now.Add(time.Second)
		st.ObserveMergeAttempt([]problem.Notice{{Code: MergeLags, What: "merge", Message: "not yet"}})
	}
	expectEqual(t, "time until the reply", st.Now.Sub(start), time.Second+forgeLag)
}
