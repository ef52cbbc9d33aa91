//go:build integration

package compat

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// facts is a set of one-line observations. A later version may add facts but must keep the recorded ones.
type facts map[string]bool

func (f facts) add(format string, args ...any) {
	f[strings.TrimSpace(fmt.Sprintf(format, args...))] = true
}

func (f facts) save(t *testing.T, path string) {
	t.Helper()
	writeFile(t, path, strings.Join(slices.Sorted(maps.Keys(f)), "\n")+"\n")
}

func loadFacts(t *testing.T, path string) facts {
	t.Helper()
	f := facts{}
	for line := range strings.Lines(readFile(t, path)) {
		f.add("%s", line)
	}
	if len(f) < 10 {
		t.Fatalf("%s has only %d lines", path, len(f))
	}
	return f
}

// brokenFacts lists the released facts that f lacks. Facts of the form "requires NAME in PARENT" work the other
// way round: they may disappear, but may not be added to a parent that was released.
func (f facts) brokenFacts(released facts) []string {
	var broken []string
	for fact := range released {
		if !f[fact] && !strings.HasPrefix(fact, "requires ") {
			broken = append(broken, "removed or changed: "+fact)
		}
	}
	for fact := range f {
		_, parent, _ := strings.Cut(fact, " in ")
		if strings.HasPrefix(fact, "requires ") && !released[fact] && released[parent] {
			broken = append(broken, "newly "+fact)
		}
	}
	slices.Sort(broken)
	return broken
}

// stricterFacts maps released values to those that a safer default gives instead. Each has its step in the upgrade guide.
var stricterFacts = map[string]string{
	`repo list: [0][0].secrets = "always"`:                  `repo list: [0][0].secrets = "chosen"`,
	`run list linked: [0][0].blockers[0].what = "approval"`: `run list linked: [0][0].blockers[0].what = "link"`,
}

func (f facts) verify(t *testing.T, path string) {
	t.Helper()
	released := loadFacts(t, path)
	for was, now := range stricterFacts {
		if released[was] && f[now] {
			delete(released, was)
		}
	}
	for _, broken := range f.brokenFacts(released) {
		t.Error(broken)
	}
}

// decodeAll decodes a stream of JSON documents.
func decodeAll(t *testing.T, text string) []any {
	t.Helper()
	var all []any
	for d := json.NewDecoder(strings.NewReader(text)); len(all) == 0 || d.More(); {
		var v any
		if err := d.Decode(&v); err != nil {
			t.Fatalf("invalid JSON: %v\n%s", err, text)
		}
		all = append(all, v)
	}
	return all
}

// walkLeaves visits every scalar other than null. index names a list element in the path.
func walkLeaves(path string, v any, index func(int) string, visit func(path string, v any)) {
	switch v := v.(type) {
	case nil:
	case map[string]any:
		for key, field := range v {
			walkLeaves(path+"."+key, field, index, visit)
		}
	case []any:
		for i, element := range v {
			walkLeaves(path+"["+index(i)+"]", element, index, visit)
		}
	default:
		visit(path, v)
	}
}

// addValues records every value of a JSON stream. Lists of scalars, such as permissions, count as sets.
func (f facts) addValues(t *testing.T, name, text string) {
	t.Helper()
	walkLeaves("", decodeAll(t, text), strconv.Itoa, func(path string, v any) {
		if strings.HasSuffix(path, "]") {
			path = path[:strings.LastIndex(path, "[")] + "[]"
		}
		f.add("%s: %s = %#v", name, path, v)
	})
}

// addFields records the fields of a JSON stream and their types.
func (f facts) addFields(t *testing.T, name, text string) {
	t.Helper()
	for _, document := range decodeAll(t, text) {
		walkLeaves("", document, func(int) string { return "" }, func(path string, v any) { f.add("%s: %s %T", name, path, v) })
	}
}

func TestBreaks(t *testing.T) {
	t.Parallel()
	released := facts{"kept": true, "gone": true, "requires a in kept": true}
	current := facts{"kept": true, "new": true, "requires b in kept": true, "requires c in new": true}
	want := []string{"newly requires b in kept", "removed or changed: gone"}
	if got := current.brokenFacts(released); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
