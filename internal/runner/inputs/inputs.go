// Package inputs sets a stack's variables from the outputs of other stacks (docs/guides/inputs.md). Like the
// inputs of a Terragrunt unit, the values are passed in the environment, and can be unknown in a preview.
package inputs

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/mark"
	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/preview"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/hashing"
	"github.com/assize-iac/assize/internal/runner/masking"
	"github.com/assize-iac/assize/internal/runner/terragrunt/unitrun"
	"github.com/assize-iac/assize/internal/runner/toolenv"
	"github.com/assize-iac/assize/internal/runner/workdir"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/strict"
	"github.com/assize-iac/assize/internal/tofu"
)

// A Set reads and holds the values for the inputs setting of one stack.
type Set struct {
	Upstreams Upstreams

	work        *workdir.Dir
	env         *toolenv.Layers
	secrets     *masking.Secrets
	readOutputs OutputReader

	unknown map[string]preview.UnknownInput // the values that a preview does not know, by variable
	states  map[string]stack.State          // the states that the tool has read, by stack key

	unmarked []secret.Reading // see [Set.UnmarkedOutputs]
}

// An OutputReader has the tool print the outputs of another stack as JSON. It also returns the state that it has read.
type OutputReader func(ctx context.Context, source settings.Effective) ([]byte, stack.State, error)

// New returns the Set of the stack in work.
func New(work *workdir.Dir, env *toolenv.Layers, secrets *masking.Secrets, readOutputs OutputReader) *Set {
	return &Set{work: work, env: env, secrets: secrets, readOutputs: readOutputs}
}

// ErrNoOutput marks the error of an input whose output does not exist.
var ErrNoOutput = errors.New("has no output")

// Upstreams gives a stack access to the settings and stored outputs of the stacks that its inputs name.
type Upstreams struct {
	Settings func(stack.Input) (settings.Effective, error)

	// StoredOutputs is set in a remote run. It returns nil for a state that the tool must read.
	StoredOutputs func(key string) ([]byte, error)
}

// Read sets the variables that the inputs setting lists. planned holds, by stack key,
// planned outputs to use instead of the current outputs. Read skips a variable that --var
// sets now, or that --var set for the saved plan whose variables are in bound.
func (s *Set) Read(ctx context.Context, planned map[string]map[string]plan.Output, bound map[string]api.BoundVariable) error {
	if len(s.work.Settings.Inputs) == 0 {
		return nil
	}
	s.work.ReportStep("reading upstream outputs")
	s.env.DropInputs()
	s.unknown = map[string]preview.UnknownInput{}
	s.states = map[string]stack.State{}
	s.unmarked = nil

	m := s.work.Module()
	outputs := map[string]map[string]plan.Output{}
	maps.Copy(outputs, planned)
	given := m.Arguments(s.work.Session().Options().Of(tofu.Variables))
	for _, in := range s.work.Settings.Inputs {
		if given[in.Variable].Source == api.FromArgument || bound[in.Variable].Source == api.FromArgument {
			continue
		}
		if err := s.readInput(ctx, m, in, outputs); err != nil {
			return in.Errorf(problem.Code(err), "%w", err).WithHint("%s", problem.Hint(err))
		}
	}

	s.env.ExportInputs()
	s.secrets.Mask()
	return nil
}

// readInput sets the variable of one input. known caches outputs by stack key, and gets the
// upstream's outputs if they have to be read.
func (s *Set) readInput(ctx context.Context, m *rootmodule.Module, in stack.Input, known map[string]map[string]plan.Output) error {
	switch _, declared := m.Variables[in.Variable]; {
	case s.work.IsUnit():
		return problem.New(api.Invalid, "a Terragrunt unit has inputs of its own").WithHint("use a dependency block, or terraform_remote_state")
	case s.work.Specified():
		return problem.New(api.Invalid, "a specification has no variables").WithHint("read the output with terraform_remote_state")
	case !declared && m.Partial: // the tool reports the syntax error
		return nil
	case !declared:
		return problem.New(api.Invalid, "%s declares no such variable%s", s.work.Key(), strict.Near(in.Variable, slices.Sorted(maps.Keys(m.Variables)))).
			WithHint("declare it, or remove the input")
	}

	source, err := s.Upstreams.Settings(in)
	if err != nil {
		return err
	}
	key := stack.Key{Path: source.Path, Instance: source.Instance}.String()
	if key == s.work.Key() {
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
		if !m.Variables[in.Variable].Sensitive {
			s.unmarked = append(s.unmarked, secret.Reading{Name: in.Output, Value: output.After, Output: true})
		}
		return s.setInput(m, m.Variables[in.Variable], output)
	case in.Optional && s.mayDeclare(source.Path, in.Output):
		return nil
	case in.Optional:
		return problem.New(api.Invalid, "%s declares no output %q", key, in.Output).WithHint("declare it there, or change the input")
	}
	return problem.New(api.NotFound, "%s %w %q%s", key, ErrNoOutput, in.Output, strict.Near(in.Output, slices.Sorted(maps.Keys(known[key])))).
		WithHint("apply %s first, or plan both together; for an output that can be null, set optional: true", key)
}

// mayDeclare reports whether the stack in dir may declare the named output. That is always
// true for a Terragrunt unit, whose module can be in another directory.
func (s *Set) mayDeclare(dir, output string) bool {
	dir = filepath.Join(s.work.Root, dir)
	names := rootmodule.DeclaredOutputs(dir)
	return names == nil || slices.Contains(names, output) || disk.Exists(filepath.Join(dir, terragrunt.ConfigName))
}

// setInput records an output's value for the variable v. It refuses a variable whose
// declaration would lose the output's type or sensitivity.
func (s *Set) setInput(m *rootmodule.Module, v rootmodule.Variable, output plan.Output) error {
	value := unitrun.WithPlaceholders(output)
	text, fits := m.Text(v.Name, rootmodule.JSONValues(map[string]any{v.Name: value})[v.Name])
	_, isString := value.(string)
	if output.AfterUnknown == true { // a wholly unknown output is passed as null, which every type accepts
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
	case len(text) > toolenv.EntryMax || strings.Contains(text, "\x00"):
		return problem.New(api.TooLarge, "the output must be at most %d KiB, without NUL characters", toolenv.EntryMax>>10).WithHint("read it with terraform_remote_state")
	}

	s.env.AddInput(v.Name, text)
	if mark.Any(output.AfterUnknown) {
		s.unknown[v.Name] = preview.UnknownInput{Text: text, Unknown: output.AfterUnknown}
	}
	return nil
}

// Check refuses a plan in which another source of variables would override an input, or in
// which an upstream has this stack's own state. Call it after init.
func (s *Set) Check() error {
	if len(s.work.Settings.Inputs) == 0 {
		return nil
	}
	for key, state := range s.states {
		if state.ID != "" && state == s.work.InitialisedState() {
			return problem.New(api.Conflict, "with this stack's options and variables, %s would have this stack's state", key).
				WithHint("set the address of each state under backend_config or env, in its stack's .assize.yaml")
		}
	}

	env := s.work.Tool().Variables()
	values := s.work.Module().Resolve(env, s.work.Session().Variables())
	for _, in := range s.work.Settings.Inputs {
		text, set := s.env.Inputs()[in.Variable]
		value := values[in.Variable]
		if !set || (value.Source == api.FromEnvironment && env[rootmodule.EnvPrefix+in.Variable] == text) {
			continue
		}
		source := cmp.Or(value.File, "a hook or TF_CLI_ARGS")
		if s.work.Private != "" && disk.IsInside(s.work.Private, source) {
			source = "a variable on the server"
		}
		return in.Errorf(api.Conflict, "%s sets this variable too", source).WithHint("remove one of the two")
	}
	return nil
}

// Digests returns a salted digest of each known input that a plan stores, or nil.
func (s *Set) Digests(salt string) map[string]string {
	if len(s.env.Inputs()) == 0 {
		return nil
	}
	digests := map[string]string{}
	variables := s.work.Module().Variables
	for name, text := range s.env.Inputs() {
		if _, unknown := s.unknown[name]; !unknown && !variables[name].Ephemeral {
			digests["inputs."+name] = hashing.Values(salt, text)
		}
	}
	return digests
}

// Unknown returns the variables of a preview whose outputs are not known yet.
func (s *Set) Unknown() map[string]preview.UnknownInput { return s.unknown }

// UsedNames returns the names of the outputs that the inputs take from the stack with the
// given key. all is true if that cannot be determined, so any output may be used.
func (s *Set) UsedNames(key string) (names []string, all bool) {

	for _, in := range s.work.Settings.Inputs {
		source, err := s.Upstreams.Settings(in)
		if err != nil {
			return nil, true
		}
		if (stack.Key{Path: source.Path, Instance: source.Instance}).String() == key {
			names = append(names, in.Output)
		}
	}
	return names, false
}

// readUpstream returns the current outputs of another stack. It runs none of Assize's hooks, which
// could change the files of that stack's saved plan.
func (s *Set) readUpstream(ctx context.Context, key string, source settings.Effective) (_ map[string]plan.Output, err error) {
	var text []byte
	if s.Upstreams.StoredOutputs != nil {
		text, err = s.Upstreams.StoredOutputs(key)
	}
	if text == nil && err == nil {
		text, s.states[key], err = s.readOutputs(ctx, source)
	}
	if err != nil {
		return nil, err
	}

	var stored map[string]unitrun.Output
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	if decoder.Decode(&stored) != nil { // the decoder's error is dropped, because it may quote a secret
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
