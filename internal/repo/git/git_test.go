package git_test

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A repository is a real Git repository in a temporary directory.
type repository struct {
	t   *testing.T
	dir string
}

func newRepository(t *testing.T) repository {
	t.Helper()
	home := t.TempDir()
	for name, value := range map[string]string{
		"HOME": home, "GIT_CONFIG_GLOBAL": filepath.Join(home, "config"), "GIT_CONFIG_SYSTEM": os.DevNull,
		"GIT_AUTHOR_NAME": "a", "GIT_AUTHOR_EMAIL": "a@example.com", "GIT_COMMITTER_NAME": "a", "GIT_COMMITTER_EMAIL": "a@example.com",
	} {
		t.Setenv(name, value)
	}
	r := repository{t, t.TempDir()}
	r.git("config", "--global", "protocol.file.allow", "always")
	r.git("init", "-q", "-b", "main")
	return r
}

func (r repository) inDir(dir string) repository { return repository{r.t, dir} }

func (r repository) git(args ...string) string {
	r.t.Helper()
	cmd := exec.Command("git", args...)
	cmd.Dir = r.dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		r.t.Fatalf("git %v: %v\n%s", args, err, out)
	}
	return strings.TrimSpace(string(out))
}

func (r repository) writeFile(name, text string) {
	r.t.Helper()
	name = filepath.Join(r.dir, name)
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		r.t.Fatal(err)
	}
	if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
		r.t.Fatal(err)
	}
}

// commitFiles writes name: text pairs and commits everything.
func (r repository) commitFiles(pairs ...string) string {
	r.t.Helper()
	for i := 0; i < len(pairs); i += 2 {
		r.writeFile(pairs[i], pairs[i+1])
	}
	r.git("add", "-A")
	r.git("commit", "-q", "--allow-empty", "-m", "change")
	return r.git("rev-parse", "HEAD")
}

func (r repository) openCheckout() *git.Checkout {
	r.t.Helper()
	c, err := git.Open(r.t.Context(), r.dir)
	if err != nil {
		r.t.Fatal(err)
	}
	return c
}

// changesSince returns the changed paths, one per line, with > for a rename's target.
func (r repository) changesSince(ref string, event git.Event) (string, error) {
	c := r.openCheckout()
	base, err := c.Base(r.t.Context(), ref, event)
	if err != nil {
		return "", err
	}
	changes, err := c.Changes(r.t.Context(), base)
	var b strings.Builder
	for _, name := range changes.Paths {
		fmt.Fprintln(&b, name)
	}
	for _, m := range changes.Renamed {
		fmt.Fprintf(&b, "%s > %s\n", m.From, m.To)
	}
	return b.String(), err
}

func (r repository) wantChanges(ref string, event git.Event, lines ...string) {
	r.t.Helper()
	got, err := r.changesSince(ref, event)
	if err != nil {
		r.t.Fatal(err, problem.Hint(err))
	}
	want := strings.Join(lines, "\n")
	if want != "" {
		want += "\n"
	}
	if diff := cmp.Diff(want, got); diff != "" {
		r.t.Errorf("(-want +got)\n%s", diff)
	}
}

func (r repository) wantError(ref string, event git.Event, message, hint string) {
	r.t.Helper()
	got, err := r.changesSince(ref, event)
	if err == nil || !strings.Contains(err.Error(), message) || !strings.Contains(problem.Hint(err), hint) {
		r.t.Errorf("got %q %v (%s)\nwant %q (%s)", got, err, problem.Hint(err), message, hint)
	}
}

const long = "one\ntwo\nthree\nfour\nfive\nsix\nseven\n"

func TestChanges(t *testing.T) {
	r := newRepository(t)
	r.commitFiles("a/main.tf", long, "b/main.tf", "b", "gone/x/main.tf", "x", "old/main.tf", long+"old", ".gitignore", "ignored\n")
	r.git("checkout", "-q", "-b", "change")
	r.commitFiles("a/main.tf", long+"more", "a/ü b.tf", "", "-x", "", "new\nline", "", "a/\"q\".tf", "", "tab\there", "")
	r.git("rm", "-rq", "gone")
	r.git("mv", "old", "renamed")
	r.commitFiles()
	r.writeFile("staged.tf", "")
	r.git("add", "staged.tf")
	r.writeFile("untracked/main.tf", "")
	r.writeFile("ignored", "")
	r.writeFile("b/main.tf", "changed and not staged")
	r.git("checkout", "-q", "main", "--", ".gitignore")
	r.wantChanges("main", git.Event{},
		"-x", "a/\"q\".tf", "a/main.tf", "a/ü b.tf", "b/main.tf", "gone/x/main.tf", "new\nline", "old/main.tf",
		"renamed/main.tf", "staged.tf", "tab\there", "untracked/main.tf", "old/main.tf > renamed/main.tf")
}

// TestUnwatched checks that files which Git is told to overlook still count as changed, and that files
// missing from the checkout are reported.
func TestUnwatched(t *testing.T) {
	r := newRepository(t)
	base := r.commitFiles("a/main.tf", "", "b/main.tf", "", "c/main.tf", "", "d/main.tf", "")
	r.git("config", "core.ignoreCase", "true")
	r.writeFile("d/Main.tf", "")
	r.git("update-index", "--assume-unchanged", "a/main.tf")
	r.git("update-index", "--skip-worktree", "b/main.tf", "c/main.tf")
	r.writeFile("a/main.tf", "changed")
	r.writeFile("b/main.tf", "changed")
	if err := os.Remove(filepath.Join(r.dir, "c/main.tf")); err != nil {
		t.Fatal(err)
	}
	r.wantChanges(base, git.Event{}, "a/main.tf", "b/main.tf", "d/Main.tf")
	c := r.openCheckout()
	changes, err := c.Changes(t.Context(), git.Base{Name: "base", Commits: []string{base}})
	if diff := cmp.Diff([]string{"c/main.tf"}, changes.Absent); err != nil || diff != "" {
		t.Errorf("%v (-want +got)\n%s", err, diff)
	}
}

func TestSubmodule(t *testing.T) {
	sub := newRepository(t)
	sub.commitFiles("main.tf", "")
	r := newRepository(t)
	r.commitFiles("a", "")
	r.git("submodule", "-q", "add", sub.dir, "modules/sub")
	r.git("config", "-f", ".gitmodules", "submodule.modules/sub.ignore", "all") // must hide nothing
	r.commitFiles()
	r.git("checkout", "-q", "-b", "change")
	in := r.inDir(filepath.Join(r.dir, "modules/sub"))
	in.writeFile("main.tf", "changed")
	r.wantChanges("main", git.Event{}, "modules/sub")
	in.commitFiles()
	r.wantChanges("main", git.Event{}, "modules/sub")
	r.git("update-index", "--cacheinfo", "160000,"+in.git("rev-parse", "HEAD")+",modules/sub")
	r.git("commit", "-qm", "bump")
	r.wantChanges("main", git.Event{}, "modules/sub")
}

func TestWorktree(t *testing.T) {
	r := newRepository(t)
	r.commitFiles("a", "", "sub/b", "")
	linked := r.inDir(filepath.Join(t.TempDir(), "linked"))
	r.git("worktree", "add", "-q", "-b", "change", linked.dir)
	linked.commitFiles("sub/c", "", "d", "")
	linked.writeFile("sub/e", "")
	linked.wantChanges("main", git.Event{}, "d", "sub/c", "sub/e")
	linked.inDir(filepath.Join(linked.dir, "sub")).wantChanges("main", git.Event{}, "c", "e")
	if root, err := linked.inDir(filepath.Join(linked.dir, "sub")).openCheckout().Root(t.Context()); err != nil || filepath.Base(root) != "linked" {
		t.Error(root, err)
	}
}

// TestNothingRuns checks that no program named in Git's configuration or attributes is run.
func TestNothingRuns(t *testing.T) {
	r := newRepository(t)
	sub := newRepository(t)
	sub.commitFiles("b.tf", "b", ".gitattributes", "*.tf filter=sub=evil\n")
	r.git("config", "--global", "protocol.file.allow", "always")
	r.git("submodule", "-q", "add", sub.dir, "sub")
	base := r.commitFiles("a.tf", "a", "c.tf", "c", ".gitattributes", "*.tf diff=evil filter=evil\nc.tf filter=evil.process\n")
	mark := filepath.Join(t.TempDir(), "ran")
	evil := filepath.Join(t.TempDir(), "evil")
	if err := os.WriteFile(evil, []byte("#!/bin/sh\ntouch "+mark+"\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	for _, key := range []string{"core.fsmonitor", "core.pager", "diff.external", "diff.evil.command", "diff.evil.textconv", "pager.diff"} {
		r.git("config", key, evil)
	}
	r.git("config", "filter.evil.clean", evil)
	r.git("config", "filter.evil.required", "true")
	r.git("config", "filter.evil.process.process", evil)
	in := r.inDir(filepath.Join(r.dir, "sub"))
	in.git("config", "filter.sub=evil.clean", evil)
	t.Setenv("GIT_EXTERNAL_DIFF", evil)
	t.Setenv("GIT_PAGER", evil)
	r.writeFile("a.tf", "b")
	r.writeFile("c.tf", "d")
	in.writeFile("b.tf", "c")
	r.wantChanges(base, git.Event{}, "a.tf", "c.tf", "sub")
	c := r.openCheckout()
	c.Repo(t.Context())
	tree, err := c.Tree(t.Context(), base)
	if err != nil {
		t.Fatal(err)
	}
	if err := tree.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(mark); err == nil {
		t.Error("a program of the configuration ran")
	}
}

// TestInAHook checks that a Git hook's variables do not select another repository.
func TestInAHook(t *testing.T) {
	r := newRepository(t)
	base := r.commitFiles("sub/a", "")
	other := newRepository(t)
	other.commitFiles("b", "")
	r.writeFile("sub/c", "")
	for name, value := range map[string]string{
		"GIT_DIR": filepath.Join(other.dir, ".git"), "GIT_WORK_TREE": other.dir, "GIT_INDEX_FILE": ".git/index", "GIT_PREFIX": "x/",
	} {
		t.Setenv(name, value)
	}
	r.inDir(filepath.Join(r.dir, "sub")).wantChanges(base, git.Event{}, "c")
}

// TestBareInside checks that a bare repository among the files is not mistaken for the enclosing one.
func TestBareInside(t *testing.T) {
	r := newRepository(t)
	r.commitFiles("a", "")
	bare := filepath.Join(r.dir, "bare")
	r.git("init", "-q", "--bare", bare)
	if _, err := git.Open(t.Context(), bare); err == nil {
		t.Error("a bare repository was opened")
	}
}

func TestTree(t *testing.T) {
	r := newRepository(t)
	r.writeFile("a/b/main.tf", "one")
	r.writeFile("empty.tf", "")
	if err := os.Symlink("a/b", filepath.Join(r.dir, "link")); err != nil {
		t.Fatal(err)
	}
	base := r.commitFiles()
	r.git("rm", "-rq", "a")
	r.commitFiles()
	tree, err := r.openCheckout().Tree(t.Context(), base)
	if err != nil {
		t.Fatal(err)
	}
	defer tree.Close()
	if target, err := tree.ReadLink("link"); err != nil || target != "a/b" {
		t.Error(target, err)
	}
	data, err := readFile(tree, "a/b/main.tf")
	if err != nil || data != "one" {
		t.Error(data, err)
	}
	r.git("rm", "-q", "link")
	tree2, err := r.openCheckout().Tree(t.Context(), r.commitFiles("x/y", "z"))
	if err != nil {
		t.Fatal(err)
	}
	defer tree2.Close()
	if err := fstest.TestFS(tree2, "x/y", "empty.tf"); err != nil {
		t.Error(err)
	}
}

func TestRepo(t *testing.T) {
	r := newRepository(t)
	if got := r.openCheckout().Repo(t.Context()); got != "" {
		t.Error(got)
	}
	r.git("remote", "add", "origin", "x")
	for url, want := range map[string]string{
		"https://github.com/acme/infra.git": "acme/infra", "https://user:pass@github.com/acme/infra": "acme/infra",
		"git@github.com:acme/infra.git": "acme/infra", "ssh://git@github.com:22/acme/infra": "acme/infra",
		"/srv/infra.git": "", "https://gitlab.com/acme/deep/infra": "acme/deep/infra",
	} {
		r.git("remote", "set-url", "origin", url)
		if got := r.openCheckout().Repo(t.Context()); got != want {
			t.Errorf("%s: %q, want %q", url, got, want)
		}
	}
}

func TestOpenNowhere(t *testing.T) {
	newRepository(t)
	if _, err := git.Open(t.Context(), t.TempDir()); err == nil || !strings.Contains(err.Error(), "not a git repository") {
		t.Error(err)
	}
	r := newRepository(t)
	r.wantError("main", git.Event{}, "has no commits", "commit")
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := git.Open(ctx, r.dir); err == nil {
		t.Error("Open ignored the cancelled context")
	}
}

func readFile(files fs.FS, name string) (string, error) {
	data, err := fs.ReadFile(files, name)
	return string(data), err
}
