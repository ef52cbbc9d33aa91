package repo

import (
	"context"
	"maps"
	"slices"

	"github.com/assize-iac/assize/internal/stack"
)

// A BaseGroup lists the stacks that were last applied at one commit.
type BaseGroup struct {
	Commit string
	Keys   []stack.Key
}

// AffectedSince returns the stacks of each group that are affected by changes since that group's base commit. It
// prepares the repository for planning as [Repository.Affected] does, and keeps only the warnings of the last group.
func (r *Repository) AffectedSince(ctx context.Context, groups []BaseGroup) (keys []stack.Key, _ error) {
	bases, dirs := map[stack.Key]string{}, map[string]string{}
	for _, group := range groups {
		affected, err := r.AffectedKeys(ctx, group.Commit)
		if err != nil {
			return nil, err
		}
		keys = append(keys, slices.DeleteFunc(affected, func(k stack.Key) bool { return !slices.Contains(group.Keys, k) })...)

		for _, k := range group.Keys {
			bases[k] = r.Base.Commits[0]
		}
		maps.Copy(dirs, r.FormerDirs)
	}
	r.ownBases, r.FormerDirs = bases, dirs
	if r.appliedAt == nil {
		r.appliedAt = map[stack.Key]string{}
	}
	maps.Copy(r.appliedAt, bases)
	return keys, nil
}

// EditedByCommit returns the stacks whose files one commit has changed.
func (r *Repository) EditedByCommit(ctx context.Context, commit string) ([]stack.Key, error) {
	paths, err := r.checkout.ChangedBy(ctx, commit)
	if err != nil {
		return nil, err
	}
	return r.touchedBy(paths)
}
