package flow

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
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

func TestWriteOffsets(t *testing.T) {
	for _, tc := range []struct {
		name            string
		given           setup
		void            int
		lost            bool
		shown, comments string
	}{
		{name: "a covering approval counts", given: setup{bobApproved}, shown: "current"},
		{name: "one uncovered stack voids it", given: setup{bobApproved, withDNS}, void: 1, shown: "current"},
		{name: "a denied plan that it saw does not", given: setup{bobApproved, withStatus(api.StackRefused)}, shown: "current"},
		{name: "a later denied plan does", given: setup{bobApproved, plannedWithin, withStatus(api.StackRefused)}, void: 1, shown: "current"},
		{name: "it counts without stacks", given: setup{withoutDB, bobApproved}, shown: "current"},
		{name: "a push voids it even then", given: setup{withoutDB, bobApproved, pushedTo}, void: 1, shown: "current"},
		{name: "unread reviews stay void", given: setup{firstVoid}, void: 1},
		{name: "a restore is passed on", given: setup{bobApproved, afterRestore}, void: 1, lost: true},
		{name: "a covering comment counts", given: setup{bobCommented}, comments: "bob"},
		{name: "an exceeded one does not", given: setup{bobCommented, plannedBeyond}},
		{name: "unfinished plans were not shown", given: setup{running, shown}},
		{name: "nor were those after the merge", given: setup{shown, func(st *State) { st.MergeSeen = true }}},
	} {
		st := tc.given.build()
		st.Settle()
		expectEqual(t, tc.name+": void", st.VoidReviews, tc.void)
		expectEqual(t, tc.name+": lost", st.LostPlans, tc.lost)
		expectEqual(t, tc.name+": shown", st.Shown, tc.shown)
		expectEqual(t, tc.name+": comments", st.Consent.Approvers, strings.Fields(tc.comments))
	}
}
