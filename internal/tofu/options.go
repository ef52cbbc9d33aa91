package tofu

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/mattn/go-shellwords"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Options are command-line options of the tools, each as -name or -name=value. If an option that takes one
// value is repeated, the last value counts (docs/reference/tool-options.md).
type Options []string

// A Kind is a group of options that Assize treats alike.
type Kind int

// The kinds of options.
const (
	Variables Kind = iota + 1 // options that set input variables
	Scope                     // options that select what a plan covers, such as -target
	Execution                 // options that control how a command runs, such as -parallelism
	Setup                     // options that tell init where to find the backend and providers
	Display                   // options that control how the output looks
	implied                   // options that are already in effect for every command that Assize runs
)

type valueType int

const (
	boolean valueType = iota
	text
	list // a text option that can be repeated
	duration
	count
)

type option struct {
	kind     Kind
	value    valueType
	commands string // the commands that get the option, separated by commas; variables and scope options are passed separately
}

const (
	writers   = "plan,apply,import,state mv,state rm"
	reporters = "plan,apply"
)

var knownOptions = map[string]option{
	"-var":      {Variables, list, ""},
	"-var-file": {Variables, list, ""},

	"-destroy":      {Scope, boolean, ""},
	"-refresh-only": {Scope, boolean, ""},
	"-refresh":      {Scope, boolean, ""},
	MinimalRefresh:  {Scope, boolean, ""},
	"-target":       {Scope, list, ""},
	"-target-file":  {Scope, list, ""},
	"-exclude":      {Scope, list, ""},
	"-exclude-file": {Scope, list, ""},
	"-replace":      {Scope, list, ""},

	"-lock":         {Execution, boolean, "init," + writers},
	"-lock-timeout": {Execution, duration, "init," + writers},
	"-parallelism":  {Execution, count, "plan,apply,import"},
	// No command gets -upgrade by default, because only the init before a new plan may change the lock file.
	"-upgrade":                {Execution, boolean, ""},
	"-ignore-remote-version":  {Execution, boolean, "init,import,state mv,state rm"},
	"-policies":               {Execution, list, "init,plan,apply"},
	"-suppress-forget-errors": {Execution, boolean, "apply"},

	"-backend-config": {Setup, list, "init"},
	"-plugin-dir":     {Setup, list, "init"},
	"-reconfigure":    {Setup, boolean, "init"},
	"-lockfile":       {Setup, text, "init"},
	"-get":            {Setup, boolean, "init"},

	"-no-color":             {Display, boolean, "init," + writers},
	"-compact-warnings":     {Display, boolean, reporters},
	"-concise":              {Display, boolean, reporters},
	"-consolidate-warnings": {Display, boolean, reporters},
	"-consolidate-errors":   {Display, boolean, reporters},
	"-lint":                 {Display, list, "plan"},
	"-deprecation":          {Display, text, reporters},

	"-input":        {implied, boolean, ""},
	"-auto-approve": {implied, boolean, ""},
}

// alternatives maps each option that Assize cannot pass on to the tool to a hint on what to do instead.
var alternatives = map[string]string{
	"-out":                 "Assize saves the plan itself, and assize plan --out chooses the file",
	"-json":                "use the --json flag of assize",
	"-detailed-exitcode":   "use assize plan --detailed-exitcode",
	"-show-sensitive":      "use assize plan --json --show-sensitive",
	"-state":               "set path in a local backend, or in backend_config",
	"-state-out":           "set path in a local backend, or in backend_config",
	"-backend":             "a plan needs its backend",
	"-migrate-state":       "run init with it yourself, once",
	"-force-copy":          "run init with it yourself, once",
	"-from-module":         "run init with it yourself, once",
	"-invoke":              "in a checkout, use assize plan STACK --invoke ADDRESS, so that only one plan runs the action",
	"-generate-config-out": "run assize exec -- plan with it, and commit the generated file",
}

const argsVariable = "TF_CLI_ARGS"

// EnvironmentOptions returns the options in TF_CLI_ARGS_command for each command, and then the options in
// TF_CLI_ARGS. The tools use the same order.
func (t Tool) EnvironmentOptions(commands ...string) (all Options, err error) {
	var names []string
	for _, command := range commands {
		names = append(names, argsVariableOf(command))
	}
	for _, name := range append(names, argsVariable) {
		words, err := shellwords.Parse(t.Getenv(name))
		if err != nil {
			return nil, problem.New(api.Invalid, "invalid %s: a quote or bracket is not closed", name).WithHint("quote its values as in a shell")
		}
		options, err := ParseOptions(name, words)
		if err != nil {
			return nil, err
		}
		all = append(all, options...)
	}
	return all, nil
}

// ParseOptions parses words as the tools parse their flags. Errors name source, the origin of the words, and
// never quote a value, which may be a secret.
func ParseOptions(source string, words []string) (all Options, err error) {
	for len(words) > 0 {
		name, value, hasValue := strings.Cut(words[0], "=")
		words = words[1:]
		if !strings.HasPrefix(name, "-") {
			return nil, problem.New(api.Invalid, "%s has a word that is not an option", source).WithHint("start each option with a dash, and quote values that contain spaces")
		}
		name = "-" + strings.TrimLeft(name, "-")
		known, ok := knownOptions[name]
		if name == "-backend" && (value == "true" || !hasValue) {
			continue // -backend=true is the default, so it needs no option
		}
		if !ok {
			return nil, unsupportedOption(source, name)
		}
		if !hasValue && known.value == boolean {
			value = "true"
		} else if !hasValue && len(words) > 0 {
			value, words = words[0], words[1:]
		}
		canonical, wrong := known.formatValue(name, value)
		if wrong != "" {
			return nil, problem.New(api.Invalid, "invalid %s in %s: %s", name, source, wrong)
		}
		all = append(all, canonical)
	}
	return all, nil
}

func unsupportedOption(source, name string) error {
	hint := "remove it; docs/reference/tool-options.md lists the supported options"
	if instead := alternatives[name]; instead != "" {
		hint = "remove it: " + instead
	}
	return problem.New(api.Invalid, "%s has the option %.40s, which Assize cannot pass to the tool", source, name).WithHint("%s", hint)
}

// formatValue returns an option in its canonical spelling, or the reason why its value is invalid.
func (o option) formatValue(name, value string) (canonical, wrong string) {
	switch o.value {
	case boolean:
		on, err := strconv.ParseBool(value)
		if err != nil {
			return "", "must be true or false"
		}
		if on && name != "-lock" { // the tools recognise display options such as -no-color only without a value
			return name, ""
		}
		value = strconv.FormatBool(on)
	case duration:
		if d, err := time.ParseDuration(value); err != nil || d < 0 {
			return "", "must be a duration, such as 90s or 5m"
		}
	case count:
		if n, err := strconv.Atoi(value); err != nil || n < 1 {
			return "", "must be an integer of 1 or greater"
		}
	}
	if value == "" {
		return "", "needs a value"
	}
	return name + "=" + value, ""
}

func optionName(option string) string {
	name, _, _ := strings.Cut(option, "=")
	return name
}

// Quote returns the options as a value of TF_CLI_ARGS.
func (o Options) Quote() string {
	var words []string
	for _, option := range o {
		words = append(words, "'"+strings.ReplaceAll(option, "'", `'\''`)+"'")
	}
	return strings.Join(words, " ")
}

// Of returns the options of one kind.
func (o Options) Of(kind Kind) Options {
	return o.filterByName(func(name string) bool { return knownOptions[name].kind == kind })
}

// Without returns the options that have none of the names.
func (o Options) Without(names ...string) Options {
	return o.filterByName(func(name string) bool { return !slices.Contains(names, name) })
}

func (o Options) filterByName(keep func(name string) bool) Options {
	return o.keepMatching(func(option string) bool { return keep(optionName(option)) })
}

func (o Options) keepMatching(wanted func(option string) bool) (kept Options) {
	for _, option := range o {
		if wanted(option) {
			kept = append(kept, option)
		}
	}
	return kept
}

// Except returns the options that are not among others.
func (o Options) Except(others Options) Options {
	return o.keepMatching(func(option string) bool { return !slices.Contains(others, option) })
}

// Values returns the values of every option with a name.
func (o Options) Values(name string) (values []string) {
	for _, option := range o {
		if value, ok := strings.CutPrefix(option, name+"="); ok {
			values = append(values, value)
		} else if option == name {
			values = append(values, "true")
		}
	}
	return values
}

// Enabled returns the value of a Boolean option, or fallback if it is not set.
func (o Options) Enabled(name string, fallback bool) bool {
	if values := o.Values(name); len(values) > 0 {
		return values[len(values)-1] == "true"
	}
	return fallback
}

// Compact removes each option that a later option of the same name overrides.
func (o Options) Compact() (kept Options) {
	for i, option := range o {
		name := optionName(option)
		if knownOptions[name].value == list || len(o[i+1:].Values(name)) == 0 {
			kept = append(kept, option)
		}
	}
	return kept
}
