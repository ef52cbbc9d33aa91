package runner

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/diagnostic"
	"github.com/assize-iac/assize/internal/lazy"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/tofu"
)

// initialiseDirectory runs init and selects the configured workspace. locked is for an apply, which may
// neither change the lock file nor create a workspace, since both have existed since the plan.
func (s *Stack) initialiseDirectory(ctx context.Context, locked bool) (err error) {
	if !locked { // a saved plan names its workspace
		if err := s.checkImpliedWorkspace(); err != nil {
			return err
		}
	}
	s.reportStep("initialising")
	flags, err := s.initFlags()
	if err != nil {
		return err
	}
	unlock, err := s.lockInit(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	target := s.currentTarget()
	restore := s.keepSelection()
	defer func() { err = cmp.Or(err, restore()) }()
	session := s.Session
	workspace := s.configuredTarget(s.mode).Enforced()
	session.Terse = session.Terse || s.providersFetched()
	if workspace != "" { // the tools do not select a workspace while the variable is set
		session.Tool.Env = append(slices.Clone(session.Tool.Env), workspaceVariable+"=")
	}
	if err := s.lendLock(session.Dir); err != nil {
		return err
	}
	if workspace == "" && s.ownsDataDir() {
		if err := s.unselectWorkspace(); err != nil {
			return err
		}
	}
	current := !s.upgrade && s.isInitialised(flags)
	if workspace != "" { // so that init and select both notice a deleted workspace
		err = s.unselectWorkspace()
	}
	if err == nil && !current && len(flags) == 0 { // backend settings may move the state
		err = s.recordLocalBackend()
	}
	if err == nil && !current {
		err = s.initInWorkspace(ctx, session, flags, locked)
	}
	if err == nil && workspace != "" && workspace != "default" {
		s.createdWorkspace, err = session.Select(ctx, workspace, !locked)
	}
	if err == nil {
		err = s.checkWorkspace(target)
	}
	if err == nil && !current {
		s.markInitialised(flags)
	}
	return err
}

// aboutWorkspace matches the errors of backends about a workspace, but not a path such as /workspace.
var aboutWorkspace = lazy.Regexp(`(?i)\s(TF_)?workspaces?\b[^/]`)

// initInWorkspace runs init in the configured workspace, whose state may need providers that the
// configuration no longer has. If the workspace does not exist yet, it uses the default one.
func (s *Stack) initInWorkspace(ctx context.Context, session tofu.Session, flags []string, locked bool) error {
	workspace := s.configuredTarget(s.mode).Enforced()
	if workspace == "" || workspace == "default" {
		return s.runInit(ctx, session, flags, locked)
	}
	var out, errs bytes.Buffer
	attempt := session
	upgrade := s.upgrade
	attempt.Tool.Env = append(slices.Clone(session.Tool.Env), workspaceVariable+"="+workspace)
	attempt.Out = &out
	attempt.Err = &errs
	var earlier diagnostic.Report
	if session.Recorder != nil {
		earlier = session.Recorder.Report
	}
	err := s.runInit(ctx, attempt, flags, locked)
	if err != nil && ctx.Err() == nil && aboutWorkspace().Match(errs.Bytes()) {
		if session.Recorder != nil {
			session.Recorder.Report = earlier
		}
		s.upgrade = upgrade
		return s.runInit(ctx, session, flags, locked)
	}
	_, _ = out.WriteTo(session.Out) // the tool's output never fails a command
	_, _ = errs.WriteTo(session.Err)
	return err
}

func (s *Stack) runInit(ctx context.Context, session tofu.Session, flags []string, locked bool) (err error) {
	s.forgetInit()
	note := s.annotateDiagnostics(&session)
	if s.upgrade && !locked {
		flags = append(slices.Clip(flags), "-upgrade")
		s.upgrade = false
	}
	err = s.initWithLogin(session, func(session tofu.Session, more ...string) error {
		if locked {
			return session.InitLocked(ctx, slices.Concat(flags, more)...)
		}
		return errors.Join(session.Init(ctx, slices.Concat(flags, more)...), s.returnLock())
	})
	if err == nil {
		err = s.checkStateIsDurable()
	}
	if err == nil {
		err = s.refuseCachedState()
	}
	return note(err)
}

// initFlags returns the init flags for the settings. Two instances may share a user-set data
// directory, so the backend is taken as it is configured now, and no state is migrated.
func (s *Stack) initFlags() ([]string, error) {
	var flags []string
	for _, entry := range slices.Concat(s.settings.BackendConfig, s.settings.ExtraBackendConfig) {
		if !strings.Contains(entry, "=") {
			file := entry
			if !filepath.IsAbs(file) {
				file = filepath.Join(s.root, filepath.FromSlash(file))
			}
			if _, err := os.Stat(file); err != nil {
				return nil, problem.New(api.NotFound, "%s: the file %s of backend_config does not exist", s.keyString(), entry).
					WithHint("files in backend_config are relative to %s", s.root)
			}
			entry = file
		}
		flags = append(flags, "-backend-config="+entry)
	}
	if len(s.settings.BackendConfig) > 0 {
		flags = append(flags, "-reconfigure")
	}
	return flags, nil
}

// lockInit waits until no other init is running in the directory, since instances share the provider
// lock file. It does not wait on a file system without locks.
func (s *Stack) lockInit(ctx context.Context) (unlock func(), err error) {
	home, err := s.makePrivateDir()
	if err != nil {
		return nil, err
	}
	unlock, err = tofu.Lock(ctx, home)
	if err != nil && !errors.Is(err, tofu.ErrInterrupted) {
		return func() {}, nil
	}
	return unlock, err
}

// unselectWorkspace reselects the default workspace. A previously selected one may have been deleted, which
// would make init prompt for input. HCP Terraform has no default workspace.
func (s *Stack) unselectWorkspace() error {
	if s.backendSelects() {
		return nil
	}
	path := s.selectionFile()
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return disk.WriteError(path, err)
	}
	return nil
}
