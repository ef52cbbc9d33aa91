package local

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/unitrun"
)

// These guards keep a planned destroy from running out of order, or after the user has
// abandoned it (docs/guides/rollouts.md#destroying).

// savedWarrant returns the warrant of a stack's saved plan.
func (r *Rollout) savedWarrant(k stack.Key) (api.Warrant, error) {
	j, err := r.Driver.Open(r.Repository.Config, k, settings.Apply)
	if err != nil {
		return api.Warrant{}, err
	}
	saved, err := j.SavedRun("")
	return saved.Warrant, err
}

// pendingDestroys returns the stacks whose saved plans the last rollout made, if it is a destroy.
// A plan that cannot be read now is included, because it may be applicable later.
func (r *Rollout) pendingDestroys() []stack.Key {
	last, _ := LastRollout(r.Repository.Config.Root) // without one, nothing is pending
	if last.Kind != api.RolloutDestroy {
		return nil
	}
	return slices.DeleteFunc(r.Repository.Keys(), func(k stack.Key) bool {
		result := rollout.Find(&last, k)
		if result.Run == "" || !r.hasPlanFile(k) {
			return true
		}
		w, err := r.savedWarrant(k)
		return err == nil && w.Run != result.Run
	})
}

// findOrdinaryPlan returns a stack of a destroy whose latest plan, saved or applied, is not a
// destroy, or "". It also returns the kept stacks before it that have a destroy plan again.
func (r *Rollout) findOrdinaryPlan() (ordinary string, replanned []stack.Key) {
	for _, k := range r.Repository.Keys() {
		if r.record.findResult(k).Status == "" {
			continue
		}
		w, err := r.savedWarrant(k)
		saved := err == nil // the stack's own apply refuses an unreadable plan
		kept := slices.Contains(r.record.state.Kept, k.String())
		switch {
		case saved && !rollout.Destroys(w), !saved && kept:
			return k.String(), replanned
		case kept:
			replanned = append(replanned, k)
		}
	}
	return "", replanned
}

func abandonedDestroyError(kept string) error {
	return problem.New(api.Stale, "the last rollout is a destroy, but %s has since been planned without --destroy", kept).
		WithHint("to continue the destroy, first run assize plan --destroy %s; to drop it, plan another rollout", kept)
}

// checkOneWorkspace refuses a destroy whose directories have selected different workspaces. A
// leftover selection would destroy another environment, or pass for a destroyed dependent.
func (r *Rollout) checkOneWorkspace(keys []stack.Key) error {
	var first stack.Key
	var expected string
	for _, k := range keys {
		j, err := r.Driver.Open(r.Repository.Config, k, settings.Plan)
		if err != nil || j.Stack.ConfiguresWorkspace() { // its plan reports the error
			continue
		}
		name, _ := j.Stack.ExternalWorkspace()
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

// incompleteDestroyError keeps a destroy from starting when it is known that it cannot finish.
func incompleteDestroyError(unready stack.Key) error {
	return problem.New(api.Conflict, "the destroy cannot finish, because %s has no plan that may be applied", unready).
		WithHint("override that plan or run assize plan --destroy %s; or name the stacks to destroy without it", problem.ShellWord(unready.String()))
}

// checkDependentsDestroyed refuses a stack of a destroy until its dependents are recorded as finished.
func (r *Rollout) checkDependentsDestroyed(k stack.Key) error {
	if !r.record.isDestroy() {
		return nil
	}
	var outside []stack.Key
	for _, dependent := range r.Repository.Graph.Dependents(k) {
		switch result := r.record.findResult(dependent); {
		case result.Status == "":
			outside = append(outside, dependent)
		case rollout.Unfinished(result):
			return problem.New(api.Conflict, "%s depends on it, and has not been destroyed", dependent).
				WithHint("assize apply --all destroys the stacks in order")
		}
	}
	if len(outside) == 0 || r.record.findResult(k).Status == "" {
		return nil
	}
	// The plan included every dependent, except for units that Terragrunt skips.
	if added, _ := r.Repository.WithoutSkipped(outside); len(added) > 0 {
		return problem.New(api.Conflict, "%s has become a dependent since the destroy was planned", added[0]).
			WithHint("plan the whole destroy again, and include %s", added[0])
	}
	return nil
}

// checkStatesUnshared refuses a destroy if a stack outside it has come to use one of the remaining states.
func (r *Rollout) checkStatesUnshared() error {
	if !r.record.isDestroy() {
		return nil
	}
	var pending, outside []stack.Key
	for _, k := range r.Repository.Keys() {
		switch result := r.record.findResult(k); {
		case result.Status == "":
			outside = append(outside, k)
		case rollout.Unfinished(result):
			pending = append(pending, k)
		}
	}
	if err := rollout.CheckStatesUnshared(r.Repository.Graph, pending, outside); err != nil {
		return err.WithHint("give each stack its own workspace or backend key, then apply again; to drop the destroy, plan another rollout")
	}
	return nil
}

// checkStillDestroyed refuses a finished stack of a destroy that has resources again, if one of
// its dependencies is still to be destroyed.
func (r *Rollout) checkStillDestroyed(ctx context.Context, j *Job, last api.StackResult) error {
	isPending := func(k stack.Key) bool {
		result := r.record.findResult(k)
		return result.Status != "" && rollout.Unfinished(result)
	}
	if !r.record.isDestroy() || last.Run == "" || !slices.ContainsFunc(r.Repository.Graph.Dependencies(j.Key), isPending) {
		return nil
	}
	j.Stack.Session.Terse = true
	if err := j.Stack.ResolveTool(ctx); err != nil {
		return err
	}
	state, err := j.Stack.State(ctx)
	// A dependency whose destroy failed halfway has lost outputs. Without them Terragrunt can
	// neither read the unit's state nor apply it again.
	if failure, ok := errors.AsType[*unitrun.Failure](err); ok && failure.LacksOutputs() {
		j.warn("its state was not checked again after its destroy, because a dependency has lost its outputs")
		return nil
	}
	if err != nil {
		return err
	}
	if slices.ContainsFunc(state.Document.Resources, func(resource api.Held) bool { return resource.Mode != "data" }) {
		return problem.New(api.Stale, "it counts as destroyed, but its state has resources").WithHint("assize plan")
	}
	return nil
}

// refuseUnrecordedApply returns lockErr if the job's stack is part of a destroy, whose guards
// need a record of every apply.
func (j *Job) refuseUnrecordedApply(lockErr error) error {
	if lockErr == nil {
		return nil
	}
	last, _ := LastRollout(j.Config.Root) // without one, nothing is pending
	if last.Kind == api.RolloutDestroy && rollout.Find(&last, j.Key).Status != "" {
		return lockErr
	}
	return nil
}

// checkDestroyAlone applies the guards of the last rollout to one of its destroy plans that is applied alone.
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
	if err := r.checkStatesUnshared(); err != nil {
		return err
	}
	if err := rollout.CheckPredecessors(repository.Graph, &j.record.state, j.Key); err != nil {
		return err
	}
	return r.checkDependentsDestroyed(j.Key)
}

// warnOfRemoteDestroy warns that a new plan does not withdraw a destroy plan that a server made.
func (j *Job) warnOfRemoteDestroy(file string) {
	id := j.Stack.CloudRun(file)
	if id == "" {
		return
	}
	if saved, err := j.SavedRun(file); err == nil && rollout.Destroys(saved.Warrant) {
		j.warn("an earlier destroy plan remains on the server, where it can be applied; remove it with assize run discard " + id)
	}
}
