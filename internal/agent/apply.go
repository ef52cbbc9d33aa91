package agent

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os/exec"
	"path/filepath"
	"syscall"

	"github.com/assize-iac/assize/internal/attempt"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner"
)

func (j *job) apply(ctx context.Context) error {
	err := j.prepare(func() error {
		if err := j.installConfiguration(); err != nil {
			return err
		}
		if _, err := j.restorePlan(nil); err != nil {
			return err
		}
		return j.restoreGenerated()
	})
	if err != nil {
		return err
	}
	document, err := j.download(run.FilePlanJSON)
	if err != nil {
		return err
	}
	stack := &runner.Stack{Session: j.session}
	saved, err := stack.TakeRemote(ctx, filepath.Join(j.session.Dir, planFile), document, j.Request.Flags())
	if err != nil {
		return err
	}
	defer saved.Close()
	if ctx.Err() != nil {
		return ctx.Err()
	}
	var grant attempt.Grant
	if err := j.server.call(attempt.GrantRoute, struct{}{}, &grant); err != nil {
		return err
	}
	j.granted = true
	now := &grant.Facts.Now // all of these were verified above
	now.Plan, now.Tool, now.Configuration, now.LockFile = saved.Digest, j.Tool, j.Files[run.FileConfiguration], j.Files[run.FileDependencies]

	guard := &stateGuard{to: j.log}
	stack.Session.Out, stack.Session.Err = guard, guard
	_, err = stack.Apply(ctx, saved, gate.Decide(grant.Facts))
	guard.finish()
	if err := j.rescueState(guard); err != nil {
		return uncertainError{err}
	}
	return checkExit(err, guard)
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
		err = j.upload(run.FileEmergency, state)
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
