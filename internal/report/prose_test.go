package report

import "testing"

func TestProse(t *testing.T) {
	for text, want := range map[string]string{
		"the plan's 2 changes (both small) wait.":         "the plan's 2 changes (both small) wait.",
		"ask @team about #12, see www.example.com":        "ask `@team` about `#12`, see `www.example.com`",
		"1. **a** <b> [c](d) :x: GH-1":                    "`1. **a** <b> [c](d) :x: GH-1`",
		"run assize plan app; then go\n/merge":            "run `assize plan app`; then `go\\n/merge`",
		"DENY size (policy, soft_mandatory) a.b: too big": "DENY size (policy, `soft_mandatory`) `a.b`: too big",
		"a.b (c.d, or others) wait":                       "`a.b` (`c.d`, or others) wait",
		"x [a](b c) f(x.y)":                               "x `[a](b` c) `f(x.y)`",
		"in dev/b, input.cpu changes":                     "in `dev/b`, `input.cpu` changes",
		"run `assize init` to convert it":                 "run `assize init` to convert it",
		"`assize plan @team`, then `assize apply`":        "`assize plan @team`, then `assize apply`",
		"x `assize plan`@team":                            "x `` `assize plan`@team ``",
		"locked by #7: dev/e":                             "locked by `#7`: `dev/e`",
		"a ` b":                                           "a `` ` `` b",
	} {
		if got := Prose(text); got != want {
			t.Errorf("Prose(%q) = %q, want %q", text, got, want)
		}
	}
}
