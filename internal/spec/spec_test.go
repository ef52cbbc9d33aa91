package spec_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/tools/txtar"

	"github.com/assize-iac/assize/internal/spec"
	"github.com/assize-iac/assize/internal/support/confine"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/testkit"
)

// TestMain makes the test binary its own confined process, as main does for the
// program.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == confine.Argument {
		os.Exit(confine.Child(map[string]confine.Work{spec.Work: spec.Evaluate}))
	}
	os.Exit(m.Run())
}

// recordedTools returns the schemas and functions in testdata, which the real tool and the test
// providers printed.
func recordedTools(t testing.TB) []byte {
	t.Helper()
	var all spec.Tools
	for name, into := range map[string]*json.RawMessage{"schema": &all.Schemas, "functions": &all.Functions} {
		data, err := os.ReadFile("testdata/" + name + ".json")
		if err != nil {
			t.Fatal(err)
		}
		*into = data
	}
	return encodeTools(t, all)
}

func encodeTools(t testing.TB, tools spec.Tools) []byte {
	t.Helper()
	data, err := json.Marshal(tools)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// testCompile returns the program's compile step for a specification.
func testCompile(root spec.Root, limits spec.Limits, tools []byte) (*spec.Specification, error) {
	e, err := spec.Begin(root, limits)
	if err != nil {
		return nil, err
	}
	defer e.Close()
	if err := e.SetTools(tools); err != nil {
		return nil, err
	}
	return e.Compile()
}

// TestCases compiles each specification in testdata twice, and requires the expected output or error
// both times.
func TestCases(t *testing.T) {
	t.Parallel()
	tools := recordedTools(t)
	cases, err := filepath.Glob("testdata/*/*.txtar")
	if err != nil || len(cases) < 30 {
		t.Fatalf("%d cases, %v", len(cases), err)
	}
	for _, file := range cases {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txtar"), func(t *testing.T) {
			t.Parallel()
			a, err := txtar.ParseFile(file)
			if err != nil {
				t.Fatal(err)
			}
			dir := t.TempDir()
			want := unpackCase(t, a, dir)
			got := compileOutcome(dir, tools)
			if second := compileOutcome(dir, tools); second != got {
				t.Errorf("the second compilation differs:\n%s", second)
			}
			if strings.Contains(file, "good") == strings.HasPrefix(got, "error: ") {
				t.Errorf("%s", got)
			}
			if diff := cmp.Diff(want, got); diff != "" && !testkit.IsUpdating() {
				t.Errorf("(-want +got)\n%s", diff)
			}
			if testkit.IsUpdating() {
				updateWant(t, a, file, got)
			}
		})
	}
}

// TestIn checks that a directory is recognised as a specification by its files' content, as CUE reads
// it.
func TestIn(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]bool{
		"package estate\n": true, "// what it is\n\n package estate // ours": true, "\uFEFFpackage estate\r\n": true,
		"package estates\n": false, "// package estate\n": false, "": false,
	} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "a.cue"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := spec.In(dir); got != want {
			t.Errorf("%q: %v, want %v", text, got, want)
		}
	}
}

// unpackCase writes a case's files into dir and returns its expected result.
func unpackCase(t *testing.T, a *txtar.Archive, dir string) (want string) {
	t.Helper()
	for _, f := range a.Files {
		if f.Name == "want" {
			want = string(f.Data)
			continue
		}
		name := filepath.Join(dir, f.Name)
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, f.Data, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return want
}

// compileOutcome returns a specification's output or error as text.
func compileOutcome(dir string, tools []byte) string {
	s, err := testCompile(spec.Root{Dir: dir, Name: "."}, spec.Limits{}, tools)
	if err != nil {
		return strings.TrimSpace(fmt.Sprintf("error: %v\nhint: %s", err, problem.Hint(err))) + "\n"
	}
	return fmt.Sprintf("Success! %v.\n%s", s.Counts, s.Config)
}

func updateWant(t *testing.T, a *txtar.Archive, file, want string) {
	t.Helper()
	for i := range a.Files {
		if a.Files[i].Name == "want" {
			a.Files[i].Data = []byte(want)
		}
	}
	if err := os.WriteFile(file, txtar.Format(a), 0o644); err != nil {
		t.Fatal(err)
	}
}

func TestProviderNamedAfterKeyword(t *testing.T) {
	tools := []byte(strings.ReplaceAll(string(recordedTools(t)), "hashicorp/random", "hashicorp/null"))
	const source = "registry.opentofu.org/hashicorp/null"
	for line, name := range map[string]string{`nl "` + source + `"`: "nl", `"` + source + `"`: "null_", `"` + source + `:null_"`: "null_"} {
		dir := t.TempDir()
		text := "package estate\nimport " + line + "\n$null: " + name + ".#Provider\npet: $null.#Resource.random_pet\n"
		if err := os.WriteFile(filepath.Join(dir, "main.cue"), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		if got := compileOutcome(dir, tools); !strings.HasPrefix(got, "Success! 1 resources") || strings.Contains(got, "alias") {
			t.Errorf("import %s: %s", line, got)
		}
	}
}
