package git_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/internal/repo/git"
)

// TestMergeBase checks that later commits on main are not part of the change.
func TestMergeBase(t *testing.T) {
	r := newRepository(t)
	r.commitFiles("a", "")
	r.git("checkout", "-q", "-b", "change")
	r.commitFiles("b", "")
	r.git("checkout", "-q", "main")
	r.commitFiles("c", "")
	r.git("checkout", "-q", "change")
	r.wantChanges("main", git.Event{}, "b")
	r.wantChanges("", git.Event{}, "b")
	r.git("merge", "-q", "main")
	r.wantChanges("main", git.Event{}, "b")
	r.git("checkout", "-q", "main")
	r.wantChanges("", git.Event{})
	r.wantError("none", git.Event{}, "none is not in this clone", "name an existing branch")
	r.wantError("--output=x", git.Event{}, "is not in this clone", "name a branch")
	r.wantError("HEAD~99", git.Event{}, "HEAD~99 is not in this clone", "name a branch")
	r.git("checkout", "-q", "--orphan", "other")
	r.commitFiles("d", "")
	r.wantError("main", git.Event{}, "have no commit in common", "--base")
}

// TestCrissCross checks that with several merge bases, a difference from any of them counts.
func TestCrissCross(t *testing.T) {
	r := newRepository(t)
	r.commitFiles("x", "")
	r.git("checkout", "-q", "-b", "change")
	one := r.commitFiles("a", "")
	r.git("checkout", "-q", "main")
	two := r.commitFiles("b", "")
	r.git("merge", "-q", "-m", "m", one)
	r.git("checkout", "-q", "change")
	r.git("merge", "-q", "-m", "m", two)
	r.commitFiles("c", "")
	r.wantChanges("main", git.Event{}, "a", "b", "c")
}

func TestDefaultBranch(t *testing.T) {
	up := newRepository(t)
	up.commitFiles("a", "")
	up.git("branch", "-m", "trunk")
	r := up.inDir(filepath.Join(t.TempDir(), "clone"))
	up.git("clone", "-q", up.dir, r.dir)
	r.git("checkout", "-q", "-b", "change")
	r.commitFiles("b", "")
	r.wantChanges("", git.Event{}, "b")
	r.wantChanges("trunk", git.Event{}, "b")
	r.git("branch", "-D", "trunk")
	r.wantChanges("trunk", git.Event{}, "b") // origin's
	r.git("remote", "set-head", "origin", "--delete")
	r.wantChanges("", git.Event{DefaultBranch: "trunk"}, "b")
	r.wantError("", git.Event{}, "cannot determine the default branch", "git remote set-head origin --auto")
}

// TestShadowed checks that no tag or branch can shadow origin's default branch, and that replacement
// objects are ignored.
func TestShadowed(t *testing.T) {
	up := newRepository(t)
	base := up.commitFiles("a", "")
	r := up.inDir(filepath.Join(t.TempDir(), "clone"))
	up.git("clone", "-q", up.dir, r.dir)
	r.git("checkout", "-q", "-b", "change")
	head := r.commitFiles("b", "")
	for _, name := range []string{"refs/tags/origin/main", "refs/heads/origin/main", "refs/tags/main"} {
		r.git("update-ref", name, head)
	}
	r.wantChanges("", git.Event{}, "b")
	r.git("remote", "set-head", "origin", "--delete")
	r.wantChanges("", git.Event{}, "b")
	r.wantChanges("", git.Event{DefaultBranch: "main"}, "b")
	r.git("update-ref", "-d", "refs/remotes/origin/main")
	r.wantChanges("", git.Event{}, "b") // the branch main
	r.wantError("", git.Event{DefaultBranch: "main"}, "origin/main is not in this clone", "git fetch origin main:refs/remotes/origin/main")

	r.git("replace", base, r.git("commit-tree", "-m", "replaced", head+"^{tree}"))
	r.wantChanges(base, git.Event{}, "b")
}

func TestShallow(t *testing.T) {
	up := newRepository(t)
	for i := range 5 {
		up.commitFiles("a", fmt.Sprint(i))
	}
	up.git("checkout", "-q", "-b", "change", "HEAD~3")
	up.commitFiles("b", "")
	up.commitFiles("c", "")
	r := up.inDir(filepath.Join(t.TempDir(), "clone"))
	up.git("clone", "-q", "--depth=1", "--no-single-branch", "-b", "change", "file://"+up.dir, r.dir)
	r.wantError("main", git.Event{}, "shallow", "git fetch --deepen")
	r.git("fetch", "-q", "--deepen=10")
	r.wantChanges("main", git.Event{}, "b", "c")

	single := up.inDir(filepath.Join(t.TempDir(), "single"))
	up.git("clone", "-q", "--depth=1", "-b", "change", "file://"+up.dir, single.dir)
	single.wantError("main", git.Event{}, "main is not in this clone", "git fetch origin main:refs/remotes/origin/main")
}

// TestPullRequest checks that the base is the merge commit's first parent, not the payload's base,
// which may be older. A checkout of the head works too.
func TestPullRequest(t *testing.T) {
	up := newRepository(t)
	old := up.commitFiles("a", "")
	up.git("checkout", "-q", "-b", "change")
	head := up.commitFiles("b", "")
	up.git("checkout", "-q", "main")
	young := up.commitFiles("c", "")
	up.git("checkout", "-q", "--detach")
	up.git("merge", "-q", "--no-ff", "-m", "Merge", head)
	merge := up.git("rev-parse", "HEAD")
	up.git("update-ref", "refs/pull/7/merge", merge)
	event := git.Event{Name: "pull_request", PullRequest: 7, Base: old, Head: head}
	up.wantChanges("", event, "b")

	up.git("checkout", "-q", "change")
	up.wantChanges("", event, "b")
	up.commitFiles("d", "") // a step of the workflow
	up.wantChanges("", event, "b", "d")
	up.git("checkout", "-q", "main")
	up.wantError("", event, "does not contain the pull request's commit", "actions/checkout")

	shallow := up.inDir(t.TempDir())
	shallow.git("init", "-q")
	shallow.git("fetch", "-q", "--depth=1", "file://"+up.dir, "refs/pull/7/merge")
	shallow.git("checkout", "-q", "FETCH_HEAD")
	shallow.wantError("", event, "the base of the pull request ("+young[:12]+") is not in this clone", "git fetch --depth=1 origin "+young)
	shallow.wantError("HEAD~1", event, "HEAD~1 is not in this clone", "git fetch --unshallow")
	shallow.git("fetch", "-q", "--depth=2", "file://"+up.dir, "refs/pull/7/merge")
	shallow.wantChanges("", event, "b")
}

// TestPush checks that the base is the previous tip, even after a force push.
func TestPush(t *testing.T) {
	r := newRepository(t)
	r.commitFiles("a", "")
	before := r.commitFiles("b", "")
	r.git("reset", "-q", "--hard", "HEAD~1")
	r.commitFiles("c", "")
	r.wantChanges("", git.Event{Name: "push", Before: before}, "b", "c", "b > c")
	r.wantError("", git.Event{Name: "push", Before: strings.Repeat("1", 40)}, "the commit before the push", "git fetch origin 1111")
	r.wantChanges("", git.Event{Name: "push"}) // a new branch
	r.wantError("", git.Event{Name: "push", DefaultBranch: "main", First: true}, "the push created the branch main", "--base")
}

// TestGitHubEvent checks that a pull_request event's commit is the payload's head, not GITHUB_SHA.
func TestGitHubEvent(t *testing.T) {
	sha := func(c string) string { return strings.Repeat(c, 40) }
	for name, c := range map[string]struct {
		event, payload string
		want           git.Event
		err            string
	}{
		"pull request": {"pull_request", `{"pull_request": {"number": 7, "base": {"sha": "` + sha("a") + `"}, "head": {"sha": "` + sha("b") + `"}}, "repository": {"default_branch": "trunk"}}`,
			git.Event{Name: "pull_request", Repo: "acme/infra", DefaultBranch: "trunk", PullRequest: 7, Base: sha("a"), Head: sha("b")}, ""},
		"push":       {"push", `{"before": "` + sha("a") + `"}`, git.Event{Name: "push", Repo: "acme/infra", Before: sha("a")}, ""},
		"new branch": {"push", `{"before": "` + sha("0") + `"}`, git.Event{Name: "push", Repo: "acme/infra"}, ""},
		"first": {"push", `{"before": "` + sha("0") + `", "ref": "refs/heads/trunk", "repository": {"default_branch": "trunk"}}`,
			git.Event{Name: "push", Repo: "acme/infra", DefaultBranch: "trunk", First: true}, ""},
		"merge queue": {"merge_group", `{"merge_group": {"base_sha": "` + sha("c") + `"}}`, git.Event{Name: "merge_group", Repo: "acme/infra", Before: sha("c")}, ""},
		"schedule":    {"schedule", `{}`, git.Event{Name: "schedule", Repo: "acme/infra"}, ""},
		"no commits":  {"pull_request", `{"pull_request": {"number": 7, "base": {"sha": "--upload-pack=x"}}}`, git.Event{}, "has no pull request"},
		"odd before":  {"push", `{"before": "-x"}`, git.Event{}, "has no base commit"},
		"no JSON":     {"push", `{`, git.Event{}, "cannot read"},
	} {
		t.Run(name, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "event.json")
			if err := os.WriteFile(file, []byte(c.payload), 0o644); err != nil {
				t.Fatal(err)
			}
			env := map[string]string{"GITHUB_ACTIONS": "true", "GITHUB_EVENT_NAME": c.event, "GITHUB_EVENT_PATH": file, "GITHUB_REPOSITORY": "acme/infra", "GITHUB_SHA": sha("f")}
			got, err := git.GitHubEvent(func(name string) string { return env[name] })
			if (err == nil) != (c.err == "") || err != nil && !strings.Contains(err.Error(), c.err) {
				t.Fatal(err)
			}
			if diff := cmp.Diff(c.want, got); diff != "" {
				t.Error(diff)
			}
		})
	}
	if e, err := git.GitHubEvent(func(string) string { return "" }); err != nil || e != (git.Event{}) {
		t.Error(e, err)
	}
}
