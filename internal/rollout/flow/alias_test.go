package flow

import (
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/stack"
)

func TestAliasesShareALock(t *testing.T) {
	released := func(key string) func(*State) {
		return func(st *State) {
			s := st.Stacks[key]
			s.Unlocks++
			st.Stacks[key] = s
		}
	}
	for _, tc := range []struct {
		name       string
		given      setup
		keys       string
		holder     int
		lastHolder bool
	}{
		{name: "its own lock", given: setup{inBucket, onServer("db", "data", 1)}, keys: "db", lastHolder: true},
		{name: "a lock on its state", given: setup{inBucket, onServer("old", "data", 7)}, keys: "old db", holder: 7},
		{name: "a free alias hides no lock", given: setup{inBucket, onServer("old", "data", 0), onServer("db", "data", 7)}, keys: "old db", holder: 7},
		{name: "a lock on its former key", given: setup{movedFromOld, onServer("old", "", 7)}, keys: "old db", holder: 7},
		{name: "a lock on another state", given: setup{inBucket, onServer("dns", "zones", 7)}, keys: "db", lastHolder: true},
		{name: "unknown states are no aliases", given: setup{onServer("dns", "", 7)}, keys: "db", lastHolder: true},
		{name: "its key was held meanwhile", given: setup{onServer("db", "", 0), released("db")}, keys: "db"},
		{name: "its state was held meanwhile", given: setup{inBucket, onServer("old", "data", 0), released("old")}, keys: "old db"},
	} {
		st := tc.given.build()
		index, db := st.indexAliases(), dbOf(st)
		expectEqual(t, tc.name+": keys", index.listKeys(db), strings.Fields(tc.keys))
		expectEqual(t, tc.name+": holder", index.findHolder(db, 1), tc.holder)
		expectEqual(t, tc.name+": last holder", index.wasLastHolder(db, 1), tc.lastHolder)
	}
}

func TestFindMember(t *testing.T) {
	for _, tc := range []struct{ name, key, state, want string }{
		{name: "the key precedes the state", key: "dns", state: "data", want: "dns"},
		{name: "the state finds a renamed stack", key: "old", state: "data", want: "db"},
		{name: "another state", key: "old", state: "other"},
		{name: "unknown states do not match", key: "old"},
	} {
		st := setup{inBucket, withDNS, onServer(tc.key, tc.state, 0)}.build()
		if got := findMember(st.Rollout, st.Stacks[tc.key]); got != st.Rollout.Member(tc.want) {
			t.Errorf("%s: got %+v, want %q", tc.name, got, tc.want)
		}
	}
}

func TestChooseAliased(t *testing.T) {
	st := setup{onServer("db", "data", 0), onServer("old", "data", 1), onServer("dns", "zones", 1)}.build()
	expectEqual(t, "keys", st.chooseAliased([]string{"dns", "old"}, []string{"db"}), []string{"old"})
}

func TestRecordedStates(t *testing.T) {
	ofDB := map[string]stack.State{"id-db": bucketState("data")}
	for _, tc := range []struct {
		name            string
		given           setup
		byPlan, byApply map[string]stack.State
	}{
		{name: "the server lacks the stack"},
		{name: "the record is current", given: setup{onServer("db", "data", 0)}},
		{name: "a plan adds a record", given: setup{onServer("db", "", 0)}, byPlan: ofDB, byApply: ofDB},
		{name: "only an apply changes one", given: setup{onServer("db", "former", 0)}, byApply: ofDB},
		{name: "a rename locks its former stack", given: setup{movedFromOld, runsInOld, onServer("old", "former", 0)},
			byApply: map[string]stack.State{"id-old": bucketState("data")}},
	} {
		st := tc.given.build(inBucket)
		expectEqual(t, tc.name+": plan", st.SelectNewStates(st.Rollout.Members), tc.byPlan)
		expectEqual(t, tc.name+": apply", st.SelectLockedStates(&Apply{Selected: []string{"db"}}), tc.byApply)
	}
}
