package flow

import (
	"testing"

	"github.com/assize-iac/assize/internal/rollout/require"
)

func TestHasEndedRequirements(t *testing.T) {
	two, owned := require.Set{Approvals: 2}, require.Set{Owners: [][]string{{"eve"}}}
	for _, tc := range []struct {
		name               string
		inherited, pending require.Set
		want               bool
	}{
		{name: "nothing is inherited", pending: two},
		{name: "the change is still pending", inherited: two, pending: two},
		{name: "it was applied", inherited: two, want: true},
		{name: "its owners are still needed", inherited: owned, pending: owned},
		{name: "they no longer are", inherited: owned, want: true},
	} {
		st := setup{onServer("db", "", 0)}.build()
		dbOf(st).Inherits = tc.inherited
		st.base.Pending = map[string]*pendingStack{"db": {Set: tc.pending}}
		expectEqual(t, tc.name, st.hasEndedRequirements(), tc.want)
		expectEqual(t, tc.name+": resolved again", st.CheckFreshness() == Unconfirmed, tc.want)
	}
}
