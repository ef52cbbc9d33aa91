package git

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file checks out other commits of a CI job's clone. Runners keep their login in the local configuration of the
// clone and of its submodules, and a new clone of a submodule reads neither.

// A workTree is a linked work tree that is being created.
type workTree struct {
	clone   *Checkout   // the CI job's clone, whose Git configuration has the job's credentials
	lenders []*Checkout // the repositories in which a directory of this work tree is registered by git worktree add
}

// AddWorkTree checks a commit out in a temporary directory, with its submodules.
func (c *Checkout) AddWorkTree(ctx context.Context, commit string) (dir string, remove func() error, err error) {
	if dir, err = os.MkdirTemp("", "assize-base-"); err != nil {
		return "", nil, err
	}
	remove, err = c.AddWorkTreeAt(ctx, dir, commit)
	return dir, remove, err
}

// AddWorkTreeAt is [Checkout.AddWorkTree] for a directory that is empty or missing.
func (c *Checkout) AddWorkTreeAt(ctx context.Context, dir, commit string) (remove func() error, _ error) {
	w := &workTree{clone: c}
	remove = func() error {
		err := os.RemoveAll(dir)
		for _, lender := range w.lenders {
			_, failure := lender.runGit(context.WithoutCancel(ctx), "worktree", "prune")
			err = errors.Join(err, failure)
		}
		return err
	}
	if err := w.checkOut(ctx, c, dir, commit); err != nil {
		return nil, errors.Join(err, remove())
	}
	return remove, nil
}

// checkOut checks commit out in dir, as a linked work tree of lender. It takes each submodule from lender's own
// checkout of that submodule, if that checkout has the required commit or can fetch it.
func (w *workTree) checkOut(ctx context.Context, lender *Checkout, dir, commit string) error {
	w.lenders = append(w.lenders, lender)
	// A killed job may have left the directory registered as a work tree, and adding it again needs --force.
	if _, err := lender.runGit(ctx, "worktree", "add", "--quiet", "--force", "--detach", dir, commit); err != nil {
		return err
	}

	tree, present := At(dir), lender.listSubmodules(ctx)
	for name, path := range tree.listSubmodules(ctx) {
		entry, err := tree.gitLine(ctx, "ls-tree", "HEAD", "--", path)
		if err != nil {
			return err
		}
		fields := strings.Fields(entry) // the mode, the type and the object
		if len(fields) < 3 || fields[1] != "commit" {
			continue
		}

		own := At(filepath.Join(lender.dir, present[name]))
		if present[name] != "" && own.obtainCommit(ctx, fields[2]) {
			err = w.checkOut(ctx, own, filepath.Join(dir, path), fields[2])
		} else {
			err = tree.updateSubmodules(ctx, w.clone, path)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// listSubmodules returns the paths in .gitmodules, by the key of their setting.
func (c *Checkout) listSubmodules(ctx context.Context) map[string]string {
	paths := map[string]string{}
	if c.hasFile(".gitmodules") {
		for _, s := range c.readSettings(ctx, "--file=.gitmodules", `^submodule\..*\.path$`) {
			if filepath.IsLocal(s.value) {
				paths[s.key] = filepath.ToSlash(filepath.Clean(s.value))
			}
		}
	}
	return paths
}

func (c *Checkout) hasFile(name string) bool {
	_, err := os.Stat(filepath.Join(c.dir, name))
	return err == nil
}

// readSettings returns the entries of a configuration file whose keys match a regular expression.
func (c *Checkout) readSettings(ctx context.Context, fileOption, keys string) (settings []setting) {
	args := []string{"config", "-z", fileOption}
	if fileOption == "--local" { // a runner may keep its login in an included file
		args = append(args, "--includes")
	}
	out, _ := c.runGit(ctx, append(args, "--get-regexp", keys)...) // it fails if no key matches
	for _, entry := range splitNUL(out) {
		if key, value, hasValue := strings.Cut(entry, "\n"); hasValue {
			settings = append(settings, setting{key, value})
		}
	}
	return settings
}

// obtainCommit reports whether a submodule is checked out and has a commit, which it fetches if necessary.
func (c *Checkout) obtainCommit(ctx context.Context, commit string) bool {
	if !c.hasFile(".git") {
		return false
	}
	if c.hasCommit(ctx, commit) {
		return true
	}
	_, err := c.runGit(ctx, "fetch", "--quiet", "--no-tags", "--no-recurse-submodules", "origin", commit)
	return err == nil
}

// updateSubmodules checks out the submodules at the paths, or all, with the login of a clone.
func (c *Checkout) updateSubmodules(ctx context.Context, clone *Checkout, paths ...string) error {
	if !c.hasFile(".gitmodules") {
		return nil
	}
	args := append([]string{"submodule", "update", "--quiet", "--init", "--recursive", "--"}, paths...)
	if _, err := c.withSettings(clone.readLogin(ctx)).runGit(ctx, args...); err != nil {
		return problem.New(api.Unavailable, "cannot check out the submodules: %w", err).
			WithHint("let the job's checkout fetch them, with a login that can read them; if the target branch has added one, update this branch")
	}
	return nil
}

// readLogin returns the local settings with which a clone reaches its forge.
func (c *Checkout) readLogin(ctx context.Context) []setting {
	// Git sends every configured extraheader, and forges reject a repeated login header. An empty value first clears
	// the header that a submodule already has.
	var resets []setting
	login := c.readSettings(ctx, "--local", `^(http\.|url\.|credential\.|core\.sshcommand$)`)
	for _, s := range login {
		if strings.HasSuffix(s.key, ".extraheader") {
			resets = append(resets, setting{key: s.key})
		}
	}
	return append(resets, login...)
}
