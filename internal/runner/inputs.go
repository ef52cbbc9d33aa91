package runner

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/mark"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/rootmodule"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/hashing"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/strict"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/unitrun"
)

// This file gives variables the outputs of other stacks (docs/guides/inputs.md). Like the inputs of
// a Terragrunt unit, they are passed in the environment, and a preview makes them unknown.

// ErrNoOutput marks the error of an input whose output does not exist.
var ErrNoOutput = errors.New("has no output")

// Upstreams gives a stack access to those that its inputs name.
type Upstreams struct {
	Settings func(stack.Input) (settings.Effective, error)

	// StoredOutputs is set in a remote run. It returns nil for a state that the tool must read.
	StoredOutputs func(key string) ([]byte, error)
	// StoredState is like StoredOutputs, but returns the whole state.
	StoredState func(key string) ([]byte, error)
}

// inputValues is the result of [Stack.ReadInputs].
type inputValues struct {
	texts   map[string]string // by variable
	unknown map[string]unitrun.UnknownInput
	states  map[string]stack.State // that the tool has read, by key
}

func (v inputValues) environ() (env []string) {
	for _, name := range slices.Sorted(maps.Keys(v.texts)) {
		env = append(env, rootmodule.EnvPrefix+name+"="+v.texts[name])
	}
	return env
}

// ReadInputs sets the variables under inputs. planned, by stack key, replaces the current outputs.
// It leaves out the variables that --var sets, or did set for the plan with the bound values.
func (s *Stack) ReadInputs(ctx context.Context, planned map[string]map[string]plan.Output, bound map[string]api.BoundVariable) error {
	if len(s.settings.Inputs) == 0 {
		return nil
	}
	s.reportStep("reading upstream outputs")
	earlier := s.inputs.environ()
	s.Session.Tool.Env = slices.DeleteFunc(slices.Clone(s.Session.Tool.Environ()), func(entry string) bool { return slices.Contains(earlier, entry) })
	s.inputs = inputValues{texts: map[string]string{}, unknown: map[string]unitrun.UnknownInput{}, states: map[string]stack.State{}}

	m := s.Module()
	outputs := map[string]map[string]plan.Output{}
	maps.Copy(outputs, planned)
	given := m.Arguments(s.Session.Options.Of(tofu.Variables))
	for _, in := range s.settings.Inputs {
		if given[in.Variable].Source == api.FromArgument || bound[in.Variable].Source == api.FromArgument {
			continue
		}
		if err := s.readInput(ctx, m, in, outputs); err != nil {
			return in.Errorf(problem.Code(err), "%w", err).WithHint("%s", problem.Hint(err))
		}
	}

	s.Session.Tool.Env = append(s.Session.Tool.Env, s.inputs.environ()...)
	s.maskSecrets()
	return nil
}

// readInput adds the outputs that it has to read to known.
func (s *Stack) readInput(ctx context.Context, m *rootmodule.Module, in stack.Input, known map[string]map[string]plan.Output) error {
	switch _, declared := m.Variables[in.Variable]; {
	case s.unit != nil:
		return problem.New(api.Invalid, "a Terragrunt unit has inputs of its own").WithHint("use a dependency block, or terraform_remote_state")
	case s.Specified():
		return problem.New(api.Invalid, "a specification has no variables").WithHint("read the output with terraform_remote_state")
	case !declared && m.Partial: // the tool reports the syntax error
		return nil
	case !declared:
		return problem.New(api.Invalid, "%s declares no such variable%s", s.keyString(), strict.Near(in.Variable, slices.Sorted(maps.Keys(m.Variables)))).
			WithHint("declare it, or remove the input")
	}

	source, err := s.Upstreams.Settings(in)
	if err != nil {
		return err
	}
	key := stack.Key{Path: source.Path, Instance: source.Instance}.String()
	if key == s.keyString() {
		return problem.New(api.Invalid, "%s would read its own output", key).WithHint("move the input to the other instances, or set it to null for this one")
	}
	if _, read := known[key]; !read {
		if known[key], err = s.readUpstream(ctx, key, source); err != nil {
			return problem.New(problem.Code(err), "cannot read the outputs of %s: %w", key, err).
				WithHint("%s", cmp.Or(problem.Hint(err), "give this stack read access to that state; to try it, run assize output "+problem.ShellWord(key)))
		}
	}

	output, exists := known[key][in.Output]
	switch {
	case exists:
		return s.setInput(m, m.Variables[in.Variable], output)
	case in.Optional && s.mayDeclare(source.Path, in.Output):
		return nil
	case in.Optional:
		return problem.New(api.Invalid, "%s declares no output %q", key, in.Output).WithHint("declare it there, or change the input")
	}
	return problem.New(api.NotFound, "%s %w %q%s", key, ErrNoOutput, in.Output, strict.Near(in.Output, slices.Sorted(maps.Keys(known[key])))).
		WithHint("apply %s first, or plan both together; for an output that can be null, set optional: true", key)
}

// mayDeclare reports whether the stack in dir may have an output. A unit's code can be elsewhere.
func (s *Stack) mayDeclare(dir, output string) bool {
	dir = filepath.Join(s.root, dir)
	names := rootmodule.DeclaredOutputs(dir)
	return names == nil || slices.Contains(names, output) || disk.Exists(filepath.Join(dir, terragrunt.ConfigName))
}

// setInput refuses a declaration that would lose the output's type or sensitivity.
func (s *Stack) setInput(m *rootmodule.Module, v rootmodule.Variable, output plan.Output) error {
	value := unitrun.WithPlaceholders(output)
	text, fits := m.Text(v.Name, rootmodule.JSONValues(map[string]any{v.Name: value})[v.Name])
	_, isString := value.(string)
	if output.AfterUnknown == true { // every type accepts it
		text = "null"
		fits = true
		isString = true
	}

	sensitive := mark.Any(output.AfterSensitive) && !output.Public
	switch {
	case sensitive && !v.Sensitive:
		return problem.New(api.Invalid, "the output is sensitive, but the variable is not").WithHint("declare the variable with sensitive = true")
	case !fits || (!isString && !v.Typed):
		return problem.New(api.Invalid, "the variable does not have the output's type").WithHint("declare the variable with that type, or with type = any")
	case len(text) > exportMax || strings.Contains(text, "\x00"):
		return problem.New(api.TooLarge, "the output must be at most %d KiB, without NUL characters", exportMax>>10).WithHint("read it with terraform_remote_state")
	}

	s.inputs.texts[v.Name] = text
	if mark.Any(output.AfterUnknown) {
		s.inputs.unknown[v.Name] = unitrun.UnknownInput{Text: text, Unknown: output.AfterUnknown}
	}
	return nil
}

// checkInputs refuses a plan in which another value would replace an input. It follows init.
func (s *Stack) checkInputs() error {
	if len(s.settings.Inputs) == 0 {
		return nil
	}
	for key, state := range s.inputs.states {
		if state.ID != "" && state == s.initialisedState() {
			return problem.New(api.Conflict, "with this stack's options and variables, %s would have this stack's state", key).
				WithHint("set the address of each state under backend_config or env, in its stack's .assize.yaml")
		}
	}

	env := s.Session.Tool.Variables()
	values := s.Module().Resolve(env, s.Session.Variables)
	for _, in := range s.settings.Inputs {
		text, set := s.inputs.texts[in.Variable]
		value := values[in.Variable]
		if !set || (value.Source == api.FromEnvironment && env[rootmodule.EnvPrefix+in.Variable] == text) {
			continue
		}
		source := cmp.Or(value.File, "a hook or TF_CLI_ARGS")
		if s.privateDir != "" && disk.IsInside(s.privateDir, source) {
			source = "a variable on the server"
		}
		return in.Errorf(api.Conflict, "%s sets this variable too", source).WithHint("remove one of the two")
	}
	return nil
}

// InputDigests returns a salted digest of each known input that a plan stores, or nil.
func (s *Stack) InputDigests(salt string) map[string]string {
	if len(s.inputs.texts) == 0 {
		return nil
	}
	digests := map[string]string{}
	variables := s.Module().Variables
	for name, text := range s.inputs.texts {
		if _, unknown := s.inputs.unknown[name]; !unknown && !variables[name].Ephemeral {
			digests["inputs."+name] = hashing.Values(salt, text)
		}
	}
	return digests
}

// passedOutputs returns the digests of the upstream outputs that reach the stack as variables.
func (s *Stack) passedOutputs(salt string) map[string]string {
	if s.unit != nil {
		return s.unitOutputs(salt)
	}
	return s.InputDigests(salt)
}
