package checkout

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/runner/cloudrun"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/planstore"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Discarded describes the effect of assize discard.
type Discarded struct {
	Stacks   []stack.Key // the stacks that had a saved plan, or work left in the rollout
	Rollout  bool        // the rollout's record was removed
	Warnings []string    // warnings about discarded plans that remain on a server
}

// DiscardPending removes the last rollout and its plans. Plans that were made separately stay.
func (r *Rollout) DiscardPending() (Discarded, error) {
	last, err := LastRollout(r.Repository.Config)
	if problem.Code(err) == api.NotFound {
		return Discarded{}, nil
	}
	if err != nil {
		return Discarded{}, problem.New(problem.Code(err), "%w", err).WithHint("assize discard --all removes it, with every saved plan")
	}

	return r.discardRecord(slices.DeleteFunc(r.Repository.Keys(), func(k stack.Key) bool {
		result := rollout.Find(&last, k)
		if result.Status == "" {
			return true
		}
		w, err := r.savedWarrant(k)
		replaces := rollout.Unfinished(result) && rollout.Destroys(w) == (last.Kind == api.RolloutDestroy)
		return err == nil && w.Run != result.Run && !replaces
	}))
}

// DiscardAll removes the last rollout and the saved plan of every stack.
func (r *Rollout) DiscardAll() (Discarded, error) {
	keys := r.Repository.Keys()
	for _, dir := range r.Repository.Keys() {
		if dir.Instance != "" {
			continue
		}
		// Also discard the plans that were saved for the directory's workspaces, under keys of the form PATH:WORKSPACE.
		for _, workspace := range planstore.PlannedInstances(filepath.Join(r.Repository.Config.Root, dir.Path), r.Repository.Config.PlanOwner) {
			keys = append(keys, stack.Key{Path: dir.Path, Instance: workspace})
		}
	}
	return r.discardRecord(keys)
}

// discardRecord removes the stacks' saved plans and then the rollout's record. The record goes last, because
// it guards any plans that could not be removed.
func (r *Rollout) discardRecord(keys []stack.Key) (Discarded, error) {
	d, err := r.DiscardStacks(keys)
	if err != nil {
		return d, err
	}

	err = os.Remove(r.record.filePath())
	if d.Rollout = err == nil; err != nil && !errors.Is(err, fs.ErrNotExist) {
		return d, problem.New(api.Unavailable, "cannot remove the rollout's record: %w", err).WithHint("check its permissions")
	}
	return d, nil
}

// DiscardStacks removes the stacks' saved plans. In the last rollout, those stacks and their dependents then
// wait for new plans.
func (r *Rollout) DiscardStacks(keys []stack.Key) (d Discarded, err error) {
	cfg := r.Repository.Config
	r.record.state, _ = LastRollout(cfg) // without a last rollout, there are only saved plans to remove
	var members []api.StackResult
	for _, k := range keys {
		result := r.record.findResult(k)
		isPending := result.Status != "" && rollout.Unfinished(result)
		if isPending {
			members = append(members, api.StackResult{Stack: result.Stack, At: r.Driver.timestamp()})
		}
		if isPending || hasPlanFile(cfg, k) || disk.Exists(fileBesidePlan(cfg, k, cloudrun.WaitingName)) {
			d.Stacks = append(d.Stacks, k)
		}
	}

	if d.Warnings, err = r.removePlans(d.Stacks, (*runner.Stack).Discard); err != nil || len(members) == 0 {
		return d, err
	}
	return d, r.record.update(func(all *api.Rollout) {
		for _, result := range members {
			putInWave(all, r.Driver.concludeStack(result, problem.New(api.Stale, "its plan was discarded")))
		}
	})
}

// AbandonDestroy removes the saved plans of a destroy that will not run, and empties the record. It
// returns warnings about the plans that remain on a server.
func (r *Rollout) AbandonDestroy(keys []stack.Key) (warnings []string, err error) {
	warnings, err = r.voidPlans(keys)
	if err != nil {
		return warnings, err
	}
	return warnings, r.record.update(func(all *api.Rollout) {
		*all = r.newRecord(all.Kind)
		all.Discarded = true
	})
}

// voidPlans is [Rollout.removePlans] for plans that are no longer wanted. It does not end a run on a server that is
// waiting for a policy override.
func (r *Rollout) voidPlans(keys []stack.Key) (warnings []string, failure error) {
	return r.removePlans(keys, (*runner.Stack).Void)
}

// removePlans removes as many saved plans as it can, and returns the first failure. The warnings
// are about plans that remain on a server.
func (r *Rollout) removePlans(keys []stack.Key, remove func(s *runner.Stack, file string) (bool, error)) (warnings []string, failure error) {
	cfg := r.Repository.Config
	for _, k := range keys {
		j, err := r.Driver.Open(r.Repository.Config, k, settings.Plan)
		if err == nil {
			j.Warnings = nil // drop the warnings about the stack's settings, to report only those of the removal
			_, err = remove(j.Stack, "")
			for _, warning := range j.Warnings {
				warnings = append(warnings, k.String()+": "+warning)
			}
		}
		if err != nil && failure == nil && hasPlanFile(cfg, k) {
			failure = problem.New(problem.Code(err), "cannot remove the saved plan of %s: %w", k, err).
				WithHint("remove %s, or correct the cause", defaultPlanFile(cfg, k))
		}
	}
	return warnings, failure
}

// hasPlanFile reports whether a stack may have a saved plan.
func hasPlanFile(cfg repo.Config, k stack.Key) bool {
	_, err := os.Lstat(defaultPlanFile(cfg, k))
	return !errors.Is(err, fs.ErrNotExist)
}
