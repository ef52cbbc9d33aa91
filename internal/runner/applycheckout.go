package runner

import (
	"context"
	"errors"
	"fmt"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/runner/cloudrun"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/masking"
	"github.com/assize-iac/assize/internal/state/statediff"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu"
)

// Prepare initialises the directory for an apply, with exactly the locked modules and providers.
func (s *Stack) Prepare(ctx context.Context) error { return s.prepareFor(ctx, api.Binding{}) }

// prepareFor initialises the directory for an apply, like [Stack.Prepare]. It also accepts new
// backend credentials, as long as the backend still has the state address that planned records.
func (s *Stack) prepareFor(ctx context.Context, planned api.Binding) error {
	if err := s.refuseErrored(); err != nil {
		return err
	}
	return s.Init.RunLocked(ctx, planned)
}

// Apply consumes a checkout's saved plan and applies it, if the gate's decision d allows
// that plan. It returns the lineage and serial of the resulting state, or nil if they are
// unknown. The error of a failed apply says whether the state has changed.
func (s *Stack) Apply(ctx context.Context, v *Saved, d gate.Decision) (*api.State, error) {
	session, err := s.openApplySession(ctx, v, d)
	if err != nil {
		return nil, err
	}
	lock := s.chooseApplyLock(ctx, session, v)
	was := d.Warrant().Binding.State
	session, release := s.holdNewSecrets(session, v)
	session, flush := s.Secrets.MaskAppliedOutputs(s.Wrapper.CaptureOutput(session))
	if err := s.Session().UseCurrentLogin(v.File); err != nil {
		return nil, disk.WriteError(v.File, err)
	}
	s.usesOwnLogin = !s.Work.EncryptsPlans()
	backup := v.BackUp()
	if err := v.Claim(); err != nil {
		return nil, err
	}

	s.Work.ReportStep("applying")
	v.started = true
	s.log.discardIfEncrypted()
	session = session.WithRelay(s.log.relaySettings())
	if s.Rescue != nil {
		session = session.WithRescue(func(state []byte) { s.rescued, s.restore = state, s.Rescue(state) })
	}
	session, note := s.Spec.AnnotateDiagnostics(session)
	if v.IsCloudRun() {
		session = cloudrun.WatchWaits(session, s.ReportWait)
	}
	stopWatching := s.watchErroredState()
	err = note(cloudrun.Apply(ctx, session, v.File, d.Warrant().Summary, lock...))
	v.noteExit(err)
	stopWatching()
	flush()
	defer s.Wrapper.Finish(ctx, err) // a unit's after hooks run last, because a hook may end the access to the state
	defer release(ctx, err)

	if err != nil {
		s.rememberWaitingRun(cloudrun.ReadBookmark(v.File))
	}
	if err != nil && ctx.Err() != nil {
		if id := cloudrun.ID(v.File); id != "" {
			v.detached = true
			return nil, cloudrun.ExplainInterrupt(id)
		}
	}
	if err == nil && s.SkipFinalState && !v.MayCreateSecrets() {
		return nil, nil
	}
	after, stateErr := s.stateAfterApply(ctx, v)
	stoppedByLock := err != nil && ctx.Err() == nil && s.LockWasHeld()
	if stoppedByLock && !v.IsCloudRun() && backup.Restore() {
		return after, problem.New(api.Unavailable, "%w; nothing was applied", err).
			WithHint("the plan is still saved; apply it again when the lock is released")
	}
	if id := cloudrun.ID(v.File); err != nil && id != "" {
		return after, problem.New(api.Unavailable, "%w; if only the connection failed, the remote run %s is still applying", err, id).
			WithHint("see its result with assize run show %s before you plan again", id)
	}
	if err != nil {
		return after, s.stateWriteError(s.Variables.AddOptionsHint(applyEndedError(err, was, after), v.binding))
	}
	if stateErr != nil {
		return nil, nil // the apply succeeded even if the new serial is unknown
	}
	return after, nil
}

// holdNewSecrets returns a session that holds back the lines which may quote a secret that the apply creates. release
// prints them once the new state has been read. A server masks the log of its own run.
func (s *Stack) holdNewSecrets(session tofu.Session, v *Saved) (_ tofu.Session, release func(ctx context.Context, applyErr error)) {
	if !v.MayCreateSecrets() || v.IsCloudRun() || s.Console.Recorder == nil {
		return session, func(context.Context, error) {}
	}
	console, printHeld := masking.HoldApply(tofu.Console{Out: session.Out(), Err: session.Err()}, true)
	return session.WithOut(console.Out).WithErr(console.Err), func(ctx context.Context, applyErr error) {
		s.noteCreatedSecrets(ctx, v, v.plan, applyErr)
		printHeld(s.Secrets.MaskOutput)
	}
}

// stateAfterApply reads the state, even after an interrupt, and keeps its contents in v for [Stack.RecordApply].
func (s *Stack) stateAfterApply(ctx context.Context, v *Saved) (*api.State, error) {
	state, raw, err := s.Work.ReadState(ctx, s.Session())
	v.stateRead = true
	if err == nil && s.Console.Recorder != nil {
		v.state, _ = statediff.Read(raw) // nil if the state's format is unknown
	}
	return state, err
}

// applyEndedError describes a failed apply. It never claims that nothing changed, because the tool may have
// made changes before saving the state.
func applyEndedError(err error, was api.State, after *api.State) *problem.Error {
	known := "the state cannot be read, so the outcome is unknown"
	switch {
	case after == nil:
	case *after == was && errors.Is(err, tofu.ErrKilled):
		known = "the state has not changed, but the tool may have changed something that the state does not show"
	case *after == was:
		known = "the state has not changed" + formatSerial(was)
	case was.Lineage == "":
		known = fmt.Sprintf("there is a state now, with serial %d: part of the plan may have been applied", after.Serial)
	case after.Lineage == "":
		known = "the state is gone"
	default:
		known = fmt.Sprintf("the state has changed from serial %d to %d: part of the plan may have been applied", was.Serial, after.Serial)
	}
	next := problem.Plan.Action().Between("", " shows the remaining changes; the saved plan cannot be applied again")
	if errors.Is(err, tofu.ErrLockLeft) {
		next.After += "; " + problem.Hint(err)
	}
	return problem.New(api.Unavailable, "%w; %s", err, known).WithAction(next)
}

// formatSerial formats the serial, omitting it if there is no state so that 0 is not misread.
func formatSerial(s api.State) string {
	if s.Lineage == "" {
		return ": there is still none"
	}
	return fmt.Sprintf(" (serial %d)", s.Serial)
}
