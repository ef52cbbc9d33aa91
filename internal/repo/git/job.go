package git

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file has the commands of a CI job, which alone may change its clone and write to origin.

// WithHeader returns a checkout whose requests below url carry an HTTP header.
func (c *Checkout) WithHeader(url, header string) *Checkout {
	return c.withSettings([]setting{{"http." + url + ".extraHeader", header}})
}

// A setting is an entry of Git's configuration.
type setting struct{ key, value string }

// withSettings returns a checkout that passes the settings to git in GIT_CONFIG_* variables, after any that this
// process has. Unlike arguments, variables do not show a secret in the list of processes.
func (c *Checkout) withSettings(settings []setting) *Checkout {
	n, _ := strconv.Atoi(os.Getenv("GIT_CONFIG_COUNT")) // 0 if unset
	entries := []string{fmt.Sprint("GIT_CONFIG_COUNT=", n+len(settings))}
	for i, s := range settings {
		entries = append(entries, fmt.Sprintf("GIT_CONFIG_KEY_%d=%s", n+i, s.key), fmt.Sprintf("GIT_CONFIG_VALUE_%d=%s", n+i, s.value))
	}
	return c.withEnviron(entries...)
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

// ExpandCommit returns the whole ID for an abbreviated one. It returns any other text unchanged, including the ID of a
// commit that the clone lacks.
func (c *Checkout) ExpandCommit(ctx context.Context, id string) string {
	if id == "" || isCommit(id) {
		return id
	}
	whole, err := c.gitLine(ctx, "rev-parse", "--verify", "--quiet", "--end-of-options", id+"^{commit}")
	if err != nil || !strings.HasPrefix(whole, id) {
		return id
	}
	return whole
}

// ListRemoteRefs returns the commits of origin's refs that match a pattern, by the ref's name.
func (c *Checkout) ListRemoteRefs(ctx context.Context, patterns ...string) (map[string]string, error) {
	out, err := c.runGit(ctx, append([]string{"ls-remote", "--refs", "origin"}, patterns...)...)
	if err != nil {
		return nil, problem.New(api.Unavailable, "cannot list the refs of origin: %w", err).WithHint("the job needs read access to the remote origin")
	}
	refs := map[string]string{}
	for line := range strings.Lines(out) {
		commit, name, _ := strings.Cut(strings.TrimSpace(line), "\t")
		refs[name] = commit
	}
	return refs, nil
}

// FirstParents returns up to limit of a branch's own commits after base and up to tip, newest first.
func (c *Checkout) FirstParents(ctx context.Context, base, tip string, limit int) ([]string, error) {
	out, err := c.runGit(ctx, "rev-list", "--first-parent", "-n", strconv.Itoa(limit), "--end-of-options", base+".."+tip)
	return strings.Fields(out), err
}

// ListRecent returns up to limit of a branch's own commits up to tip, newest first.
func (c *Checkout) ListRecent(ctx context.Context, tip string, limit int) ([]string, error) {
	out, err := c.runGit(ctx, "rev-list", "--first-parent", "-n", strconv.Itoa(limit), "--end-of-options", tip, "--")
	return strings.Fields(out), err
}

// CountSince returns the number of commits that HEAD has and base lacks.
func (c *Checkout) CountSince(ctx context.Context, base string) (int, error) {
	count, err := c.gitLine(ctx, "rev-list", "--count", "--end-of-options", base+"..HEAD")
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(count)
}

// ChangedBy returns the paths in which a commit differs from its first parent.
func (c *Checkout) ChangedBy(ctx context.Context, commit string) ([]string, error) {
	out, err := c.runGit(ctx, "log", "-1", "-m", "--first-parent", "--format=", "-z", "--name-only", "--relative", "--no-renames", commit, "--")
	return splitNUL(out), err
}

// RemoteHead returns the default branch of origin, or "" if it has none.
func (c *Checkout) RemoteHead(ctx context.Context) (string, error) {
	out, err := c.runGit(ctx, "ls-remote", "--symref", "origin", "HEAD")
	if err != nil {
		return "", problem.New(api.Unavailable, "cannot find the default branch: %w", err).WithHint("the job needs read access to the remote origin")
	}
	target, _, _ := strings.Cut(out, "\t")
	_, branch, _ := strings.Cut(target, "ref: refs/heads/")
	return branch, nil
}

// HasPath reports whether a commit has a file or directory.
func (c *Checkout) HasPath(ctx context.Context, commit, name string) bool {
	_, err := c.runGit(ctx, "cat-file", "-e", commit+":./"+name)
	return err == nil
}

// ReadIfPresent returns a file's content at a commit, or nil if there is no such file. It follows links.
func (c *Checkout) ReadIfPresent(ctx context.Context, commit, name string) ([]byte, error) {
	out, err := c.gitWithInput(ctx, strings.NewReader(commit+":"+name+"\n"), "cat-file", "--batch=%(objecttype)", "--follow-symlinks")
	if content, found := strings.CutPrefix(out, "blob\n"); found {
		return []byte(strings.TrimSuffix(content, "\n")), nil
	}
	return nil, err
}

// CheckOutMerge switches the work tree to the merge of HEAD into base, until restore is called.
// It does nothing if HEAD has base, or if this Git cannot merge them (see [Merge]).
func (c *Checkout) CheckOutMerge(ctx context.Context, base string) (restore func() error, _ error) {
	head, err := c.Head(ctx)
	if err != nil {
		return nil, err
	}
	merge, err := (&Mirror{bare: *c}).Merge(ctx, base, head)
	switch {
	case err != nil:
		return nil, err
	case len(merge.Conflicts) > 0:
		return nil, problem.New(api.Conflict, "the change conflicts with its target branch in %q", merge.Conflicts[0]).WithHint("resolve the conflicts, and push")
	case merge.Commit == "" || merge.Commit == head:
		return func() error { return nil }, nil
	}

	branch, _ := c.gitLine(ctx, "branch", "--show-current") // "" if HEAD is detached
	restore = func() error { return c.switchTo(context.WithoutCancel(ctx), cmp.Or(branch, head)) }
	if err := c.switchTo(ctx, merge.Commit); err != nil {
		return nil, problem.New(api.Conflict, "cannot check out the merge result: %w", err).WithHint("update the branch, and push")
	}
	return restore, nil
}

func (c *Checkout) switchTo(ctx context.Context, revision string) error {
	if _, err := c.runGit(ctx, "checkout", "--quiet", revision, "--"); err != nil {
		return err
	}
	return c.updateSubmodules(ctx, c)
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

// AppendRecord adds a commit without files to a ref of origin. It fails if another commit has been added after parent.
func (c *Checkout) AppendRecord(ctx context.Context, ref, parent, message string) (string, error) {
	tree, err := c.gitLine(ctx, "mktree")
	if err != nil {
		return "", err
	}

	commit, err := c.commitRecord(ctx, tree, parent, message)
	if err == nil {
		_, err = c.runGit(ctx, "push", "--quiet", "origin", commit+":"+ref)
	}
	return commit, err
}

func (c *Checkout) commitRecord(ctx context.Context, tree, parent, message string) (string, error) {
	args := []string{"commit-tree", "--no-gpg-sign", tree}
	if parent != "" {
		args = append(args, "-p", parent)
	}
	author := c.withEnviron("GIT_AUTHOR_NAME=Assize", "GIT_AUTHOR_EMAIL=ci@assize.invalid", "GIT_COMMITTER_NAME=Assize", "GIT_COMMITTER_EMAIL=ci@assize.invalid")
	commit, err := author.gitWithInput(ctx, strings.NewReader(message), args...)
	return strings.TrimSpace(commit), err
}

// pushedName is the name of the only file in a commit of [Checkout.PushFile].
const pushedName = "content"

// PushFile sets a ref of origin to a commit with one file.
func (c *Checkout) PushFile(ctx context.Context, ref string, content []byte) error {
	blob, err := c.gitWithInput(ctx, bytes.NewReader(content), "hash-object", "-w", "--stdin")
	if err != nil {
		return err
	}
	tree, err := c.gitWithInput(ctx, strings.NewReader("100644 blob "+strings.TrimSpace(blob)+"\t"+pushedName+"\n"), "mktree")
	if err != nil {
		return err
	}
	commit, err := c.commitRecord(ctx, strings.TrimSpace(tree), "", "Keep a file of a CI job")
	if err == nil {
		_, err = c.runGit(ctx, "push", "--quiet", "origin", "+"+commit+":"+ref)
	}
	return err
}

// FetchFile returns the content that [Checkout.PushFile] has stored.
func (c *Checkout) FetchFile(ctx context.Context, ref string) ([]byte, error) {
	if _, _, err := c.ReadRecord(ctx, ref); err != nil {
		return nil, err
	}
	return c.ReadAt(ctx, ref, pushedName)
}

// DeleteRef removes a ref from origin.
func (c *Checkout) DeleteRef(ctx context.Context, ref string) error {
	_, err := c.runGit(ctx, "push", "--quiet", "origin", ":"+ref)
	return err
}
