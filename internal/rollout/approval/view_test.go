package approval

import (
	"testing"
	"time"

	"github.com/assize-iac/assize/internal/forge"
)

func TestShow(t *testing.T) {
	first, next, bare := newView("head", "first"), newView("head", "next"), View{Head: "head"}
	destroy, spent := first, first
	destroy.Operations = map[string][]string{"db": {"destroy"}}
	spent.Spent = map[string]Spent{"db": {All: true}}
	planning := Progress{Planning: []string{"db"}}
	awaited := announcing(bare, Code{}, "db")
	for _, tc := range []struct {
		name       string
		last, view View
		progress   Progress
		want       View
		same       bool // the view keeps its time
	}{
		{name: "a new plan replaces the last", last: first, view: next, want: next},
		{name: "the same plan stays", last: first, view: first, want: first, same: true},
		{name: "a kept plan gets its new head", last: newView("old", "first"), view: first, want: first},
		{name: "an operation is new", last: first, view: destroy, want: destroy},
		{name: "complete plans finish a view", last: unfinished(first), view: first, want: first},
		{name: "a head's first plans are to come", last: newView("old", "first"), view: bare, progress: planning, want: awaited},
		{name: "they still are later", last: awaited, view: bare, progress: planning, want: awaited, same: true},
		{name: "other code is announced anew", last: announcing(bare, Code{MergedWith: "base"}, "db"), view: bare, progress: planning, want: awaited},
		{name: "held plans are to come", last: first, view: bare, progress: Progress{Planning: planning.Planning, Held: true}, want: awaited},
		{name: "a replan shows the last plan", last: first, view: bare, progress: planning, want: first, same: true},
		{name: "its operation waits for its plan", last: first, view: View{Head: "head", Operations: destroy.Operations}, progress: planning, want: first, same: true},
		{name: "an added stack has no last plan", last: bare, view: bare, progress: planning, want: bare, same: true},
		{name: "plans after a restore are not the first", last: View{Lost: true}, view: bare, progress: planning, want: bare},
		{name: "any view replaces a lost one", last: View{Lost: true}},
		{name: "a spent plan stays spent", last: spent, view: first, progress: Progress{Held: true}, want: announcing(spent, Code{})},
		{name: "a new plan is not spent", last: spent, view: next, want: next},
	} {
		l := Ledger{Shown: tc.last}
		tc.view.Since = time.Unix(10, 0)
		if !tc.same {
			tc.want.Since = tc.view.Since
		}
		l.Show(tc.view, tc.progress)
		expectEqual(t, tc.name, l.Shown, tc.want)
	}
}

func TestViewOfANewReview(t *testing.T) {
	read, shown := newView("head", "first"), newView("head", "next")
	shown.Since = time.Unix(10, 5e8)
	for _, tc := range []struct {
		name, commit, head string
		second             int64
		restored           bool
		want               View
	}{
		{name: "after the comment", commit: "head", head: "head", second: 11, want: shown},
		{name: "before the comment", commit: "head", head: "head", second: 9, want: read},
		{name: "before a push", commit: "head", head: "newer", second: 11, want: shown},
		{name: "before its commit's plans", commit: "newer", head: "newer", second: 11, want: View{Head: "newer", Unfinished: true}},
		{name: "of a commit that is gone", commit: "old", head: "head", second: 11},
		{name: "after a restore", commit: "head", head: "head", second: 11, restored: true},
	} {
		l := Ledger{Read: read, Shown: shown}
		if tc.restored {
			l.VoidAll()
		}
		l.Record([]forge.Review{{Commit: tc.commit, Submitted: time.Unix(tc.second, 0)}}, tc.head)
		expectEqual(t, tc.name, l.Entries[0].View, tc.want)
		expectEqual(t, tc.name+": read", l.Read, l.Shown)
	}

	l := Ledger{Read: read, Shown: shown}
	l.RecordMerge(time.Unix(9, 0))
	expectEqual(t, "a merge before the comment", l.Merge, read)
}
