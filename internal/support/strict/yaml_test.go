package strict

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

func TestEquivalentYAML(t *testing.T) {
	t.Parallel()
	for _, test := range []struct{ text, plain string }{
		{`[&a [1], *a]`, `[[1], [1]]`},
		{`[&a {x: 1, y: 1}, {<<: *a, x: 2}]`, `[{x: 1, y: 1}, {x: 2, y: 1}]`},
		{`{<<: [{x: 1}, {x: 2, <<: {y: 2}}]}`, `{x: 1, y: 2}`},
		{`{<<: {x: 1, x: 2}}`, `{x: 1, x: 2}`},
		{"\ufeffa: 1", "a: 1"},
		{"\xff\xfe[\x00]\x00", "[]"},
	} {
		got, err := readNode("f.yaml", []byte(test.text))
		want, _ := readNode("f.yaml", []byte(test.plain))
		if diff := cmp.Diff(want, got, cmpopts.IgnoreFields(Node{}, "Line", "Column")); err != nil || diff != "" {
			t.Errorf("%s: %v\n%s", test.text, err, diff)
		}
	}
}

func TestInvalidAliases(t *testing.T) {
	t.Parallel()
	nested := "- &a0 [x, x]\n"
	for i := range 40 {
		nested += fmt.Sprintf("- &a%d [*a%d, *a%[2]d]\n", i+1, i)
	}
	for _, test := range []struct{ text, want string }{
		{nested, "aliases expand to more than"},
		{"[&a " + strings.Repeat("x", 1<<16) + strings.Repeat(", *a", 300) + "]", "aliases expand to more than"},
		{`&a [*a]`, "contains it"},
		{`&a {<<: *a}`, "contains it"},
		{`{<<: 1}`, "merges a number"},
		{`{<<: {a: 1}, <<: {b: 1}}`, "duplicate merge key"},
	} {
		if _, err := readNode("f.yaml", []byte(test.text)); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%.40s: got %v, want %q", test.text, err, test.want)
		}
	}
}
