package runner

import (
	"cmp"
	"context"
	"io"
	"os"
	"path/filepath"

	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/initdir"
	"github.com/assize-iac/assize/internal/runner/moves"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/tofu"
)

// readWithTool has the tool print the outputs of the upstream stack that source describes.
// It is the stack's [inputs.OutputReader].
func (s *Stack) readWithTool(ctx context.Context, source settings.Effective) (outputs []byte, from stack.State, err error) {
	private, err := s.Work.NewScratch()
	if err != nil {
		return nil, from, err
	}
	defer private.Close()
	up, err := s.openUpstream(ctx, source)
	if err != nil {
		return nil, from, err
	}
	defer up.Wrapper.Stop()
	if err := up.AttachState(ctx, private.Path); err != nil {
		return nil, from, err
	}
	from = up.Work.InitialisedState()
	outputs, err = up.Session().ReadOutputs(ctx)
	return outputs, from, err
}

// openMovePartner opens the stack with the given key, to or from which this stack moves resources.
func (s *Stack) openMovePartner(ctx context.Context, key string) (*moves.Partner, error) {
	source, err := s.Inputs.Upstreams.Settings(stack.Input{Reference: stack.Reference{Stack: key}})
	if err != nil {
		return nil, err
	}
	up, err := s.openUpstream(ctx, source)
	if err != nil {
		return nil, err
	}
	return &moves.Partner{Work: up.Work, AttachState: up.AttachState, Reconfigure: up.Init.Reconfigure, Close: up.Wrapper.Stop}, nil
}

// openUpstream returns another stack with its own settings and this stack's credentials.
func (s *Stack) openUpstream(ctx context.Context, source settings.Effective) (*Stack, error) {
	session := s.Session()
	options := session.Options().Without("-upgrade")
	up, err := Open(Setup{Root: s.Work.Root, Settings: source, Mode: s.Work.Mode, Environ: s.Env.ForUpstream(), Options: options, Digests: s.Tool.Digests})
	if err != nil {
		return nil, err
	}

	up.Console = tofu.Console{
		Out:      io.Discard,
		Err:      session.Err(),
		Terse:    true,
		Plain:    s.Console.Plain,
		Force:    s.Console.Force,
		Kill:     s.Console.Kill,
		Recorder: s.Console.Recorder,
	}
	up.Variables.DropAbsentOptions()
	up.Remote = s.Remote
	up.Secrets.Mask(s.Secrets.Given().Texts()...)
	if s.Inputs.Upstreams.StoredOutputs == nil {
		err = up.Tool.Find(ctx)
	} else { // a remote run reads the upstream with its own tool, the only one in its sandbox
		up.Tool.Pin(session.Tool(), session.KnownVersion())
	}
	if err != nil {
		return nil, err
	}

	up.Variables.DropUndeclared()
	up.Secrets.Mask()
	up.Spec.ReuseTags()
	return up, up.Spec.Compile(ctx)
}

// AttachState connects the stack to its backend, so that the tool can read the state and its outputs.
// Unless the stack is a Terragrunt unit, that needs neither modules nor providers. It then writes
// only to the directory scratch, because another command may be running in the stack's directory.
func (s *Stack) AttachState(ctx context.Context, scratch string) error {
	if s.IsUnit() {
		return s.openState(ctx)
	}

	flags, errFlags := s.Init.BackendFlags()
	workspace, errWorkspace := s.Session().Workspace()
	if err := cmp.Or(errFlags, errWorkspace, s.Init.CheckImpliedWorkspace(), s.Variables.LoadUnchecked(nil)); err != nil {
		return err
	}
	s.Variables.UnloadAbsentFiles()
	s.Secrets.Mask()

	name, content, declared := rootmodule.StateConfiguration(s.Work.ToolDir(), s.Work.Tool().Name)
	reconfigures := len(flags) > 0 || s.Session().Options().Enabled("-reconfigure", false)
	isAttached := !reconfigures && disk.Exists(filepath.Join(s.Session().DataDir(), "terraform.tfstate"))
	if !declared || isAttached {
		return nil
	}

	data := filepath.Join(scratch, "data")
	if err := os.Mkdir(data, 0o700); err != nil {
		return disk.WriteError(data, err)
	}
	s.Env.Export(stack.DataDirVariable + "=" + data)
	if workspace != stack.DefaultWorkspace {
		s.Env.Export(stack.WorkspaceVariable + "=" + workspace)
	}

	session := s.Session()
	// init runs on a minimal configuration in scratch, because Terraform 1.15 installs a configuration's providers
	// before it initialises the backend.
	if content != nil {
		session = session.WithDir(scratch).WithVariables(nil)
		if err := disk.WriteFile(filepath.Join(scratch, name), content); err != nil {
			return err
		}
	}
	output, err := session.InitBackend(ctx, flags)
	if err != nil && initdir.AboutWorkspace().Match(output) { // the workspace is new, or its state is a file in the stack's own directory
		output, err = session.WithEnv(stack.WorkspaceVariable+"=").InitBackend(ctx, flags)
	}
	// init is retried in the stack's own directory, because the backend may name a file by a relative path.
	if err != nil && content != nil {
		if _, retryErr := s.Session().InitBackend(ctx, flags); retryErr == nil {
			return nil
		}
	}
	s.Session().Print(output)
	return err
}
