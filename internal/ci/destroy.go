package ci

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/ci/shown"
	"github.com/assize-iac/assize/internal/inventory"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A destroy of deleted stacks runs at an earlier commit, whose rollout check knows nothing of today's stacks.
// This file protects those stacks.

// ChooseDestroyCommit returns the commit from which a manual run destroys the deleted stacks that it names.
func (d *Deletions) ChooseDestroyCommit(ctx context.Context, keys []stack.Key) (commit string, _ error) {
	if problems := d.Repository.Scan.Problems; len(problems) > 0 {
		return "", problem.New(api.Refused, "cannot tell whether %s is deleted: %s", keys[0], problems[0].Message).
			WithRefusal("unreadable_dependency").
			WithHint("merge a fix for that error")
	}
	for _, k := range keys {
		if isDeleted, err := d.IsDeleted(k); err != nil {
			return "", err
		} else if !isDeleted {
			return "", problem.New(api.NotFound, "%s is not deleted, but the settings leave it out of this pipeline", k).
				WithHint("merge settings that select it again")
		}
		if len(d.History.Record.Of(k.String()).Unsaved) > 0 {
			return "", problem.New(api.Refused, "an earlier apply could not write the state of %s, so a destroy may miss resources", k).
				WithRefusal("unsaved_state").
				WithHint("%s", discardHint(k.String()))
		}

		last, err := d.FindLastCommit(ctx, k)
		if err != nil {
			return "", problem.New(api.NotFound, "cannot destroy %s: %w", k, err).WithHint("%s", restoreHint)
		}
		if commit != "" && last != commit {
			return "", problem.New(api.Invalid, "%s and %s were deleted by different commits", keys[0], k).
				WithHint("start a manual run for each, dependents first")
		}
		commit = last
	}
	return commit, nil
}

const restoreHint = "restore the stack in a pull request, and remove its resources there"

// CheckDestroy refuses to destroy deleted stacks whose state or objects another stack has, takes or still uses.
func (d *Deletions) CheckDestroy(ctx context.Context, former *repo.Repository, commit string, keys []stack.Key) error {
	objects := map[string]stack.Key{}
	for _, k := range keys {
		deleted, _ := former.Graph.Stack(k)
		remains := d.Examine(ctx, former, k)
		if err := remains.checkUnclaimed(k); err != nil {
			return err
		}
		if file := d.findFileOutOfReach(former, deleted.State); file != "" {
			return problem.New(api.Refused, "the state of %s is the file %s, which a work tree of commit %.8s would not find", k, file, commit).
				WithRefusal("local_state").
				WithHint("%s", restoreHint)
		}
		if err := d.checkReaders(former.Graph, deleted); err != nil {
			return err
		}
		for _, object := range remains.Objects {
			objects[object] = k
		}
	}
	if err := d.checkDeletedDependents(ctx, keys); err != nil || len(objects) == 0 {
		return err
	}
	return d.checkObjects(ctx, commit, objects)
}

func (r Remains) checkUnclaimed(k stack.Key) error {
	switch {
	case r.Err != nil:
		return problem.New(api.Unavailable, "cannot read the state of %s: %w", k, r.Err).WithHint("start the manual run again, or %s", restoreHint)
	case r.Keeper != "":
		return problem.New(api.Refused, "%s has taken over or abandoned the state of %s", r.Keeper, k).
			WithRefusal(rollout.SharedState).
			WithHint("do not destroy it; the next pipeline drops it from the record")
	case r.Taker != "":
		return problem.New(api.Refused, "%s is not applied yet, and may take resources of %s", r.Taker, k).
			WithRefusal(rollout.IncompleteMove).
			WithHint("let a pipeline apply %s first", r.Taker)
	case r.Rival != "":
		return problem.New(api.Refused, "the new stack %s may have the state of %s, and this job cannot tell", r.Rival, k).
			WithRefusal(rollout.SharedState).
			WithHint("if it has another state, %s", restoreHint)
	}
	return nil
}

// checkReaders refuses to destroy a deleted stack while a remaining stack still reads its state, or while the change
// that removes such a read is not applied yet.
func (d *Deletions) checkReaders(former stack.Graph, deleted stack.Stack) error {
	dependents := former.Dependents(deleted.Key)
	for _, k := range d.Repository.Keys() {
		if s, _ := d.Repository.Graph.Stack(k); readsState(s, deleted.State) {
			return problem.New(api.Refused, "%s still reads the state of %s", k, deleted.Key).
				WithRefusal(rollout.RemainingDependent).
				WithHint("merge a change that ends that read, and let it apply")
		}
		if slices.Contains(dependents, k) && slices.Contains(d.Pending, k) {
			return problem.New(api.Refused, "%s depended on %s, and is not applied yet", k, deleted.Key).
				WithRefusal(rollout.FormerReader).
				WithHint("let a pipeline apply %s first", k)
		}
	}
	return nil
}

// checkDeletedDependents refuses a destroy that leaves out a deleted stack which depended on one of keys.
func (d *Deletions) checkDeletedDependents(ctx context.Context, keys []stack.Key) error {
	for _, key := range d.History.ListMissing(nil) {
		k, err := stack.ParseKey(key)
		if _, exists := d.Repository.Graph.Stack(k); err != nil || exists || slices.Contains(keys, k) || d.History.Record.Of(key).Destroyed {
			continue
		}
		commit, unknown := d.FindLastCommit(ctx, k)
		if unknown != nil { // skip a deleted stack whose last commit is unknown, because no run could destroy it first
			continue
		}
		for _, dependency := range d.graphs[commit].Dependencies(k) {
			if slices.Contains(keys, dependency) {
				return problem.New(api.Refused, "the deleted stack %s depends on %s, and may still have resources", k, dependency).
					WithRefusal(rollout.RemainingDependent).
					WithHint("first start a manual run with stacks set to %s; if it has none, run the pipeline again", k)
			}
		}
	}
	return ctx.Err()
}

// checkObjects refuses a destroy of objects that a stack has imported since a commit, or is about to import.
func (d *Deletions) checkObjects(ctx context.Context, commit string, owners map[string]stack.Key) error {
	changed, err := d.Repository.AffectedKeys(ctx, commit)
	if err != nil {
		return err
	}
	for _, k := range changed {
		var kept []string
		for _, i := range rootmodule.ReadImports(filepath.Join(d.Repository.Config.Root, k.Path)) {
			if slices.Contains(d.Pending, k) {
				return problem.New(api.Refused, "%s has import blocks, and is not applied yet", k).
					WithRefusal(rollout.SharedObject).
					WithHint("let a pipeline apply %s first", k)
			}
			kept = append(kept, inventory.Resource{Type: i.Type, ID: i.ID}.Object())
		}
		if d.Selects(k.String()) && d.Job.OtherBranch(k) == "" {
			stored, err := d.listObjects(ctx, k)
			if err != nil {
				return problem.New(api.Unavailable, "cannot tell whether %s has imported objects of the deleted stacks: %w", k, err).
					WithHint("merge a fix, or start the manual run again")
			}
			kept = append(kept, stored...)
		}

		for _, object := range kept {
			if owner, isShared := owners[object]; isShared {
				return problem.New(api.Refused, "%s imports or keeps objects that the state of %s has too", k, owner).
					WithRefusal(rollout.SharedObject).
					WithHint("keep all its resources with the pipeline's code; or %s, with removed blocks for the shared ones", restoreHint)
			}
		}
	}
	return nil
}

func (d *Deletions) listObjects(ctx context.Context, k stack.Key) ([]string, error) {
	state, err := d.PullState(ctx, d.Repository.Config, k)
	if err != nil {
		return nil, err
	}
	contents, err := inventory.ReadContents(state)
	return contents.Objects, err
}

// CheckDestroyReviewed refuses the destroy plans of deleted stacks unless a merged pull request has shown each of their
// losses, or the manual run has the code for the rest. A user who names a stack has not seen its plan yet.
func (d *Deletions) CheckDestroyReviewed(ctx context.Context, w rollout.PipelineWork, changes map[string][]shown.Change, accepted []string) error {
	reviews := d.Job.NewReviews(d.Repository)
	cause := "no merged pull request showed"
	var codes []string
	var unreviewed []shown.Change
	for _, key := range w.Changing {
		reviewed, err := reviews.DestroySince(ctx, d.History.Base(key), key)
		if err != nil {
			cause = fmt.Sprintf("the forge cannot be read (%v), so there is no review of", err)
		}
		if losses, _ := shown.Unreviewed(reviewed, changes[key]); len(losses) > 0 {
			codes = append(codes, shown.AcceptCode(key, w.DestroyAt, losses))
			unreviewed = append(unreviewed, losses...)
		}
	}
	if !slices.ContainsFunc(codes, func(code string) bool { return !slices.Contains(accepted, code) }) {
		return nil
	}
	return problem.New(api.Refused, "%s this in the destroy of %s: %s", cause, stack.Abbreviate(w.Changing, 10), listChanges(unreviewed)).
		WithRefusal("unreviewed_destroy").
		WithHint("read the plan; to accept exactly this, start a manual run with the same stacks, and accept set to %s (%s=%[1]s)", strings.Join(codes, ","), AcceptVariable)
}
