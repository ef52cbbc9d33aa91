package rollout

import (
	"cmp"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/stack"
)

// A Step is the next thing to do for one stack of a rollout that is being applied.
type Step int

// The steps. The zero value changes nothing.
const (
	Skip          Step = iota
	ApplySaved         // apply the saved plan
	ReplanSaved        // plan again and compare with the saved plan
	ReplanPreview      // plan again and compare with the preview
	PlanDeferred       // make the first plan, and stop for confirmation
)

// NextStep decides how to apply a stack, given the record and the warrant of its saved
// plan, which is nil if there is none (docs/rollouts.md#applying).
func NextStep(g stack.Graph, r *api.Rollout, k stack.Key, saved *api.Warrant) (Step, error) {
	last := Find(r, k)
	if last.Status == api.StackApplied && saved == nil {
		return Skip, nil
	}
	if err := checkPredecessors(g, r, k); err != nil {
		return Skip, err
	}
	upstream := upstreamVersion(g, r, k)
	unrecorded := saved != nil && saved.Run != last.Run // planned outside this rollout
	switch {
	case last.Status == api.StackUnchanged && upstream == 0 && !unrecorded:
		return Skip, nil
	case saved == nil && last.Deferred != nil && finished(r, last.Upstream):
		return PlanDeferred, nil
	case saved == nil && last.Deferred == nil && len(last.Upstream) > 0 && upstream > 0:
		return ReplanPreview, nil
	case saved == nil:
		return Skip, NoPlan(last)
	}
	if err := checkDirection(r, *saved); err != nil {
		return Skip, err
	}
	b := saved.Binding
	switch {
	case last.Status != "" && last.Run == "" && b.Rollout != r.ID: // left over from before the rollout
		return Skip, NoPlan(last)
	case unrecorded && b.Mode == "apply":
		return Skip, problem.New(api.Stale, "its replan was interrupted before it was compared with the reviewed plan").
			WithHint("assize plan")
	case upstream > 0 && (b.Rollout != r.ID || b.RolloutVersion < upstream):
		return ReplanSaved, nil
	}
	return ApplySaved, nil
}

func finished(r *api.Rollout, keys []string) bool {
	return !slices.ContainsFunc(r.Stacks, func(s api.StackResult) bool { return slices.Contains(keys, s.Stack) && Unfinished(s) })
}

// checkPredecessors refuses a stack if one that must go first did not succeed, in this
// command or an earlier one (docs/rollouts.md#applying).
func checkPredecessors(g stack.Graph, r *api.Rollout, k stack.Key) error {
	predecessors, format := g.Dependencies(k), "it depends on %s, which is %s"
	if r.Kind == api.RolloutDestroy {
		predecessors, format = g.Dependents(k), "%s depends on it, which is %s"
	}
	for _, p := range predecessors {
		if status := Find(r, p).Status; status != "" && !status.Good() {
			return problem.New(api.Conflict, format, p, status).WithHint("%s must succeed first", p)
		}
	}
	return nil
}

// Destroys reports whether a warrant is for a destroy plan.
func Destroys(w api.Warrant) bool { return slices.Contains(w.Binding.Flags, "-destroy") }

// checkDirection refuses a destroy plan in an ordinary rollout and the reverse, because
// it would run in the wrong order (docs/rollouts.md#resuming).
func checkDirection(r *api.Rollout, w api.Warrant) error {
	switch destroy := r.Kind == api.RolloutDestroy; {
	case Destroys(w) && !destroy:
		return problem.New(api.Stale, "its saved plan is a destroy plan, but the rollout is not a destroy").WithHint("assize plan")
	case !Destroys(w) && destroy:
		return problem.New(api.Stale, "its saved plan is not a destroy plan, but the rollout is a destroy").WithHint("assize plan")
	}
	return nil
}

// upstreamVersion returns the version of the latest apply among a stack's dependencies,
// or 0 if none was applied. In a destroy they all go later.
func upstreamVersion(g stack.Graph, r *api.Rollout, k stack.Key) (version int) {
	if r.Kind == api.RolloutDestroy {
		return 0
	}
	for _, dependency := range g.Dependencies(k) {
		version = max(version, Find(r, dependency).Version)
	}
	return version
}

// NoPlan returns the reason why a recorded stack has no plan to apply.
func NoPlan(last api.StackResult) error {
	switch {
	case last.Status == api.StackApplying:
		return problem.New(api.Unavailable, "its apply started (%s), but the outcome is unknown; it may still be running", last.Run).
			WithHint("assize plan")
	case last.Deferred != nil:
		return problem.New(api.Stale, "it is deferred until after the apply of %s", strings.Join(last.Upstream, " and ")).
			WithHint("assize apply, without naming stacks")
	case len(last.Upstream) > 0:
		return problem.New(api.Stale, "its plan is conditional on upstream stacks that have not been applied").
			WithHint("assize apply, without naming stacks")
	case last.Status != "" && !last.Status.Good():
		const none = "it has no plan: "
		why := cmp.Or(strings.TrimPrefix(last.Error, none), "planning was interrupted")
		if last.Via != "" {
			why = last.Via + " blocked it"
		}
		return problem.New(api.Conflict, none+"%s", why).WithHint("assize plan")
	}
	return problem.New(api.NotFound, "it has no saved plan").WithHint("assize plan")
}
