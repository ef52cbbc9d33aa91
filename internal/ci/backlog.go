package ci

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/stack"
)

// FindPending returns the stacks among keys that need a plan: they have changed since their last
// apply, or that apply is unfinished or unknown. It also returns the oldest of their bases, or "".
func (j *Job) FindPending(ctx context.Context, r *repo.Repository, h History, keys []stack.Key) (pending []stack.Key, oldest string, err error) {
	predecessors, err := j.findPredecessorBases(ctx, r, h, keys)
	if err != nil {
		return nil, "", err
	}
	byBase := map[string][]stack.Key{}
	for _, k := range keys {
		if base := cmp.Or(predecessors[k], h.Base(k.String())); base != "" {
			byBase[base] = append(byBase[base], k)
		}
	}

	var groups []repo.BaseGroup
	ages := map[string]int{}
	for _, base := range slices.Sorted(maps.Keys(byBase)) {
		if ages[base], err = j.Checkout.CountSince(ctx, base); err != nil {
			return nil, "", err
		}
		groups = append(groups, repo.BaseGroup{Commit: base, Keys: byBase[base]})
	}
	slices.SortStableFunc(groups, func(a, b repo.BaseGroup) int { return cmp.Compare(ages[a.Commit], ages[b.Commit]) })
	if len(groups) > 0 {
		oldest = groups[len(groups)-1].Commit
	} else { // with no stack to compare, still compare commits, to detect a sparse checkout or the last stack's deletion
		groups = []repo.BaseGroup{{Commit: cmp.Or(h.Base(""), j.Commit)}}
	}

	affected, err := r.AffectedSince(ctx, groups)
	for _, k := range keys {
		progress := h.Record.Of(k.String())
		if slices.Contains(affected, k) || h.Base(k.String()) == "" || progress.Pending || progress.Existed != "" {
			pending = append(pending, k)
		}
	}
	return pending, oldest, err
}

// findPredecessorBases returns a base commit for each new stack among keys that may be the successor of a recorded
// stack that no longer exists. The base is the newest recorded commit that had the predecessor. A later commit, for
// example one with a syntax error, would hide the former state.
func (j *Job) findPredecessorBases(ctx context.Context, r *repo.Repository, h History, keys []stack.Key) (map[stack.Key]string, error) {
	fresh := slices.DeleteFunc(slices.Clone(keys), func(k stack.Key) bool { return !h.Record.Of(k.String()).IsNew() })
	if len(fresh) == 0 {
		return nil, nil
	}

	missingDirs, ages := map[string][]string{}, map[string]int{} // both maps are keyed by commit
	for _, key := range h.Record.Keys() {
		k, err := stack.ParseKey(key)
		commit := cmp.Or(h.Record.Of(key).Existed, h.Record.Started)
		if _, exists := r.Graph.Stack(k); err == nil && !exists && h.Positions[commit] == rollout.Contained {
			missingDirs[commit] = append(missingDirs[commit], k.Path)
		}
	}
	commits := slices.Sorted(maps.Keys(missingDirs))
	for _, commit := range commits {
		age, err := j.Checkout.CountSince(ctx, commit)
		if err != nil {
			return nil, err
		}
		ages[commit] = age
	}
	slices.SortStableFunc(commits, func(a, b string) int { return cmp.Compare(ages[a], ages[b]) })

	bases := map[stack.Key]string{}
	for _, commit := range commits {
		compared := *r // work on a copy, so that r keeps its comparison with the job's own base commit
		if _, err := compared.Affected(ctx, commit); err != nil {
			return nil, err
		}
		for _, k := range fresh {
			if bases[k] == "" && slices.Contains(missingDirs[commit], cmp.Or(compared.FormerDirs[k.Path], k.Path)) {
				bases[k] = commit
			}
		}
	}
	return bases, nil
}

// FindUnapplied returns the stacks among keys that are behind a pull request's target branch: they were applied at an
// earlier commit, and the branch's own pipeline has yet to apply them again. base is a work tree of the target.
func (j *Job) FindUnapplied(ctx context.Context, base *repo.Repository, h History, keys []stack.Key) ([]stack.Key, error) {
	keys = slices.DeleteFunc(slices.Clone(keys), func(k stack.Key) bool {
		_, exists := base.Graph.Stack(k)
		return !exists || h.Base(k.String()) == ""
	})
	if len(keys) == 0 {
		return nil, nil
	}

	target := *j
	target.Checkout, target.Commit = git.At(base.Config.Root), j.Tip
	h.Commit, h.Positions = j.Tip, maps.Clone(h.Positions)
	for commit := range h.Positions {
		h.Positions[commit] = rollout.Contained
	}
	unapplied, _, err := target.FindPending(ctx, base, h, keys)
	return unapplied, err
}
