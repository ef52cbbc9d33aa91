package flow

import (
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/stack"
)

// bucketState returns a remote state, or an unknown one for "".
func bucketState(id string) stack.State { return hosted.Identity(stack.State{Type: "s3", ID: id}) }

// onServer returns a step that adds a stack with a state and a lock holder to the server.
func onServer(key, state string, holder int) func(*State) {
	return func(st *State) {
		st.Stacks[key] = hosted.ServerStack{RepositoryStack: v1.RepositoryStack{Key: key, Stack: "id-" + key, LockedBy: holder}, State: bucketState(state)}
	}
}

func inBucket(st *State)     { dbOf(st).State = bucketState("data") }
func movedFromOld(st *State) { dbOf(st).MovedFrom = "old" }
func runsInOld(st *State)    { dbOf(st).Stack = "id-old" }

func TestMayApply(t *testing.T) {
	for _, tc := range []struct {
		name  string
		given setup
		want  bool
	}{
		{name: "open", want: true},
		{name: "closed", given: setup{closed}},
		{name: "a merge that waits", given: setup{merged, mergeWaits}, want: true},
		{name: "a branch with pending stacks", given: setup{onBranch, fromPush}, want: true},
	} {
		expectEqual(t, tc.name, tc.given.build().mayApply(), tc.want)
	}
}

func TestHeldStacks(t *testing.T) {
	own := onServer("db", "", 1)
	ofBranch := func(key string) func(*State) { return onServer(key, "", v1.HeldByDefaultBranch) }
	for _, tc := range []struct {
		name           string
		given          setup
		held, finished string
	}{
		{name: "a lock awaits the merge", given: setup{own}, held: "db"},
		{name: "it outlasts its stack's plan", given: setup{own, withoutDB}, held: "db"},
		{name: "the merge ends it", given: setup{own, merged}, held: "db", finished: "db"},
		{name: "an apply keeps it", given: setup{own, merged, applying}, held: "db"},
		{name: "another pull request's lock", given: setup{onServer("db", "", 7)}},
		{name: "a subject without a number holds none", given: setup{onServer("db", "", 0), func(st *State) { st.PullRequest.Number = 0 }}},
		{name: "a branch holds only its members", given: setup{onBranch, ofBranch("db"), ofBranch("live")}, held: "db", finished: "db"},
		{name: "it holds both keys of a rename", given: setup{onBranch, runsInOld, ofBranch("db"), ofBranch("old")}, held: "db old", finished: "db old"},
	} {
		st := tc.given.build()
		expectEqual(t, tc.name+": held", st.HeldStacks(), strings.Fields(tc.held))
		expectEqual(t, tc.name+": finished", st.FinishedLocks(), strings.Fields(tc.finished))
	}
	expectEqual(t, "a branch without a rollout", setup{onBranch, ofBranch("db"), noRollout}.build().HeldStacks(), nil)
}

func TestAppliedLocks(t *testing.T) {
	st := setup{noRollout, onServer("dns", "", 1)}.build()
	st.Stacks["db"] = hosted.ServerStack{RepositoryStack: v1.RepositoryStack{LockedBy: 1}, Applied: true}
	expectEqual(t, "applied", st.appliedStacks(), []string{"db"})
	expectEqual(t, "unapplied", st.UnappliedLocks(), []string{"dns"})
	st.ObserveUnlock([]string{"db"})
	expectEqual(t, "unlocked", st.Stacks["db"], hosted.ServerStack{Unlocks: 1})
}

func TestOwnUnlockKeepsThePlans(t *testing.T) {
	type unlocks struct{ Own, Former, Alias int }
	for _, tc := range []struct {
		name  string
		given setup
		want  unlocks
	}{
		{name: "its own key", given: setup{inBucket, onServer("db", "data", 1)}, want: unlocks{Own: 1}},
		{name: "its former key", given: setup{movedFromOld, onServer("old", "", 1)}, want: unlocks{Former: 1}},
		{name: "a key with its state", given: setup{inBucket, onServer("old", "data", 1)}, want: unlocks{Alias: 1}},
		{name: "an unrelated key", given: setup{inBucket, onServer("dns", "zones", 1)}},
	} {
		st := tc.given.build()
		st.ObserveUnlock(st.HeldStacks())
		db := dbOf(st)
		expectEqual(t, tc.name, unlocks{Own: db.Unlocks, Former: db.FormerUnlocks, Alias: db.AliasUnlocks}, tc.want)
		expectEqual(t, tc.name+": last holder", st.indexAliases().wasLastHolder(db, 1), true)
	}
}

func TestLateLocks(t *testing.T) {
	for _, tc := range []struct {
		name  string
		given setup
		locks string
	}{
		{name: "a held stack needs none", given: setup{onServer("db", "", 1)}},
		{name: "the lock of its former key counts", given: setup{movedFromOld, runsInOld, onServer("old", "", 1)}},
		{name: "a free stack is locked first", given: setup{onServer("db", "", 0)}, locks: "db"},
		{name: "another holder's lock does not count", given: setup{onServer("db", "", 7)}, locks: "db"},
	} {
		st := tc.given.build(applying)
		expectEqual(t, tc.name, listSelected(st.SelectLateLocks(st.Rollout.Members)), strings.Fields(tc.locks))
	}

	st := setup{applying, (*State).HaltWithoutLocks}.build()
	expectEqual(t, "a lost lock stops the apply", st.Rollout.Selected, nil)
	expectText(t, "a lost lock", listStops(st), "has just locked")
}

func TestSettledReaderIgnoresLocks(t *testing.T) {
	for reason, holder := range map[api.Reason]int{api.ReasonReadsState: 0, api.ReasonSettings: 7} {
		st := setup{unchanged, onServer("db", "", 7)}.build()
		dbOf(st).Reasons = []api.Reason{reason}
		st.checkBasis()
		expectEqual(t, string(reason), dbOf(st).LockedBy, holder)
	}
}
