// Package variables decides which input variables the tool's commands get, and hashes their values
// so that an apply notices a change since the plan (docs/reference/tool-options.md#variables).
package variables

import (
	"cmp"
	"context"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/hashing"
	"github.com/assize-iac/assize/internal/runner/masking"
	"github.com/assize-iac/assize/internal/runner/toolenv"
	"github.com/assize-iac/assize/internal/runner/workdir"
	"github.com/assize-iac/assize/internal/spec"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu"
)

// A Set owns the input variables of a stack, and the options from the command line, which can name variables.
type Set struct {
	// Prompt, if set, returns the value of a required variable that has none.
	Prompt func(rootmodule.Variable) (string, error)

	work    *workdir.Dir
	env     *toolenv.Layers
	secrets *masking.Secrets

	options tofu.Options // the tool's options from the command line
	loaded  tofu.Options // the -var and -var-file options that the next command gets

	inherited []string // the variables that keep the value in the saved plan
	dropLater bool     // [Set.DropUndeclared] was called before a unit's module was known
}

// New returns the Set of the stack in work. options come from the command line.
func New(work *workdir.Dir, env *toolenv.Layers, secrets *masking.Secrets, options ...string) *Set {
	return &Set{work: work, env: env, secrets: secrets, options: workdir.MapVarFiles(options, work.VarFile)}
}

// Options returns the tool's options from the command line.
func (s *Set) Options() tofu.Options { return slices.Clone(s.options) }

// Loaded returns the -var and -var-file options that a command gets now.
func (s *Set) Loaded() tofu.Options { return slices.Clone(s.loaded) }

// Override puts variable options last on the command line, so that they win in the next [Set.Load].
func (s *Set) Override(options tofu.Options) {
	s.options = slices.Concat(s.options.Except(options), options)
}

// DropAbsentOptions removes the command line's options that name a missing variable file.
func (s *Set) DropAbsentOptions() { s.options = s.work.WithoutAbsentFiles(s.options) }

// UnloadAbsentFiles keeps later commands from getting a variable file that is missing.
func (s *Set) UnloadAbsentFiles() { s.loaded = s.work.WithoutAbsentFiles(s.loaded) }

// LoadTemporarily loads the variables of a new plan until unload is called, unless some are loaded already.
// It ignores errors, which the next [Set.Load] reports.
func (s *Set) LoadTemporarily() (unload func()) {
	if s.loaded != nil {
		return func() {}
	}
	_ = s.LoadUnchecked(nil)
	return func() { s.loaded = nil }
}

// Load gives later commands the variables of a new plan. In rising precedence, they come
// from the options in base, TF_CLI_ARGS_plan, the var_files setting and the command line.
func (s *Set) Load(base ...string) error {
	return cmp.Or(s.LoadUnchecked(base), s.checkFiles())
}

func (s *Set) checkFiles() error {
	return cmp.Or(s.checkVarFiles(s.work.Settings.VarFiles), s.checkGivenFiles())
}

// LoadUnchecked is [Set.Load] without requiring that the files exist.
func (s *Set) LoadUnchecked(base []string) error { return s.loadFor(base, "plan") }

// loadFor loads the variables, including the variable options in the TF_CLI_ARGS of the given commands.
func (s *Set) loadFor(base []string, commands ...string) (err error) {
	options := slices.Concat(base)
	for _, command := range commands {
		fromEnvironment, invalid := s.work.Session().EnvironmentOptions(command)
		options = append(options, fromEnvironment.Of(tofu.Variables)...)
		err = cmp.Or(err, invalid)
	}
	for _, file := range s.work.Settings.VarFiles {
		options = append(options, workdir.VarFileOption+s.work.VarFile(file))
	}
	s.loaded = append(options, s.renameTags(s.options.Of(tofu.Variables))...)
	s.inherited = nil
	return err
}

// renameTags replaces the name of a specification's tag in each -var option by that of the variable which records it.
func (s *Set) renameTags(options tofu.Options) tofu.Options {
	if len(options) == 0 {
		return options
	}
	renamed := slices.Clone(options)
	for _, name := range s.listTags() {
		for i, option := range options {
			if value, isTag := strings.CutPrefix(option, "-var="+name+"="); isTag {
				renamed[i] = "-var=" + spec.TagVariablePrefix + name + "=" + value
			}
		}
	}
	return renamed
}

// listTags returns the tags that --var can set, if the stack is a specification.
func (s *Set) listTags() []string {
	if !s.work.Specified() {
		return nil
	}
	return spec.DeclaredTags(s.work.Own())
}

func (s *Set) checkVarFiles(files []string) error {
	for _, file := range files {
		if s.work.Specified() {
			return problem.New(api.Conflict, "%s: a specification has no variables, so the var file %s cannot be used", s.work.Key(), file).
				WithHint("remove it from var_files, and set the values in the specification")
		}
		if _, err := os.Stat(s.work.ResolvePath(s.work.VarFile(file))); err != nil {
			return problem.New(api.NotFound, "%s: the var file %s does not exist", s.work.Key(), file).
				WithHint("create it in %s, or take it out of var_files", s.work.Own())
		}
	}
	return nil
}

// descriptorPath matches the names of a process's own open files.
var descriptorPath = lazy.Regexp(`^/(dev/stdin$|dev/fd/|proc/self/fd/)`)

// checkGivenFiles returns an error if a variable file on the command line does not exist. It also refuses any
// variable file such as /dev/stdin or /dev/fd/3, because that path would name a different file in the tool's process.
func (s *Set) checkGivenFiles() error {
	for _, file := range s.loaded.Values("-var-file") {
		if descriptorPath().MatchString(filepath.Clean(file)) {
			return problem.New(api.Invalid, "%s: the var file %s is not a regular file that several commands can read", s.work.Key(), file).
				WithHint("write the values to a file, or pass them as TF_VAR_NAME")
		}
	}
	for _, file := range s.options.Values("-var-file") {
		if !disk.Exists(s.work.ResolvePath(file)) {
			return problem.New(api.NotFound, "%s: --var-file %s does not exist", s.work.Key(), file).
				WithHint("name it relative to the stack's directory, %s, or by an absolute path", s.work.Own())
		}
	}
	return nil
}

// Collect loads the variables as [Set.Load] does. If the user can be prompted, it also asks
// for the required variables that have no value.
func (s *Set) Collect() error { return s.collectFor("plan") }

// CollectForImport is like [Set.Collect], but adds the variables that a Terragrunt unit's
// extra_arguments give only to an import.
func (s *Set) CollectForImport() error {
	if s.work.IsUnit() {
		return s.collectFor("plan", "import")
	}
	return s.Collect()
}

func (s *Set) collectFor(commands ...string) error {
	if err := cmp.Or(s.loadFor(nil, commands...), s.checkFiles()); err != nil {
		return err
	}
	defer s.secrets.Mask()
	if s.Prompt == nil {
		return nil
	}
	m := s.work.Module()
	return s.promptVariables(m.Missing(m.Resolve(s.work.Tool().Variables(), s.loaded)))
}

// promptVariables asks for variables and puts the answers into the environment, which keeps them
// out of the process list.
func (s *Set) promptVariables(missing []rootmodule.Variable) error {
	for _, v := range missing {
		text, err := s.Prompt(v)
		if err != nil {
			return err
		}
		s.env.ExportVariable(v.Name, text)
		if v.Sensitive || v.Ephemeral {
			s.secrets.Mask(text)
		}
	}
	return nil
}

// DropUndeclared removes the command line's -var options for variables that the stack does
// not declare, and returns their names. The tool would fail on them.
func (s *Set) DropUndeclared() (names []string) {
	assignments := s.options.Values("-var")
	if len(assignments) == 0 {
		return nil
	}
	if s.work.IsUnit() && !s.work.InTerragruntDir() {
		s.dropLater = true
		return nil
	}
	m := s.work.Module()
	tags := s.listTags()
	for _, assignment := range assignments {
		name, _, _ := strings.Cut(assignment, "=")
		if slices.Contains(tags, name) {
			continue
		}
		if _, declared := m.Variables[name]; !declared && (!m.Partial || s.work.Specified()) {
			names = append(names, name)
			s.options = s.options.Except(tofu.Options{"-var=" + assignment})
		}
	}
	return names
}

// DropPostponed calls [Set.DropUndeclared] again if it was first called before Terragrunt had fetched the module, when
// the declared variables were not yet known.
func (s *Set) DropPostponed() {
	if s.dropLater {
		s.DropUndeclared()
	}
}

// Hash returns the current variables in the form of a binding. Digests are
// salted, because a value may be a short secret.
func (s *Set) Hash(b api.Binding) (digest string, bound map[string]api.BoundVariable) {
	m := s.work.Module()
	bound = map[string]api.BoundVariable{}
	digests := map[string]string{}
	env := s.env.AsPlanned(b).Variables()
	for name, value := range m.Resolve(env, s.loaded) {
		if _, isInput := s.env.Inputs()[name]; isInput && value.Source == api.FromEnvironment {
			continue // a variable from the inputs setting is hashed separately, as an upstream output
		}
		v := api.BoundVariable{Source: value.Source, File: s.work.RelativePath(value.File)}
		key := rootmodule.EnvPrefix + name
		v.Hook = value.Source == api.FromEnvironment && s.env.IsFromHook(key+"="+env[key])
		if !m.Variables[name].Ephemeral {
			v.Digest = hashing.Values(b.Salt, name, value)
		}
		bound[name] = v
	}
	for _, name := range s.inherited {
		if planned, ok := b.Values[name]; ok {
			bound[name] = planned
		}
	}
	if b.Unit != nil {
		maps.DeleteFunc(bound, func(name string, v api.BoundVariable) bool {
			return slices.Contains(b.Unit.Unknown, name) || (slices.Contains(b.Unit.Volatile, name) && v.Source == api.FromEnvironment)
		})
	}
	for name, v := range bound {
		if v.Digest != "" {
			digests[name] = v.Digest
		}
	}
	return hashing.Values(b.Salt, digests), bound
}

// ApplyEnviron returns the environment of an apply. stored has the TF_VAR_ names of the plan's variables.
//
// OpenTofu refuses a TF_VAR_ entry that differs from the plan's value, so the apply mode's
// entries reach only the variables that the plan does not store. Before 1.11 it also
// rejects -var and -var-file with a saved plan, but needs the variables of its encryption block.
func (s *Set) ApplyEnviron(ctx context.Context, b api.Binding, stored []string) ([]string, error) {
	frozen := func(name string) bool { return slices.Contains(stored, name) }
	env := slices.DeleteFunc(slices.Clone(s.work.Tool().Environ()), func(entry string) bool {
		name, _, _ := strings.Cut(entry, "=")
		return frozen(name)
	})
	for name, value := range s.env.AsPlanned(b).Matching(frozen) {
		env = append(env, name+"="+value)
	}
	exported, err := s.EncryptionEnviron(ctx)
	return append(env, exported...), err
}

// EncryptionEnviron returns TF_VAR_ entries for the -var and -var-file values of an encrypted
// stack, if this OpenTofu rejects those options with a saved plan. It fails if terraform.tfvars
// or an *.auto.tfvars file would override a variable that the encryption uses.
func (s *Set) EncryptionEnviron(ctx context.Context) (env []string, err error) {
	if len(s.loaded) == 0 || s.work.Tool().Name != "tofu" {
		return nil, nil
	}
	m := s.work.Module()
	if !m.Encrypted {
		return nil, nil
	}
	if accepted, err := s.work.Session().TakesVariables(ctx, "apply"); accepted || err != nil {
		return nil, err
	}
	automatic := m.Resolve(nil, nil)
	for name, value := range m.Arguments(s.loaded) {
		if other, set := automatic[name]; set && !other.Equal(value) && m.EncryptsWith(name) {
			return nil, problem.New(api.Invalid, "OpenTofu %s cannot override the encryption variable %s when it applies a saved plan", s.work.Session().KnownVersion(), name).
				WithHint("remove the variable from terraform.tfvars and *.auto.tfvars, or use OpenTofu 1.11 or later")
		}
		if text, ok := m.Text(name, value); ok && len(text) < toolenv.EntryMax {
			env = append(env, rootmodule.EnvPrefix+name+"="+text)
		}
	}
	return env, nil
}
