package runner

import (
	"context"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/hashing"
	"github.com/assize-iac/assize/internal/runner/workdir"
	"github.com/assize-iac/assize/internal/tofu"
)

// Observe returns the stack's current inputs: the digests from [binding.Binder.HashInputs],
// the tool's version, and the version and digest of the state.
func (s *Stack) Observe(ctx context.Context, b api.Binding) (api.Binding, error) {
	now, _, err := s.observeBinding(ctx, b)
	return now, err
}

func (s *Stack) observeBinding(ctx context.Context, b api.Binding) (now api.Binding, state tofu.Snapshot, err error) {
	if now, err = s.Binder.HashInputs(b); err != nil {
		return now, state, err
	}
	if now.Tool.Version, err = s.Session().Version(ctx); err != nil {
		return now, state, err
	}
	state, file, err := s.Work.PullState(ctx)
	if err != nil {
		return now, state, err
	}
	s.Moves.NoteState(file)
	s.Secrets.NoteState(file)
	now.State = state.State
	now.Commit = disk.Commit(s.Dir())
	if state.Digest != "" {
		now.StateDigest = hashing.Values(b.Salt, state.Digest)
	}
	return now, state, nil
}

// initialiseForPlan runs init. A downloaded module may read Assize's private files with fileset or archive_file,
// so those files are then moved out of its reach. If that moves the data directory, init runs again.
func (s *Stack) initialiseForPlan(ctx context.Context) (warnings []string, err error) {
	if err := s.Init.Run(ctx); err != nil {
		return nil, err
	}
	if modules, _ := s.Work.InstalledModules(); !slices.ContainsFunc(modules, func(m workdir.Module) bool { return m.Downloaded }) {
		return nil, nil
	}
	data := s.Session().DataDir()
	if warnings, err = s.HidePrivate(); err == nil && s.Session().DataDir() != data {
		err = s.Init.Run(ctx)
	}
	return warnings, err
}

// observeForPlan returns the inputs of a new plan. verified is nil, or a binding that was
// just verified, whose salt, tool version and state are then reused.
func (s *Stack) observeForPlan(ctx context.Context, b api.Binding, verified *api.Binding) (api.Binding, error) {
	if verified != nil {
		b.Salt = verified.Salt
	}
	if verified != nil && !s.IsUnit() { // a unit's state is read again, because its hooks have run since the verification
		now, err := s.Binder.HashInputs(b)
		now.Tool.Version = verified.Tool.Version
		now.State = verified.State
		now.StateDigest = verified.StateDigest
		now.Commit = disk.Commit(s.Dir())
		return now, err
	}
	s.Work.ReportStep("reading the state")
	now, state, err := s.observeBinding(ctx, b)
	if changed, err := s.Tool.FollowState(ctx, state); err != nil {
		return b, err
	} else if changed {
		if err := s.Init.Run(ctx); err != nil {
			return b, err
		}
		return s.observeForPlan(ctx, b, nil)
	}
	if err != nil || !s.Init.StateProvidersChanged(state.Providers) {
		return now, err
	}
	s.Init.Forget()
	if err := s.Init.Run(ctx); err != nil {
		return b, err
	}
	return s.observeForPlan(ctx, b, &now)
}
