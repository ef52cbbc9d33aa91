package flow

import (
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

func keepsApprovals(st *State) { st.Rollout.Rules.KeepApprovals = true }

// plannedPush replaces the rollout with a rollout of a newer head, whose plan has no new changes.
func plannedPush(st *State) {
	pushedTo(st)
	plannedWithin(st)
	st.Rollout.ID, st.Rollout.Head = "pushed", "newer"
	dbOf(st).KnowsFiles = true
}

func comparedCode(change CodeChange) func(*State) {
	return func(st *State) {
		for _, head := range st.Reviews.ListApprovedHeads(st.Rollout, st.PullRequest, st.PushedTip(), approvalsOf("head")) {
			st.Reviews.ObserveCode(st.Rollout, head, change)
		}
	}
}

func TestListApprovedHeads(t *testing.T) {
	compared := comparedCode(CodeChange{})
	for _, tc := range []struct {
		name  string
		given setup
		want  string
	}{
		{name: "an earlier head is compared", given: setup{plannedPush}, want: "head"},
		{name: "only once", given: setup{plannedPush, compared}},
		{name: "again for a new rollout", given: setup{plannedPush, compared, func(st *State) { st.Rollout.ID = "next" }}, want: "head"},
		{name: "not the current head"},
		{name: "not for a void approval", given: setup{plannedPush, afterRestore}},
		{name: "not once it is closed", given: setup{plannedPush, closed}},
		{name: "not for stale plans", given: setup{plannedPush, stale}},
		{name: "not for a failed scan", given: setup{plannedPush, unresolved}},
	} {
		st := tc.given.build(bobApproved)
		expectEqual(t, tc.name, st.Reviews.ListApprovedHeads(st.Rollout, st.PullRequest, st.PushedTip(), approvalsOf("head")), strings.Fields(tc.want))
	}
}

func TestKeepApprovals(t *testing.T) {
	same := comparedCode(CodeChange{None: true})
	edited := func(key string) func(*State) {
		m := newMember(key)
		m.Reasons = []api.Reason{api.ReasonSettings}
		return comparedCode(CodeChange{Stacks: []api.Stack{{Key: "db"}, {Key: "dns"}}, Affected: []*hosted.Member{m}})
	}
	unknownFiles := func(st *State) { dbOf(st).KnowsFiles = false }
	mayRead := func(st *State) { dbOf(st).MayReadFiles = true }
	editedData := comparedCode(CodeChange{Stacks: []api.Stack{{Key: "db"}}, HasData: true})
	for _, tc := range []struct {
		name            string
		given           setup
		kept, suggested bool
	}{
		{name: "a rebase keeps it", given: setup{keepsApprovals, unknownFiles, same}, kept: true},
		{name: "an edit of another stack keeps it", given: setup{keepsApprovals, edited("dns")}, kept: true},
		{name: "it outlasts the merge", given: setup{keepsApprovals, same, merged}, kept: true},
		{name: "an edit of the stack ends it", given: setup{keepsApprovals, edited("db")}},
		{name: "with unknown files any edit does", given: setup{keepsApprovals, unknownFiles, edited("dns")}},
		{name: "a file that it does not read keeps it", given: setup{keepsApprovals, editedData}, kept: true},
		{name: "one that it may read ends it", given: setup{keepsApprovals, mayRead, editedData}},
		{name: "another stack's code is no such file", given: setup{keepsApprovals, mayRead, edited("dns")}, kept: true},
		{name: "deleting the stack ends it", given: setup{keepsApprovals, comparedCode(CodeChange{Stacks: []api.Stack{{Key: "dns"}}})}},
		{name: "a failed comparison keeps none", given: setup{keepsApprovals, comparedCode(CodeChange{})}},
		{name: "a further push is not compared yet", given: setup{keepsApprovals, same, func(st *State) { st.PullRequest.Head = "newest" }}},
		{name: "the plan must still be covered", given: setup{keepsApprovals, same, plannedBeyond}},
		{name: "a merge cannot turn it on for itself", given: setup{same, merged, keepsApprovals, same}},
		{name: "the setting is suggested", given: setup{same}, suggested: true},
		{name: "not for a new change", given: setup{same, plannedBeyond}},
		{name: "not for an edit without stacks", given: setup{withoutDB, edited("dns")}},
	} {
		st := tc.given.build(bobApproved, plannedPush)
		expectEqual(t, tc.name+": kept", len(listApprovers(st, approvalsOf("head"))) > 0, tc.kept)
		expectEqual(t, tc.name+": suggested", st.Reviews.suggestKeeping(st.Rollout, st.PullRequest) != "", tc.suggested)
	}
}

func TestNewBaseRepeatsFailedComparisons(t *testing.T) {
	for _, tc := range []struct {
		name, tip string
		same      []string
		repeats   bool
	}{
		{name: "the same base"},
		{name: "a new base", tip: "new", same: []string{"db"}, repeats: true},
		{name: "no stack differed", tip: "new", same: []string{"db", "dns"}},
		{name: "no file differed", tip: "new", same: []string{allStacks}},
	} {
		st := setup{withDNS, bobApproved, pushedTo}.build()
		st.Rollout.Head = "newer"
		st.FetchedTip = tc.tip
		st.SameCode = sameCode{Head: "newer", Rollout: "current", Keys: map[string][]string{"head": tc.same}}
		if got := st.Reviews.ListApprovedHeads(st.Rollout, st.PullRequest, st.PushedTip(), approvalsOf("head")); (len(got) > 0) != tc.repeats {
			t.Errorf("%s: got %q", tc.name, got)
		}
	}
}
