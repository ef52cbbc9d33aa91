package ci

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/state/statemove"
	"github.com/assize-iac/assize/internal/support/problem"
)

// findOvertaken returns a refusal for each plan that destroys objects of a stack which the branch has changed since.
// That change may be a revert, and its pipeline could not bring the objects back.
func (j *Job) findOvertaken(ctx context.Context, m Manifest) (map[string]error, error) {
	var destroying []string
	for _, s := range m.Rollout.Stacks {
		if s.Summary != nil && s.Summary.Destroy > 0 && slices.Contains(m.Work.Changing, s.Key) {
			destroying = append(destroying, s.Key)
		}
	}
	if len(destroying) == 0 || j.Tip == j.Commit {
		return nil, nil
	}

	r, err := repo.Open(ctx, filepath.Join(j.Top, j.Dir))
	if err != nil {
		return nil, err
	}
	freshness := r.Freshness(ctx, j.Tip)
	if freshness.Err != nil {
		return nil, fmt.Errorf("cannot compare the plans with the newest commit of %s: %w", j.Branch, freshness.Err)
	}
	overtaken := map[string]error{}
	for _, k := range r.Keys() {
		if !slices.Contains(destroying, k.String()) || !isOvertaken(r.Graph, freshness, k) {
			continue
		}
		retired, err := j.isRetired(ctx, r, k)
		if err != nil {
			return nil, err
		}
		if retired { // the branch has deleted the stack, so no later pipeline could empty its state
			continue
		}
		overtaken[k.String()] = problem.New(api.Stale, "the plan of %s destroys or replaces objects, but %s has newer changes to that stack or its dependencies", k, j.Branch).
			WithRefusal("outdated_pipeline").
			WithHint("use the pipeline of the newest commit, %.8s, which includes this one", j.Tip)
	}
	return overtaken, nil
}

func isOvertaken(g stack.Graph, freshness repo.Freshness, k stack.Key) bool {
	isBehind := func(k stack.Key) bool { return freshness.Behind[k.String()] != nil }
	return isBehind(k) || slices.ContainsFunc(g.Dependencies(k), isBehind)
}

// isRetired reports whether the branch has deleted a stack without changing it after this job's commit, and no other
// stack is its successor.
func (j *Job) isRetired(ctx context.Context, r *repo.Repository, k stack.Key) (bool, error) {
	dir := path.Join(j.Dir, k.Path)
	if !j.Checkout.HasPath(ctx, j.Commit, dir) || j.Checkout.HasPath(ctx, j.Tip, dir) {
		return false, nil
	}
	beforeDeletion, err := j.Checkout.ListBeforeEdits(ctx, j.Tip, 1, dir)
	if err != nil || len(beforeDeletion) == 0 {
		return false, err
	}
	if freshness := r.Freshness(ctx, beforeDeletion[0]); freshness.Err != nil || isOvertaken(r.Graph, freshness, k) {
		return false, freshness.Err
	}

	tip, err := j.scanCommit(ctx, j.Tip)
	if err != nil {
		return false, err
	}
	return len(tip.Scan.Problems) == 0 && !mayHaveSuccessor(r, tip, k), nil
}

// scanCommit scans another commit in a temporary work tree, and returns its stacks. The work tree is removed before
// scanCommit returns.
func (j *Job) scanCommit(ctx context.Context, commit string) (*repo.Repository, error) {
	top, remove, err := j.Checkout.AddWorkTree(ctx, commit)
	if err != nil {
		return nil, err
	}
	defer remove()
	return j.openWorkTree(ctx, top)
}

func (j *Job) openWorkTree(ctx context.Context, top string) (*repo.Repository, error) {
	dir := filepath.Join(top, j.Dir)
	if err := os.MkdirAll(dir, 0o700); err != nil { // the commit may lack the directory
		return nil, err
	}
	return repo.Open(ctx, dir)
}

// checkStillDeleted refuses to destroy deleted stacks if, since the plan, a newer commit of the branch may have
// restored one of them, taken over its state or started to use it.
func (j *Job) checkStillDeleted(ctx context.Context, w rollout.PipelineWork) error {
	if j.Tip == j.Commit {
		return nil
	}
	former, errFormer := j.scanCommit(ctx, w.DestroyAt)
	planned, errPlanned := j.scanCommit(ctx, j.Commit)
	tip, errTip := j.scanCommit(ctx, j.Tip)
	if err := cmp.Or(errFormer, errPlanned, errTip); err != nil {
		return fmt.Errorf("cannot compare the plans with the newest commit of %s: %w", j.Branch, err)
	}

	for _, k := range former.Keys() {
		if !slices.Contains(w.Changing, k.String()) {
			continue
		}
		deleted, _ := former.Graph.Stack(k)
		isClaimed := slices.ContainsFunc(tip.Keys(), func(other stack.Key) bool {
			s, _ := tip.Graph.Stack(other)
			_, wasChecked := planned.Graph.Stack(other)
			return other == k || keepsState(s, deleted.State) || readsState(s, deleted.State) || !wasChecked && mayShareState(s, deleted)
		})
		isMoved := len(listMoves(tip.Graph, k)) > len(listMoves(planned.Graph, k))
		if isClaimed || isMoved || len(tip.Scan.Problems) > 0 {
			return problem.New(api.Stale, "%s was deleted, but %s has newer changes that may need its resources", k, j.Branch).
				WithRefusal("outdated_pipeline").
				WithHint("start the manual run again, for the newest commit")
		}
	}
	return nil
}

// mayHaveSuccessor reports whether a stack of tip may have the state or the objects of a stack of former.
func mayHaveSuccessor(former, tip *repo.Repository, k stack.Key) bool {
	deleted, _ := former.Graph.Stack(k)
	for _, other := range tip.Keys() {
		s, _ := tip.Graph.Stack(other)
		_, existed := former.Graph.Stack(other)
		known := s.State.ID != "" && deleted.State.ID != ""
		if (known && s.State.Address() == deleted.State.Address()) || (!known && !existed) {
			return true
		}
	}
	return slices.ContainsFunc(tip.Graph.Moves(), func(e statemove.Entry) bool { return e.Source == k.String() && e.TakesFormerState() })
}
