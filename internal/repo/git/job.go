package git

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/problem"
)

// This file has the commands of a CI job, which alone may change its clone and write to origin.

// WithHeader returns a checkout whose requests below url carry an HTTP header.
func (c *Checkout) WithHeader(url, header string) *Checkout {
	n, _ := strconv.Atoi(os.Getenv("GIT_CONFIG_COUNT")) // 0 if unset
	return c.withEnviron(fmt.Sprint("GIT_CONFIG_COUNT=", n+1),
		fmt.Sprintf("GIT_CONFIG_KEY_%d=http.%s.extraHeader", n, url), fmt.Sprintf("GIT_CONFIG_VALUE_%d=%s", n, header))
}

func (c *Checkout) withEnviron(entries ...string) *Checkout {
	return &Checkout{dir: c.dir, env: slices.Concat(c.env, entries)}
}

// FetchBranch completes a shallow clone's history, and returns the current commit of a branch of origin.
func (c *Checkout) FetchBranch(ctx context.Context, branch string) (string, error) {
	if _, err := c.runGit(ctx, "check-ref-format", "refs/heads/"+branch); err != nil {
		return "", problem.New(api.Invalid, "%.100q is not the name of a branch", branch)
	}

	args, tracking := []string{"fetch", "--quiet", "--no-tags", "--no-recurse-submodules"}, "refs/remotes/origin/"+branch
	if c.isShallow(ctx) {
		args = append(args, "--unshallow")
	}
	if _, err := c.runGit(ctx, append(args, "origin", "+refs/heads/"+branch+":"+tracking)...); err != nil {
		return "", problem.New(api.Unavailable, "cannot fetch the branch %s: %w", branch, err).WithHint("the job needs read access to the remote origin")
	}
	return c.gitLine(ctx, "rev-parse", tracking)
}

// Contains reports whether commit is tip or one of its ancestors. The history of tip must be complete.
func (c *Checkout) Contains(ctx context.Context, tip, commit string) (bool, error) {
	if !isCommit(commit) || !c.hasCommit(ctx, commit) {
		return false, context.Cause(ctx)
	}

	_, err := c.runGit(ctx, "merge-base", "--is-ancestor", commit, tip)
	if exitCode(err) == 1 {
		return false, nil
	}
	return err == nil, err
}

// FirstParents returns up to limit of the branch's own commits after base, newest first.
func (c *Checkout) FirstParents(ctx context.Context, base string, limit int) ([]string, error) {
	out, err := c.runGit(ctx, "rev-list", "--first-parent", "-n", strconv.Itoa(limit), "--end-of-options", base+"..HEAD")
	return strings.Fields(out), err
}

// AddWorkTree checks a commit out in a temporary directory, with its submodules.
func (c *Checkout) AddWorkTree(ctx context.Context, commit string) (dir string, remove func() error, err error) {
	if dir, err = os.MkdirTemp("", "assize-base-"); err != nil {
		return "", nil, err
	}
	remove = func() error {
		removed := os.RemoveAll(dir)
		_, err := c.runGit(context.WithoutCancel(ctx), "worktree", "prune")
		return errors.Join(removed, err)
	}

	_, err = c.runGit(ctx, "worktree", "add", "--quiet", "--detach", dir, commit)
	if _, absent := os.Stat(filepath.Join(dir, ".gitmodules")); err == nil && absent == nil {
		_, err = At(dir).runGit(ctx, "submodule", "update", "--quiet", "--init", "--recursive")
	}
	if err != nil {
		return "", nil, errors.Join(err, remove())
	}
	return dir, remove, nil
}

// ReadRecord returns the commit at a ref of origin and its message, or "" if there is no such ref.
func (c *Checkout) ReadRecord(ctx context.Context, ref string) (commit, message string, err error) {
	if listed, err := c.runGit(ctx, "ls-remote", "origin", ref); err != nil || listed == "" {
		return "", "", err
	}
	if _, err := c.runGit(ctx, "fetch", "--quiet", "--no-tags", "--no-recurse-submodules", "origin", "+"+ref+":"+ref); err != nil {
		return "", "", err
	}

	out, err := c.runGit(ctx, "log", "-1", "--format=%H %B", ref, "--")
	commit, message, _ = strings.Cut(out, " ")
	return commit, message, err
}

// AppendRecord adds a commit without files to a ref of origin. It fails if another has followed parent.
func (c *Checkout) AppendRecord(ctx context.Context, ref, parent, message string) (string, error) {
	tree, err := c.gitLine(ctx, "mktree")
	if err != nil {
		return "", err
	}

	args := []string{"commit-tree", "--no-gpg-sign", tree}
	if parent != "" {
		args = append(args, "-p", parent)
	}
	author := c.withEnviron("GIT_AUTHOR_NAME=Assize", "GIT_AUTHOR_EMAIL=ci@assize.invalid", "GIT_COMMITTER_NAME=Assize", "GIT_COMMITTER_EMAIL=ci@assize.invalid")
	commit, err := author.gitWithInput(ctx, strings.NewReader(message), args...)
	if err != nil {
		return "", err
	}

	commit = strings.TrimSpace(commit)
	_, err = c.runGit(ctx, "push", "--quiet", "origin", commit+":"+ref)
	return commit, err
}
