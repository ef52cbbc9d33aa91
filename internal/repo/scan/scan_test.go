package scan_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/tools/txtar"

	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/testkit"
)

// A tree is a txtar case: a description, its files, and the sections (options), (links) and (want).
type tree struct {
	archive *txtar.Archive
	files   map[string]string
	links   map[string]string
	options scan.Options
	want    string
}

func readTree(t *testing.T, name string) *tree {
	t.Helper()
	archive, err := txtar.ParseFile(name)
	if err != nil {
		t.Fatal(err)
	}
	c := &tree{archive: archive, files: map[string]string{}, links: map[string]string{}}
	for _, f := range archive.Files {
		switch f.Name {
		case "(options)":
			c.options = readOptions(t, f.Data)
		case "(links)":
			for line := range strings.Lines(string(f.Data)) {
				link, target, _ := strings.Cut(strings.TrimSpace(line), " -> ")
				c.links[link] = target
			}
		case "(want)":
			c.want = string(f.Data)
		default:
			c.files[f.Name] = string(f.Data)
		}
	}
	return c
}

// readOptions reads a case's rules and per-directory settings.
func readOptions(t *testing.T, data []byte) scan.Options {
	t.Helper()
	var text struct {
		scan.Rules
		Repo, Tool string
		Settings   map[string][]settings.Effective
	}
	dec := json.NewDecoder(bytes.NewReader(data))
	dec.DisallowUnknownFields()
	if err := dec.Decode(&text); err != nil {
		t.Fatal(err)
	}
	return scan.Options{Rules: text.Rules, Repo: text.Repo, Tool: text.Tool,
		Instances: func(dir string) ([]settings.Effective, []string, error) {
			if all := text.Settings[dir]; all != nil {
				return all, nil, nil
			}
			return []settings.Effective{{Path: dir}}, nil, nil
		}}
}

func (c *tree) inMemory() fs.FS {
	files := fstest.MapFS{}
	for name, data := range c.files {
		files[name] = &fstest.MapFile{Data: []byte(data)}
	}
	for name, target := range c.links {
		files[name] = &fstest.MapFile{Data: []byte(target), Mode: fs.ModeSymlink}
	}
	return files
}

func (c *tree) onDisk(t *testing.T) fs.FS {
	t.Helper()
	root := t.TempDir()
	for name, data := range c.files {
		testkit.Must(t, os.MkdirAll(filepath.Dir(filepath.Join(root, name)), 0o755))
		testkit.Must(t, os.WriteFile(filepath.Join(root, name), []byte(data), 0o644))
	}
	for name, target := range c.links {
		testkit.Must(t, os.MkdirAll(filepath.Dir(filepath.Join(root, name)), 0o755))
		testkit.Must(t, os.Symlink(target, filepath.Join(root, name)))
	}
	files, err := scan.Checkout(root)
	testkit.Must(t, err)
	return files
}

// TestScan reads every tree from memory and from the disk.
func TestScan(t *testing.T) {
	cases, err := filepath.Glob("testdata/*.txtar")
	testkit.Must(t, err)
	if len(cases) == 0 {
		t.Fatal("no cases")
	}
	for _, name := range cases {
		t.Run(strings.TrimSuffix(filepath.Base(name), ".txtar"), func(t *testing.T) {
			c := readTree(t, name)
			if len(strings.TrimSpace(string(c.archive.Comment))) == 0 {
				t.Error("the case needs a description of the rule that it tests")
			}
			got := formatResult(t, c.inMemory(), c.options)
			if second := formatResult(t, c.onDisk(t), c.options); second != got {
				t.Errorf("the result from disk differs:\n%s", cmp.Diff(got, second))
			}
			if testkit.IsUpdating() {
				c.rewriteWant(t, name, got)
			} else if got != c.want {
				t.Errorf("(-want +got)\n%s", cmp.Diff(c.want, got))
			}
		})
	}
}

func (c *tree) rewriteWant(t *testing.T, name, got string) {
	t.Helper()
	for i := range c.archive.Files {
		if c.archive.Files[i].Name == "(want)" {
			c.archive.Files = append(c.archive.Files[:i], c.archive.Files[i+1:]...)
			break
		}
	}
	c.archive.Files = append(c.archive.Files, txtar.File{Name: "(want)", Data: []byte(got)})
	testkit.Must(t, os.WriteFile(name, txtar.Format(c.archive), 0o644))
}

// formatResult returns a result as the cases write it.
func formatResult(t *testing.T, files fs.FS, o scan.Options) string {
	t.Helper()
	r, err := scan.Scan(files, o)
	if err != nil {
		return fmt.Sprintf("error %v\n", err)
	}
	var b strings.Builder
	for _, s := range r.Stacks {
		fmt.Fprintf(&b, "stack %s at %s with %s\n", s.Key, s.Position, s.Tool)
		writeStateLine(&b, "state", s.State)
		writeCalls(&b, s.Calls)
		for _, read := range s.Reads {
			writeStateLine(&b, "reads", read)
		}
		for _, read := range s.PartialReads {
			fmt.Fprintf(&b, "  may read %s (%s)\n", strings.NewReplacer(stack.Wildcard, "*", stack.WorkspaceWildcard, "*", " }", "}").Replace(fmt.Sprint(read.Patterns)), read.Block)
		}
		for _, name := range append(s.Inputs, s.WatchGlobs...) {
			fmt.Fprintf(&b, "  input %s\n", name)
		}
		for _, name := range s.WatchPaths {
			fmt.Fprintf(&b, "  watches %s\n", name)
		}
	}
	for _, m := range r.Modules {
		fmt.Fprintf(&b, "module %s\n", m.Path)
		writeCalls(&b, m.Calls)
	}
	for _, dir := range r.Broken {
		fmt.Fprintf(&b, "broken %s\n", dir)
	}
	for _, p := range r.Problems {
		fmt.Fprintf(&b, "problem %s\n", p)
	}
	for _, w := range stack.Texts(r.Notes) {
		fmt.Fprintf(&b, "warning %s\n", w)
	}
	return b.String()
}

func writeStateLine(b *strings.Builder, what string, s stack.State) {
	if s != (stack.State{}) {
		fmt.Fprintf(b, "  %s %s %s\n", what, s.Type, s.ID)
	}
}

func writeCalls(b *strings.Builder, calls []stack.Call) {
	for _, c := range calls {
		fmt.Fprintf(b, "  calls %s: %s %s", c.Name, c.Kind, c.Key)
		if c.Ref != "" {
			fmt.Fprintf(b, " at %s", c.Ref)
		}
		fmt.Fprintln(b)
	}
}
