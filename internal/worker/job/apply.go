package job

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os/exec"
	"syscall"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/runner/masking"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/tofu/stateguard"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// An applyPhase restores the directory in which a plan was made, asks the server for permission to apply (the grant), and
// applies the plan. It is the [runner.ApplySite] of a remote run.
type applyPhase struct {
	*stackWorkspace

	// The plan phase has stored the next three values in the dependency bundle, the archive with the results of init.
	unit          unitRecord  // zero unless the stack is a Terragrunt unit
	plannedState  string      // the digest of the state, if the stack has its own backend
	plannedInputs api.Binding // the digests of the upstream outputs that the plan read

	request runner.ApplyRequest // set once the apply is granted
}

// restoreWorkspace recreates the directory in which the plan was made.
func (ph *applyPhase) restoreWorkspace(ctx context.Context) error {
	if err := ph.installConfiguration(ctx); err != nil {
		return err
	}
	if err := ph.resumeUnit(ctx); err != nil {
		return err
	}
	providers, err := ph.restorePlan(nil, map[string]any{stateFile: &ph.plannedState, inputsFile: &ph.plannedInputs})
	if err != nil {
		return err
	}
	if err := ph.installProviders(providers); err != nil {
		return err
	}
	if err := ph.addStateEdits(); err != nil {
		return err
	}
	if err := ph.stack.Binder.RestoreBoundFiles(ph.unit.Binding, func() error { return ph.inPlannedDir(ph.restoreGenerated) }); err != nil {
		return err
	}
	return ph.verifyUnit()
}

// prepareApply restores the workspace and verifies the plan against it. document is the plan's JSON.
func (ph *applyPhase) prepareApply(ctx context.Context, document []byte) (*runner.Saved, error) {
	if err := ph.prepareWorkspace(func() error { return ph.restoreWorkspace(ctx) }); err != nil {
		return nil, err
	}
	if err := ph.configureHost(); err != nil {
		return nil, err
	}
	if err := ph.verifyInputs(ctx); err != nil {
		return nil, err
	}
	if err := ph.configureApply(document); err != nil {
		return nil, err
	}
	if err := ph.verifyState(ctx); err != nil {
		return nil, err
	}

	remote := runner.RemotePlan{File: ph.planFile(), Document: document, Flags: ph.Request.Flags(), Arguments: ph.lockArguments()}
	if ph.Repository != nil {
		remote.Mode = ph.Repository.Mode
	}
	saved, err := ph.stack.TakeRemote(ctx, remote)
	if err == nil && ctx.Err() != nil {
		saved.Close()
		return nil, ctx.Err()
	}
	return saved, err
}

func (ph *applyPhase) execute(ctx context.Context) error {
	document, err := ph.downloadFile(run.FilePlanJSON)
	if err != nil {
		return err
	}
	saved, err := ph.prepareApply(ctx, document)
	if err != nil {
		return err
	}
	defer saved.Close()

	var grant attempt.Grant
	if err := ph.server.callAPI(attempt.GrantRoute, struct{}{}, &grant); err != nil {
		return err
	}
	ph.granted, ph.result.Untouched = true, true

	// Install the apply's cloud credentials. If there are apply-only variables, the workspace is prepared again with
	// them, which includes that step.
	if ph.GrantHasVariables {
		if saved, err = ph.prepareWithVariables(ctx, grant.Variables, document); err != nil {
			return err
		}
		defer saved.Close()
	} else if err := ph.installApplyCredentials(ctx); err != nil {
		return err
	}
	return ph.applyGranted(ctx, saved, grant, document)
}

// applyGranted runs the apply and its hooks.
func (ph *applyPhase) applyGranted(ctx context.Context, saved *runner.Saved, grant attempt.Grant, document []byte) error {
	defer func() { ph.result.Untouched = saved.Untouched() }()
	ph.explainEphemeralVariables()

	// Give the apply gate the digests of the plan, tool, configuration and dependencies, which prepareApply has
	// verified.
	now := &grant.Facts.Now
	now.Plan, now.Tool, now.Configuration, now.LockFile = saved.Digest, ph.Tool, ph.Files[run.FileConfiguration], ph.Files[run.FileDependencies]
	ph.request = runner.ApplyRequest{RunID: ph.Run, Saved: saved, PlanJSON: document, Decision: gate.Decide(grant.Facts)}
	return ph.stack.ApplyAt(ctx, ph, ph.request)
}

func (ph *applyPhase) Prepare(context.Context) error {
	if err := ph.verifyUnit(); err != nil {
		return err
	}
	// Configure the apply again, because a pre-apply hook or a Terragrunt hook may have written a variable file.
	if ph.stack.Hooks.Has("pre-apply") || ph.stack.IsUnit() {
		return ph.configureApply(ph.request.PlanJSON)
	}
	return nil
}

func (ph *applyPhase) Execute(ctx context.Context) error {
	r := ph.request
	console, release := masking.HoldApply(tofu.Console{Out: ph.log}, r.Saved.MayCreateSecrets())
	err := ph.runApply(ctx, r.Saved, r.Decision, console.Out)
	ph.recordApply(ctx, r.Saved, r.PlanJSON, err)
	release(ph.stack.Secrets.MaskLog)
	ph.stack.Wrapper.Finish(ctx, err)
	return err
}

func (ph *applyPhase) runApply(ctx context.Context, saved *runner.Saved, decision gate.Decision, log io.Writer) error {
	guard := &stateguard.Guard{To: ph.stack.CaptureApply(log), Max: attempt.FileMax}
	reencrypt, err := ph.prepareReencryption(ctx)
	if err != nil {
		return err
	}
	stopSnapshots := ph.uploadSnapshots()
	err = ph.stack.ApplyRemote(ctx, saved, decision, guard)
	stopSnapshots()
	guard.Finish()
	var errEncrypt error
	if err == nil {
		errEncrypt = reencrypt()
	}
	rescueErr := ph.rescueState(guard)
	storeErr := ph.storeLocalState()
	if err := cmp.Or(rescueErr, storeErr); err != nil {
		return uncertainError{err}
	}
	return cmp.Or(checkExit(err, guard), errEncrypt)
}

// rescueState uploads a state that the tool could not save to its backend. It returns nil only if neither errored.tfstate
// nor the tool's output suggests that such a state exists.
func (ph *applyPhase) rescueState(guard *stateguard.Guard) error {
	state, err := readFile(ph.module, erroredFile)
	switch {
	case guard.State != nil:
		// Use the state that was captured from the tool's output. The tool prints the state if it can write neither to
		// its backend nor to errored.tfstate.
		state, err = guard.State, nil
	case errors.Is(err, fs.ErrNotExist) && guard.Ambiguous:
		return errors.New("the tool's output contained an incomplete or repeated state, which was withheld")
	case errors.Is(err, fs.ErrNotExist):
		return nil
	}
	if err == nil {
		err = ph.uploadFile(run.FileEmergency, state)
	}
	if err != nil {
		return fmt.Errorf("the tool may not have saved its state: %w", err)
	}
	return errors.New("the tool could not save its state")
}

// checkExit marks an apply's error as uncertain unless the tool never started or
// stopped in an orderly way.
func checkExit(err error, guard *stateguard.Guard) error {
	exit, started := errors.AsType[*exec.ExitError](err)
	switch {
	case err == nil, !started && !guard.Printed:
		return err
	case guard.Alarm != "":
		return uncertainError{fmt.Errorf("%w (%s)", err, guard.Alarm)}
	case started && exit.ExitCode() == 1:
		return err
	case started && !guard.Printed && exit.Sys().(syscall.WaitStatus).Signal() == syscall.SIGINT:
		return err // The failure is certain: SIGINT ended the tool before it had installed its signal handler.
	}
	return uncertainError{err}
}
