package flow

import (
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
)

// buildApproved returns the rollout "earlier", whose plan of db creates one object.
func (s setup) buildApproved() *hosted.Rollout {
	return s.build(func(st *State) {
		st.Rollout.ID = "earlier"
		dbOf(st).Run, dbOf(st).Summary = "approved", &api.Summary{Create: 1}
	}).Rollout
}

func ofOldCommit(st *State) { st.Rollout.Head = "old" }
func withoutDB(st *State)   { st.Rollout.Members = nil }

func TestListDropped(t *testing.T) {
	for _, tc := range []struct {
		name            string
		approved, given setup
		want            string
	}{
		{name: "the stack is still planned"},
		{name: "its changes are dropped", given: setup{withoutDB}, want: "db"},
		{name: "it had no changes", approved: setup{unchanged}, given: setup{withoutDB}},
		{name: "it was linked", approved: setup{linked}, given: setup{withoutDB}},
		{name: "it had no plan", approved: setup{func(st *State) { dbOf(st).Summary = nil }}, given: setup{withoutDB}},
	} {
		r := tc.given.build().Rollout
		r.CompareWithApproved(tc.approved.buildApproved())
		expectEqual(t, tc.name, r.Dropped, strings.Fields(tc.want))
	}
}

func TestSelectComparison(t *testing.T) {
	changes, update := run.Remote{HasChanges: true}, run.Remote{UpdatesState: true}
	moves := run.Remote{Rollout: &run.Membership{Key: "db"}}
	moves.Request.Moves = []api.StateMove{{Source: "db"}}
	applied := func(st *State) { dbOf(st).AppliedAt = 1 }
	onlyUpdate := func(st *State) { dbOf(st).Summary = &api.Summary{} }
	for _, tc := range []struct {
		name            string
		approved, given setup
		plan            run.Remote
		want            *Comparison
		noted           bool // the stack gets a note that its approved changes will not be applied
	}{
		{name: "changes are compared", plan: changes, want: &Comparison{Run: "approved"}},
		{name: "moves are compared", plan: moves, want: &Comparison{Run: "approved"}},
		{name: "an edit is compared exactly", approved: setup{ofOldCommit}, plan: changes, want: &Comparison{Run: "approved", Edited: true}},
		{name: "a merge need only stay within", approved: setup{ofOldCommit}, given: setup{merged}, plan: changes, want: &Comparison{Run: "approved"}},
		{name: "a lost rollout has approved nothing", approved: setup{func(st *State) { st.Rollout = &hosted.Rollout{} }}, plan: changes, want: &Comparison{}},
		{name: "no approval", given: setup{func(st *State) { st.Approved = "" }}, plan: changes},
		{name: "this rollout is approved", given: setup{func(st *State) { st.Reviews.markApproved(st.Rollout) }}, plan: changes},
		{name: "a linked stack", given: setup{linked}, plan: changes},

		{name: "a replan's changes", given: setup{replanned}, plan: changes, want: &Comparison{Run: "preview"}},
		{name: "a replan's moves", given: setup{replanned}, plan: moves, want: &Comparison{Run: "preview"}},
		{name: "an empty replan", given: setup{replanned}},
		{name: "a release of moved objects", given: setup{replanned, applied}, plan: moves},
		{name: "a release with changes", given: setup{replanned, applied}, plan: changes, want: &Comparison{Run: "preview"}},

		{name: "the changes are gone", noted: true},
		{name: "only a state update is left", plan: update, noted: true},
		{name: "a state update is gone", approved: setup{onlyUpdate}, noted: true},
		{name: "a state update stays", approved: setup{onlyUpdate}, plan: update},
		{name: "a new stack updates its state", approved: setup{withoutDB}, plan: update},
	} {
		st := tc.given.build(approvedEarlier)
		db := dbOf(st)
		db.Reviewed = "preview"
		expectEqual(t, tc.name, st.SelectComparison(db, &tc.plan, tc.approved.buildApproved()), tc.want)
		expectEqual(t, tc.name+": noted", db.ApprovalNote != "", tc.noted)
	}
}

func TestObserveComparison(t *testing.T) {
	const more = "it deletes more"
	for _, tc := range []struct {
		name            string
		approved, given setup
		reason          string
		diverges        bool
		stop, note      string
	}{
		{name: "a replan within its preview", given: setup{applying, replanned}},
		{name: "a replan beyond it", given: setup{applying, replanned}, reason: more, diverges: true, stop: "exceeds its preview"},
		{name: "a deferred stack's first plan", given: setup{applying, wasDeferred}, reason: more, diverges: true, stop: "now has a plan"},
		{name: "no apply is left to stop", given: setup{replanned}, reason: more, diverges: true},
		{name: "the same commit within its approval"},
		{name: "the same commit beyond it is left to the ledger", reason: more},
		{name: "an edit with the same plan", approved: setup{ofOldCommit}, note: "The plan reads the same"},
		{name: "an edit with another plan", approved: setup{ofOldCommit}, reason: more, note: "Plans do not show edits"},
		{name: "an edit adds the stack", approved: setup{ofOldCommit, withoutDB}, reason: more},
	} {
		st := tc.given.build()
		db := dbOf(st)
		db.Review = &v1.StackReview{}
		st.ObserveComparison(db, tc.approved.buildApproved(), tc.reason, v1.ChangeList{})
		expectEqual(t, tc.name, st.Diverged, tc.diverges)
		expectText(t, tc.name, listStops(st), tc.stop)
		if !strings.HasPrefix(db.ApprovalNote, tc.note) || (db.ApprovalNote == "") != (tc.note == "") {
			t.Errorf("%s: got the note %q, want %q", tc.name, db.ApprovalNote, tc.note)
		}
	}
}
