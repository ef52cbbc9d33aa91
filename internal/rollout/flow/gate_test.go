package flow

import (
	"fmt"
	"strings"
	"testing"
	"time"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

func renaming(st *State) { st.UnreadRename = 5 }

// listSelected returns the stacks of an apply, or none if it was refused.
func listSelected(a *Apply) []string {
	if a == nil {
		return nil
	}
	return a.Selected
}

func TestGateDuringAnApply(t *testing.T) {
	for _, tc := range []struct {
		name  string
		given setup
		users staff
		stop  string
	}{
		{name: "the gate still holds"},
		{name: "another stack needs an approval", given: setup{withDNS, func(st *State) { st.Rollout.Member("dns").Requires.Approvals = 1 }}},
		{name: "the approval is gone", given: setup{needsApproval}, stop: "have 0"},
		{name: "the requester has lost access", given: setup{func(st *State) { st.Rollout.AppliedBy = "guest" }}, stop: "no write access"},
		{name: "the plans are stale", given: setup{stale}, stop: "out of date"},
		{name: "a failed lookup decides nothing", users: staff{errForge}},
	} {
		st := tc.given.build(applying)
		_, err := st.CheckGate(ReviewFacts{}, tc.users)
		expectEqual(t, tc.name, err, tc.users.err)
		expectEqual(t, tc.name+": stopped", st.Rollout.Selected == nil, tc.stop != "")
		st.QueueNotifications()
		expectText(t, tc.name, st.Published.Replies, tc.stop)
	}
}

func TestDecideApply(t *testing.T) {
	for _, tc := range []struct {
		name           string
		given          setup
		stacks, unseen string
		resumed        *waitingApply
		users          staff
		applies, reply string
	}{
		{name: "all stacks", given: setup{withDNS}, applies: "db dns"},
		{name: "a named stack", given: setup{withDNS, needsApproval}, stacks: "dns", applies: "dns"},
		{name: "lower requirements hold only the merge", given: setup{lowersOther}, applies: "db"},
		{name: "on_merge after the merge", given: setup{merged}, applies: "db"},
		{name: "on_merge before it", given: setup{func(st *State) { st.Rollout.Rules.OnMerge = true }}, reply: "applies on merge"},
		{name: "an unknown stack", stacks: "db other", reply: "no planned stack matches"},
		{name: "a skipped stack", given: setup{skipped}, stacks: "db", reply: "skips"},
		{name: "no changes", given: setup{unchanged}, reply: "nothing to apply"},
		{name: "no stacks", given: setup{withoutDB}, reply: "nothing to apply"},
		{name: "a failed plan", given: setup{failed}, reply: "last run failed"},
		{name: "a missing approval", given: setup{needsApproval}, reply: "have 0"},
		{name: "a lock", given: setup{lockedByOther}, reply: "locked by"},
		{name: "unknown conflicts", given: setup{func(st *State) { st.PullRequest.Mergeable = nil }}, reply: "not checked for conflicts"},
		{name: "an unfinished rename", given: setup{renaming}, reply: "still renaming"},
		{name: "a held plan", given: setup{held}, reply: "waits for an approval"},
		{name: "another stack's held plan", given: setup{held, withDNS}, stacks: "dns", applies: "dns"},
		{name: "a divergence", given: setup{diverged}, reply: "changed since the request"},
		{name: "a plan after the comment", unseen: "db", reply: "before the plans were ready"},
		{name: "another stack's later plan", given: setup{withDNS}, stacks: "dns", unseen: "db", applies: "dns"},
		{name: "a failed lookup decides nothing", users: staff{errForge}},
		{name: "an unfinished check", given: setup{needsCheck}, reply: "Apply refused"},
		{name: "a wait for that check", given: setup{needsCheck, func(st *State) { dbOf(st).Requires.ChecksWait = time.Hour }}, reply: "Apply waiting"},
		{name: "new plans end the wait", resumed: &waitingApply{Plans: "earlier"}, reply: "Apply cancelled"},

		{name: "only a linked stack", given: setup{linked}, reply: "linked stacks run after"},
		{name: "a linked stack by key", given: setup{linked, withDNS}, stacks: "db", reply: "linked stacks run after"},
		{name: "a linked stack by name", given: setup{linked}, stacks: "name-db", reply: "linked stacks run after"},
		{name: "a linked stack is left out", given: setup{linked, withDNS}, applies: "dns"},
		{name: "other stacks go only by key", given: setup{linked, withDNS}, stacks: "name-dns", reply: "no planned stack matches"},
	} {
		st := tc.given.build()
		mustCheckGate(t, st, ReviewFacts{Status: &forge.MergeStatus{}})
		c := Command{login: "bob", unseen: strings.Fields(tc.unseen), resumed: tc.resumed}
		c.Stacks = strings.Fields(tc.stacks)
		a, err := st.DecideApply(c, tc.users)
		expectEqual(t, tc.name, err, tc.users.err)
		expectEqual(t, tc.name, listSelected(a), strings.Fields(tc.applies))
		expectText(t, tc.name, st.Published.Replies, tc.reply)
	}
}

func shownAtMerge(st *State) {
	shown(st)
	st.PullRequest.MergedAt = st.Now
	st.Reviews.acceptMergedPlans(st.Rollout, st.PullRequest)
}

func TestMergeApply(t *testing.T) {
	const differ, noPlans = "differ from those before the merge", "when no plans were ready"
	noneShown := func(st *State) { st.Ledger.Merge.Runs = nil }
	for _, tc := range []struct {
		name           string
		given          setup
		facts          ReviewFacts
		applies, waits bool
		reply          string
	}{
		{name: "the approved plans", applies: true},
		{name: "a new plan within the shown one", given: setup{plannedWithin}, applies: true},
		{name: "a state update need not have been shown", given: setup{noneShown, onlyUpdatesState}, applies: true},
		{name: "it is tried only once", given: setup{func(st *State) { st.MergeApply = false }}},
		{name: "no changes", given: setup{unchanged}},
		{name: "unfinished plans", given: setup{planning}, waits: true},
		{name: "stale plans", given: setup{stale}, waits: true},
		{name: "an unfinished rename", given: setup{renaming}, waits: true},
		{name: "a lock", given: setup{lockedByOther}, waits: true},
		{name: "a failed plan", given: setup{failed}, reply: "last run failed"},
		{name: "a missing approval", given: setup{needsApproval}, reply: "have 0"},
		{name: "no plans before the merge", given: setup{noneShown}, reply: noPlans},
		{name: "more than was shown", given: setup{plannedBeyond}, reply: differ},
		{name: "more than was approved", given: setup{needsApproval, bobApproved, plannedBeyond, shownAtMerge}, facts: ReviewFacts{Reviews: approvalsOf("head")}, reply: "since the approval by bob"},
		{name: "a merge before a restore", given: setup{func(st *State) { st.Resumed = st.Now.Add(time.Hour) }}, reply: "restored from a backup"},
	} {
		st := tc.given.build(merged, mergeWaits, shownAtMerge)
		a, err := st.CheckGate(tc.facts, staff{})
		expectEqual(t, tc.name, err, nil)
		expectEqual(t, tc.name+": applies", a != nil, tc.applies)
		expectEqual(t, tc.name+": still due", st.MergeApply, tc.applies || tc.waits)
		expectText(t, tc.name, st.Published.Replies, tc.reply)
		expectEqual(t, tc.name+": "+noPlans, strings.Contains(fmt.Sprint(st.Published.Replies), noPlans), tc.reply == noPlans)
	}
}

// failingStaff reports no error before its first lookup of a user, and an error afterwards.
type failingStaff struct{ staff }

func (s *failingStaff) CanPush(string) bool {
	s.err = errForge
	return false
}

func TestMergeApplyOutlastsAFailedLookup(t *testing.T) {
	st := setup{merged, mergeWaits, approvedEarlier}.build()
	a, err := st.CheckGate(ReviewFacts{}, &failingStaff{})
	if a != nil || err == nil || !st.MergeApply || len(st.Published.Replies) > 0 {
		t.Errorf("apply %+v, error %v, still due %t, replies %q", a, err, st.MergeApply, st.Published.Replies)
	}
}

func TestEndedApplyNeedsNoLookupOfItsRequester(t *testing.T) {
	st := setup{}.build()
	st.Rollout.AppliedBy = "bob"
	_, err := st.CheckGate(ReviewFacts{}, &failingStaff{})
	expectEqual(t, "error", err, nil)
}

func TestKeepOpenWithdrawsAMerge(t *testing.T) {
	for keepOpen, want := range map[bool]string{false: "head", true: ""} {
		st := setup{}.build()
		st.Merge.Head = "head"
		mustCheckGate(t, st, ReviewFacts{})
		_, err := st.DecideApply(Command{Command: hosted.Command{KeepOpen: keepOpen}, login: "bob"}, staff{})
		expectEqual(t, "error", err, nil)
		expectEqual(t, "head to merge", st.Merge.Head, want)
	}
}

func TestStartApply(t *testing.T) {
	autoMerge := func(st *State) { st.Rollout.Rules.AutoMerge = "squash" }
	for _, tc := range []struct {
		name             string
		given            setup
		apply            Apply
		lostLocks        bool
		merges, mergeDue bool
		reply            string
	}{
		{name: "a comment"},
		{name: "auto_merge follows", given: setup{autoMerge}, merges: true},
		{name: "the comment keeps it open", given: setup{autoMerge}, apply: Apply{keepOpen: true}},
		{name: "a branch has nothing to merge", given: setup{autoMerge, onBranch}, apply: Apply{request: &hosted.PushRequest{}}},
		{name: "a merge's apply is spent", given: setup{merged, mergeWaits}, apply: Apply{ofMerge: true}},
		{name: "a comment does not spend it", given: setup{merged, mergeWaits}, mergeDue: true},
		{name: "a comment without the locks is refused", lostLocks: true, reply: "has just locked"},
		{name: "a merge without them tries again", given: setup{merged, mergeWaits}, apply: Apply{ofMerge: true}, lostLocks: true, mergeDue: true},
	} {
		st := tc.given.build()
		tc.apply.Selected = []string{"db"}
		st.StartApply(&tc.apply, !tc.lostLocks)
		expectEqual(t, tc.name+": started", st.Rollout.Status == v1.RolloutApplying, !tc.lostLocks)
		expectEqual(t, tc.name+": merges", st.Merge.Head == "head", tc.merges)
		expectEqual(t, tc.name+": the merge's apply is due", st.MergeApply, tc.mergeDue)
		expectEqual(t, tc.name, st.Push.Requester, tc.apply.request)
		expectText(t, tc.name, st.Published.Replies, tc.reply)
	}
}
