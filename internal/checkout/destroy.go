package checkout

import (
	"cmp"
	"context"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// These guards keep a planned destroy from running after the user has abandoned it, or in
// the wrong workspace (docs/reference/rollouts.md#destroying).

// savedWarrant returns the warrant of a stack's saved plan.
func (r *Rollout) savedWarrant(k stack.Key) (api.Warrant, error) {
	return r.Driver.savedWarrant(r.Repository.Config, k)
}

func (d *Driver) savedWarrant(cfg repo.Config, k stack.Key) (api.Warrant, error) {
	j, err := d.Open(cfg, k, settings.Apply)
	if err != nil {
		return api.Warrant{}, err
	}
	saved, err := j.SavedRun("")
	return saved.Warrant, err
}

// pendingDestroys returns the stacks that still have a saved plan from the last rollout, if that rollout is a destroy.
// A stack whose plan cannot be read now is included, because the plan may be applicable later.
func (r *Rollout) pendingDestroys() []stack.Key {
	last, _ := LastRollout(r.Repository.Config) // if the last rollout cannot be read, no destroy is pending
	if last.Kind != api.RolloutDestroy {
		return nil
	}
	return slices.DeleteFunc(r.Repository.Keys(), func(k stack.Key) bool {
		result := rollout.Find(&last, k)
		if result.Run == "" || !hasPlanFile(r.Repository.Config, k) {
			return true
		}
		w, err := r.savedWarrant(k)
		return err == nil && w.Run != result.Run
	})
}

// findOrdinaryPlan returns the first stack of a destroy rollout whose latest plan, saved or applied, is not a destroy
// plan, or "". replanned lists the earlier stacks of the rollout that had an ordinary plan applied, and now have a
// destroy plan again.
func (r *Rollout) findOrdinaryPlan() (ordinary string, replanned []stack.Key) {
	keys := slices.DeleteFunc(r.Repository.Keys(), func(k stack.Key) bool { return r.record.findResult(k).Status == "" })
	return r.Driver.findOrdinaryPlan(r.Repository.Config, r.record.state, keys)
}

func (d *Driver) findOrdinaryPlan(cfg repo.Config, last api.Rollout, keys []stack.Key) (ordinary string, replanned []stack.Key) {
	for _, k := range keys {
		w, err := d.savedWarrant(cfg, k)
		saved := err == nil // the stack's own apply refuses an unreadable plan
		kept := slices.Contains(last.Kept, k.String())
		switch {
		case saved && !rollout.Destroys(w), !saved && kept:
			return k.String(), replanned
		case kept:
			replanned = append(replanned, k)
		}
	}
	return "", replanned
}

// refuseFinishedDestroy returns an error if the last rollout is a finished destroy and one of keys has since got an
// ordinary plan. It does not change the stored rollout, so that the destroy stays finished.
func (r *Rollout) refuseFinishedDestroy(keys []stack.Key, start applyStart) error {
	if !r.record.isDestroy() || slices.ContainsFunc(r.record.state.Stacks, rollout.Unfinished) {
		return nil
	}
	planned := slices.DeleteFunc(slices.Clone(keys), func(k stack.Key) bool {
		w, saved := start.warrants[k]
		return !saved || rollout.Destroys(w)
	})
	if len(planned) == 0 {
		return nil
	}

	hint := "to apply new plans as a rollout, run assize plan with a pattern or --all, then assize apply"
	if len(planned) == 1 && r.needsPlan(planned[0]) {
		hint = "assize apply " + problem.ShellWord(planned[0].String())
	}
	return problem.New(api.Stale, "the last rollout has finished, and the new plan of %s is not part of it", planned[0]).
		WithRefusal("replaced_plan").
		WithHint("%s", hint)
}

func abandonedDestroyError(kept string) error {
	return problem.New(api.Stale, "the last rollout is a destroy, but %s has since been planned without --destroy", kept).
		WithRefusal("replaced_plan").
		WithHint("to continue the destroy, first run assize plan --destroy %s; to drop it, run assize discard", kept)
}

// checkOneWorkspace refuses a destroy whose directories have selected different workspaces. A leftover
// selection would destroy another environment, or make a dependent stack look destroyed already.
func (r *Rollout) checkOneWorkspace(keys []stack.Key) error {
	var first stack.Key
	var expected string
	for _, k := range keys {
		j, err := r.Driver.Open(r.Repository.Config, k, settings.Plan)
		if err != nil || j.Stack.Env.ConfiguresWorkspace() { // if the stack cannot be opened, its plan reports the error
			continue
		}
		name, _ := j.Stack.Env.ExternalWorkspace()
		name = cmp.Or(name, "default")
		if expected == "" {
			first, expected = k, name
		}
		if name != expected {
			return problem.New(api.Conflict, "%s has selected the workspace %q, and %s has selected %q", first, expected, k, name).
				WithHint("set TF_WORKSPACE to the one to destroy, or set workspace in each stack's .assize.yaml")
		}
	}
	return nil
}

// refuseUnrecordedApply returns lockErr, the failure to lock the rollout's record, if the job's stack is part
// of a destroy. The guards of a destroy need a record of every apply.
func (j *Job) refuseUnrecordedApply(lockErr error) error {
	if lockErr == nil {
		return nil
	}
	last, _ := LastRollout(j.Config) // if the last rollout cannot be read, no destroy is pending
	if last.Kind == api.RolloutDestroy && rollout.Find(&last, j.Key).Status != "" {
		return lockErr
	}
	return nil
}

// checkDestroyAlone refuses a single-stack apply of a destroy rollout's plan if the user has abandoned the
// destroy, by planning one of its stacks without --destroy.
func (j *Job) checkDestroyAlone(ctx context.Context) error {
	cfg := j.Config
	cfg.Destroying = true
	repository, err := repo.Load(ctx, cfg)
	if err != nil {
		return err
	}
	r := Rollout{Driver: j.driver, Repository: repository, record: j.record}
	if kept, _ := r.findOrdinaryPlan(); kept != "" {
		return abandonedDestroyError(kept)
	}
	return nil
}
