package runner

import (
	"context"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/state/document"
	"github.com/assize-iac/assize/internal/support/problem"
)

// State initialises the directory, and returns the stack's current state as a document.
func (s *Stack) State(ctx context.Context) (*document.State, error) {
	defer s.Wrapper.Stop()
	if err := s.openState(ctx); err != nil {
		return nil, err
	}
	return s.readState(ctx)
}

// PullState returns the state file, with its secrets. It is empty if the stack has none.
func (s *Stack) PullState(ctx context.Context) ([]byte, error) {
	defer s.Wrapper.Stop()
	if err := s.openState(ctx); err != nil {
		return nil, err
	}
	_, raw, err := s.Work.PullState(ctx)
	return raw, err
}

// openState prepares the directory for commands that read the state.
func (s *Stack) openState(ctx context.Context) error {
	if err := s.Wrapper.Start(ctx, []string{"state", "pull"}); err != nil {
		return err
	}
	if err := s.Variables.Load(); err != nil {
		return err
	}
	s.Secrets.Mask()
	s.Init.Forget() // the state may need providers that the configuration does not
	if err := s.Init.Run(ctx); err != nil {
		return err
	}
	return s.Wrapper.Continue() // Terragrunt's before hooks must run, because a hook may select the workspace.
}

// readState reads the state with the tool's show command. That output has no serial, so the
// serial is pulled before and after the command, and both values must match.
func (s *Stack) readState(ctx context.Context) (*document.State, error) {
	s.Work.ReportStep("reading the state")
	snapshot, _, err := s.Work.PullState(ctx)
	if err != nil {
		return nil, err
	}
	if changed, err := s.Tool.FollowState(ctx, snapshot); err != nil {
		return nil, err
	} else if changed {
		return s.State(ctx)
	}
	before := snapshot.State
	from := document.Source{At: before, Specification: s.Specified(), Secrets: s.Secrets.Given()}
	if before == (api.State{}) {
		return document.Read(nil, from)
	}
	raw, err := s.Session().ShowState(ctx)
	if err != nil {
		return nil, err
	}
	after, err := s.Session().State(ctx)
	if err != nil {
		return nil, err
	}
	if before != after {
		return nil, problem.New(api.Conflict, "the state changed while it was being read").WithHint("wait for other operations on this stack to finish, then try again")
	}
	return document.Read(raw, from)
}

// An Edit is a state-only change for [Stack.Edit] to perform.
type Edit func(ctx context.Context) error

// Move returns an edit that moves an object to another tool address.
func (s *Stack) Move(from, to string) Edit {
	return func(ctx context.Context) error { return s.Session().MoveState(ctx, from, to) }
}

// Forget returns an edit that removes objects from the state, by the tool's addresses.
func (s *Stack) Forget(addresses ...string) Edit {
	return func(ctx context.Context) error { return s.Session().ForgetState(ctx, addresses...) }
}

// Import returns an edit that imports an object under one of the tool's addresses. The
// object's ID may be a secret, so it is masked in the tool's output.
func (s *Stack) Import(address, id string) Edit {
	adopt := func(ctx context.Context) error {
		if err := s.Inputs.Read(ctx, nil, nil); err != nil {
			return err
		}
		if err := s.Variables.CollectForImport(); err != nil {
			return err
		}
		session := s.Session().WithSecrets(s.Secrets.Given().With(secret.Given(id)).ForLog())
		session, note := s.Spec.AnnotateDiagnostics(session)
		return note(session.Import(ctx, address, id))
	}
	if !s.IsUnit() {
		return adopt
	}
	return func(ctx context.Context) error {
		return s.Unit.Import(ctx, s.Init, func() error { return adopt(ctx) })
	}
}

// Edit changes the state, unless an earlier state write failed. It returns the new state, or nil if
// that is unknown.
func (s *Stack) Edit(ctx context.Context, edit Edit) (*api.State, error) {
	if err := s.refuseErrored(); err != nil {
		return nil, err
	}
	s.Work.ReportStep("changing the state")
	if err := edit(ctx); err != nil {
		return nil, s.stateWriteError(err)
	}
	state, _, err := s.Work.ReadState(ctx, s.Session())
	if err != nil {
		return nil, nil // the edit succeeded even if the new serial is unknown
	}
	return state, nil
}

// ReleaseMoved removes the objects of applied moves from this stack's state, once the states
// of the destination stacks have those objects.
func (s *Stack) ReleaseMoved(ctx context.Context, applied []api.StateMove) error {
	defer s.Wrapper.Stop()
	if err := s.openState(ctx); err != nil {
		return err
	}
	return s.Moves.Release(ctx, applied)
}
