package flow

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

func TestEarlyApprovalCoversWhatWasAnnounced(t *testing.T) {
	planned := func(st *State) { st.Rollout.Members[0] = newMember("db") }
	newBase := func(st *State) { st.Rollout.MergedWith = "tip" }
	unannounced := func(st *State) { st.Ledger.Entries[0].Announced = nil }
	named := func(reasons ...api.Reason) func(*State) {
		return func(st *State) {
			withDNS(st)
			st.Requested = []string{"dns"}
			st.Rollout.Member("dns").Reasons = append(reasons, api.ReasonRequested)
		}
	}
	compared := func(change CodeChange) func(*State) {
		return func(st *State) {
			for _, earlier := range st.ListAnnouncedCode() {
				st.ObserveAnnouncedCode(earlier, change)
			}
		}
	}
	edited := func(key string) func(*State) {
		change := CodeChange{Stacks: []api.Stack{{Key: "db"}, {Key: "dns"}}, Affected: []*hosted.Member{newMember(key)}}
		return func(st *State) {
			dbOf(st).KnowsFiles = true
			compared(change)(st)
		}
	}
	for _, tc := range []struct {
		name  string
		given setup
		want  string
	}{
		{name: "a stack that is named later", given: setup{named()}, want: "db"},
		{name: "a stack that the base adds", given: setup{withDNS, newBase, compared(CodeChange{None: true})}, want: "db"},
		{name: "the base edits another stack", given: setup{newBase, edited("dns")}, want: "db"},
		{name: "the base edits the stack", given: setup{newBase, edited("db")}},
		{name: "the comparison fails", given: setup{newBase, compared(CodeChange{})}},
		{name: "it is still to be made", given: setup{newBase}},
		{name: "a push needs none", given: setup{newBase, pushedTo, compared(CodeChange{None: true})}},
		{name: "unannounced, an affected stack", given: setup{unannounced, withDNS}, want: "db dns"},
		{name: "unannounced, a named stack", given: setup{unannounced, named()}, want: "db"},
		{name: "unannounced, one that is both", given: setup{unannounced, named(api.ReasonChanged)}, want: "db dns"},
	} {
		st := tc.given.build(held, bobApproved, planned)
		st.addFirstPlans()
		expectEqual(t, tc.name, slices.Sorted(maps.Keys(st.Ledger.Entries[0].Runs)), strings.Fields(tc.want))
	}
}

func TestEarlyApprovalCoversNoDestroy(t *testing.T) {
	planned := func(destroys int) func(*State) {
		return func(st *State) {
			st.Rollout.Members[0] = newMember("db")
			dbOf(st).Summary = &api.Summary{Create: 1, Destroy: destroys}
			st.addFirstPlans()
		}
	}
	for _, tc := range []struct {
		name  string
		given setup
		want  string
	}{
		{name: "a create", given: setup{held, bobApproved, planned(0)}, want: "bob"},
		{name: "a replacement", given: setup{held, bobApproved, planned(1)}},
		{name: "a replacement that was shown", given: setup{planned(1), bobApproved}, want: "bob"},
	} {
		expectEqual(t, tc.name, listApprovers(tc.given.build(), approvalsOf("head")), strings.Fields(tc.want))
	}
}
