package git_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/repo/git"
)

// A history has a root commit, from which tests branch.
type history struct {
	repository
	root   string
	mirror *git.Mirror
	data   string // the mirror's Git directory
}

func newHistory(t *testing.T) *history {
	h := &history{repository: newRepository(t)}
	h.root = h.commitFiles("app/main.tf", "1\n2\n3\n4\n5\n6\n7\n8\n9\n")
	h.openMirror()
	return h
}

func (h *history) must(err error) {
	h.t.Helper()
	if err != nil {
		h.t.Fatal(err)
	}
}

func (h *history) openMirror() {
	dir := h.t.TempDir()
	mirror, err := git.OpenMirror(h.t.Context(), dir)
	h.must(err)
	h.mirror, h.data = mirror, filepath.Join(dir, "git")
}

func (h *history) fetch(commits ...string) {
	_, err := h.mirror.Fetch(h.t.Context(), h.dir, commits...)
	h.must(err)
}

// commitOn commits the effect of a shell script, and fetches it.
func (h *history) commitOn(parent, script string) string {
	h.t.Helper()
	const functions = `
		edit() { sed "s/$1/$2/" app/main.tf >edited; mv edited app/main.tf; }
		point() { mkdir -p sub; git update-index --add --cacheinfo "160000,$(printf %040d "$1"),sub"; }
	`
	h.git("checkout", "-q", "--detach", parent)
	cmd := exec.Command("sh", "-ec", functions+script)
	cmd.Dir = h.dir
	if out, err := cmd.CombinedOutput(); err != nil {
		h.t.Fatalf("%s: %v\n%s", script, err, out)
	}
	commit := h.commitFiles()
	h.fetch(commit)
	return commit
}

func (h *history) merge(base, head string) git.Merge {
	h.t.Helper()
	merged, err := h.mirror.Merge(h.t.Context(), base, head)
	h.must(err)
	return merged
}

func (h *history) stillHas(tip, parent, commit string) bool {
	h.t.Helper()
	has, err := h.mirror.StillHas(h.t.Context(), tip, parent, commit)
	h.must(err)
	return has
}

func TestMerge(t *testing.T) {
	h := newHistory(t)
	h.git("config", "--global", "merge.custom.driver", "true")
	const attribute = "echo >.gitattributes '*' "
	main := []string{"app/main.tf"}
	for name, c := range map[string]struct {
		fork, base, head string
		conflicts        []string
	}{
		"other lines":               {base: "edit 1 a", head: "edit 9 b"},
		"same edit":                 {base: "edit 1 a; touch new", head: "edit 1 a"},
		"same line":                 {base: "edit 1 a", head: "edit 1 b", conflicts: main},
		"unusual names":             {base: "echo a | tee 'a b' é", head: "echo b | tee 'a b' é", conflicts: []string{"a b", "é"}},
		"edit of a deleted file":    {base: "rm -r app", head: "edit 1 b", conflicts: main},
		"edit of a renamed file":    {base: "mv app web", head: "edit 1 b"},
		"file in a moved directory": {base: "mv app web", head: "echo b >app/new.tf", conflicts: []string{"web/new.tf"}},
		"two renames":               {base: "mv app a", head: "mv app b", conflicts: []string{"a/main.tf", "app/main.tf", "b/main.tf"}},
		"one submodule update":      {fork: "point 1", base: "point 2", head: "edit 1 b"},
		"two submodule updates":     {fork: "point 1", base: "point 2", head: "point 3", conflicts: []string{"sub"}},
		"union driver":              {fork: attribute + "merge=union", base: "edit 1 a", head: "edit 1 b", conflicts: main},
		"custom driver":             {fork: attribute + "merge=custom", base: "edit 1 a", head: "edit 1 b", conflicts: main},
		"binary driver":             {fork: attribute + "-merge", base: "edit 1 a", head: "edit 9 b"},
	} {
		fork := h.commitOn(h.root, c.fork)
		base, head := h.commitOn(fork, c.base), h.commitOn(fork, c.head)
		got := h.merge(base, head)
		if !slices.Equal(got.Conflicts, c.conflicts) || (got.Commit == "") != (c.conflicts != nil) {
			t.Errorf("%s: got %+v, want the conflicts %q", name, got, c.conflicts)
		}
		if got.Commit == "" {
			continue
		}
		if same, err := h.mirror.SameFiles(t.Context(), got.Commit, h.commitOn(head, c.base)); !same {
			t.Errorf("%s: the merge differs from making both changes: %v", name, err)
		}
	}
}

func TestMergeCommit(t *testing.T) {
	h := newHistory(t)
	base, head := h.commitOn(h.root, "edit 1 a"), h.commitOn(h.root, "edit 9 b")
	if got := h.merge(h.root, head); got.Commit != head {
		t.Errorf("up to date: got %+v, want the head", got)
	}
	if got := h.merge(base, h.commitOn(h.root, "git checkout -q --orphan other; touch new")); got.Commit != "" || got.Conflicts != nil {
		t.Errorf("unrelated: got %+v", got)
	}
	if _, err := h.mirror.Merge(t.Context(), base, strings.Repeat("1", 40)); err == nil {
		t.Error("a missing commit is not an error")
	}

	first := h.merge(base, head).Commit
	if parents := h.git("--git-dir", h.data, "log", "-1", "--format=%P", first); parents != base {
		t.Errorf("got the parents %s", parents)
	}
	t.Setenv("TZ", "JST-9")
	t.Setenv("GIT_AUTHOR_NAME", "other")
	t.Setenv("GIT_COMMITTER_DATE", "2020-01-01T00:00:00Z")
	h.openMirror()
	h.fetch(base, head)
	if second := h.merge(base, head).Commit; second != first {
		t.Errorf("two mirrors made %s and %s", first, second)
	}
}

func TestStillHas(t *testing.T) {
	h := newHistory(t)
	parent := h.commitOn(h.root, "point 1")
	commit := h.commitOn(parent, "edit 1 a; echo new >new; point 2")
	for later, want := range map[string]bool{
		"": true, "edit 9 b": true, "mv app web": true,
		"git revert -n HEAD": false, "edit a 1": false, "edit a b": false, "rm new": false, "rm -r app": false,
		"point 1": false, "point 3": false,
	} {
		if got := h.stillHas(h.commitOn(commit, later), parent, commit); got != want {
			t.Errorf("after %q: got %t, want %t", later, got, want)
		}
	}
	if h.stillHas(parent, parent, h.root) {
		t.Error("a commit has the changes of the force push that dropped it")
	}
}

func TestMergeWithOldGit(t *testing.T) {
	h := newHistory(t)
	base, head := h.commitOn(h.root, "edit 1 a"), h.commitOn(h.root, "edit 9 b")
	installed, err := exec.LookPath("git")
	h.must(err)
	// Before 2.38, merge-tree takes exactly three arguments, and otherwise prints its usage.
	script := "#!/bin/sh\ncase \"$*\" in *' merge-tree '*) echo usage >&2; exit 129; esac\nexec '" + installed + "' \"$@\"\n"
	dir := t.TempDir()
	h.must(os.WriteFile(filepath.Join(dir, "git"), []byte(script), 0o755))
	t.Setenv("PATH", dir)

	if got := h.merge(base, head); got.Commit != "" || got.Conflicts != nil {
		t.Errorf("behind: got %+v", got)
	}
	if got := h.merge(h.root, head); got.Commit != head {
		t.Errorf("up to date: got %+v, want the head", got)
	}
	if h.stillHas(base, h.root, head) || !h.stillHas(head, h.root, head) {
		t.Error("want only the same files to have the change")
	}
}
