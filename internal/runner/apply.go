package runner

import (
	"cmp"
	"context"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner/hashing"
	"github.com/assize-iac/assize/internal/runner/hooks"
	"github.com/assize-iac/assize/internal/runner/planflags"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// An ApplySite is the place where a plan is applied: a checkout (package checkout), or a remote run (package worker/job).
type ApplySite interface {
	// Prepare is called after the last hook, just before the tool applies. If Prepare fails, nothing is applied.
	Prepare(ctx context.Context) error
	// Execute runs the tool with [Stack.Apply] or [Stack.ApplyRemote], and records the result.
	// A unit's after hooks have run when it returns.
	Execute(ctx context.Context) error
}

// An ApplyRequest is a verified plan, with the gate's decision on it.
type ApplyRequest struct {
	RunID    string
	Saved    *Saved
	PlanJSON []byte
	Decision gate.Decision
}

// ApplyAt is the sequence of every apply, in a checkout, in CI and on a server
// (docs/concepts/warrant.md#apply-steps).
func (s *Stack) ApplyAt(ctx context.Context, site ApplySite, r ApplyRequest) error {
	v := r.Saved
	if err := run.Authorize(r.Decision, v.Digest); err != nil {
		return err
	}
	s.Binder.FirstApply.Begin()

	// The repository's hook runs before a unit's before hooks.
	if err := s.Hooks.Run(ctx, "pre-apply", hooks.Input{RunID: r.Decision.Warrant().Run, PlanJSON: r.PlanJSON, PlanFile: v.File}); err != nil {
		return err
	}
	if err := s.Wrapper.Continue(); err != nil {
		return err
	}

	// The hooks, or another stack's apply, may have changed a file or a state that the plan relies on.
	if err := s.Wrapper.CheckApply(v.flags, v.File); err != nil {
		return err
	}
	if err := s.Moves.Verify(ctx, v.File); err != nil {
		return err
	}
	if err := s.verifyAfterHooks(v, r.Decision); err != nil {
		return err
	}

	if err := site.Prepare(ctx); err != nil {
		return err
	}
	if err := site.Execute(ctx); err != nil {
		return err
	}

	// The plan is applied, so no later error may look like a failure of the apply.
	if v.remote != nil { // a cancellation that arrives after the apply must not mark the run as cancelled
		ctx = context.WithoutCancel(ctx)
	}
	if err := s.Moves.ReleaseRenamed(ctx); err != nil {
		return err
	}
	unitErr := s.Wrapper.LateHookError(diagnostic.AppliedBut, "fix the hook, then plan and apply again: a unit's hooks also run without changes")
	hookErr := s.Hooks.RunPostApply(ctx, hooks.Input{RunID: r.RunID, PlanJSON: r.PlanJSON, PlanFile: v.File})
	if err := cmp.Or(unitErr, hookErr); err != nil {
		return &run.AfterApplyError{Err: err}
	}
	return nil
}

// verifyAfterHooks refuses a plan whose inputs have changed since the gate's decision.
func (s *Stack) verifyAfterHooks(v *Saved, d gate.Decision) error {
	if v.remote != nil { // the server has pinned a remote run's inputs, but a hook could have edited the plan file
		digest, err := hashing.File(v.File)
		if err != nil {
			return err
		}
		return run.Authorize(d, digest)
	}

	planned := d.Warrant().Binding
	if s.Hooks.Has("pre-apply") {
		if err := s.Variables.RequireEphemeral(planned, false); err != nil {
			return err
		}
	}
	if err := s.Binder.VerifyTargets(planned); err != nil {
		return err
	}
	// The state is not read again, because the tool itself compares the state's serial with the plan's.
	err := s.Recheck(planned, planned)
	return s.explainRefusal(err, planned, planned, s.hasApplyHooks())
}

// openApplySession returns the session for the tool's apply command, if the gate's decision d allows the
// plan. It runs before the saved plan is consumed, so the plan can still be applied after an error.
func (s *Stack) openApplySession(ctx context.Context, v *Saved, d gate.Decision) (tofu.Session, error) {
	if err := run.Authorize(d, v.Digest); err != nil {
		return tofu.Session{}, err
	}
	if ctx.Err() != nil {
		return tofu.Session{}, &problem.Error{Code: api.Unavailable, Message: "interrupted; nothing was applied", Cause: tofu.ErrInterrupted}
	}
	env, err := s.Variables.ApplyEnviron(ctx, v.binding, v.frozen)
	if err := cmp.Or(err, planflags.CheckApplyOptions(s.Work, v.flags)); err != nil {
		return tofu.Session{}, err
	}
	return s.Session().WithSpool(v.Scratch.Path).WithEnviron(env), nil
}
