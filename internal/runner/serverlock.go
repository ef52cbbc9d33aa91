package runner

import (
	"cmp"
	"context"

	"github.com/assize-iac/assize/internal/runner/cloudrun"
	"github.com/assize-iac/assize/internal/state"
	"github.com/assize-iac/assize/internal/tofu"
)

// This file decides whether a checkout's plan and apply lock a state on an Assize server (docs/reference/state.md#locks).

// hidesCommand reports whether a backend's request for a lock is the same for a plan and for an apply.
func hidesCommand(backend string) bool { return backend == "cloud" || backend == "remote" }

// readLockStatus asks the Assize server that stores the stack's state for the status of its lock. It returns "" if no
// Assize server stores the state.
func (s *Stack) readLockStatus(ctx context.Context, workspace string) (state.LockStatus, error) {
	target, err := s.Work.ServerStack(workspace)
	if err != nil || s.FindToken == nil { // the backend names no server
		return "", nil
	}
	kind, config, err := s.Work.Backend()
	if err != nil {
		return "", err
	}

	if kind == "http" {
		password, _ := config["password"].(string)
		return cloudrun.ReadLockStatus(ctx, target, cmp.Or(password, s.Work.Tool().Getenv("TF_HTTP_PASSWORD")))
	}
	token, _ := config["token"].(string)
	return cloudrun.ReadLockStatus(ctx, target, cmp.Or(token, s.FindToken(target.Host)))
}

// choosePlanLock returns the option with which a plan works during a pause of applies, if the plan needs it.
// The plan is safe without the lock, because its apply checks that the state is unchanged.
func (s *Stack) choosePlanLock(ctx context.Context, workspace string) []string {
	kind, _, _ := s.Work.Backend() // the plan reports an unreadable backend
	if !hidesCommand(kind) || !takesLock(s.Session(), "plan") {
		return nil
	}
	if status, _ := s.readLockStatus(ctx, workspace); status != state.LockPaused { // after an error, the plan tries to lock
		return nil
	}
	s.Session().Print([]byte("assize: note: the server has paused this stack's applies; you can apply the plan after the pause\n"))
	return []string{"-lock=false"}
}

// chooseApplyLock returns the option that overrides -lock=false if the server would refuse to store the apply's state.
// With the lock, the apply either succeeds or stops before it changes anything.
func (s *Stack) chooseApplyLock(ctx context.Context, session tofu.Session, v *Saved) []string {
	if v.IsCloudRun() || takesLock(session, "apply") {
		return nil
	}
	kind, _, _ := s.Work.Backend() // the apply reports an unreadable backend
	status, err := s.readLockStatus(ctx, v.binding.Workspace)
	if !mustLock(kind, status, err) {
		return nil
	}
	session.Print([]byte("assize: note: the apply takes the lock despite -lock=false, because the server stores no state without it\n"))
	return []string{"-lock=true"}
}

// mustLock reports whether an apply has to lock, given the result of [Stack.readLockStatus]. A server that
// cannot be asked is assumed to need the lock, unless the backend is http, whose servers often have no locks.
func mustLock(backend string, status state.LockStatus, err error) bool {
	if err != nil {
		return hidesCommand(backend)
	}
	return status != "" && status != state.LockShared
}

func takesLock(session tofu.Session, command string) bool {
	options, _ := session.Effective(command) // the command reports invalid options
	return options.Enabled("-lock", true)
}
