package runner

import (
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/unitrun"
)

// adoptCall gives the session the environment and the arguments of Terragrunt's call. The arguments
// join TF_CLI_ARGS, so they are checked, recorded and bound like the user's own.
func (s *Stack) adoptCall(call *unitrun.Call) error {
	for _, entry := range call.Env {
		name, value, _ := strings.Cut(entry, "=")
		switch {
		case s.Session.Tool.Getenv(name) == value && slices.Contains(s.Session.Tool.Env, entry):
		case s.Remote.Reserved == nil || !s.Remote.Reserved(name):
			s.setUnitEnv(entry)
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
	options, err := parseUnitOptions("extra_arguments for "+command+" in "+s.unit.scanned.Config, command, s.withoutOutputOptions(words))
	if err != nil {
		return err
	}
	if command == "apply" { // the saved plan must have the others
		s.unit.ofApply = slices.Concat(options.Of(tofu.Variables), options.Of(tofu.Scope))
		options = slices.Concat(options.Of(tofu.Execution), options.Of(tofu.Display))
	}
	if len(options) == 0 {
		return nil
	}
	name := "TF_CLI_ARGS_" + command
	s.setUnitEnv(name + "=" + s.Session.Tool.Getenv(name) + " " + options.Quote())
	return nil
}

// checkUnitApply refuses extra_arguments that ask the apply for another plan than the saved one.
// Those that the plan had too do not count, because a flag or var_files may have overridden them.
func (s *Stack) checkUnitApply(v *Saved) error {
	if s.unit == nil || len(s.unit.ofApply) == 0 {
		return nil
	}
	refuse := func(text string) error {
		return problem.New(api.Invalid, "extra_arguments for %s in %s %s", s.unit.command[0], s.unit.scanned.Config, text).
			WithHint("%s, and plan again", explainUnplanned(s.unit.command[0]))
	}
	options := s.unit.ofApply.Except(s.unit.scanned.Evaluated.Arguments["plan"])
	requested, err := s.scopeFlags(options.Compact())
	if err != nil {
		return err
	}
	requested.SkipRefresh = false // an apply of a saved plan never refreshes
	if extra := tofu.Options(Arguments(requested)).Except(Arguments(v.flags)).Except(s.Remote.Planned); len(extra) > 0 {
		name, _, _ := strings.Cut(extra[0], "=")
		return refuse("have " + name + ", but the plan is made without it")
	}
	m := s.Module()
	planned := m.Resolve(s.Session.Tool.Variables(), s.Session.Variables)
	given := m.Arguments(s.withoutAbsentFiles(options.Of(tofu.Variables).Except(s.Session.Variables)))
	for _, name := range slices.Sorted(maps.Keys(given)) {
		if was, set := planned[name]; set && was.Equal(given[name]) {
			continue
		}
		if stored, set := v.Variables()[name]; !set || !stored.Equal(given[name]) {
			return refuse("give the variable " + name + " another value than the plan has")
		}
	}
	return nil
}

// parseUnitOptions drops the plan file of an apply, because Assize applies the plan that it has checked.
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

func (s *Stack) setUnitEnv(entry string) {
	s.unit.env = append(s.unit.env, entry)
	s.Session.Tool.Env = append(slices.Clip(s.Session.Tool.Environ()), entry)
}

// RestoreUnitEnv reapplies the unit's variables to the session, after the caller has reset its environment.
func (s *Stack) RestoreUnitEnv() {
	if s.unit != nil {
		s.Session.Tool.Env = slices.Concat(s.Session.Tool.Environ(), s.unit.env)
	}
}

// withoutOutputOptions drops the options about a command's result, which Assize sets itself.
func (s *Stack) withoutOutputOptions(words []string) (kept []string) {
	for i := 0; i < len(words); i++ {
		name, value, hasValue := strings.Cut(words[i], "=")
		switch strings.Replace(name, "--", "-", 1) {
		case "-detailed-exitcode":
		case "-out":
			if !hasValue && i+1 < len(words) {
				i++
				value = words[i]
			}
			s.unit.planCopy = value
		default:
			kept = append(kept, words[i])
		}
	}
	return kept
}
