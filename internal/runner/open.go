package runner

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/runner/checkrun"
	"github.com/assize-iac/assize/internal/runner/hashing"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/statemove"
	"github.com/assize-iac/assize/internal/tofu"
)

// A Setup is one stack as it is configured.
type Setup struct {
	Root     string             // the absolute directory of assize.yaml, or the top of the checkout
	Settings settings.Effective // merged, rendered, after Override
	Mode     settings.Mode      // the operation that the tool runs for
	Environ  []string           // the whole environment of this process
	Options  tofu.Options       // the tool's options from the command line
	Destroy  bool               // the command is destroy, which has its own TF_CLI_ARGS
	Private  string             // an existing directory to use instead of the stack's .assize; may be ""
	Digests  *tofu.Digests      // shared by the stacks of a command; may be nil

	CheckSecrets []string // the variables of Environ that only checks get

	// HostProviders allows the provider host, with the user's cache. A remote run sets
	// Session.Host instead, because its code must not write what other runs read.
	HostProviders bool
}

// Open returns a configured stack. It writes nothing, and [Stack.ResolveTool] must be
// called before the tool can run (docs/guides/configuration.md#running-the-tool).
func Open(o Setup) (*Stack, error) {
	e := o.Settings
	s := &Stack{root: o.Root, settings: e, mode: o.Mode, digests: o.Digests, opened: time.Now()}
	s.Session.Defaults = defaultOptions(e, o.Mode)
	s.Session.Options = o.Options
	environ, withheld := checkrun.WithholdSecrets(o.Environ, o.CheckSecrets)
	s.process, s.ownSecrets = tofu.StripSecrets(environ)
	s.ownSecrets = append(s.ownSecrets, withheld...)
	s.Session.Dir = filepath.Join(o.Root, filepath.FromSlash(e.Path))
	if info, err := os.Stat(s.Session.Dir); !s.detectUnit() && (err != nil || !info.IsDir()) {
		return nil, problem.New(api.NotFound, "the stack %s has no directory %s", s.keyString(), s.Session.Dir)
	}
	if err := s.setUpWorkDir(); err != nil {
		return nil, err
	}
	if !s.Specified() {
		s.privateDir = o.Private
	}
	if _, twice := e.Env[workspaceVariable]; twice && e.Workspace != "" {
		return nil, problem.New(api.Invalid, "%s: workspace is %q, and env sets %s as well", s.keyString(), e.Workspace, workspaceVariable).
			WithHint("set only one of them")
	}
	s.Session.Tool.Env = s.environFor(o.Mode)
	s.Session.Destroying = o.Destroy
	if o.HostProviders {
		s.Session.Host = tofu.NewHosting(e.ProviderHost, s.Session.Tool)
	}
	return s, nil
}

// workspaceVariable is the tools' own variable, which overrides the selected workspace.
const workspaceVariable = stack.WorkspaceVariable

// keyString returns the stack's key.
func (s *Stack) keyString() string {
	return stack.Key{Path: cmp.Or(s.settings.Path, "."), Instance: s.settings.Instance}.String()
}

// environFor returns the environment of the tool and of the hooks in a mode: the process's own, then
// the settings' variables, and last the fixed values that override both
// (docs/guides/configuration.md#environment-variables).
func (s *Stack) environFor(mode settings.Mode) []string {
	e := s.settings
	env := slices.Clone(s.process)
	configured := e.EnvFor(mode)
	for _, name := range slices.Sorted(maps.Keys(configured)) {
		env = append(env, name+"="+configured[name])
	}
	env = append(env, s.hookEnv...)
	if mode == settings.Apply {
		env = append(env, s.applyVars...)
	}
	env = append(env, "ASSIZE_STACK="+s.keyString(), "ASSIZE_STACK_PATH="+cmp.Or(e.Path, "."), "ASSIZE_INSTANCE="+e.Instance)
	target := s.configuredTarget(mode)
	if e.Instance != "" && s.unit == nil { // the instances of a unit have their own working directories
		env = append(env, stack.DataDirVariable+"="+s.resolvePath(target.DataDir))
	}
	if name := target.Enforced(); name != "" {
		env = append(env, workspaceVariable+"="+name)
	}
	if s.unit != nil {
		env = append(env, s.unit.env...)
	}
	return slices.Concat(env, s.inputs.environ(), s.restoredVars)
}

// asPlanned returns the tool with the environment of the plan's mode. An apply compares those values,
// because they are frozen in the plan file. The tool itself runs with the apply's environment, which
// affects only ephemeral variables and providers (docs/concepts/warrant.md#bound-inputs).
func (s *Stack) asPlanned(b api.Binding) tofu.Tool {
	tool := s.Session.Tool
	if s.process != nil {
		tool.Env = s.environFor(settings.Mode(b.Mode))
	}
	return tool
}

// settingsDigest returns the digest of the stack's assize.yaml settings for all modes. The tool,
// its version and backend settings from the environment are bound separately.
func (s *Stack) settingsDigest(salt string) (string, error) {
	e := s.settings
	text, err := json.Marshal(struct {
		Path, Instance, Workspace string
		BackendConfig, VarFiles   []string
		Env                       map[string]settings.PerMode
		Scope                     []string          `json:",omitempty"`
		Inputs                    []stack.Input     `json:",omitempty"`
		Moved                     []statemove.Entry `json:",omitempty"`
	}{e.Path, e.Instance, e.Workspace, e.BackendConfig, e.VarFiles, e.Env, tofu.Options(e.ToolOptions).Of(tofu.Scope), e.Inputs, e.Moved})
	if err != nil {
		return "", problem.New(api.Internal, "cannot encode the settings: %w", err)
	}
	h := sha256.New()
	fmt.Fprintf(h, "assize.settings/v1\n%q\n%s\n", salt, text)
	return hashing.Format(h), nil
}
