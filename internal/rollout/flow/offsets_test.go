package flow

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/rollout/approval"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

func TestNeedsLedger(t *testing.T) {
	expectEqual(t, "a release's record", setup{func(st *State) { st.Ledger = nil }}.build().NeedsLedger(), true)
	expectEqual(t, "a record with one", setup{}.build().NeedsLedger(), false)
	expectEqual(t, "a branch", setup{onBranch}.build().NeedsLedger(), false)
}

// The stored records in this test have the fields that release 82f10ccc wrote. bob has
// approved on the forge. eve has approved by comment, or not at all.
func TestOpenLedger(t *testing.T) {
	const wasShown = `"shown": "current", "shown_head": "head"`
	const commented = `"merge_seen": true, "consent": {"approvers": ["eve"]}`
	for _, tc := range []struct {
		name, record       string
		given, later       setup
		approvers, atMerge string
	}{
		{name: "a valid approval stays", record: wasShown, approvers: "bob"},
		{name: "it covers the stored plans", record: wasShown, given: setup{plannedBeyond}, approvers: "bob"},
		{name: "it covers no later change", record: wasShown, later: setup{plannedBeyond}},
		{name: "during a replan it covers the shown plans", record: wasShown, given: setup{planning, plannedWithin}, approvers: "bob"},
		{name: "it covers no more then", record: wasShown, given: setup{planning, plannedBeyond}},
		{name: "a first plan that is complete binds it", record: `"approved": "current"`, given: setup{planning}, later: setup{plannedBeyond}},
		{name: "a void one stays void", record: `"void_reviews": 1, ` + wasShown},
		{name: "it gets no first plans", record: `"void_reviews": 1`, given: setup{held}},
		{name: "a divergence has voided it", record: `"diverged": true`},
		{name: "replanning has voided it", record: `"replanning": true`},
		{name: "a restore has voided it", record: `"lost_plans": true`},
		{name: "other commits have voided it, but no later comment", record: `"void_reviews": 2147483647, ` + commented, approvers: "eve"},
		{name: "a divergence has voided comments too", record: `"diverged": true, ` + commented},
		{name: "the merge keeps the shown plans", record: wasShown + ", " + commented, given: setup{plannedWithin}, approvers: "eve bob", atMerge: "run-db"},
	} {
		st := tc.given.build()
		if err := json.Unmarshal([]byte(`{"ledger": null, "seen_reviews": 1, `+tc.record+"}"), &st.Record); err != nil {
			t.Fatal(err)
		}
		named := &hosted.Rollout{}
		if st.Shown != "" {
			named = setup{}.build().Rollout
		}
		st.Reviews.OpenLedger(st.Rollout, st.MergeSeen, named)
		for _, step := range tc.later {
			step(st)
		}

		for range 2 { // repeat the check, because the second pass no longer has the flags that the older release stored
			expectEqual(t, tc.name, listApprovers(st, approvalsOf("head")), strings.Fields(tc.approvers))
			st.Reviews.SettleApprovals()
			st.Settle()
			shown(st)
		}
		expectEqual(t, tc.name+": at the merge", st.Ledger.Merge.Runs["db"], tc.atMerge)
		expectEqual(t, tc.name+": a new approval counts", slices.Contains(listApprovers(st, approvalsOf("head", "head")), "bob"), true)
	}

	st := setup{noRollout}.build()
	st.Reviews.OpenLedger(st.Rollout, st.MergeSeen, &hosted.Rollout{})
	expectEqual(t, "a new pull request", st.Ledger, &approval.Ledger{})
}
