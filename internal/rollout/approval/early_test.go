package approval

import (
	"testing"

	"github.com/assize-iac/assize/internal/forge"
)

func announcing(v View, code Code, stacks ...string) View {
	v.Unfinished, v.Announced = true, &Announcement{Stacks: stacks, Code: code}
	return v
}

func TestAddFirstPlans(t *testing.T) {
	first, bare := newView("head", "first"), View{Head: "head"}
	both := View{Head: "head", Runs: map[string]string{"db": "first", "dns": "other"}}
	code, earlier := Code{Commit: "head", MergedWith: "tip"}, Code{Commit: "head", MergedWith: "base"}
	for _, tc := range []struct {
		name              string
		entry, view, want View
		added             bool
	}{
		{name: "complete plans finish it", entry: announcing(bare, code, "db"), view: first, want: first, added: true},
		{name: "more may follow", entry: announcing(bare, code, "db"), view: unfinished(first), want: announcing(first, code, "db"), added: true},
		{name: "a second plan replaces none", entry: announcing(first, code, "db"), view: newView("head", "next"), want: first, added: true},
		{name: "a stack that was not announced gets none", entry: announcing(bare, code, "db"), view: both, want: first, added: true},
		{name: "an announced stack need not be affected", entry: announcing(bare, code, "db", "dns"), view: both, want: both, added: true},
		{name: "without an announcement, the affected stacks count", entry: unfinished(bare), view: both, want: first, added: true},
		{name: "other code waits for its comparison", entry: announcing(bare, earlier, "db"), view: first, want: announcing(bare, earlier, "db")},
		{name: "a finished entry gets none", entry: bare, view: unfinished(first), want: bare},
		{name: "another head ends the wait", entry: announcing(bare, code, "db"), view: unfinished(newView("newer", "next")), want: bare},
	} {
		l := Ledger{Entries: []Entry{{View: tc.entry}}}
		expectEqual(t, tc.name+": added", l.AddFirstPlans(tc.view, Announcement{Stacks: []string{"db"}, Code: code}), tc.added)
		expectEqual(t, tc.name, l.Entries[0].View, tc.want)
	}
}

func TestFollowCode(t *testing.T) {
	earlier, current := Code{Commit: "head", MergedWith: "base"}, Code{Commit: "head", MergedWith: "tip"}
	early := Entry{View: announcing(View{Head: "head"}, earlier, "db", "dns")}
	l := Ledger{Entries: []Entry{early, early, {View: announcing(View{Head: "old"}, Code{Commit: "old"}, "db")}}}
	expectEqual(t, "to compare", l.ListAnnouncedCode("head", current), []Code{earlier})

	l.FollowCode(earlier, current, func(key string) bool { return key == "db" })
	expectEqual(t, "compared", l.ListAnnouncedCode("head", current), nil)
	expectEqual(t, "entry", l.Entries[1].View, announcing(View{Head: "head"}, current, "db"))
	expectEqual(t, "another head", l.Entries[2].Announced.Code, Code{Commit: "old"})
}

func TestApprovalOfCommitThatComesBack(t *testing.T) {
	approve := func(l *Ledger, id int64, commit string) View {
		return l.Record([]forge.Review{{ID: id, Author: "bob", State: forge.Approved, Commit: commit}}, commit)[0].View
	}
	for _, approvedBefore := range []bool{false, true} {
		var l Ledger
		want := View{Head: "one"}
		l.Show(newView("one", "first"), Progress{})
		if approvedBefore {
			want = approve(&l, 1, "one")
		}
		l.Show(newView("two", "next"), Progress{})
		expectEqual(t, "a commit with earlier plans", approve(&l, 2, "one"), want)
		expectEqual(t, "a new commit", approve(&l, 3, "three"), unfinished(View{Head: "three"}))
	}
}
