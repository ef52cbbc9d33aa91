package runner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/rootmodule"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/state/statediff"
	"github.com/assize-iac/assize/internal/tofu"
)

// stateReadTimeout limits reading the state after an interrupted apply. The user wants to exit, but also
// needs to know the result.
const stateReadTimeout = 30 * time.Second

// Prepare initialises the directory for an apply, with exactly the locked modules and providers.
func (s *Stack) Prepare(ctx context.Context) error {
	if err := s.refuseErrored(); err != nil {
		return err
	}
	return s.initialiseDirectory(ctx, true)
}

// Read shows the saved plan with the flags its warrant names.
func (s *Stack) Read(ctx context.Context, v *Saved, b api.Binding) (*plan.Plan, error) {
	flags, err := FlagsOf(b)
	if err != nil {
		return nil, err
	}
	s.reportStep("reading the plan")
	raw := s.loadRendered(v, b)
	decode := s.decodeMarkedPlan
	if raw == nil {
		decode = s.decodePlan
		if raw, err = s.Session.Show(ctx, v.copy); err != nil {
			return nil, s.explainEncrypted(err)
		}
	}
	if b.Unit != nil {
		s.SetFormerInputs(b.Unit.FormerInputs)
	}
	p, err := decode(raw, flags)
	if err != nil {
		return nil, err
	}
	v.binding = b
	v.flags = flags
	v.freezeVariables(p, s.Module())
	return p, nil
}

// Text returns the tool's own text of a saved plan.
func (s *Stack) Text(ctx context.Context, v *Saved, color bool) ([]byte, error) {
	text, err := s.Session.ShowText(ctx, v.copy, color)
	if err != nil {
		return nil, s.explainEncrypted(err)
	}
	if s.unit != nil && s.unit.redactPlan != nil {
		text = []byte(s.unit.redactPlan(string(text)))
	}
	return text, nil
}

// freezeVariables records the variables whose values the plan stores. Its JSON also lists the
// defaults of ephemeral ones, which it does not store.
func (v *Saved) freezeVariables(p *plan.Plan, m *rootmodule.Module) {
	for name := range p.Variables {
		if !m.Variables[name].Ephemeral {
			v.frozen = append(v.frozen, rootmodule.EnvPrefix+name)
		}
	}
}

// Apply consumes the saved plan and applies it, if d allows that plan. The returned
// state is nil if it is unknown. The error of a failed apply describes the state.
func (s *Stack) Apply(ctx context.Context, v *Saved, d gate.Decision) (*api.State, error) {
	if err := run.Authorize(d, v.Digest); err != nil {
		return nil, err
	}
	was := d.Warrant().Binding.State
	if ctx.Err() != nil {
		return nil, &problem.Error{Code: api.Unavailable, Message: "interrupted; nothing was applied", Cause: tofu.ErrInterrupted}
	}
	env, err := s.applyEnviron(ctx, v)
	if err := cmp.Or(err, s.CheckApplyOptions(v.flags)); err != nil { // before the warrant is used up for nothing
		return nil, err
	}
	session := s.Session
	session.Spool = v.private.Path
	session.Tool.Env = env
	if v.remote == nil { // see [Stack.CaptureApply]
		s.captureOutput(&session)
	}
	flush := s.maskAppliedOutputs(&session)
	if v.remote != nil {
		defer flush()
		v.started = true
		return nil, session.Apply(ctx, v.copy, v.remote.Arguments...)
	}
	if err := s.Session.UseCurrentLogin(v.copy); err != nil {
		return nil, disk.WriteError(v.copy, err)
	}
	s.usesOwnLogin = !s.EncryptsPlans()
	backup := newPlanBackup(v.private, v.plan, v.beside, v.warrant) // closed with v
	if err := v.Claim(); err != nil {
		return nil, err
	}
	s.reportStep("applying")
	v.started = true
	session.Relay = s.log.relaySettings()
	note := s.annotateDiagnostics(&session)
	stopWatching := s.watchErroredState()
	err = note(applySaved(ctx, session, v, d.Warrant().Summary))
	stopWatching()
	flush()
	defer s.FinishUnit(ctx, err) // last, because a hook may close the way to the state
	if err != nil && ctx.Err() != nil {
		if id := cloudRunID(v.copy); id != "" {
			v.detached = true
			return nil, cloudRunContinues(id)
		}
	}
	if err == nil && s.SkipFinalState {
		return nil, nil
	}
	after, stateErr := s.stateAfterApply(ctx, v)
	stoppedByLock := err != nil && ctx.Err() == nil && s.LockWasHeld()
	if stoppedByLock && !v.IsCloudRun() && backup.Restore() {
		return after, problem.New(api.Unavailable, "%w; nothing was applied", err).
			WithHint("the plan is still saved; apply it again when the lock is released")
	}
	if id := cloudRunID(v.copy); err != nil && id != "" {
		return after, problem.New(api.Unavailable, "%w; if only the connection failed, the remote run %s is still applying", err, id).
			WithHint("see its result with assize run show %s before you plan again", id)
	}
	if err != nil {
		return after, s.stateWriteError(s.addOptionsHint(applyEndedError(err, was, after), v.binding))
	}
	if stateErr != nil {
		return nil, nil // the apply succeeded even if the new serial is unknown
	}
	return after, nil
}

// stateAfterApply is [Stack.stateAfter], and keeps the contents for [Stack.RecordApply].
func (s *Stack) stateAfterApply(ctx context.Context, v *Saved) (*api.State, error) {
	state, raw, err := s.stateAfter(ctx)
	v.stateRead = true
	if err == nil && s.Session.Recorder != nil {
		v.state, _ = statediff.Read(raw) // nil if its format is unknown
	}
	return state, err
}

// stateAfter reads the state even when the command before was interrupted.
func (s *Stack) stateAfter(ctx context.Context) (*api.State, []byte, error) {
	s.reportStep("reading the state")
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), stateReadTimeout)
	defer cancel()
	session := s.Session
	session.Force = nil // a user who insisted has already had that
	snapshot, raw, err := session.Pull(ctx)
	if err != nil {
		return nil, nil, err
	}
	return &snapshot.State, raw, nil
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
