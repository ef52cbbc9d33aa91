package git

import (
	"cmp"
	"context"
	"os"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Base is the revision that a change is compared with.
type Base struct {
	Name    string   // display name: origin/main, the pull request's base
	Commits []string // usually one commit; several if two branches were merged into each other
	Unknown bool     // The base is the CI job's own commit, so the comparison shows no committed changes.
}

// Base selects the revision to compare the checkout with: the merge base with ref when that is not
// empty; else the base in the CI event; else the merge base with the default branch
// (docs/concepts/scan.md#choosing-the-base).
func (c *Checkout) Base(ctx context.Context, ref string, event Event) (Base, error) {
	head, err := c.Head(ctx)
	if err != nil {
		return Base{}, err
	}
	switch {
	case ref != "":
		return c.mergeBase(ctx, head, ref)
	case event.PullRequest != 0:
		return c.pullRequestBase(ctx, head, event)
	case event.Before != "":
		if !c.hasCommit(ctx, event.Before) {
			return Base{}, c.missingCommitError(ctx, event.Before, "the commit before the push")
		}
		return Base{Name: "the commit before the push", Commits: []string{event.Before}}, nil
	case event.First:
		return Base{}, problem.New(api.Invalid, "the push created the branch %s, so there is no base to compare with", event.DefaultBranch).
			WithHint("use --all, name a base with --base, or name the stacks")
	}
	branch, err := c.defaultBranch(ctx, event)
	if err != nil {
		return Base{}, err
	}
	b, err := c.mergeBase(ctx, head, branch)
	elsewhere := event.Branch != "" && !strings.HasSuffix(branch, "/"+event.Branch)
	b.Unknown = event.InCI && !elsewhere && slices.Contains(b.Commits, head)
	return b, err
}

// pullRequestBase handles both ways to check out a pull request. In the merge commit that GitHub
// makes, the first parent is exactly the merge target, which may be newer than the base in the
// event.
func (c *Checkout) pullRequestBase(ctx context.Context, head string, event Event) (Base, error) {
	const name = "the base of the pull request"
	parents, err := c.readParents(ctx, head)
	if err != nil {
		return Base{}, err
	}
	if len(parents) == 2 && parents[1] == event.Head {
		if !c.hasCommit(ctx, parents[0]) {
			return Base{}, c.missingCommitError(ctx, parents[0], name)
		}
		return Base{Name: name, Commits: parents[:1]}, nil
	}
	if head != event.Head {
		if _, err := c.runGit(ctx, "merge-base", "--is-ancestor", event.Head, head); err != nil {
			return Base{}, problem.New(api.Invalid, "the checkout (%s) does not contain the pull request's commit %s", shortCommit(head), shortCommit(event.Head)).
				WithHint("check out the pull request: the default of actions/checkout, or ref: ${{ github.event.pull_request.head.sha }}")
		}
	}
	b, err := c.mergeBase(ctx, head, event.Base)
	b.Name = name
	return b, err
}

// readParents reads the commit itself: a shallow clone knows the names of parents
// that it does not have.
func (c *Checkout) readParents(ctx context.Context, commit string) ([]string, error) {
	text, err := c.runGit(ctx, "cat-file", "commit", commit)
	if err != nil {
		return nil, err
	}
	var all []string
	for line := range strings.Lines(text) {
		if line == "\n" {
			break
		}
		if parent, ok := strings.CutPrefix(line, "parent "); ok {
			all = append(all, strings.TrimSpace(parent))
		}
	}
	return all, nil
}

// mergeBase returns the point at which head's branch diverged from ref.
func (c *Checkout) mergeBase(ctx context.Context, head, ref string) (Base, error) {
	commit, name, err := c.resolveCommit(ctx, ref)
	if err != nil {
		return Base{}, err
	}
	return c.mergeBaseWith(ctx, head, commit, name)
}

// mergeBaseWith is [Checkout.mergeBase] for a ref that is resolved to a commit and a display name.
func (c *Checkout) mergeBaseWith(ctx context.Context, head, commit, name string) (Base, error) {
	out, err := c.queryRefs(ctx, "merge-base", "--all", commit, head)
	if err == nil {
		return Base{Name: name, Commits: strings.Fields(out)}, nil
	}
	if exitCode(err) != 1 { // exit code 1 means that there is no merge base
		return Base{}, err
	}
	if c.isShallow(ctx) {
		return Base{}, problem.New(api.Invalid, "this clone is shallow and lacks the merge base with %s", name).
			WithHint("fetch more history: git fetch --deepen=100, or git fetch --unshallow; with actions/checkout set fetch-depth: 0")
	}
	return Base{}, problem.New(api.Invalid, "the checkout and %s have no commit in common", name).WithHint("name another base with --base")
}

// resolveCommit resolves a ref from a user or event, first as git does, then as a branch of origin.
func (c *Checkout) resolveCommit(ctx context.Context, ref string) (commit, name string, err error) {
	for _, name := range []string{ref, "refs/remotes/origin/" + ref} {
		commit, err := c.queryLine(ctx, "rev-parse", "--verify", "--quiet", "--end-of-options", name+"^{commit}")
		if err == nil {
			return commit, branchName(name), nil
		}
		if exitCode(err) < 0 {
			return "", "", err
		}
	}
	ref = branchName(ref)
	return "", "", c.missingCommitError(ctx, ref, ref)
}

// branchName returns the short form of a full branch name.
func branchName(ref string) string {
	return strings.TrimPrefix(strings.TrimPrefix(ref, "refs/remotes/"), "refs/heads/")
}

// missingCommitError returns the error for a missing commit or branch, with a hint on fetching it.
func (c *Checkout) missingCommitError(ctx context.Context, ref, name string) error {
	err := problem.New(api.NotFound, "%s is not in this clone", name)
	if name != ref {
		err = problem.New(api.NotFound, "%s (%s) is not in this clone", name, shortCommit(ref))
	}
	ref = strings.TrimPrefix(ref, "origin/")
	switch {
	case strings.HasPrefix(ref, "-") || strings.ContainsAny(ref, " '\"$`\\;&|<>\n\t"):
		return err.WithHint("name a branch, a tag or a commit")
	case strings.ContainsAny(ref, "~^") && c.isShallow(ctx):
		return err.WithHint("fetch the history: git fetch --unshallow; with actions/checkout set fetch-depth: 0")
	case strings.ContainsAny(ref, "~^@{:*?["): // not a valid remote ref name
		return err.WithHint("name a branch, a tag or a commit")
	case isCommit(ref) && c.isShallow(ctx):
		return err.WithHint("fetch it: git fetch --depth=1 origin %s, or git fetch --unshallow; with actions/checkout set fetch-depth: 0", ref)
	case isCommit(ref):
		return err.WithHint("fetch it: git fetch origin %s; if the branch was rewritten, name another base with --base", ref)
	}
	if _, noOrigin := c.runGit(ctx, "config", "--get", "remote.origin.url"); exitCode(noOrigin) == 1 {
		return err.WithHint("name an existing branch with --base; list them with git branch --all")
	}
	return err.WithHint("fetch it: git fetch origin %s:refs/remotes/origin/%s", ref, ref)
}

// DefaultBranch returns the name of the default branch, or else of the current one.
func (c *Checkout) DefaultBranch(ctx context.Context) string {
	ref, err := c.defaultBranch(ctx, Event{})
	if err != nil {
		return cmp.Or(c.Branch(ctx, os.Getenv), "main")
	}
	return strings.TrimPrefix(branchName(ref), "origin/")
}

// DefaultTip returns the default branch's newest commit and its name. The commit is "" if Git does not know the branch.
func (c *Checkout) DefaultTip(ctx context.Context, event Event) (commit, name string) {
	if ref, err := c.defaultBranch(ctx, event); err == nil {
		commit, name, _ = c.resolveCommit(ctx, ref)
	}
	return commit, name
}

// defaultBranch returns the default branch's full name, because git resolves a short name to a tag
// first.
func (c *Checkout) defaultBranch(ctx context.Context, event Event) (string, error) {
	if ref, err := c.queryLine(ctx, "symbolic-ref", "--quiet", "refs/remotes/origin/HEAD"); err == nil {
		return ref, nil
	}
	if event.DefaultBranch != "" {
		return "refs/remotes/origin/" + event.DefaultBranch, nil
	}
	usual := []string{"refs/remotes/origin/main", "refs/remotes/origin/master", "refs/heads/main", "refs/heads/master"}
	existing, _ := c.queryRefs(ctx, append([]string{"for-each-ref", "--format=%(refname)"}, usual...)...) // empty after an error
	for _, ref := range usual {
		if slices.Contains(strings.Fields(existing), ref) {
			return ref, nil
		}
	}
	return "", problem.New(api.Invalid, "cannot determine the default branch").
		WithHint("name the base with --base, or run git remote set-head origin --auto")
}

func (c *Checkout) hasCommit(ctx context.Context, commit string) bool {
	_, err := c.runGit(ctx, "cat-file", "-e", commit+"^{commit}")
	return err == nil
}

func (c *Checkout) isShallow(ctx context.Context) bool {
	output, err := c.gitLine(ctx, "rev-parse", "--is-shallow-repository")
	return err == nil && output == "true"
}

func isCommit(ref string) bool {
	return (len(ref) == 40 || len(ref) == 64) && strings.Trim(ref, "0123456789abcdef") == ""
}

func shortCommit(commit string) string {
	if isCommit(commit) {
		return commit[:12]
	}
	return commit
}
