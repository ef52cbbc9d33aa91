package mutate_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/cueengine"
	"github.com/assize-iac/assize/internal/policy/mutate"
	"github.com/assize-iac/assize/internal/policy/regoengine"
	"github.com/assize-iac/assize/internal/policy/rules"
	"github.com/assize-iac/assize/internal/support/testkit"
)

var engines = []policy.Engine{rules.Engine{}, regoengine.New(), cueengine.New()}

func readSource(t *testing.T, lang api.Language, path string) policy.Source {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	name := filepath.Base(path)
	return policy.Source{Path: name, Language: lang, Files: []policy.File{{Name: name, Data: data}}}
}

func TestRegoTestsAreNotMutated(t *testing.T) {
	t.Parallel()
	src := readSource(t, api.Rego, filepath.Join("testdata", "policy.rego"))
	want, err := mutate.Of(src)
	if err != nil {
		t.Fatal(err)
	}
	for _, suffix := range policy.RegoTestSuffixes() {
		src.Files = append(src.Files[:1], policy.File{Name: "a" + suffix, Data: []byte("package main\n\ntest_a if {\n\t1 < 2\n\t2 < 3\n}\n")})
		if got, err := mutate.Of(src); err != nil || len(got) != len(want) {
			t.Errorf("a%s: got %d mutants, want %d; error: %v", suffix, len(got), len(want), err)
		}
	}
}

// TestGolden pins the mutations of three policies, and each changed line.
func TestGolden(t *testing.T) {
	t.Parallel()
	for name, lang := range map[string]api.Language{"policy.json": api.Rules, "policy.rego": api.Rego, "policy.cue": api.CUE} {
		src := readSource(t, lang, filepath.Join("testdata", name))
		mutants, err := mutate.Of(src)
		if err != nil {
			t.Fatal(err)
		}
		var b strings.Builder
		for _, m := range mutants {
			fmt.Fprintf(&b, "%s %s: %s\n", m.Position, m.Rule, m.Change)
			if lang != api.Rules {
				fmt.Fprintf(&b, "\t%s\n", strings.TrimSpace(changedLine(src, m)))
			}
			if err := policy.Check(engines, m.Source); err != nil {
				fmt.Fprintf(&b, "\tdoes not load: %v\n", err)
			}
		}
		golden := filepath.Join("testdata", name+".golden")
		if testkit.IsUpdating() {
			if err := os.WriteFile(golden, []byte(b.String()), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		want, err := os.ReadFile(golden)
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(string(want), b.String()); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

// changedLine returns the line of a mutant that differs.
func changedLine(src policy.Source, m mutate.Mutant) string {
	was := strings.Split(string(src.Files[0].Data), "\n")
	is := strings.Split(string(m.Source.Files[0].Data), "\n")
	for i := range is {
		if i >= len(was) || is[i] != was[i] {
			return is[i]
		}
	}
	return "(nothing)"
}
