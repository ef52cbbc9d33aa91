package runner

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/lazy"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/rootmodule"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/hashing"
	"github.com/assize-iac/assize/internal/tofu"
)

// This file decides which variables the tool's commands get, and which of them bind a
// plan (docs/reference/tool-options.md#variables).

const varFileOption = "-var-file="

// Module reads the stack's root module.
func (s *Stack) Module() *rootmodule.Module {
	return rootmodule.Load(s.moduleDir(), s.Session.Tool.Name)
}

// SetVariables gives later commands the variables of a new plan. In rising precedence
// they are base, those of TF_CLI_ARGS_plan, var_files, and the session's options.
func (s *Stack) SetVariables(base ...string) error {
	return cmp.Or(s.setVariables(base), s.checkVarFiles(s.settings.VarFiles), s.checkGivenFiles())
}

func (s *Stack) setVariables(base []string) error {
	fromEnvironment, err := s.Session.EnvironmentOptions("plan")
	options := slices.Concat(base, fromEnvironment.Of(tofu.Variables))
	unitImports := s.unit != nil && s.unit.run != nil && s.unit.command[0] == "import"
	if unitImports && err == nil {
		fromEnvironment, err = s.Session.EnvironmentOptions("import")
		options = append(options, fromEnvironment.Of(tofu.Variables)...)
	}
	for _, file := range s.settings.VarFiles {
		options = append(options, varFileOption+s.varFile(file))
	}
	s.Session.Variables = append(options, s.Session.Options.Of(tofu.Variables)...)
	s.inherited = nil
	return err
}

func (s *Stack) checkVarFiles(files []string) error {
	for _, file := range files {
		if s.Specified() {
			return problem.New(api.Conflict, "%s: a specification has no variables, so the var file %s cannot be used", s.keyString(), file).
				WithHint("remove it from var_files, and set the values in the specification")
		}
		if _, err := os.Stat(s.resolvePath(s.varFile(file))); err != nil {
			return problem.New(api.NotFound, "%s: the var file %s does not exist", s.keyString(), file).
				WithHint("create it in %s, or take it out of var_files", s.Dir())
		}
	}
	return nil
}

// descriptorPath matches the names of a process's own open files.
var descriptorPath = lazy.Regexp(`^/(dev/stdin$|dev/fd/|proc/self/fd/)`)

// checkGivenFiles requires the files that the command line names. It refuses any var file that
// names a file descriptor, which is another file for the tool.
func (s *Stack) checkGivenFiles() error {
	for _, file := range s.Session.Variables.Values("-var-file") {
		if descriptorPath().MatchString(filepath.Clean(file)) {
			return problem.New(api.Invalid, "%s: the var file %s is not a regular file that several commands can read", s.keyString(), file).
				WithHint("write the values to a file, or pass them as TF_VAR_NAME")
		}
	}
	for _, file := range s.Session.Options.Values("-var-file") {
		if !disk.Exists(s.resolvePath(file)) {
			return problem.New(api.NotFound, "%s: --var-file %s does not exist", s.keyString(), file).
				WithHint("name it relative to the stack's directory, %s, or by an absolute path", s.Dir())
		}
	}
	return nil
}

// collectVariables is [Stack.SetVariables] for a local command, which can ask for the
// required variables that have no value.
func (s *Stack) collectVariables() error {
	if err := s.SetVariables(); err != nil {
		return err
	}
	defer s.maskSecrets()
	if s.Prompt == nil {
		return nil
	}
	m := s.Module()
	return s.promptVariables(m.Missing(m.Resolve(s.Session.Tool.Variables(), s.Session.Variables)))
}

// promptVariables asks for variables and puts the answers into the environment, which keeps them
// out of the process list.
func (s *Stack) promptVariables(missing []rootmodule.Variable) error {
	for _, v := range missing {
		text, err := s.Prompt(v)
		if err != nil {
			return err
		}
		s.exportVariable(v.Name, text)
		if v.Sensitive || v.Ephemeral {
			s.ownSecrets = append(s.ownSecrets, text)
		}
	}
	return nil
}

func (s *Stack) exportVariable(name, text string) {
	entry := rootmodule.EnvPrefix + name + "=" + text
	if s.process != nil {
		s.process = append(slices.Clip(s.process), entry)
	}
	s.Session.Tool.Env = append(slices.Clip(s.Session.Tool.Environ()), entry)
}

// DropUndeclared removes the command line's -var options for variables that the stack does
// not declare, and returns their names. The tool would fail on them.
func (s *Stack) DropUndeclared() (names []string) {
	assignments := s.Session.Options.Values("-var")
	if len(assignments) == 0 {
		return nil
	}
	if s.unit != nil && !s.inTerragruntDir() {
		s.unit.dropUndeclared = true
		return nil
	}
	m := s.Module()
	for _, assignment := range assignments {
		name, _, _ := strings.Cut(assignment, "=")
		if _, declared := m.Variables[name]; !declared && (!m.Partial || s.Specified()) {
			names = append(names, name)
			s.Session.Options = s.Session.Options.Except(tofu.Options{"-var=" + assignment})
		}
	}
	return names
}

// VarFiles returns the variable files that later commands get, relative to the stack where
// possible, so that a warrant holds in another checkout.
func (s *Stack) VarFiles() []string {
	files := []string{}
	for _, file := range s.Session.Variables.Values("-var-file") {
		files = append(files, s.relativePath(file))
	}
	return files
}

func (s *Stack) relativePath(file string) string {
	if rel, err := filepath.Rel(s.Session.Dir, file); filepath.IsAbs(file) && err == nil {
		file = rel
	}
	return filepath.ToSlash(file)
}

// hashVariables returns the current variables in the form of a binding. Digests are
// salted, because a value may be a short secret.
func (s *Stack) hashVariables(b api.Binding) (digest string, bound map[string]api.BoundVariable, err error) {
	if b.Values == nil {
		digest, err = s.hashVariableSources(b)
		return digest, nil, err
	}
	m := s.Module()
	bound = map[string]api.BoundVariable{}
	digests := map[string]string{}
	env := s.asPlanned(b).Variables()
	for name, value := range m.Resolve(env, s.Session.Variables) {
		if _, isInput := s.inputs.texts[name]; isInput && value.Source == api.FromEnvironment {
			continue // bound as an upstream output
		}
		v := api.BoundVariable{Source: value.Source, File: s.relativePath(value.File)}
		key := rootmodule.EnvPrefix + name
		v.Hook = value.Source == api.FromEnvironment && slices.Contains(s.hookEnv, key+"="+env[key])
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
	return hashing.Values(b.Salt, digests), bound, nil
}

// hashVariableSources returns the digest of all variable files and TF_VAR_* entries, which
// is what warrants without Values bind.
func (s *Stack) hashVariableSources(b api.Binding) (string, error) {
	auto, err := s.listFiles(".", disk.IsVariables)
	if err != nil {
		return "", err
	}
	h := sha256.New()
	fmt.Fprintf(h, "assize.variables/v1\n%q\n", b.Salt)
	for _, group := range [][]string{auto, b.VarFiles} {
		fmt.Fprintf(h, "%d\n", len(group))
		for _, name := range group {
			if err := s.hashFile(h, name); err != nil {
				return "", err
			}
		}
	}
	vars := s.asPlanned(b).Variables()
	for _, name := range slices.Sorted(maps.Keys(vars)) {
		fmt.Fprintf(h, "%q=%q\n", name, vars[name])
	}
	return hashing.Format(h), nil
}

// applyEnviron returns the environment of an apply.
//
// OpenTofu refuses a TF_VAR_ entry that differs from the plan's value, so the apply mode's
// entries reach only the variables that the plan does not store. Before 1.11 it also
// rejects -var and -var-file with a saved plan, but needs the variables of its encryption block.
func (s *Stack) applyEnviron(ctx context.Context, v *Saved) ([]string, error) {
	frozen := func(name string) bool { return slices.Contains(v.frozen, name) }
	env := slices.DeleteFunc(slices.Clone(s.Session.Tool.Environ()), func(entry string) bool {
		name, _, _ := strings.Cut(entry, "=")
		return frozen(name)
	})
	for name, value := range s.asPlanned(v.binding).Matching(frozen) {
		env = append(env, name+"="+value)
	}
	exported, err := s.encryptionEnviron(ctx)
	return append(env, exported...), err
}

// exportMax is a little less than Linux allows for one environment variable.
const exportMax = 120 << 10

// encryptionEnviron returns the variables that the apply of an encrypted stack can get only
// from the environment. It fails if an automatic file would override one of them.
func (s *Stack) encryptionEnviron(ctx context.Context) (env []string, err error) {
	if len(s.Session.Variables) == 0 || s.Session.Tool.Name != "tofu" {
		return nil, nil
	}
	m := s.Module()
	if !m.Encrypted {
		return nil, nil
	}
	if accepted, err := s.Session.TakesVariables(ctx, "apply"); accepted || err != nil {
		return nil, err
	}
	automatic := m.Resolve(nil, nil)
	for name, value := range m.Arguments(s.Session.Variables) {
		if other, set := automatic[name]; set && !other.Equal(value) && m.EncryptsWith(name) {
			return nil, problem.New(api.Invalid, "OpenTofu %s cannot override the encryption variable %s when it applies a saved plan", s.Session.Release, name).
				WithHint("remove the variable from terraform.tfvars and *.auto.tfvars, or use OpenTofu 1.11 or later")
		}
		if text, ok := m.Text(name, value); ok && len(text) < exportMax {
			env = append(env, rootmodule.EnvPrefix+name+"="+text)
		}
	}
	return env, nil
}
