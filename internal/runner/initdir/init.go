// Package initdir runs the tool's init and selects the stack's workspace. It skips an init that would
// do nothing (docs/concepts/warrant.md#tool-calls).
package initdir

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
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/toolenv"
	"github.com/assize-iac/assize/internal/runner/workdir"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// An Initialiser prepares one stack's working directory for the tool.
type Initialiser struct {
	work   *workdir.Dir
	env    *toolenv.Layers
	binder Binder
	spec   Spec
	unit   Unit

	upgrade          bool        // the next init upgrades modules and providers
	reconfigures     bool        // see [Initialiser.Reconfigure]
	createdWorkspace bool        // the last init has created the workspace
	verifying        api.Binding // the saved plan's binding, during [Initialiser.RunLocked]
}

// A Binder hashes the inputs of init, and knows the backend's address.
type Binder interface {
	HashInputs(api.Binding) (api.Binding, error)
	ReadAddress(getenv func(string) string) (map[string]string, error)
	VerifyAddress(planned api.Binding) error
}

// A Spec handles the lock file, errors and state of a CUE specification during init. For any
// other stack, its methods do nothing.
type Spec interface {
	LendLock(dir string) error
	ReturnLock() error
	ProvidersFetched() bool
	AnnotateDiagnostics(tofu.Session) (_ tofu.Session, note func(error) error)
	CheckStateIsDurable() error
}

// A Unit refuses a local state that would be stored in Terragrunt's cache.
type Unit interface{ RefuseCachedState() error }

// New returns the Initialiser of the stack in work.
func New(work *workdir.Dir, env *toolenv.Layers, binder Binder, spec Spec, unit Unit) *Initialiser {
	return &Initialiser{work: work, env: env, binder: binder, spec: spec, unit: unit}
}

// Run initialises the directory with the stack's backend settings and workspace. It skips
// init if nothing has changed since the last init.
func (in *Initialiser) Run(ctx context.Context) error { return in.initialiseDirectory(ctx, false) }

// RunLocked initialises the directory for an apply, with exactly the locked modules and providers.
// If planned records a state address, a backend with new credentials must still have that address.
func (in *Initialiser) RunLocked(ctx context.Context, planned api.Binding) error {
	in.verifying = planned
	defer func() { in.verifying = api.Binding{} }()
	return in.initialiseDirectory(ctx, true)
}

// SetUpgrade says whether the next init upgrades modules and providers.
func (in *Initialiser) SetUpgrade(upgrade bool) { in.upgrade = upgrade }

// AcceptState lets init switch to the configured state without migrating the state that it last used.
func (in *Initialiser) AcceptState(configured stack.State) {
	if configured.ID != "" && in.work.InitialisedState().Address() != configured.Address() {
		in.Reconfigure()
	}
}

// Reconfigure makes every later init ignore the backend that the directory has recorded.
func (in *Initialiser) Reconfigure() { in.reconfigures = true }

// Options returns the options that later commands get in addition to the command line's options.
func (in *Initialiser) Options() tofu.Options {
	if in.reconfigures {
		return tofu.Options{"-reconfigure"}
	}
	return nil
}

// initialiseDirectory runs init and selects the configured workspace. locked is for an apply, which may
// neither change the lock file nor create a workspace, since both have existed since the plan.
func (in *Initialiser) initialiseDirectory(ctx context.Context, locked bool) (err error) {
	if !locked { // An apply needs no check of the workspace, because the saved plan names it.
		if err := in.CheckImpliedWorkspace(); err != nil {
			return err
		}
	}
	in.work.ReportStep("initialising")
	flags, err := in.Flags()
	if err != nil {
		return err
	}
	unlock, err := in.work.LockInit(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	target := in.env.CurrentTarget()
	restore := in.keepSelection()
	defer func() { err = cmp.Or(err, restore()) }()
	session := in.work.Session()
	workspace := in.env.ConfiguredTarget(in.work.Mode).Enforced()
	if in.spec.ProvidersFetched() {
		session = session.WithTerseInit()
	}
	if workspace != "" { // the tools refuse to select a workspace while TF_WORKSPACE is set
		session = session.WithEnv(stack.WorkspaceVariable + "=")
	}
	if err := in.spec.LendLock(session.Dir()); err != nil {
		return err
	}
	if workspace == "" && in.work.OwnsDataDir() {
		if err := in.unselectWorkspace(); err != nil {
			return err
		}
	}
	current := !in.upgrade && in.isInitialised(flags)
	if workspace != "" { // clear the selection, so that init and select both notice a deleted workspace
		err = in.unselectWorkspace()
	}
	// The record is not written if there are backend settings, because they may point to another state.
	if err == nil && !current && len(flags) == 0 {
		err = in.recordLocalBackend()
	}
	if err == nil && !current {
		err = in.initInWorkspace(ctx, session, flags, locked)
	}
	if err == nil && workspace != "" && workspace != "default" {
		in.createdWorkspace, err = session.Select(ctx, workspace, !locked)
	}
	if err == nil {
		err = in.checkWorkspace(target)
	}
	if err == nil && !current {
		in.markInitialised(flags)
	}
	return err
}

// AboutWorkspace matches the errors of backends about a workspace, but not a path such as /workspace.
var AboutWorkspace = lazy.Regexp(`(?i)\s(TF_)?workspaces?\b[^/]`)

// initInWorkspace runs init in the configured workspace, whose state may need providers that the
// configuration no longer has. If that workspace does not exist yet, init runs in the default workspace.
func (in *Initialiser) initInWorkspace(ctx context.Context, session tofu.Session, flags []string, locked bool) error {
	workspace := in.env.ConfiguredTarget(in.work.Mode).Enforced()
	if workspace == "" || workspace == "default" {
		return in.runInit(ctx, session, flags, locked)
	}
	var out, errs bytes.Buffer
	upgrade := in.upgrade
	attempt := session.WithEnv(stack.WorkspaceVariable + "=" + workspace).WithOut(&out).WithErr(&errs)
	var earlier diagnostic.Report
	if session.Recorder() != nil {
		earlier = session.Recorder().Report
	}
	err := in.runInit(ctx, attempt, flags, locked)
	if err != nil && ctx.Err() == nil && AboutWorkspace().Match(errs.Bytes()) {
		if session.Recorder() != nil {
			session.Recorder().Report = earlier
		}
		in.upgrade = upgrade
		return in.runInit(ctx, session, flags, locked)
	}
	_, _ = out.WriteTo(session.Out()) // a failure to print the tool's output is ignored
	_, _ = errs.WriteTo(session.Err())
	return err
}

func (in *Initialiser) runInit(ctx context.Context, session tofu.Session, flags []string, locked bool) (err error) {
	in.Forget()
	session, note := in.spec.AnnotateDiagnostics(session)
	if in.upgrade && !locked {
		flags = append(slices.Clip(flags), "-upgrade")
		in.upgrade = false
	}
	err = in.initWithLogin(session, func(session tofu.Session, more ...string) error {
		if locked {
			return session.InitLocked(ctx, slices.Concat(flags, more)...)
		}
		return errors.Join(session.Init(ctx, slices.Concat(flags, more)...), in.spec.ReturnLock())
	})
	if err == nil {
		err = in.spec.CheckStateIsDurable()
	}
	if err == nil {
		err = in.unit.RefuseCachedState()
	}
	return note(err)
}

// Flags returns the options of init for the stack's backend settings. With backend_config
// they include -reconfigure, because two instances may share a data directory that the user
// has set, and init must not migrate one instance's state to the other.
func (in *Initialiser) Flags() ([]string, error) {
	var flags []string
	for _, entry := range slices.Concat(in.work.Settings.BackendConfig, in.work.Settings.ExtraBackendConfig) {
		if !strings.Contains(entry, "=") {
			file := entry
			if !filepath.IsAbs(file) {
				file = filepath.Join(in.work.Root, filepath.FromSlash(file))
			}
			if _, err := os.Stat(file); err != nil {
				return nil, problem.New(api.NotFound, "%s: the file %s of backend_config does not exist", in.work.Key(), entry).
					WithHint("files in backend_config are relative to %s", in.work.Root)
			}
			entry = file
		}
		flags = append(flags, "-backend-config="+entry)
	}
	if len(in.work.Settings.BackendConfig) > 0 {
		flags = append(flags, "-reconfigure")
	}
	return flags, nil
}

// unselectWorkspace selects the default workspace again. The workspace that was selected
// before may have been deleted, which would make init prompt for input. The cloud and remote
// backends keep their selection, because HCP Terraform has no default workspace.
func (in *Initialiser) unselectWorkspace() error {
	if in.work.BackendSelects() {
		return nil
	}
	path := in.work.SelectionFile()
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return disk.WriteError(path, err)
	}
	return nil
}

// BackendFlags returns the -backend-config options from the settings, TF_CLI_ARGS and the
// command line, with absolute file paths.
func (in *Initialiser) BackendFlags() (flags []string, _ error) {
	given, errGiven := in.work.Session().Effective("init")
	configured, errConfigured := in.Flags()
	for _, entry := range slices.Concat(given, configured).Values("-backend-config") {
		if !strings.Contains(entry, "=") {
			entry = in.work.ResolvePath(entry)
		}
		flags = append(flags, "-backend-config="+entry)
	}
	return flags, cmp.Or(errGiven, errConfigured)
}

// defaultLocalRecord is the backend record of an empty backend "local" block. init corrects the hash.
const defaultLocalRecord = `{"version": 3, "backend": {"type": "local", "config": {"path": null, "workspace_dir": null}, "hash": 0}}`

// recordLocalBackend tells a first init that existing local workspaces already belong to the
// module's empty backend "local" block. Otherwise the tool asks to migrate them onto themselves,
// which would stop every instance that is added later, because each has its own data directory.
func (in *Initialiser) recordLocalBackend() error {
	record := filepath.Join(in.work.Session().DataDir(), "terraform.tfstate")
	if disk.Exists(record) || !disk.Exists(filepath.Join(in.work.ToolDir(), "terraform.tfstate.d")) {
		return nil
	}
	if !rootmodule.HasEmptyLocalBackend(os.DirFS(in.work.ToolDir()), in.work.Tool().Name) {
		return nil
	}
	if err := os.MkdirAll(in.work.Session().DataDir(), 0o755); err != nil {
		return disk.WriteError(in.work.Session().DataDir(), err)
	}
	return disk.WriteFile(record, []byte(defaultLocalRecord))
}
