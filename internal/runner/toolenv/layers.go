// Package toolenv builds the environment of the tool and the hooks, and remembers where each variable
// came from (docs/reference/configuration.md#environment-variables).
package toolenv

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/runner/workdir"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/tofu"
)

// Layers hold a stack's environment, and know the source of each variable. The field process is the environment of
// the Assize process. It is nil for a directory without settings, whose environment is the same in every mode.
type Layers struct {
	work    *workdir.Dir
	process []string
	current []string // the environment of the next command; it is replaced, and never edited in place

	// The following layers override the process's environment and the settings, in rising precedence.
	hookEnv      []string          // the entries that hooks have set
	applyVars    []string          // the TF_VAR_ entries of an apply's hooks, which cannot change the plan's values
	unitEnv      []string          // the entries that Terragrunt has set
	inputTexts   map[string]string // upstream outputs, by variable
	restoredVars []string          // the TF_VAR_ entries that the hook of an earlier plan has set
}

// New returns the Layers of the stack in work. process is the environment of this process, and must not be nil.
func New(work *workdir.Dir, process []string) *Layers {
	l := &Layers{work: work, process: process, inputTexts: map[string]string{}}
	l.current = l.ForMode(work.Mode)
	return l
}

// WithoutSettings returns the Layers of a directory that has no settings. The tool's environment starts as
// environ, or as the environment of this process if environ is nil.
func WithoutSettings(work *workdir.Dir, environ []string) *Layers {
	return &Layers{work: work, current: slices.Clone(environ), inputTexts: map[string]string{}}
}

// Current returns the environment that a command gets now, in the form of [tofu.Tool.Env].
func (l *Layers) Current() []string { return slices.Clone(l.current) }

// tool returns a tool that has only the current environment.
func (l *Layers) tool() tofu.Tool { return tofu.Tool{Env: l.current} }

// Export gives later commands NAME=VALUE entries that belong to no layer, such as a sandbox's credentials.
// [Layers.ForMode] does not return them, so they are not bound to a plan.
func (l *Layers) Export(entries ...string) {
	l.current = append(slices.Clone(l.tool().Environ()), entries...)
}

// Unset takes a variable away from later commands.
func (l *Layers) Unset(name string) {
	isNamed := func(entry string) bool { return strings.HasPrefix(entry, name+"=") }
	l.current = slices.DeleteFunc(slices.Clone(l.tool().Environ()), isNamed)
}

// BeginScope saves the current environment, and returns a function that restores it for later commands.
func (l *Layers) BeginScope() (end func()) {
	before := l.current
	return func() { l.current = before }
}

// EntryMax is the largest value, in bytes, that Assize passes in one environment variable.
// It is a little less than Linux allows.
const EntryMax = 120 << 10

// ForMode returns the environment of the tool and of the hooks in a mode: the process's own, then
// the settings' variables, and last the fixed values that override both
// (docs/reference/configuration.md#environment-variables).
func (l *Layers) ForMode(mode settings.Mode) []string {
	e := l.work.Settings
	env := slices.Clone(l.process)
	configured := e.EnvFor(mode)
	for _, name := range slices.Sorted(maps.Keys(configured)) {
		env = append(env, name+"="+configured[name])
	}
	env = append(env, l.hookEnv...)
	if mode == settings.Apply {
		env = append(env, l.applyVars...)
	}
	env = append(env, "ASSIZE_STACK="+l.work.Key(), "ASSIZE_STACK_PATH="+cmp.Or(e.Path, "."), "ASSIZE_INSTANCE="+e.Instance)
	target := l.ConfiguredTarget(mode)
	// Each instance gets its own data directory, unless it is a Terragrunt unit and so already has its own working
	// directory.
	if e.Instance != "" && !l.work.IsUnit() {
		env = append(env, stack.DataDirVariable+"="+l.work.ResolvePath(target.DataDir))
	}
	if name := target.Enforced(); name != "" {
		env = append(env, stack.WorkspaceVariable+"="+name)
	}
	return slices.Concat(env, l.unitEnv, l.inputEntries(), l.restoredVars)
}

// AsPlanned returns the tool with the environment that it had in the mode of the plan b. An apply compares
// that environment's values, because the plan file stores them. The tool itself runs with the apply's
// environment, which affects only ephemeral variables and providers (docs/concepts/warrant.md#bound-inputs).
func (l *Layers) AsPlanned(b api.Binding) tofu.Tool {
	tool := l.work.Tool()
	if l.process != nil {
		tool.Env = l.ForMode(settings.Mode(b.Mode))
	}
	return tool
}

// ForUpstream returns the environment in which another stack's state is read. It has this stack's
// credentials, but not its settings and variables.
func (l *Layers) ForUpstream() []string {
	own := l.ForMode(l.work.Mode)[len(l.process):]
	shared := slices.DeleteFunc(slices.Clone(l.tool().Environ()), func(entry string) bool {
		name, _, _ := strings.Cut(entry, "=")
		mayLogIn := !strings.HasPrefix(name, "TF_") || settings.IsSecret(name) || name == "TF_HTTP_USERNAME"
		isCredential := mayLogIn && slices.Contains(l.hookEnv, entry)
		return slices.Contains(own, entry) && !isCredential
	})
	return slices.Concat(l.process, shared)
}

// FollowPrivate rebuilds an instance's environment after its .assize directory was
// relocated, so that TF_DATA_DIR names the new place.
func (l *Layers) FollowPrivate() {
	if l.process != nil && l.work.Settings.Instance != "" {
		l.current = l.ForMode(l.work.Mode)
	}
}

// InheritedValue returns an environment variable of the Assize process, without the stack's
// settings. It returns "" for a directory without settings.
func (l *Layers) InheritedValue(name string) string {
	return tofu.Tool{Env: append([]string{}, l.process...)}.Getenv(name) // a nil Env would mean the real environment
}

// ProcessValue is like [Layers.InheritedValue], but for a directory without settings it
// reads the real environment of the Assize process.
func (l *Layers) ProcessValue(name string) string { return tofu.Tool{Env: l.process}.Getenv(name) }

// ExportVariable sets an input variable as if this process had it in its environment.
func (l *Layers) ExportVariable(name, text string) {
	entry := rootmodule.EnvPrefix + name + "=" + text
	if l.process != nil {
		l.process = append(slices.Clip(l.process), entry)
	}
	l.Export(entry)
}

func withoutEntries(env, dropped []string) []string {
	return slices.DeleteFunc(slices.Clone(env), func(entry string) bool { return slices.Contains(dropped, entry) })
}
