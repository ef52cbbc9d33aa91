package approval

import (
	"testing"
)

func TestCovers(t *testing.T) {
	done := Spent{Addresses: []string{"a.done"}}
	rest := []string{"a.rest"}
	for _, tc := range []struct {
		name  string
		plan  Plan
		spent Spent
		want  bool
	}{
		{name: "the shown plan", plan: Plan{Run: "first"}, want: true},
		{name: "a plan within it", plan: Plan{Run: "next", Within: map[string]bool{"first": true}}, want: true},
		{name: "a plan within another", plan: Plan{Run: "next", Within: map[string]bool{"other": true}}},
		{name: "no changes need no plan", spent: Spent{All: true}, want: true},
		{name: "a shown operation", plan: Plan{Operations: []string{"import"}}, want: true},
		{name: "a further operation", plan: Plan{Operations: []string{"import", "destroy"}}},
		{name: "a complete apply spends all", plan: Plan{Run: "first"}, spent: Spent{All: true}},
		{name: "a completed change is spent", plan: Plan{Run: "first", Addresses: done.Addresses}, spent: done},
		{name: "the rest is not", plan: Plan{Run: "first", Addresses: rest, Destroys: true}, spent: done, want: true},
		{name: "an unknown result ends destroys", plan: Plan{Run: "first", Addresses: rest, Destroys: true}, spent: Spent{Unknown: true}},
		{name: "it leaves updates", plan: Plan{Run: "first", Addresses: rest}, spent: Spent{Unknown: true}, want: true},
		{name: "unlisted destroys may be spent", plan: Plan{Run: "first", Destroys: true}, spent: done},
		{name: "before an apply they are not", plan: Plan{Run: "first", Destroys: true}, want: true},
	} {
		e := Entry{View: newView("head", "first"), Commit: "head"}
		e.Operations = map[string][]string{"db": {"import"}}
		e.Spent = map[string]Spent{"db": tc.spent}
		tc.plan.Key, tc.plan.Heads = "db", []string{"head"}
		expectEqual(t, tc.name, e.Covers(tc.plan), tc.want)
	}
}

func TestHasCode(t *testing.T) {
	for _, tc := range []struct {
		name, shown, commit string
		void, want          bool
	}{
		{name: "the head", shown: "head", commit: "head", want: true},
		{name: "a head with the same code", shown: "same", commit: "same", want: true},
		{name: "another head", shown: "old", commit: "old"},
		{name: "a commit that was not shown", shown: "head", commit: "same", void: true},
		{name: "no commit", void: true},
	} {
		e := Entry{View: View{Head: tc.shown}, Commit: tc.commit}
		expectEqual(t, tc.name+": void", e.IsVoid(), tc.void)
		expectEqual(t, tc.name, e.Covers(Plan{Heads: []string{"head", "same"}}), tc.want)
	}
}

func TestSpend(t *testing.T) {
	all := Spent{All: true, Unknown: true, Addresses: []string{"a.b"}}
	for _, tc := range []struct {
		name, run          string
		before, used, want Spent
	}{
		{name: "an apply is charged", run: "first", used: all, want: all},
		{name: "a later one returns nothing", run: "first", before: all, want: all},
		{name: "one without results costs nothing", run: "first"},
		{name: "a view without the plan is not charged", used: all},
	} {
		v := newView("head", tc.run)
		v.Spent = map[string]Spent{"db": tc.before}
		l := Ledger{Shown: v, Read: v, Entries: []Entry{{View: v}}}
		l.Spend("db", tc.used)
		for _, got := range []View{l.Shown, l.Read, l.Entries[0].View} {
			expectEqual(t, tc.name, got.Spent["db"], tc.want)
		}
	}
}
