package flow

import (
	"testing"

	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
)

func TestWithholdsSecrets(t *testing.T) {
	for _, tc := range []struct {
		name  string
		given setup
		want  bool
	}{
		{name: "the repository does not withhold them"},
		{name: "an unapproved pull request", given: setup{withholding}, want: true},
		{name: "an approved one", given: setup{withholding, func(st *State) { st.Rollout.PlanApproved = true }}},
		{name: "a branch", given: setup{withholding, onBranch}},
	} {
		st := tc.given.build()
		dbOf(st).NeedsSecrets = true
		st.releaseSecrets()
		expectEqual(t, tc.name, st.WithholdsSecrets(), tc.want)
		expectEqual(t, tc.name+": the stack waits", dbOf(st).NeedsSecrets, tc.want)
	}
}

func TestMayReadOtherState(t *testing.T) {
	for _, tc := range []struct {
		name                      string
		member                    hosted.Member
		shared, hasState, applied bool
		want                      bool
	}{
		{name: "its own state", hasState: true},
		{name: "a new stack", member: hosted.Member{ScanFacts: hosted.ScanFacts{Added: true}}},
		{name: "a new stack inherits a state", member: hosted.Member{ScanFacts: hosted.ScanFacts{Added: true}}, hasState: true, want: true},
		{name: "the server shares one", shared: true, want: true},
		{name: "its code reads one", member: hosted.Member{ScanFacts: hosted.ScanFacts{SharesState: true}}, want: true},
		{name: "it takes another key's", member: hosted.Member{Basis: hosted.Basis{MovedFrom: "old"}}, want: true},
		{name: "it changes its backend", member: hosted.Member{ScanFacts: hosted.ScanFacts{LeavesState: true}}, want: true},
		{name: "it has a dependency", member: hosted.Member{Preparation: hosted.Preparation{Upstream: []run.Upstream{{Key: "net"}}}}, want: true},
		{name: "an unmerged apply may have read one", applied: true, want: true},
	} {
		st := setup{}.build()
		st.Stacks["db"] = hosted.ServerStack{Applied: tc.applied}
		tc.member.Key = "db"
		expectEqual(t, tc.name, st.MayReadOtherState(&tc.member, tc.shared, tc.hasState), tc.want)
	}
}
