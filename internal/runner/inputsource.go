package runner

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/rootmodule"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/unitrun"
)

// readUpstream returns the current outputs of another stack. It runs none of Assize's hooks, which
// could change the files of that stack's saved plan.
func (s *Stack) readUpstream(ctx context.Context, key string, source settings.Effective) (_ map[string]plan.Output, err error) {
	var text []byte
	if s.Upstreams.StoredOutputs != nil {
		text, err = s.Upstreams.StoredOutputs(key)
	}
	if text == nil && err == nil {
		text, err = s.readWithTool(ctx, source)
	}
	if err != nil {
		return nil, err
	}

	var stored map[string]unitrun.Output
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	if decoder.Decode(&stored) != nil { // its error may quote a secret
		return nil, problem.New(api.Unavailable, "they are not JSON")
	}
	outputs := map[string]plan.Output{}
	for name, o := range stored {
		if o.Value != nil {
			outputs[name] = plan.Output{After: o.Value, AfterSensitive: o.Sensitive}
		}
	}
	return outputs, nil
}

func (s *Stack) readWithTool(ctx context.Context, source settings.Effective) ([]byte, error) {
	private, err := s.newPrivate()
	if err != nil {
		return nil, err
	}
	defer private.Close()

	up, err := s.openUpstream(ctx, source)
	if err != nil {
		return nil, err
	}
	defer up.StopUnit()

	if err := up.AttachState(ctx, private.Path); err != nil {
		return nil, err
	}
	s.inputs.states[up.keyString()] = up.initialisedState()
	return up.Session.ReadOutputs(ctx)
}

// openUpstream returns another stack with its own settings and the credentials of this one.
func (s *Stack) openUpstream(ctx context.Context, source settings.Effective) (*Stack, error) {
	own := s.environFor(s.mode)[len(s.process):]
	shared := slices.DeleteFunc(slices.Clone(s.Session.Tool.Environ()), func(entry string) bool {
		name, _, _ := strings.Cut(entry, "=")
		mayLogIn := !strings.HasPrefix(name, "TF_") || settings.IsSecret(name) || name == "TF_HTTP_USERNAME"
		isCredential := mayLogIn && slices.Contains(s.hookEnv, entry)
		return slices.Contains(own, entry) && !isCredential
	})
	up, err := Open(Setup{Root: s.root, Settings: source, Mode: s.mode, Environ: slices.Concat(s.process, shared), Options: s.Session.Options, Digests: s.digests})
	if err != nil {
		return nil, err
	}

	session := &up.Session
	session.Out = io.Discard
	session.Err = s.Session.Err
	session.Terse = true
	session.Plain = s.Session.Plain
	session.Force = s.Session.Force
	session.Kill = s.Session.Kill
	session.Recorder = s.Session.Recorder
	session.Options = up.withoutAbsentFiles(slices.Clone(session.Options.Without("-upgrade")))
	up.Remote = s.Remote
	up.ownSecrets = s.Secrets().Texts()
	if s.Upstreams.StoredOutputs == nil {
		err = up.FindTool(ctx)
	} else { // a sandbox has one tool
		env := session.Tool.Env
		session.Tool = s.Session.Tool
		session.Release = s.Session.Release
		session.Tool.Env = env
	}
	if err != nil {
		return nil, err
	}

	up.DropUndeclared()
	up.maskSecrets()
	return up, up.Compile(ctx)
}

// AttachState lets the tool read the outputs. Unless the stack is a unit, it needs neither modules nor
// providers, and writes only to the directory scratch, because the stack may be running.
func (s *Stack) AttachState(ctx context.Context, scratch string) error {
	if s.unit != nil {
		return s.openState(ctx)
	}

	flags, errFlags := s.backendFlags()
	workspace, errWorkspace := s.Session.Workspace()
	if err := cmp.Or(errFlags, errWorkspace, s.checkImpliedWorkspace(), s.setVariables(nil)); err != nil {
		return err
	}
	s.Session.Variables = s.withoutAbsentFiles(s.Session.Variables)
	s.maskSecrets()

	name, content, declared := rootmodule.StateConfiguration(s.Session.Dir, s.Session.Tool.Name)
	reconfigures := len(flags) > 0 || s.Session.Options.Enabled("-reconfigure", false)
	isAttached := !reconfigures && disk.Exists(filepath.Join(s.Session.DataDir(), "terraform.tfstate"))
	if !declared || isAttached {
		return nil
	}

	data := filepath.Join(scratch, "data")
	if err := os.Mkdir(data, 0o700); err != nil {
		return disk.WriteError(data, err)
	}
	s.Session.Tool.Env = append(s.Session.Tool.Env, stack.DataDirVariable+"="+data)
	if workspace != stack.DefaultWorkspace {
		s.Session.Tool.Env = append(s.Session.Tool.Env, workspaceVariable+"="+workspace)
	}

	session := s.Session
	if content != nil { // Terraform 1.15 installs a configuration's providers before its backend
		session.Dir = scratch
		session.Variables = nil
		if err := disk.WriteFile(filepath.Join(scratch, name), content); err != nil {
			return err
		}
	}
	output, err := session.InitBackend(ctx, flags)
	if err != nil && aboutWorkspace().Match(output) { // it is new, or a local one in the stack's own directory
		session.Tool.Env = append(slices.Clone(session.Tool.Env), workspaceVariable+"=")
		output, err = session.InitBackend(ctx, flags)
	}
	if err != nil && content != nil { // the backend may name a file by a relative path
		if _, retryErr := s.Session.InitBackend(ctx, flags); retryErr == nil {
			return nil
		}
	}
	s.Session.Print(output)
	return err
}

// backendFlags returns the backend settings of every source, with absolute paths.
func (s *Stack) backendFlags() (flags []string, _ error) {
	given, errGiven := s.Session.Effective("init")
	configured, errConfigured := s.initFlags()
	for _, entry := range slices.Concat(given, configured).Values("-backend-config") {
		if !strings.Contains(entry, "=") {
			entry = s.resolvePath(entry)
		}
		flags = append(flags, "-backend-config="+entry)
	}
	return flags, cmp.Or(errGiven, errConfigured)
}

// initialisedState returns the state that the tool now uses, or the zero value if it cannot be named.
func (s *Stack) initialisedState() stack.State {
	kind, config, errBackend := s.recordedBackend()
	workspace, errWorkspace := s.Session.Workspace()
	dir, errDir := filepath.Rel(s.root, s.Session.Dir)
	if cmp.Or(errBackend, errWorkspace, errDir) != nil {
		return stack.State{}
	}
	return s.fromRoot(scan.StateOf(kind, config, workspace, filepath.ToSlash(dir), s.Session.Tool.Getenv))
}
