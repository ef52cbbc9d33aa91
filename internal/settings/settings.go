// Package settings parses assize.yaml and .assize.yaml and merges them into the
// effective settings of a stack (docs/reference/configuration.md). It does no I/O.
package settings

import (
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/settings/template"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/state/statemove"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/redact"
)

// A Mode is the operation that the tool runs for.
type Mode string

const (
	Plan  Mode = "plan"
	Apply Mode = "apply"
	Drift Mode = "drift"
)

// Effective holds all settings of one stack, merged and rendered.
type Effective struct {
	Path, Instance string
	Workspace      string // "" selects none
	Environment    string // the stack's deployment environment; never empty
	Stage          stack.Stage
	Tool           string // tofu or terraform; "" means auto-detect
	ToolVersion    string
	ProviderHost   string   // auto, on or off
	BackendConfig  []string // name=value, or a file relative to the root
	VarFiles       []string // relative to the stack's directory
	Watch          []string // globs relative to the root
	ToolOptions    []string // such as -lock=false; a later one overrides an earlier one
	Env            map[string]PerMode
	Aliases        []string // other names for the stack, for -p in pull request comments
	DependsOn      []string
	IgnoreInferred []string
	SharesWith     []string // the shares_with setting: stack keys or directories
	After          []stack.Reference
	Inputs         []stack.Input // the entries of the inputs setting, sorted by variable name
	Moved          []statemove.Entry
	AbandonStates  []string
	PlanOutput     string // the plan_output setting: full, summary, or "" if it is not set; see [Effective.SummaryOnly]
	AllowedTeams   []string
	Requirements   Requirements
	Terragrunt     UnitSettings

	// EnvironmentConfigured is true if a file set the environment, rather than the instance's name.
	EnvironmentConfigured bool
	// ExtraBackendConfig is passed to init after BackendConfig. It comes from the caller's
	// environment, not the stack.
	ExtraBackendConfig []string
	// Origins maps each key (tool, env.NAME) to its value's source, with one per entry for a list.
	// Unlisted keys have their defaults.
	Origins map[string][]string
}

// SummaryOnly reports whether reviews leave out the values of the stack's plans. Unless plan_output is set, they do so
// wherever the repository is not known to be private.
func (e Effective) SummaryOnly(private bool) bool {
	return e.PlanOutput == "summary" || e.PlanOutput == "" && !private
}

// PerMode is a value for each mode; nil leaves the variable as it is.
type PerMode struct {
	Plan, Apply, Drift *string
}

// For returns the value for a mode.
func (p PerMode) For(mode Mode) *string {
	switch mode {
	case Plan:
		return p.Plan
	case Apply:
		return p.Apply
	case Drift:
		return p.Drift
	}
	return nil
}

// EnvFor returns the variables that are set for a mode.
func (e Effective) EnvFor(mode Mode) map[string]string {
	env := map[string]string{}
	for name, value := range e.Env {
		if v := value.For(mode); v != nil {
			env[name] = *v
		}
	}
	return env
}

// A Position is a value's position in a file. The zero Position marks a default.
type Position struct {
	File         string // relative to the root
	Line, Column int    // from 1
}

// String returns "file:line" or "default".
func (p Position) String() string {
	if p == (Position{}) {
		return "default"
	}
	return fmt.Sprintf("%s:%d", p.File, p.Line)
}

// Positioned is a value and its position.
type Positioned[T any] struct {
	Value T
	At    Position
}

// A Text is a string as written. If it is a template, it is not yet rendered.
type Text struct {
	Value    string
	At       Position
	template template.Template // Value parsed as a template, if the setting allows one
}

// instanceMax bounds the name of an instance, in bytes.
const instanceMax = 64

var instanceName = lazy.Regexp(`^[A-Za-z0-9][A-Za-z0-9._-]*$`)

// WrongInstance explains why an instance name is invalid, or returns ""
// (docs/reference/configuration.md#instances). default is refused in any letter case, because
// environments are known by the name and ignore case.
func WrongInstance(name string) string {
	switch {
	case name == "":
		return "instance name is empty"
	case strings.EqualFold(name, "default"):
		return fmt.Sprintf("instance name %q is reserved", name)
	case len(name) > instanceMax:
		return fmt.Sprintf("instance name has %d characters; the limit is %d", len(name), instanceMax)
	case !instanceName().MatchString(name):
		return fmt.Sprintf("invalid instance name %q: must start with a letter or digit and contain only letters, digits, dots, dashes and underscores", name)
	}
	return ""
}

// hideSecretTemplate removes the text of a secret's template from a diagnostic.
func hideSecretTemplate(name, text, why string) string {
	attribute, _, ok := strings.Cut(text, "=")
	if IsSecret(name) || ok && IsSecret(attribute) {
		return "invalid template (details hidden because the value may be a secret)"
	}
	return why
}

// IsSecret reports whether a name looks like that of a secret.
func IsSecret(name string) bool {
	// secret_suffix is no secret: it names a state in the Kubernetes backend.
	return name != "secret_suffix" && redact.Setting.IsSecret(name)
}

// NamedValues returns the values that matching names have in env, for every mode, in the backend's
// settings, and in further NAME=VALUE pairs.
func (e Effective) NamedValues(matches func(name string) bool, pairs ...string) (values []string) {
	for name, v := range e.Env {
		for _, value := range []*string{v.Plan, v.Apply, v.Drift} {
			if value != nil && matches(name) {
				values = append(values, *value)
			}
		}
	}
	for _, pair := range slices.Concat(e.BackendConfig, e.ExtraBackendConfig, pairs) {
		if name, value, ok := strings.Cut(pair, "="); ok && matches(name) {
			values = append(values, value)
		}
	}
	return values
}
