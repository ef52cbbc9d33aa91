package approval

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/assize-iac/assize/internal/forge"
)

// newView shows one plan of the stack db.
func newView(head, run string) View { return View{Head: head, Runs: map[string]string{"db": run}} }

func unfinished(v View) View {
	v.Unfinished = true
	return v
}

func expectEqual[T any](t *testing.T, name string, got, want T) {
	t.Helper()
	if diff := cmp.Diff(want, got, cmpopts.EquateEmpty()); diff != "" {
		t.Errorf("%s (-want +got):\n%s", name, diff)
	}
}

func TestStanding(t *testing.T) {
	type list = []forge.Review
	by := func(id int64, login string, state forge.ReviewState) forge.Review {
		return forge.Review{ID: id, Author: login, State: state, Commit: "head"}
	}
	bob, eve := by(1, "bob", forge.Approved), by(2, "eve", forge.Approved)
	dismissed, objection := by(1, "bob", forge.Dismissed), by(3, "Bob", forge.ChangesRequested)
	for _, tc := range []struct {
		name        string
		before, now list
		voidFirst   int
		comments    string
		valid, void string
		entries     int
	}{
		{name: "the newest is first", now: list{bob, eve}, valid: "eve bob", entries: 2},
		{name: "a user counts once", now: list{bob, by(2, "Bob", forge.Approved)}, valid: "Bob", entries: 2},
		{name: "a replaced approval stays void", before: list{bob, by(2, "Bob", forge.Approved)}, now: list{bob}, void: "bob", entries: 2},
		{name: "an objection replaces an approval", now: list{bob, objection}, entries: 1},
		{name: "an approval replaces an objection", now: list{objection, bob}, valid: "bob", entries: 1},
		{name: "a dismissal ends it", before: list{bob}, now: list{dismissed}, entries: 1},
		{name: "a dismissed one is recorded", now: list{dismissed}, entries: 1},
		{name: "a deletion ends it", before: list{bob}, entries: 1},
		{name: "a rename does not make it new", before: list{bob}, now: list{by(1, "rob", forge.Approved)}, valid: "rob", entries: 1},
		{name: "approvals without IDs differ by user", now: list{by(0, "bob", forge.Approved), by(0, "eve", forge.Approved)}, valid: "eve bob", entries: 2},
		{name: "a release has voided the first", voidFirst: 1, before: list{bob, eve}, now: list{bob, eve}, valid: "eve", void: "bob", entries: 2},
		{name: "it voids none that come later", voidFirst: 9, before: list{bob}, now: list{bob, eve}, valid: "eve", void: "bob", entries: 2},
		{name: "the last comment replaces the rest", now: list{bob}, comments: "bob Bob", valid: "Bob", entries: 3},
		{name: "an approval keeps its commit", before: list{{ID: 1, Commit: "old"}}, now: list{bob}, void: "bob", entries: 1},
		{name: "a missing commit is filled in", before: list{{ID: 1}}, now: list{bob}, valid: "bob", entries: 1},
	} {
		l := Ledger{Shown: newView("head", "first"), VoidFirst: tc.voidFirst}
		l.Record(tc.before, "head")
		l.Record(tc.now, "head")
		for login := range strings.FieldsSeq(tc.comments) {
			l.RecordComment(login, l.Shown)
		}

		var valid, void []string
		for _, e := range l.Standing(tc.now) {
			if e.IsVoid() {
				void = append(void, e.Reviewer)
			} else {
				valid = append(valid, e.Reviewer)
			}
		}
		expectEqual(t, tc.name+": valid", valid, strings.Fields(tc.valid))
		expectEqual(t, tc.name+": void", void, strings.Fields(tc.void))
		expectEqual(t, tc.name+": entries", len(l.Entries), tc.entries)
	}
}

func TestEntriesAreLimited(t *testing.T) {
	reviews := []forge.Review{{ID: 1, State: forge.Approved}}
	for room := range 2 {
		others := slices.Repeat([]Entry{{Review: "other"}}, EntriesMax-room)
		l := Ledger{Entries: others}
		expectEqual(t, "added", len(l.Record(reviews, "head")), room)
		expectEqual(t, "standing", len(l.Standing(reviews)), room)
		l = Ledger{Entries: others}
		expectEqual(t, "comment", l.RecordComment("bob", View{}), room > 0)
	}
}

func TestForStack(t *testing.T) {
	want := newView("head", "first")
	want.Spent = map[string]Spent{"db": {All: true}}
	v := unfinished(want)
	v.Runs = map[string]string{"db": "first", "dns": "other"}
	v.Operations = map[string][]string{"dns": {"destroy"}}
	l := Ledger{Read: v, Shown: newView("head", "next"), Entries: []Entry{{View: v}}, VoidFirst: 2}
	expectEqual(t, "copy", l.ForStack("db"), &Ledger{Shown: want, Entries: []Entry{{View: want}}, VoidFirst: 2})
}
