package variables

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/planflags"
	"github.com/assize-iac/assize/internal/runner/workdir"
	"github.com/assize-iac/assize/internal/spec"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu"
)

// This file gives the commands that follow a plan, such as show and apply, the variables that the plan was made with.

// OfPlan returns the values of the input variables in a plan's JSON.
func OfPlan(p *plan.Plan) rootmodule.Values { return rootmodule.JSONValues(p.Variables) }

// Restore gives later commands the variables of an earlier plan. Variable files are read again, so that
// an edit is noticed. A value that came from -var or the environment, and is not given again, is taken
// from stored. stored holds the values in the plan file, and is nil until an encrypted plan is readable.
func (s *Set) Restore(b api.Binding, stored rootmodule.Values) error {
	defer s.secrets.Mask()
	given, err := s.reuseVarFiles(b.VarFiles)
	if err != nil {
		return err
	}
	m := s.work.Module()
	current := m.Resolve(s.env.AsPlanned(b).Variables(), s.loaded)
	repeated := m.Arguments(given)
	for _, name := range slices.Sorted(maps.Keys(m.Variables)) {
		now, set := current[name]
		planned, known := stored[name]
		source := b.Values[name].Source
		if s.wasTemporary(b, b.Values[name].File) {
			source = api.FromArgument
		}
		if _, isRepeated := repeated[name]; isRepeated || m.Variables[name].Ephemeral {
			continue
		}
		lacksArgument := source == api.FromArgument && now.Source != api.FromArgument
		lacksEnvironment := source == api.FromEnvironment && !set
		if b.Values[name].Hook && (!set || now.Source == api.FromEnvironment) {
			s.inherited = append(s.inherited, name)
			if text, ok := m.Text(name, planned); known && ok {
				s.env.RestoreHookVariable(name, text)
			}
		} else if lacksArgument || lacksEnvironment {
			s.inherited = append(s.inherited, name)
			if text, ok := m.Text(name, planned); known && ok && source == api.FromArgument {
				s.loaded = append(s.loaded, "-var="+name+"="+text)
			} else if known && ok {
				s.env.ExportVariable(name, text)
			}
		}
	}
	// The plan is encrypted, and any missing variable may hold its key, so the user is asked for all of them.
	if stored == nil && s.Prompt != nil {
		return s.promptVariables(m.Missing(m.Resolve(s.work.Tool().Variables(), s.loaded)))
	}
	return nil
}

// AddOptionsHint extends the advice to plan again with the variables and the scope that only the
// command line gave. A new plan without them would make other changes.
func (s *Set) AddOptionsHint(err *problem.Error, b api.Binding) error {
	var flags []string
	for _, name := range slices.Sorted(maps.Keys(b.Values)) {
		switch v := b.Values[name]; {
		case v.Source == api.FromArgument:
			flags = append(flags, "--var "+name)
		case slices.Contains(b.VarFiles, v.File) && !slices.Contains(s.work.Settings.VarFiles, v.File):
			flags = append(flags, "--var-file "+v.File)
		}
	}
	flags = append(slices.Compact(slices.Sorted(slices.Values(flags))), s.scopeOptions(b)...)
	return run.WithRepeatOptions(err, flags)
}

// scopeOptions returns the options and the variable without which a new plan would cover other resources.
func (s *Set) scopeOptions(b api.Binding) (options []string) {
	for _, flag := range b.Flags {
		if name, address, _ := strings.Cut(flag, "="); name == "-target" || name == "-exclude" || name == "-invoke" {
			options = append(options, "-"+name+" "+problem.ShellWord(address))
		}
	}
	if len(options) > 0 && slices.Contains(b.Flags, "-destroy") {
		options = append(options, "--destroy")
	}
	if name, fromVariable := s.env.ExternalWorkspace(); fromVariable {
		options = append(options, stack.WorkspaceVariable+"="+problem.ShellWord(name))
	}
	return options
}

// wasTemporary reports whether a variable file was named on the plan's command line and no longer exists.
func (s *Set) wasTemporary(b api.Binding, file string) bool {
	return slices.Contains(b.VarFiles, file) && !slices.Contains(s.work.Settings.VarFiles, file) && !disk.Exists(s.work.ResolvePath(file))
}

// reuseVarFiles loads the variables of TF_CLI_ARGS_plan, then an earlier plan's files, and last
// the variable options that are given for the apply. It returns these last options.
func (s *Set) reuseVarFiles(files []string) (given tofu.Options, err error) {
	earlier, err := s.work.Session().EnvironmentOptions("plan")
	if err != nil {
		return nil, err
	}
	var reused tofu.Options
	for _, file := range files {
		reused = append(reused, workdir.VarFileOption+file)
	}
	earlier = s.work.WithoutAbsentFiles(append(earlier.Of(tofu.Variables), reused.Except(earlier)...))
	given, err = s.applyVariables(earlier)
	// An absent variable file is dropped here. Its variables are later reported as missing.
	given = s.work.WithoutAbsentFiles(given)
	given = append(given, s.options.Of(tofu.Variables)...)
	s.loaded = slices.Concat(earlier, given)
	s.inherited = nil
	return given, cmp.Or(err, s.checkGivenFiles())
}

// applyVariables returns the variable options of TF_CLI_ARGS_apply. It omits the options that the plan had
// too, which keep their place in the plan's order.
func (s *Set) applyVariables(ofPlan tofu.Options) (tofu.Options, error) {
	options, err := s.work.Session().EnvironmentOptions("apply")
	return options.Of(tofu.Variables).Except(ofPlan), err
}

// RestoreRemote is like [Set.Restore] for a remote run, whose sources of variables cannot have changed. base is
// as in [Set.Load]. The plan's values are written to file, which takes precedence, because the variable files
// that a hook generated are not stored with the plan. TF_CLI_ARGS_apply may change only ephemeral variables.
func (s *Set) RestoreRemote(stored rootmodule.Values, file string, base ...string) error {
	if err := s.LoadUnchecked(base); err != nil {
		return err
	}
	s.UnloadAbsentFiles()
	m := s.work.Module()
	stored = maps.Clone(stored)
	maps.DeleteFunc(stored, func(name string, _ rootmodule.Value) bool { return m.Variables[name].Ephemeral })
	if len(stored) > 0 {
		data, err := json.Marshal(stored)
		if err != nil {
			return err
		}
		if err := disk.WriteFile(file, data); err != nil {
			return err
		}
		s.loaded = append(s.loaded, workdir.VarFileOption+file)
	}
	given, err := s.CheckApply()
	s.loaded = append(s.loaded, given...)
	return err
}

// CheckApply returns the variables that TF_CLI_ARGS_apply adds to the loaded variables,
// or an error if they change a variable that a plan stores.
func (s *Set) CheckApply() (tofu.Options, error) {
	given, err := s.applyVariables(s.loaded)
	if err != nil || len(given) == 0 {
		return nil, err
	}
	m := s.work.Module()
	planned := m.Resolve(s.work.Tool().Variables(), s.loaded)
	changed := m.Arguments(given)
	for _, name := range slices.Sorted(maps.Keys(changed)) {
		if was, set := planned[name]; !m.Variables[name].Ephemeral && (!set || !was.Equal(changed[name])) {
			return nil, problem.New(api.Invalid, "TF_CLI_ARGS_apply gives the variable %s another value than the plan has", name).
				WithHint("set it in TF_CLI_ARGS_plan too")
		}
	}
	return given, nil
}

// RequireEphemeral prompts for the plan's ephemeral variables that have no value now, or
// refuses the apply if it cannot prompt. If hookFollows is true, it skips the variables that
// came from a hook, because the pre-apply hook may set them again.
func (s *Set) RequireEphemeral(b api.Binding, hookFollows bool) error {
	m := s.work.Module()
	current := m.Resolve(s.work.Tool().Variables(), s.loaded)
	var missing []rootmodule.Variable
	var names []string
	for _, name := range slices.Sorted(maps.Keys(b.Values)) {
		v := m.Variables[name]
		_, set := current[name]
		if hookFollows && b.Values[name].Hook {
			continue
		}
		// OpenTofu uses the default of an ephemeral variable that has no value. An env setting that sets the variable
		// in only one mode may rely on that.
		usesDefault := !v.Required && s.work.Tool().Name != "terraform" && b.Values[name].Source == api.FromEnvironment
		if v.Ephemeral && !set && !usesDefault {
			missing = append(missing, v)
			names = append(names, name)
		}
	}
	if len(missing) == 0 || s.Prompt != nil {
		defer s.secrets.Mask()
		return s.promptVariables(missing)
	}
	hint := "set TF_VAR_" + names[0] + ", or pass --var or --var-file to assize apply"
	advice := "set TF_VAR_" + names[0] + " for the apply too"
	if b.Values[names[0]].Hook {
		hint = "set TF_VAR_" + names[0] + " in the pre-apply hook, as pre-plan does"
		advice = hint
	}
	return run.RefuseWithAdvice(problem.Notice{
		What: "variables", Message: "a plan does not store ephemeral variables, and these have no value now: " + strings.Join(names, ", "),
		Hint: hint,
	}, advice)
}

// ExplainEncrypted adds a hint to a command's error if the command lacked variables whose
// values only the encrypted plan stores.
func (s *Set) ExplainEncrypted(err error) error {
	m := s.work.Module()
	current := m.Resolve(s.work.Tool().Variables(), s.loaded)
	missing := slices.DeleteFunc(slices.Clone(s.inherited), func(name string) bool { _, set := current[name]; return set })
	if len(missing) == 0 {
		return err
	}
	hint := "the plan is encrypted, so pass the variables of its key and backend again with --var or TF_VAR_; without a value: " + strings.Join(missing, ", ")
	return &problem.Error{Code: problem.Code(err), Message: err.Error(), Hint: cmp.Or(problem.Hint(err), hint), Actions: problem.Actions(err), Cause: err}
}

// DescribeDeferred returns the variable files and the names of the variables that
// [Set.ResumeDeferred] needs again. The result holds no values.
func (s *Set) DescribeDeferred() api.DeferredPlan {
	d := api.DeferredPlan{VarFiles: s.work.VarFiles()}
	values := s.work.Module().Resolve(s.work.Tool().Variables(), s.loaded)
	for _, name := range slices.Sorted(maps.Keys(values)) {
		_, configured := s.work.Settings.Env[rootmodule.EnvPrefix+name]
		_, isInput := s.env.Inputs()[name]
		switch source := values[name].Source; {
		case source == api.FromArgument:
			d.Vars = append(d.Vars, name)
		case source == api.FromEnvironment && !configured && !isInput:
			d.EnvVars = append(d.EnvVars, name)
		}
	}
	return d
}

// ResumeDeferred loads the variables for a stack whose plan was deferred until its upstreams
// were applied. It fails if a variable that assize plan was given is missing now.
func (s *Set) ResumeDeferred(d *api.DeferredPlan) error {
	defer s.secrets.Mask()
	files := planflags.Union(d.VarFiles, s.work.Settings.VarFiles)
	for i, file := range files {
		files[i] = s.work.VarFile(file)
	}
	if _, err := s.reuseVarFiles(files); err != nil {
		return err
	}
	if err := s.checkVarFiles(files); err != nil {
		return err
	}
	m := s.work.Module()
	current := m.Resolve(s.work.Tool().Variables(), s.loaded)
	for _, name := range slices.Concat(d.Vars, d.EnvVars) {
		if now, set := current[name]; !set || (slices.Contains(d.Vars, name) && now.Source != api.FromArgument) {
			name = strings.TrimPrefix(name, spec.TagVariablePrefix)
			return problem.New(api.Refused, "the variable %s was set for assize plan, but this deferred stack has no plan yet that stores it", name).
				WithHint("set it again: assize apply --var %s=VALUE", name)
		}
	}
	if s.Prompt == nil {
		return nil
	}
	return s.promptVariables(m.Missing(current))
}
