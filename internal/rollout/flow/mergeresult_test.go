package flow

import (
	"slices"
	"testing"
)

func unresolved(st *State) { st.Rollout.Error = "conflicts" }

func TestMayKeepMerge(t *testing.T) {
	expectEqual(t, "current plans", setup{}.build().MayKeepMerge(), true)
	expectEqual(t, "no rollout", setup{noRollout}.build().MayKeepMerge(), false)
	expectEqual(t, "stale plans", setup{stale}.build().MayKeepMerge(), false)
	expectEqual(t, "a failed merge", setup{unresolved}.build().MayKeepMerge(), false)
}

func TestNeedsNewMerge(t *testing.T) {
	behind := func(st *State) { dbOf(st).Behind = true }
	for _, tc := range []struct {
		name  string
		given setup
		want  bool
	}{
		{name: "the base has not changed the stack"},
		{name: "the base has changed it", given: setup{behind}, want: true},
		{name: "its own lock delays nothing", given: setup{behind, onServer("db", "", 1)}, want: true},
		{name: "another lock ends first", given: setup{behind, onServer("db", "", 7)}},
		{name: "an earlier merge ends first", given: setup{behind, func(st *State) { st.EarlierMerges = map[string]int{"db": 7} }}},
		{name: "its apply ends first", given: setup{behind, applying}},
	} {
		st := tc.given.build()
		expectEqual(t, tc.name, st.NeedsNewMerge(st.Rollout), tc.want)
	}
}

// followedMerge makes the subject a merged pull request that waits for its apply, and whose merge commit is no longer the branch's tip.
func followedMerge(st *State) {
	merged(st)
	mergeWaits(st)
	st.PullRequest.MergeCommit, st.FetchedTip = "merge", "tip"
}

func mergeEnded(st *State) { st.MergeApply = false }

func TestOtherMerges(t *testing.T) {
	for _, tc := range []struct {
		name      string
		other     setup
		failures  int
		later     []string
		waitsFor  int
		overtaken bool
	}{
		{name: "an earlier merge goes first", waitsFor: 7},
		{name: "not once it has ended", other: setup{mergeEnded}},
		{name: "not if it keeps failing", failures: attemptsMax},
		{name: "not with other stacks", other: setup{withoutDB, withDNS}},
		{name: "not into another branch", other: setup{func(st *State) { st.PullRequest.Base = "live" }}},
		{name: "not if it is unmerged", other: setup{func(st *State) { st.PullRequest.Merged = false }}},
		{name: "a merge does not wait for itself", other: setup{func(st *State) { st.PullRequest.Number = 1 }}},
		{name: "a later merge waits", later: []string{"other"}},
		{name: "one that has ended may have applied the stack", other: setup{mergeEnded}, later: []string{"other"}, overtaken: true},
		{name: "one of other stacks has not", other: setup{mergeEnded, withoutDB, withDNS}, later: []string{"other"}},
		{name: "too many commits may hide one", later: slices.Repeat([]string{"other"}, CommitsMax), overtaken: true},
	} {
		other := tc.other.build(followedMerge, func(st *State) { st.PullRequest.Number, st.PullRequest.MergeCommit = 7, "other" })
		all := []Contributor{{Record: &other.Record, Rollout: other.Rollout, Failures: tc.failures}}
		st := setup{followedMerge}.build()
		st.ObserveOtherMerges(st.SelectOtherMerges(all, tc.later), tc.later)
		expectEqual(t, tc.name, st.EarlierMerges["db"], tc.waitsFor)
		expectEqual(t, tc.name+": polls", st.Next == turnPoll, tc.waitsFor != 0)
		expectEqual(t, tc.name+": in turn", st.IsInTurn(), !tc.overtaken)
	}
}

func TestIsInTurn(t *testing.T) {
	for _, tc := range []struct {
		name  string
		given setup
		want  bool
	}{
		{name: "a merge that commits follow", want: true},
		{name: "not for a later apply", given: setup{mergeEnded}},
		{name: "not at the tip", given: setup{func(st *State) { st.FetchedTip = "merge" }}},
		{name: "not without its commit", given: setup{func(st *State) { st.PullRequest.MergeCommit = "" }}},
		{name: "not without plans", given: setup{noRollout}},
		{name: "not with an operation", given: setup{bobRequestedOperation}},
	} {
		expectEqual(t, tc.name, tc.given.build(followedMerge).IsInTurn(), tc.want)
	}
}

func TestWaitsForTurn(t *testing.T) {
	expectEqual(t, "a merge behind a lock", setup{mergeWaits, lockedByOther}.build().waitsForTurn(), true)
	expectEqual(t, "no lock", setup{mergeWaits}.build().waitsForTurn(), false)
	expectEqual(t, "no merge", setup{lockedByOther}.build().waitsForTurn(), false)
}
