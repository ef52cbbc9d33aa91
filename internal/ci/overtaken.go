package ci

import (
	"context"
	"fmt"
	"path"
	"path/filepath"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/stack"
)

// CheckLossesStand refuses plans that destroy objects of a stack which the branch has changed since.
// That change may be a revert, and its pipeline could not bring the objects back.
func (j *Job) CheckLossesStand(ctx context.Context, m Manifest) error {
	var destroying []string
	for _, s := range m.Rollout.Stacks {
		if s.Summary != nil && s.Summary.Destroy > 0 && slices.Contains(m.Work.Changing, s.Key) {
			destroying = append(destroying, s.Key)
		}
	}
	if len(destroying) == 0 || j.Tip == j.Commit {
		return nil
	}

	r, err := repo.Open(ctx, filepath.Join(j.Top, j.Dir))
	if err != nil {
		return err
	}
	freshness := r.Freshness(ctx, j.Tip)
	if freshness.Err != nil {
		return fmt.Errorf("cannot compare the plans with the newest commit of %s: %w", j.Branch, freshness.Err)
	}
	isBehind := func(k stack.Key) bool { return freshness.Behind[k.String()] != nil }
	for _, k := range r.Keys() {
		if !slices.Contains(destroying, k.String()) || !slices.ContainsFunc(append(r.Graph.Dependencies(k), k), isBehind) {
			continue
		}
		dir := path.Join(j.Dir, k.Path)
		if j.Checkout.HasPath(ctx, j.Commit, dir) && !j.Checkout.HasPath(ctx, j.Tip, dir) {
			continue // no later pipeline could empty a deleted stack
		}
		return problem.New(api.Stale, "the plan of %s destroys objects, but %s has newer changes to that stack or its dependencies", k, j.Branch).
			WithHint("use the pipeline of the newest commit, %.8s, which includes this one", j.Tip)
	}
	return nil
}
