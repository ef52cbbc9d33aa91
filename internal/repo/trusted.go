package repo

import (
	"cmp"
	"context"
	"os"
	"path"
	"path/filepath"
	"slices"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// OpenCheckout scans a work tree of a server's mirror. name is owner/repo.
func OpenCheckout(checkout *git.Checkout, name string, external External) (*Repository, error) {
	cfg, err := Settings(checkout.Dir())
	if err != nil {
		return nil, err
	}
	cfg.External = external
	return scanCheckout(cfg, checkout, name)
}

func scanCheckout(cfg Config, checkout *git.Checkout, name string) (r *Repository, err error) {
	r = &Repository{Config: cfg, checkout: checkout}
	if r.Scan, err = cfg.Stacks(name); err == nil {
		r.Graph, err = stack.Build(r.Scan.Scanned)
	}
	return r, err
}

// AffectedUnder is [Repository.Affected] for a change that must not be able to hide a
// stack. It adds what is affected under the settings and graph of base, which is at
// commit. Stacks can be listed twice, and their waves are not meaningful.
func (r *Repository) AffectedUnder(ctx context.Context, base *Repository, commit string) (api.Affected, error) {
	a, err := r.Affected(ctx, commit)
	if err != nil {
		return a, err
	}
	changes := stack.Changes{Paths: r.paths, Directories: r.filterDirectories(r.paths), Ignore: base.Config.Ignores, Only: !base.Config.Settings.Propagate.Dependents.Value}
	graphs := []stack.Graph{base.Graph}
	if !sameFile(r.Config.Root, base.Config.Root, ConfigName) {
		trusted, err := scanCheckout(Config{Root: r.Config.Root, Settings: base.Config.Settings, External: r.Config.External}, r.checkout, r.Scan.Repo)
		if err != nil {
			return a, err
		}
		for _, s := range trusted.Scan.Stacks {
			if len(r.Graph.In(s.Key.Path)) == 0 {
				r.Scan.Stacks = append(r.Scan.Stacks, s)
			}
		}
		for _, m := range trusted.Scan.Modules {
			if !slices.ContainsFunc(r.Scan.Modules, func(own stack.Module) bool { return own.Path == m.Path }) {
				r.Scan.Modules = append(r.Scan.Modules, m)
			}
		}
		if r.Graph, err = stack.Build(r.Scan.Scanned); err != nil {
			return a, err
		}
		graphs = append(graphs, trusted.Graph)
		a.Warnings = append(a.Warnings, ConfigName+" differs from the default branch, whose gate settings, policies and stack selection still apply")
	}
	for _, g := range graphs {
		more, err := stack.Affected(g.IgnoringCycles(), changes) // only dependency cycles in r's own graph may block a stack
		if err != nil {
			return a, err
		}
		a.Stacks = append(a.Stacks, more.Stacks...)
	}
	return a, r.checkVisible(base, changes.CountedPaths())
}

func sameFile(dir, other, name string) bool {
	a, _ := readSettings(filepath.Join(dir, name), dir) // errors can be ignored: each file has already been parsed, or is absent
	b, _ := readSettings(filepath.Join(other, name), other)
	return string(a) == string(b)
}

// checkVisible returns an error if a changed directory has configuration that the scan skips, because it is no longer a
// stack or is under a nested assize.yaml. A directory in the stacks.exclude of base is allowed.
func (r *Repository) checkVisible(base *Repository, paths []string) error {
	for _, name := range paths {
		dir := path.Dir(name)
		nested := slices.ContainsFunc(r.Scan.Foreign, func(root string) bool { return isInside(root, dir) })
		dropped := len(base.Graph.In(dir)) > 0 && len(r.Graph.In(dir)) == 0 && !slices.Contains(r.Scan.Broken, dir) && !mayBeUnit(r.Scan, dir)
		excluded := func(glob string) bool { return doublestar.MatchUnvalidated(glob, dir) }
		if !nested && !dropped || slices.ContainsFunc(base.Config.Settings.Stacks.Exclude, excluded) {
			continue
		}
		entries, _ := os.ReadDir(filepath.Join(r.Config.Root, dir)) // a deleted directory cannot hide any configuration
		if slices.ContainsFunc(entries, func(e os.DirEntry) bool { return base.Config.definesStack(e.Name()) }) {
			return problem.New(api.Invalid, "%s has changed, but is no longer a stack or is under a nested %s", dir, ConfigName).
				WithHint("delete it, or first list it in stacks.exclude on the default branch")
		}
	}
	return nil
}

// BehindKeys returns the stacks that are touched by changes which commit has and the checkout lacks. It looks them up
// in both the checkout's graph and the graph of base.
func (r *Repository) BehindKeys(ctx context.Context, base *Repository, commit string) ([]stack.Key, error) {
	missing, err := r.checkout.Missing(ctx, commit, git.Event{})
	own, errOwn := r.touchedBy(missing.Paths)
	trusted, errBase := base.touchedBy(missing.Paths)
	return append(own, trusted...), cmp.Or(err, errOwn, errBase)
}

// Declared returns a stack's settings without environment overrides and matched var
// files. The stack need not exist.
func (c Config) Declared(k stack.Key) (settings.Effective, error) {
	d, err := c.resolvedDirectory(k.Path)
	if err != nil {
		return settings.Effective{}, err
	}
	return settings.Resolve(c.Settings, k.Path, d, k.Instance, "")
}
