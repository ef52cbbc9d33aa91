package rollout

import (
	"cmp"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// NextStep decides how to apply a stack of a checkout. r is the rollout's record, and saved is the warrant of the
// stack's saved plan, or nil if it has no saved plan. replan means that apply.from_plan is false
// (docs/reference/rollouts.md#applying).
func NextStep(g stack.Graph, r *api.Rollout, k stack.Key, saved *api.Warrant, replan bool) (Step, error) {
	last := Find(r, k)
	if last.Status == api.StackApplied && saved == nil {
		return Skip, nil
	}
	neverPlanned := last.Run == "" && last.Summary == nil && saved == nil
	if last.Status == api.StackUnchanged && neverPlanned { // an excluded Terragrunt unit has no plan
		return Skip, nil
	}
	if err := checkDependencies(g, r, k); err != nil {
		return Skip, err
	}
	upstream := upstreamVersion(g, r, k)
	facts := StepFacts{Outdated: upstream > 0, Replan: replan}
	plannedSince := saved != nil && saved.Run != last.Run
	previewed := last.Deferred == nil && len(last.Upstream) > 0
	switch {
	case last.Status == api.StackUnchanged && upstream == 0 && !plannedSince:
		facts.Plan = EmptyPlan
	case saved == nil && last.Deferred != nil && allFinished(r, last.Upstream):
		facts.Plan = DeferredPlan
	case saved == nil && previewed && upstream > 0:
		facts.Plan = PreviewPlan
	case saved == nil:
		return Skip, NoPlan(last)
	default:
		if err := CheckSaved(r, last, *saved); err != nil {
			return Skip, err
		}
		facts.Plan = SavedPlan
		facts.Outdated = upstream > 0 && (saved.Binding.Rollout != r.ID || saved.Binding.RolloutVersion < upstream)
	}
	return facts.NextStep(), nil
}

// CheckSaved refuses a saved plan that the rollout must not use.
func CheckSaved(r *api.Rollout, last api.StackResult, saved api.Warrant) error {
	if err := checkDirection(r, saved); err != nil {
		return err
	}
	if err := CheckReplacement(last, saved); err != nil {
		return err
	}
	switch {
	// The saved plan is left over from before this rollout, which has made no plan of the stack.
	case last.Status != "" && last.Run == "" && saved.Binding.Rollout != r.ID:
		return NoPlan(last)
	case saved.Run != last.Run && saved.Binding.Mode == "apply":
		return problem.New(api.Stale, "its replan was interrupted before it was compared with the reviewed plan").
			WithRefusal("replaced_plan").
			WithAction(problem.Plan.Action())
	}
	return nil
}

// CheckReplacement refuses a plan that was saved outside the rollout if it cannot replace the rollout's unapplied plan
// of the stack, because it is for another workspace or is partial.
func CheckReplacement(last api.StackResult, saved api.Warrant) error {
	switch {
	case last.Status == "" || !Unfinished(last) || saved.Run == last.Run:
		return nil
	case last.Workspace != "" && last.Workspace != saved.Binding.Workspace:
		return problem.New(api.Stale, "its saved plan is for the workspace %q, but the rollout is for %q", saved.Binding.Workspace, last.Workspace).
			WithRefusal("workspace").
			WithAction(problem.Plan.Action().Between("", ", with TF_WORKSPACE="+problem.ShellWord(last.Workspace)))
	case Invokes(saved):
		return problem.New(api.Stale, "its saved plan only invokes an action, so it cannot replace the rollout's plan").
			WithRefusal("replaced_plan").
			WithAction(problem.Plan.Action().Between("", ", without --invoke; or name the stack to apply this plan alone"))
	case IsPartial(saved):
		return problem.New(api.Stale, "its saved plan is targeted or refresh-only, so it cannot replace the rollout's plan").
			WithRefusal("replaced_plan").
			WithAction(problem.Plan.Action().Between("", ", without those options; or name the stack to apply this plan alone"))
	}
	return nil
}

// StandsApart reports whether a finished stack has since been given a partial plan or a destroy plan. An ordinary
// rollout applies such a plan only if the user names the stack.
func StandsApart(r *api.Rollout, last api.StackResult, saved api.Warrant) bool {
	plannedSince := !Unfinished(last) && saved.Run != last.Run
	special := IsPartial(saved) || Destroys(saved)
	return r.Kind != api.RolloutDestroy && plannedSince && special
}

func allFinished(r *api.Rollout, keys []string) bool {
	return !slices.ContainsFunc(r.Stacks, func(s api.StackResult) bool { return slices.Contains(keys, s.Stack) && Unfinished(s) })
}

// checkDependencies refuses a stack if a dependency has not succeeded, whether in this command or in an earlier
// command (docs/reference/rollouts.md#applying). [CheckOrder] covers the stacks that are only ordered before it.
func checkDependencies(g stack.Graph, r *api.Rollout, k stack.Key) error {
	order := NewOrder(g, r.Kind)
	order.HasChanges = func(stack.Key) bool { return false }
	first, waits := order.FindAwaited(k, func(other stack.Key) bool {
		status := Find(r, other).Status
		return status != "" && !status.Good()
	})
	if !waits {
		return nil
	}
	format := "it depends on %s, which is %s"
	if r.Kind == api.RolloutDestroy {
		format = "%s depends on it, which is %s"
	}
	return problem.New(api.Conflict, format, first, Find(r, first).Status).
		WithRefusal("order").
		WithHint("%s must succeed first", first)
}

// CheckOrder refuses an apply of some of a rollout's stacks if an unfinished stack must go before them only because of
// an "after" setting, and not because of a dependency.
func CheckOrder(g stack.Graph, r *api.Rollout, keys ...stack.Key) error {
	left := map[string]bool{}
	for _, s := range r.Stacks {
		if Unfinished(s) {
			left[s.Stack] = true
		}
	}
	keys = slices.DeleteFunc(slices.Clone(keys), func(k stack.Key) bool { return !left[k.String()] })

	earlier := g.Ordered().Dependencies(keys...)
	dependencies := g.Dependencies(keys...)
	if r.Kind == api.RolloutDestroy {
		earlier = g.OrderedForDestroy().Dependents(keys...)
		dependencies = g.Dependents(keys...)
	}
	for _, k := range earlier {
		if left[k.String()] && !slices.Contains(dependencies, k) {
			return explainOrder(g, k, keys)
		}
	}
	return nil
}

// explainOrder returns the refusal to apply keys before first.
func explainOrder(g stack.Graph, first stack.Key, keys []stack.Key) error {
	s, _ := g.Stack(first)
	isInOtherStage := func(k stack.Key) bool {
		other, _ := g.Stack(k)
		return s.Stage.IsPromoted() && other.Stage.IsPromoted() && other.Stage.Position != s.Stage.Position
	}
	if !slices.ContainsFunc(keys, isInOtherStage) {
		return problem.New(api.Refused, "an after setting puts %s first, and the rollout has not applied it", first).
			WithRefusal("order").
			WithHint("apply it first, or plan again with --skip %s", problem.ShellWord(first.String()))
	}
	var plan string
	for _, k := range keys {
		plan += " " + problem.ShellWord(k.String())
	}
	return problem.New(api.Refused, "the order of environments puts %s first, and the rollout has not applied it", first).
		WithRefusal("order").
		WithHint("apply the environment %s first; for a hotfix, plan only%s, and apply that", s.Environment, plan)
}

// Destroys reports whether a warrant is for a destroy plan.
func Destroys(w api.Warrant) bool { return slices.Contains(w.Binding.Flags, "-destroy") }

// Invokes reports whether a warrant is for a plan that was made with -invoke.
func Invokes(w api.Warrant) bool {
	return slices.ContainsFunc(w.Binding.Flags, func(flag string) bool { return strings.HasPrefix(flag, "-invoke=") })
}

// IsPartial reports whether a warrant's plan may leave some of a stack's changes out.
func IsPartial(w api.Warrant) bool {
	return slices.ContainsFunc(w.Binding.Flags, plan.LeavesChangesOut)
}

// checkDirection refuses a destroy plan in an ordinary rollout, and an ordinary plan in a destroy rollout. The two
// kinds of rollout apply stacks in opposite orders (docs/reference/rollouts.md#resuming).
func checkDirection(r *api.Rollout, w api.Warrant) error {
	switch destroy := r.Kind == api.RolloutDestroy; {
	case Destroys(w) && !destroy:
		return problem.New(api.Stale, "its saved plan is a destroy plan, but the rollout is not a destroy").
			WithRefusal("replaced_plan").
			WithAction(problem.Plan.Action())
	case !Destroys(w) && destroy:
		return problem.New(api.Stale, "its saved plan is not a destroy plan, but the rollout is a destroy").
			WithRefusal("replaced_plan").
			WithAction(problem.Plan.Action())
	}
	return nil
}

// upstreamVersion returns the version of the latest apply among a stack's dependencies, or 0 if none was applied. It is
// always 0 in a destroy, in which the dependencies go after the stack.
func upstreamVersion(g stack.Graph, r *api.Rollout, k stack.Key) (version int) {
	if r.Kind == api.RolloutDestroy {
		return 0
	}
	for _, dependency := range g.Dependencies(k) {
		version = max(version, Find(r, dependency).Version)
	}
	return version
}

// An earlierError is the recorded error that has left a stack without a plan.
type earlierError string

func (e earlierError) Error() string { return string(e) }

// NoPlan returns the reason why a recorded stack has no plan to apply.
func NoPlan(last api.StackResult) error {
	switch {
	case last.Status == api.StackApplying:
		return problem.New(api.Unavailable, "its apply started (%s), but the outcome is unknown; it may still be running", last.Run).
			WithAction(problem.Plan.Action())
	case last.Deferred != nil:
		return problem.New(api.Stale, "it was deferred until after the apply of %s, and has no plan", strings.Join(last.Upstream, " and ")).
			WithRefusal("upstream").
			WithHint("assize apply --all")
	case len(last.Upstream) > 0:
		return problem.New(api.Stale, "its plan is a preview, based on upstream stacks that have not been applied").
			WithRefusal("upstream").
			WithHint("assize apply --all")
	case last.Status != "" && !last.Status.Good():
		cause := cmp.Or(last.Cause, last.Error, "planning was interrupted")
		next := problem.Plan.Action()
		if last.Via != "" {
			cause = last.Via + " blocked it"
			next.After = "; to plan all blocked stacks at once, repeat the rollout's plan command"
		}
		err := problem.New(api.Conflict, "it has no plan: %w", earlierError(cause)).
			WithRefusal("no_plan").
			WithAction(next)
		if WasDenied(last) {
			err = AdviseAfterDenial(err)
		}
		return run.WithRepeatOptions(err, last.RepeatOptions)
	}
	return problem.New(api.NotFound, "it has no saved plan").
		WithRefusal("no_plan").
		WithAction(problem.Plan.Action())
}

// CorrectDenial is the start of the hint for a stack that a policy has denied. The command that plans the stack again
// follows it.
const CorrectDenial = "correct the configuration or the policy, then run "

// WasDenied reports whether a policy kept a recorded stack's plan from being saved.
func WasDenied(last api.StackResult) bool {
	// A policy denied the plan earlier, and a refused apply has since overwritten the exit code of that denial.
	deniedEarlier := last.Cause != "" && last.Denied > 0
	denied := last.Exit == exitPolicy || deniedEarlier
	return denied && last.Warrant == "" && last.Via == ""
}

// AdviseAfterDenial adds a refusal code and the next step to err, which says that a stack has no plan because a policy
// denied it.
func AdviseAfterDenial(err *problem.Error) *problem.Error {
	return err.WithRefusal("policy").WithAction(problem.Plan.Action().Between(CorrectDenial, ""))
}
