package setup

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/tools/txtar"

	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/support/testkit"
)

func writeCheckout(t *testing.T, archive *txtar.Archive) string {
	t.Helper()
	dir := t.TempDir()
	files, err := txtar.FS(archive)
	if err == nil {
		err = os.CopyFS(dir, files)
	}
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// describeProposal returns the settings without comments, and the notes.
func describeProposal(p Proposal) string {
	var b strings.Builder
	for _, f := range p.Files {
		fmt.Fprintln(&b, "==", f.Path)
		for line := range strings.Lines(string(f.Data)) {
			if line[0] != '#' && line[0] != '\n' {
				b.WriteString(line)
			}
		}
	}
	for _, line := range p.Unconverted {
		fmt.Fprintln(&b, "unconverted:", line)
	}
	for _, line := range p.LeftOut {
		fmt.Fprintln(&b, "left out:", line)
	}
	for _, line := range p.Review {
		fmt.Fprintln(&b, "review:", line)
	}
	return b.String()
}

// Each archive is a repository, with the expected proposal in a golden file.
func TestPropose(t *testing.T) {
	names, _ := filepath.Glob("testdata/*.txtar")
	for _, name := range names {
		t.Run(filepath.Base(name), func(t *testing.T) {
			archive, err := txtar.ParseFile(name)
			if err != nil {
				t.Fatal(err)
			}
			golden := strings.TrimSuffix(name, "txtar") + "golden"
			got := writeProposal(t, writeCheckout(t, archive))
			if testkit.IsUpdating() {
				if err := os.WriteFile(golden, []byte(got), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			want, _ := os.ReadFile(golden)
			if diff := cmp.Diff(string(want), got); diff != "" {
				t.Errorf("proposal (-want +got):\n%s", diff)
			}
			for i, f := range archive.Files {
				archive.Files[i].Data = []byte("\ufeff" + strings.ReplaceAll(string(f.Data), "\n", "\r\n"))
				if strings.HasSuffix(f.Name, ".json") { // the tools refuse a byte-order mark in JSON
					archive.Files[i].Data = f.Data
				}
			}
			if diff := cmp.Diff(got, writeProposal(t, writeCheckout(t, archive))); diff != "" {
				t.Errorf("saved on Windows (-want +got):\n%s", diff)
			}
		})
	}
}

// writeProposal writes the proposal and checks that the result scans cleanly, with one state per stack.
func writeProposal(t *testing.T, dir string) string {
	t.Helper()
	p, err := Propose(dir, Options{})
	if err == nil {
		err = Write(dir, p.Files)
	}
	if err != nil {
		t.Fatal(err)
	}
	cfg, err := repo.Settings(dir)
	if err != nil {
		t.Fatal(err)
	}
	found, err := cfg.Stacks("")
	if err != nil || len(found.Problems) > 0 || len(found.Stacks) == 0 {
		t.Fatalf("scan: %d stacks, %v, %v", len(found.Stacks), err, found.Problems)
	}
	states := map[string]bool{}
	for _, s := range found.Stacks {
		if s.State.ID != "" && states[s.State.ID] {
			t.Errorf("%v shares the state %s", s.Key, s.State.ID)
		}
		states[s.State.ID] = true
		if left := cfg.Unconverted([]string{s.Key.Path}); len(left) > 0 {
			t.Errorf("still unconverted: %v", left)
		}
	}
	return describeProposal(p)
}

func TestInvalidInput(t *testing.T) {
	bomb := "a0: &a0 [x]\n"
	for i := range 40 {
		bomb += fmt.Sprintf("a%d: &a%[1]d [*a%d, *a%[2]d]\n", i+1, i)
	}
	for _, c := range []struct{ file, text, want string }{
		{"atlantis.yaml", "version: [", "cannot convert atlantis.yaml"},
		{"atlantis.yaml", "", "version must be 2 or 3"},
		{"atlantis.yaml", "version: 3\nprojects: net", "line 2"},
		{"atlantis.yaml", "version: 3\nprojects: [{name: net}]", "project 1 has no dir"},
		{"atlantis.yaml", "version: 3\nprojects: [{dir: ., workspace: a/b}]", "workspace"},
		{"atlantis.yaml", "version: 3\nworkflows: {w: {plan: {steps: [{init: {}, plan: {}}]}}}", "exactly one key"},
		{"atlantis.yaml", bomb, "excessive aliasing"},
		{"atlantis.yaml", strings.Repeat("#", maxFileSize), "larger than 16 MiB"},
		{"atlantis.yaml/x", "", "not a regular file"},
		{"stackorder.yaml", "- tool", "keys and values"},
		{".stackorder.yaml", "tool: tofu\ntool: terraform", "already defined"},
		{"conftest.toml", "policy = [", "conftest.toml"},
	} {
		dir := writeCheckout(t, txtar.Parse([]byte("-- main.tf --\n-- "+c.file+" --\n"+c.text)))
		if _, err := Propose(dir, Options{}); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s with %.50q: got %v, want %q", c.file, c.text, err, c.want)
		}
	}
}

func TestWriteRollsBack(t *testing.T) {
	for _, blocked := range []string{"taken", "link/new"} {
		dir, outside := writeCheckout(t, txtar.Parse([]byte("-- taken --\nmine\n"))), t.TempDir()
		if err := os.Symlink(outside, filepath.Join(dir, "link")); err != nil {
			t.Fatal(err)
		}
		err := Write(dir, []File{{Path: "first"}, {Path: blocked}, {Path: "last"}})
		inside, _ := os.ReadDir(dir)
		escaped, _ := os.ReadDir(outside)
		text, _ := os.ReadFile(filepath.Join(dir, "taken"))
		if err == nil || len(inside) != 2 || len(escaped) != 0 || string(text) != "mine\n" {
			t.Errorf("%s: error %v, inside %v, outside %v, existing file %q", blocked, err, inside, escaped, text)
		}
	}
}

func TestCommentStaysOneComment(t *testing.T) {
	if got, want := wrapComment("a\ntool: x\r\u2028b\u0085c\xff"), "# a tool: x b c?\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
