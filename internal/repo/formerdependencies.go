package repo

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/stack"
)

// FormerDependencies returns [stack.Graph.FormerDependencies] for the selected stacks, and for any other stacks that
// the change edits. Each stack is compared with its last applied commit if that is known, and otherwise with the base
// commit of h.
func (r *Repository) FormerDependencies(ctx context.Context, h *MoveHistory, selected []stack.Key) (map[string][]string, error) {
	if r.checkout == nil {
		return nil, nil
	}
	baseOf := func(k stack.Key) string { return cmp.Or(r.appliedAt[k], h.base()) }

	former := map[string][]string{}
	for _, commit := range sortedSet(append(slices.Collect(maps.Values(r.appliedAt)), h.base())) {
		found, edited, err := r.CompareDependencies(ctx, commit)
		if err != nil {
			return nil, err
		}
		for reader, keys := range found {
			k := parseKey(reader)
			_, readable := r.Graph.Stack(k)
			if baseOf(k) == commit && (slices.Contains(selected, k) || slices.Contains(edited, k) || !readable) {
				former[reader] = keys
			}
		}
	}
	return former, nil
}

// CompareDependencies returns [stack.Graph.FormerDependencies] relative to commit, and the stacks whose own inputs have
// changed since commit.
func (r *Repository) CompareDependencies(ctx context.Context, commit string) (former map[string][]string, edited []stack.Key, _ error) {
	if commit == "" {
		return nil, nil, nil
	}
	changes, err := r.checkout.Changes(ctx, git.Base{Commits: []string{commit}})
	if err != nil || len(changes.Paths) == 0 {
		return nil, nil, err
	}
	if edited, err = r.touchedBy(changes.Paths); err != nil {
		return nil, nil, err
	}
	base, err := r.graphAt(ctx, commit)
	if err != nil {
		return nil, nil, err
	}

	var unreadable []string
	for _, dir := range r.Scan.Broken {
		if slices.ContainsFunc(changes.Paths, func(name string) bool { return isInside(dir, name) }) {
			unreadable = append(unreadable, dir)
		}
	}
	return r.Graph.FormerDependencies(base, r.FormerDirs, unreadable), edited, nil
}

// graphAt scans another commit. If its assize.yaml is invalid, today's stands in.
func (r *Repository) graphAt(ctx context.Context, commit string) (stack.Graph, error) {
	tree, err := r.checkout.Tree(ctx, commit)
	if err != nil {
		return stack.Graph{}, err
	}
	old, invalid := r.Config.withRootOf(tree)
	if invalid != nil {
		old = r.Config
	}
	options := old.optionsFor(tree)
	options.Repo = r.Scan.Repo
	scanned, err := scan.Scan(tree, options)
	if err := errors.Join(err, tree.Close()); err != nil {
		return stack.Graph{}, err
	}
	g, _ := stack.Build(scanned.Scanned) // Build fails on duplicate keys, but nothing can have been applied from such a commit
	return g, nil
}
