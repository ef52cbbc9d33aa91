package checkout

import (
	"errors"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file carries out [Rollout.Continuation].

// isRevised reports whether a stack's saved plan will not be applied as it is.
func (r *Rollout) isRevised(k stack.Key) bool {
	c, key := r.Continuation, k.String()
	return c.Held[key] != nil || slices.Contains(c.Applied, key) || slices.Contains(c.Replan, key)
}

// reviseStep replaces the step of a stack whose state another job may have changed. hasPlan is false for a preview.
func reviseStep(step rollout.Step, last api.StackResult, hasPlan bool) rollout.Step {
	hasEmptyPlan := step == rollout.Skip && last.Status == api.StackUnchanged && last.Run != ""
	switch {
	case step == rollout.ApplySaved, hasEmptyPlan && hasPlan:
		return rollout.ReplanSaved
	case hasEmptyPlan:
		return rollout.ReplanPreview
	}
	return step
}

// acceptLaterState returns nil in place of a refusal whose only cause is that the state has advanced since the plan,
// if the job is going to plan again. A state that was deleted, replaced or rolled back is still refused.
func (j *Job) acceptLaterState(planned, now api.Binding, err error) error {
	refused, isRefusal := errors.AsType[*run.RefusedError](err)
	if !j.expectsLaterState || !isRefusal || slices.ContainsFunc(refused.Refusals, func(n problem.Notice) bool { return n.What != "state" }) {
		return err
	}
	hasAdvanced := planned.State.Lineage == now.State.Lineage && planned.State.Serial < now.State.Serial
	if planned.State.Lineage != "" && !hasAdvanced {
		return err
	}
	j.laterState = &now
	return nil
}

// withLaterState returns the inputs of a reviewed plan with the state that [Job.acceptLaterState] has accepted, if any.
func (j *Job) withLaterState(b api.Binding) api.Binding {
	if j.laterState != nil {
		b.State = j.laterState.State
		b.StateDigest = j.laterState.StateDigest
	}
	return b
}
