package unit

import (
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/runner/planflags"
	"github.com/assize-iac/assize/internal/runner/terragrunt/unitrun"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu"
)

// adoptCall gives later commands the environment and the arguments with which Terragrunt has called the tool.
// The arguments are added to TF_CLI_ARGS, so they are checked, recorded and bound like the user's own options.
func (u *Unit) adoptCall(call *unitrun.Call) error {
	for _, entry := range call.Env {
		name, value, _ := strings.Cut(entry, "=")
		switch {
		case u.work.Tool().Getenv(name) == value && slices.Contains(u.work.Tool().Env, entry):
		case u.remote.Reserved == nil || !u.remote.Reserved(name):
			u.env.SetFromUnit(entry)
		}
	}
	command := call.Args[0]
	words := call.Args[1:]
	switch command {
	case "destroy":
		command = "apply"
	case "state": // reading the state takes no options from the unit
		return nil
	}
	options, err := parseUnitOptions("extra_arguments for "+command+" in "+u.scanned.Config, command, u.withoutOutputOptions(words))
	if err != nil {
		return err
	}
	// An apply's variables and targeting options are not passed to the tool, because the saved plan must already have
	// them.
	if command == "apply" {
		u.ofApply = slices.Concat(options.Of(tofu.Variables), options.Of(tofu.Scope))
		options = slices.Concat(options.Of(tofu.Execution), options.Of(tofu.Display))
	}
	if len(options) == 0 {
		return nil
	}
	name := "TF_CLI_ARGS_" + command
	u.env.SetFromUnit(name + "=" + u.work.Tool().Getenv(name) + " " + options.Quote())
	return nil
}

// CheckApply refuses extra_arguments of the apply that would need another plan, such as a new -target or another value
// for a variable. Arguments that the plan had too are ignored, because a flag or var_files may have overridden them.
func (u *Unit) CheckApply(flags plan.Flags, planFile string) error {
	if len(u.ofApply) == 0 {
		return nil
	}
	refuse := func(text string) error {
		return problem.New(api.Invalid, "extra_arguments for %s in %s %s", u.command[0], u.scanned.Config, text).
			WithHint("%s, and plan again", explainUnplanned(u.command[0]))
	}
	options := u.ofApply.Except(u.scanned.Evaluated.Arguments["plan"])
	requested, err := planflags.Scope(u.work, options.Compact())
	if err != nil {
		return err
	}
	requested.SkipRefresh = false // an apply of a saved plan never refreshes
	if extra := tofu.Options(planflags.Arguments(requested)).Except(planflags.Arguments(flags)).Except(u.remote.Planned); len(extra) > 0 {
		name, _, _ := strings.Cut(extra[0], "=")
		return refuse("have " + name + ", but the plan is made without it")
	}
	saved, _ := rootmodule.PlanFileValues(planFile) // an encrypted plan reveals no values
	m := u.work.Module()
	planned := m.Resolve(u.work.Tool().Variables(), u.work.Session().Variables())
	given := m.Arguments(u.work.WithoutAbsentFiles(options.Of(tofu.Variables).Except(u.work.Session().Variables())))
	for _, name := range slices.Sorted(maps.Keys(given)) {
		if was, set := planned[name]; set && was.Equal(given[name]) {
			continue
		}
		if stored, set := saved[name]; !set || !stored.Equal(given[name]) {
			return refuse("give the variable " + name + " another value than the plan has")
		}
	}
	return nil
}

// parseUnitOptions parses the arguments that Terragrunt passes to the tool. For an apply, it
// drops a plan file among them, because Assize applies the plan that it has checked.
func parseUnitOptions(source, command string, words []string) (tofu.Options, error) {
	options, err := tofu.ParseOptions(source, words)
	if err == nil || command != "apply" {
		return options, err
	}
	for i, word := range words {
		if strings.HasPrefix(word, "-") {
			continue
		}
		if rest, restErr := tofu.ParseOptions(source, slices.Concat(words[:i], words[i+1:])); restErr == nil {
			return rest, nil
		}
	}
	return nil, err
}

// withoutOutputOptions drops -out and -detailed-exitcode, which Assize sets itself. It
// remembers the file of -out, so that a hook finds a copy of the plan at that path.
func (u *Unit) withoutOutputOptions(words []string) (kept []string) {
	for i := 0; i < len(words); i++ {
		name, value, hasValue := strings.Cut(words[i], "=")
		switch strings.Replace(name, "--", "-", 1) {
		case "-detailed-exitcode":
		case "-out":
			if !hasValue && i+1 < len(words) {
				i++
				value = words[i]
			}
			u.planCopy = value
		default:
			kept = append(kept, words[i])
		}
	}
	return kept
}
