package job

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os/exec"
	"syscall"

	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/remote/attempt"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner"
)

// restoreWorkspace recreates the directory in which the plan was made.
func (j *job) restoreWorkspace(ctx context.Context) error {
	if err := j.installConfiguration(); err != nil {
		return err
	}
	if err := j.resumeUnit(ctx); err != nil {
		return err
	}
	providers, err := j.restorePlan(nil)
	if err != nil {
		return err
	}
	if err := j.installProviders(providers); err != nil {
		return err
	}
	if err := j.addStateEdits(); err != nil {
		return err
	}
	if err := j.stack.Binder.RestoreBoundFiles(j.unit.Binding, func() error { return j.inPlannedDir(j.restoreGenerated) }); err != nil {
		return err
	}
	return j.verifyUnit()
}

// prepareApply restores the workspace and verifies the plan against it. document is the plan's JSON.
func (j *job) prepareApply(ctx context.Context, document []byte) (*runner.Saved, error) {
	if err := j.prepareWorkspace(func() error { return j.restoreWorkspace(ctx) }); err != nil {
		return nil, err
	}
	if err := j.configureHost(); err != nil {
		return nil, err
	}
	if err := j.verifyInputs(ctx); err != nil {
		return nil, err
	}
	if err := j.configureApply(document); err != nil {
		return nil, err
	}
	if err := j.verifyState(ctx); err != nil {
		return nil, err
	}

	remote := runner.RemotePlan{File: j.planFile(), Document: document, Flags: j.Request.Flags(), Arguments: j.lockArguments()}
	if j.Repository != nil {
		remote.Mode = j.Repository.Mode
	}
	saved, err := j.stack.TakeRemote(ctx, remote)
	if err == nil && ctx.Err() != nil {
		saved.Close()
		return nil, ctx.Err()
	}
	return saved, err
}

func (j *job) applyPhase(ctx context.Context) error {
	document, err := j.downloadFile(run.FilePlanJSON)
	if err != nil {
		return err
	}
	saved, err := j.prepareApply(ctx, document)
	if err != nil {
		return err
	}
	defer saved.Close()

	var grant attempt.Grant
	if err := j.server.callAPI(attempt.GrantRoute, struct{}{}, &grant); err != nil {
		return err
	}
	j.granted, j.result.Untouched = true, true

	if j.GrantHasVariables { // the new workspace gets the apply's credentials too
		if saved, err = j.prepareWithVariables(ctx, grant.Variables, document); err != nil {
			return err
		}
		defer saved.Close()
	} else if err := j.installApplyCredentials(ctx); err != nil {
		return err
	}
	return j.applyGranted(ctx, saved, grant, document)
}

// applyGranted runs the apply and its hooks.
func (j *job) applyGranted(ctx context.Context, saved *runner.Saved, grant attempt.Grant, document []byte) error {
	defer func() { j.result.Untouched = saved.Untouched() }()
	j.explainEphemeralVariables()

	now := &grant.Facts.Now // all of these were verified above
	now.Plan, now.Tool, now.Configuration, now.LockFile = saved.Digest, j.Tool, j.Files[run.FileConfiguration], j.Files[run.FileDependencies]
	request := runner.ApplyRequest{RunID: j.Run, Saved: saved, PlanJSON: document, Decision: gate.Decide(grant.Facts)}
	return j.stack.ApplyAt(ctx, applySite{job: j, request: request}, request)
}

// An applySite is the [runner.ApplySite] of a remote run.
type applySite struct {
	job     *job
	request runner.ApplyRequest
}

func (a applySite) Prepare(context.Context) error {
	j := a.job
	if err := j.verifyUnit(); err != nil {
		return err
	}
	if j.stack.Hooks.Has("pre-apply") || j.stack.IsUnit() { // a hook may have written a variable file
		return j.configureApply(a.request.PlanJSON)
	}
	return nil
}

func (a applySite) Execute(ctx context.Context) error {
	r := a.request
	err := a.job.runApply(ctx, r.Saved, r.Decision)
	a.job.recordApply(ctx, r.Saved, r.PlanJSON, err)
	a.job.stack.Wrapper.Finish(ctx, err)
	return err
}

func (j *job) runApply(ctx context.Context, saved *runner.Saved, decision gate.Decision) error {
	guard := &stateGuard{to: j.stack.CaptureApply(j.log)}
	reencrypt, err := j.prepareReencryption(ctx)
	if err != nil {
		return err
	}
	err = j.stack.ApplyRemote(ctx, saved, decision, guard)
	guard.finishOutput()
	var errEncrypt error
	if err == nil {
		errEncrypt = reencrypt()
	}
	rescueErr := j.rescueState(guard)
	storeErr := j.storeLocalState()
	if err := cmp.Or(rescueErr, storeErr); err != nil {
		return uncertainError{err}
	}
	return cmp.Or(checkExit(err, guard), errEncrypt)
}

// rescueState uploads a state that the tool could not save. It returns nil only if
// there is no sign of one.
func (j *job) rescueState(guard *stateGuard) error {
	state, err := readFile(j.module, erroredFile)
	switch {
	case guard.state != nil: // the tool prints it after failing to write the file
		state, err = guard.state, nil
	case errors.Is(err, fs.ErrNotExist) && guard.ambiguous:
		return errors.New("the tool's output contained an incomplete or repeated state, which was withheld")
	case errors.Is(err, fs.ErrNotExist):
		return nil
	}
	if err == nil {
		err = j.uploadFile(run.FileEmergency, state)
	}
	if err != nil {
		return fmt.Errorf("the tool may not have saved its state: %w", err)
	}
	return errors.New("the tool could not save its state")
}

// checkExit marks an apply's error as uncertain unless the tool never started or
// stopped in an orderly way.
func checkExit(err error, guard *stateGuard) error {
	exit, started := errors.AsType[*exec.ExitError](err)
	switch {
	case err == nil, !started && !guard.printed:
		return err
	case guard.alarm != "":
		return uncertainError{fmt.Errorf("%w (%s)", err, guard.alarm)}
	case started && exit.ExitCode() == 1:
		return err
	case started && !guard.printed && exit.Sys().(syscall.WaitStatus).Signal() == syscall.SIGINT:
		return err // interrupted before it had installed its signal handler
	}
	return uncertainError{err}
}
