package runner

import (
	"bytes"
	"context"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/hashing"
	"github.com/assize-iac/assize/internal/tofu"
)

// Observe returns [Stack.HashInputs] plus the tool's version and the state.
func (s *Stack) Observe(ctx context.Context, b api.Binding) (api.Binding, error) {
	now, _, err := s.observeBinding(ctx, b)
	return now, err
}

func (s *Stack) observeBinding(ctx context.Context, b api.Binding) (now api.Binding, state tofu.Snapshot, err error) {
	if now, err = s.HashInputs(b); err != nil {
		return now, state, err
	}
	if now.Tool.Version, err = s.Session.Version(ctx); err != nil {
		return now, state, err
	}
	state, file, err := s.Session.Pull(ctx)
	if err != nil {
		return now, state, err
	}
	if len(s.Moves.Declared) > 0 {
		s.Moves.observed = file
	}
	now.State = state.State
	now.Commit = disk.Commit(s.Dir())
	if state.Digest != "" {
		now.StateDigest = hashing.Values(b.Salt, state.Digest)
	}
	return now, state, nil
}

// initialiseForPlan runs init. The modules that it downloads may list Assize's files.
func (s *Stack) initialiseForPlan(ctx context.Context) (warnings []string, err error) {
	if err := s.initialiseDirectory(ctx, false); err != nil {
		return nil, err
	}
	if modules, _ := s.installedModules(); !slices.ContainsFunc(modules, func(m module) bool { return m.downloaded }) {
		return nil, nil
	}
	data := s.Session.DataDir()
	if warnings, err = s.HidePrivate(); err == nil && s.Session.DataDir() != data {
		err = s.initialiseDirectory(ctx, false)
	}
	return warnings, err
}

// observeForPlan returns the inputs of a new plan. If verified is set, its salt, version
// and state are reused.
func (s *Stack) observeForPlan(ctx context.Context, b api.Binding, verified *api.Binding) (api.Binding, error) {
	if verified != nil {
		b.Salt = verified.Salt
	}
	if verified != nil && s.unit == nil { // the hooks of a unit have run since
		now, err := s.HashInputs(b)
		now.Tool.Version = verified.Tool.Version
		now.State = verified.State
		now.StateDigest = verified.StateDigest
		now.Commit = disk.Commit(s.Dir())
		return now, err
	}
	s.reportStep("reading the state")
	now, state, err := s.observeBinding(ctx, b)
	if changed, err := s.followState(ctx, state); err != nil {
		return b, err
	} else if changed {
		if err := s.initialiseDirectory(ctx, false); err != nil {
			return b, err
		}
		return s.observeForPlan(ctx, b, nil)
	}
	if err != nil || !s.stateProvidersChanged(state.Providers) {
		return now, err
	}
	s.forgetInit()
	if err := s.initialiseDirectory(ctx, false); err != nil {
		return b, err
	}
	return s.observeForPlan(ctx, b, &now)
}

// stateProvidersName is the file with the providers of the last plan's state, in the stack's home.
const stateProvidersName = "state-providers"

// stateProvidersChanged reports whether init could change the lock file, because the state has
// a provider that is not locked, or has lost one since the last plan.
func (s *Stack) stateProvidersChanged(providers []string) bool {
	file := filepath.Join(s.homeDir(), stateProvidersName)
	earlier, _ := disk.ReadRegular(file)
	if text := strings.Join(providers, "\n"); text != string(earlier) {
		_ = disk.WriteFile(file, []byte(text)) // without it, only an unused entry stays locked
	}
	locked, _ := disk.ReadRegular(s.resolvePath(disk.LockFileName))
	isLocked := func(source string) bool { return bytes.Contains(locked, []byte(`"`+source+`"`)) }
	gained := slices.ContainsFunc(providers, func(source string) bool { return !isLocked(source) })
	lost := slices.ContainsFunc(strings.Fields(string(earlier)), func(source string) bool {
		return isLocked(source) && !slices.Contains(providers, source)
	})
	return gained || lost
}

// HashInputs returns the current inputs that can be read without running the tool. b
// supplies the salt, the identity of the plan, and the files and modules to hash.
func (s *Stack) HashInputs(b api.Binding) (api.Binding, error) {
	now := api.Binding{
		Plan: b.Plan, Document: b.Document, Mode: b.Mode, Salt: b.Salt, VarFiles: b.VarFiles, Flags: b.Flags, Options: b.Options, Provenance: b.Provenance,
		Tool: api.Tool{Name: s.Session.Tool.Name}, Reads: b.Reads, Watched: b.Watched, Written: b.Written, Generated: b.Generated, Unrefreshed: b.Unrefreshed, Moves: b.Moves,
	}
	var err error
	if now.Tool.Digest, err = s.Session.Tool.Digest(); err != nil {
		return api.Binding{}, err
	}
	if now.Configuration, now.Files, err = s.hashConfiguration(b); err != nil {
		return api.Binding{}, err
	}
	if now.Inputs, err = s.hashFiles(b); err != nil {
		return api.Binding{}, err
	}
	if now.Modules, err = s.hashModules(b); err != nil {
		return api.Binding{}, err
	}
	if now.LockFile, err = s.lockFile(); err != nil {
		return api.Binding{}, err
	}
	if now.Variables, now.Values, err = s.hashVariables(b); err != nil {
		return api.Binding{}, err
	}
	if now.Unit, err = s.hashUnit(b); err != nil {
		return api.Binding{}, err
	}
	if now.Backend, err = s.backendDigest(b); err != nil {
		return api.Binding{}, err
	}
	if now.Address, err = s.hashAddress(b); err != nil {
		return api.Binding{}, err
	}
	now.Targets = s.hashTargets(b.Salt)
	if now.Settings, err = s.settingsDigest(b.Salt); err != nil {
		return api.Binding{}, err
	}
	if now.Workspace, err = s.Session.Workspace(); err != nil {
		return api.Binding{}, err
	}
	return now, nil
}
