package setup

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// maxChecks is the most checks that assize.yaml may have.
const maxChecks = 32

type checkEntry struct {
	Name        string   `yaml:"name"`
	Command     string   `yaml:"command"`
	Format      string   `yaml:"format"`
	Enforcement string   `yaml:"enforcement,omitempty"`
	MinSeverity string   `yaml:"min_severity,omitempty"`
	Unchanged   bool     `yaml:"block_unchanged,omitempty"`
	Secrets     []string `yaml:"secrets,omitempty,flow"`
	Stacks      []string `yaml:"stacks,omitempty"`
	Exclude     []string `yaml:"exclude_stacks,omitempty"`
	Files       []string `yaml:"files,omitempty"`

	program  string
	users    []string // the keys of the stacks whose workflows run it
	narrowed bool     // the Stacks field lists single instances of a directory
}

func (e checkEntry) isSame(other checkEntry) bool {
	return e.Command == other.Command && e.Enforcement == other.Enforcement && e.MinSeverity == other.MinSeverity
}

// A scannerCall is one call of tflint, checkov, Infracost or conftest in a run step.
type scannerCall struct {
	program     string
	args        []string // without quotes; the plan's JSON is planJSON
	advisory    bool     // its failure is ignored
	hidden      bool     // a later command replaces its exit status
	minSeverity string
}

const planJSON = `"$ASSIZE_PLAN_JSON"`

var (
	exitOnError = lazy.Regexp(`^set -[ux]*e[ux]*(o pipefail| -o pipefail)?$`)
	// showCommand matches a call that saves the plan's JSON to a file, or pipes it to the rest.
	showCommand = lazy.Regexp(`^(?:terraform|tofu)\S* show (?:-no-color )?-json (?:-no-color )?"?\$\{?PLANFILE\}?"? *(?:> *"?([-\w./${}]+)"?$|\| *(.+))`)
	// scannerCommand matches a call that needs no shell beyond variables and double quotes around single words.
	scannerCommand = lazy.Regexp(`^(tflint|checkov|infracost|conftest)((?: +(?:[-\w=.,/:${}]|"[-\w=.,/:${}]*")+)*)( *\|\| *(?:true|exit 0))?$`)
	optionName     = lazy.Regexp(`^(-\w|--[-\w]+)$`)
	wholeVariable  = lazy.Regexp(`^\$\{?[A-Z_]+\}?$`)
	plainWord      = lazy.Regexp(`^[-\w=.,/:]+$`)
)

// parseScannerList parses commands joined by && as scanner calls. ok is false if the list has other commands too.
func (c stepConverter) parseScannerList(list string) (calls []scannerCall, ok bool) {
	commands, ok := splitScript(list, syntax.AndStmt)
	for _, command := range commands {
		piped := false
		if m := showCommand().FindStringSubmatch(command); m != nil {
			piped = m[2] != ""
			if !piped {
				c.project.planFiles = append(c.project.planFiles, m[1])
			}
			command = m[2]
		}
		if command == "" {
			continue
		}
		m := scannerCommand().FindStringSubmatch(command)
		if m == nil || !piped && slices.Contains(strings.Fields(m[2]), "-") {
			return nil, false
		}
		calls = append(calls, scannerCall{program: m[1], args: strings.Fields(strings.ReplaceAll(m[2], `"`, ""))})
		if m[3] != "" { // "|| true" covers all that precedes it in the list
			for i := range calls {
				calls[i].advisory = true
			}
		}
	}
	return calls, ok
}

// convertScanners converts a run step that consists only of scanner calls, and reports whether it does.
func (c stepConverter) convertScanners(script string) bool {
	var calls []scannerCall
	// stopping has the indexes of the calls whose failure ends the script.
	exitsOnError, stopping := false, map[int]bool{}
	lists, ok := splitScript(script)
	if !ok {
		return false
	}
	for _, list := range lists {
		if exitOnError().MatchString(list) {
			exitsOnError = true
			continue
		}
		next, ok := c.parseScannerList(list)
		if !ok {
			return false
		}
		for i := range calls {
			calls[i].hidden = calls[i].hidden || len(next) > 0 && !stopping[i]
		}
		calls = append(calls, next...)
		if len(next) > 0 {
			stopping[len(calls)-1] = exitsOnError
		}
	}
	for i := len(calls) - 1; i >= 0; i-- {
		if parts := c.splitByRules(calls[i]); parts != nil {
			calls = slices.Replace(calls, i, i+1, parts...)
		}
	}
	for _, call := range calls {
		kept, argument := c.keptArguments(call)
		found := obstacle{text: argument}
		if argument == "" {
			found = cmp.Or(c.findObstacle(kept), c.findContextObstacle(kept))
		}
		if mayWriteFiles(call.program + " " + strings.Join(call.args, " ")) {
			c.project.context.writer = c.line
		}
		if call.printsOnly() {
			c.skipStep(call.program + " only prints its version or help here, which needs no check")
		} else if slices.Contains(severityOptions, found.text) {
			c.skipStep(call.program + " is not converted, because " + found.text + " has no effect on a report; add it under checks, and disable the rules that must not block or give them exceptions")
		} else if found.text != "" {
			c.skipStep(call.program + " is not converted because of " + found.text + "; convert it by hand: " + adviseOn(call, found))
		} else if !c.convertScanner(kept) {
			c.skipStep("the arguments of " + call.program + " are not converted; convert it by hand: " + adviseOn(call, obstacle{}))
		} else if c.scansSavedPlan(kept) && !c.convertScanner(kept.withPlanTarget()) {
			c.skipStep("checkov also scans the plan's JSON here; convert it by hand: add a check with -f " + planJSON)
		}
	}
	return true
}

var (
	// outputOptions lists each scanner's options for its output. They all take a value, and the conversion drops or
	// replaces them.
	outputOptions = map[string][]string{
		"tflint":    {"-f", "--format"},
		"checkov":   {"-o", "--output", "--output-file-path"},
		"infracost": {"--format", "--out-file", "--project-name", "--log-level"},
		"conftest":  {"-o", "--output"},
	}
	displayFlags  = []string{"--color", "--no-color", "--compact", "--quiet", "--show-skipped"}
	softFailFlags = map[string][]string{"tflint": {"--force"}, "checkov": {"-s", "--soft-fail"}, "conftest": {"--no-fail"}}
	// severityOptions choose which findings make a scanner exit with a failure. The scanner's report does not show that
	// choice.
	severityOptions = []string{"--minimum-failure-severity", "--soft-fail-on", "--hard-fail-on"}
	// tflintSeverities holds the levels of SARIF, by the names in tflint's options.
	tflintSeverities = map[string]string{"notice": "note", "warning": "warning", "error": "error"}
)

// keptArguments returns a scanner call with only the arguments that a check needs, or describes the argument that
// prevents the conversion.
func (c stepConverter) keptArguments(call scannerCall) (kept scannerCall, obstacle string) {
	var words []string
	for _, arg := range call.args {
		if flag, value, ok := strings.Cut(arg, "="); ok && strings.HasPrefix(flag, "--") {
			if slices.Contains(slices.Concat(softFailFlags[call.program], plainOptions[call.program], displayFlags), flag) {
				return call, "the value after " + flag
			}
			words = append(words, flag, value)
		} else {
			words = append(words, arg)
		}
	}
	call.args = nil
	for i := 0; i < len(words); i++ {
		word := words[i]
		expanded, known := c.expandVariables(word)
		switch {
		case slices.Contains(outputOptions[call.program], word):
			i++
		case call.program == "infracost" && (word == "-p" || word == "--path"):
			i++
			if i == len(words) || !c.isOwnEstimate(words[i]) {
				return call, word
			}
		case slices.Contains(displayFlags, word):
		case call.program == "tflint" && word == "--minimum-failure-severity" && i+1 < len(words) && tflintSeverities[words[i+1]] != "":
			i++
			call.minSeverity = tflintSeverities[words[i]]
		case slices.Contains(softFailFlags[call.program], word):
			call.advisory = true
		case word == "$SHOWFILE" || word == "${SHOWFILE}" || slices.Contains(c.project.planFiles, word):
			call.args = append(call.args, planJSON)
		case word == "$DIR" || word == "${DIR}":
			call.args = append(call.args, ".")
		case word == "--fix": // a check must not change the files that were planned
			return call, word
		case !known || !plainWord().MatchString(expanded) || namesSecret(word) || slices.Contains(severityOptions, word):
			return call, describeArgument(words, i)
		default:
			call.args = append(call.args, expanded)
		}
	}
	return call, ""
}

// describeArgument names an argument without quoting a value, which may be a secret.
func describeArgument(words []string, i int) string {
	switch {
	case optionName().MatchString(words[i]):
		return words[i]
	case wholeVariable().MatchString(words[i]) && (i == 0 || !optionName().MatchString(words[i-1])):
		return "the value of " + words[i]
	case i > 0 && optionName().MatchString(words[i-1]):
		return "the argument after " + words[i-1]
	}
	return fmt.Sprintf("argument %d", i+1)
}

// namesSecret reports whether an argument is an option such as --api-key, or sets such a variable.
func namesSecret(word string) bool {
	name, _, isPair := strings.Cut(word, "=")
	return (isPair || strings.HasPrefix(word, "-")) && settings.IsSecret(strings.ReplaceAll(name, "-", "_"))
}

func (c stepConverter) convertScanner(call scannerCall) bool {
	staged := call
	staged.advisory = call.advisory && !c.project.context.inPolicyStage
	if !c.addScanner(staged) {
		return false
	}
	c.noteStage(call)
	return true
}

func (c stepConverter) addScanner(call scannerCall) bool {
	if !call.advisory && !slices.Contains(call.args, "--init") {
		c.noteIgnoredFailure(call)
	}
	entry := checkEntry{Name: call.program, program: call.program, Format: "sarif", MinSeverity: call.minSeverity}
	if call.advisory {
		entry.Enforcement = string(api.Advisory)
	} else if call.program == "tflint" || call.program == "checkov" {
		entry.MinSeverity = cmp.Or(call.minSeverity, "note") // tflint and checkov fail for a result of any severity
	}
	words := append([]string{call.program}, call.args...)
	exports := c.exportVariables(call.program)
	switch call.program {
	case "conftest":
		return exports == "" && c.convertConftestCall(call, entry.Enforcement)
	case "tflint":
		// A check starts with no tflint plugins, so keep the --init call and run it before the scan.
		if slices.Contains(call.args, "--init") {
			c.project.tflintInit = strings.Join(words, " ") + " >&2 && "
			return true
		}
		entry.Command = c.project.tflintInit + strings.Join(append(words, "--format", "sarif"), " ")
	case "checkov":
		entry.Command = strings.Join(append(words, `-o sarif --output-file-path "$ASSIZE_REPORT,"`), " ")
	default:
		if len(call.args) == 0 || call.args[0] != "breakdown" && call.args[0] != "diff" {
			return false
		}
		entry.Command = strings.Join(append(words, "--path", planJSON, "--format", "json"), " ")
		entry.Format, entry.Secrets = "infracost", []string{"INFRACOST_API_KEY"}
		c.review.add("needs Infracost 0.10 and the environment variable INFRACOST_API_KEY; for version 2, see docs/reference/cost.md", "the check infracost")
	}
	entry.Command, entry.Files = exports+entry.Command, c.listOwnFiles(call)
	return c.addCheck(entry)
}

// scannerVariables holds the prefixes of the environment variables that each program reads.
var scannerVariables = map[string][]string{
	"tflint":    {"TFLINT_", "TF_VAR_", "TF_WORKSPACE"},
	"checkov":   {"CKV_", "CHECKOV_", "BC_", "TF_VAR_"},
	"infracost": {"INFRACOST_"},
	"conftest":  {"CONFTEST_"},
}

func readsVariable(program, name string) bool {
	return slices.ContainsFunc(scannerVariables[program], func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}

// exportVariables returns the shell commands that export a scanner's environment variables, because checks do not
// receive a stack's env setting.
func (c stepConverter) exportVariables(program string) (commands string) {
	for _, name := range slices.Sorted(maps.Keys(c.project.context.variables)) {
		value, isSet := c.lookupEnv(name)
		isKnown := slices.ContainsFunc(slices.Collect(maps.Keys(scannerVariables)), func(p string) bool { return readsVariable(p, name) })
		if isSet && readsVariable(program, name) {
			commands += "export " + name + "='" + strings.ReplaceAll(value, "'", `'\''`) + "'; "
		} else if isSet && !isKnown && program != "conftest" {
			c.review.add("checks do not get this variable; if a scanner needs it, export it in the check's command", name)
		}
	}
	return commands
}

// fileSettings are the options and variables that name a scanner's configuration or rules.
var fileSettings = []string{"-c", "--config", "--config-file", "--external-checks-dir", "--baseline", "--usage-file",
	"TFLINT_CONFIG_FILE", "TFLINT_OPA_POLICY_DIR", "CKV_EXTERNAL_CHECKS_DIR"}

// listOwnFiles returns globs for the configuration and rules of a call, which a pull request must not change.
func (c stepConverter) listOwnFiles(call scannerCall) (globs []string) {
	names := call.optionValues(slices.DeleteFunc(slices.Clone(fileSettings), func(option string) bool {
		return call.program == "checkov" && option == "-c" // checkov's -c means --check, not a configuration file
	})...)
	for _, setting := range fileSettings {
		if value, _ := c.lookupEnv(setting); readsVariable(call.program, setting) && value != "" {
			names = append(names, value)
		}
	}
	for _, name := range names {
		switch resolved, inside := resolvePath(c.project.Dir, joinRelative(call.workDir(), name)); {
		case !inside:
			c.review.add("its configuration or rules are outside the repository, and must exist where plans run", "the check "+call.program)
		case resolved == "." || resolved == c.project.Dir:
			c.review.add("list its rules under files, or a pull request can change them", "the check "+call.program)
		default:
			globs = withDirectory(globs, resolved)
		}
	}
	return globs
}

// addCheck adds the project to the check with the same command, or to a new one.
func (c stepConverter) addCheck(entry checkEntry) bool {
	i := slices.IndexFunc(c.checks, entry.isSame)
	if i < 0 {
		if len(c.checks) == maxChecks || len(entry.Command) > 8000 {
			return false
		}
		c.review.add("must be installed where plans run", entry.Name)
		if entry.Format == "sarif" {
			c.review.add("add scans: [] to the check, with any files that it examines besides code, so that pull requests can change no others", entry.Name)
		}
		if entry.MinSeverity != "" && entry.Enforcement == "" && !strings.Contains(entry.Command, planJSON) {
			entry.Unchanged = true // findings in unchanged code block too, as they did before the migration
		}
		for n := 2; slices.ContainsFunc(c.checks, func(e checkEntry) bool { return e.Name == entry.Name }); n++ {
			entry.Name = fmt.Sprintf("%s-%d", entry.program, n)
		}
		i = len(c.checks)
		c.checks = append(c.checks, entry)
	}
	c.checks[i].Stacks = withDirectory(c.checks[i].Stacks, c.project.Dir)
	c.checks[i].users = append(c.checks[i].users, c.project.key)
	c.checks[i].Files = slices.Compact(slices.Sorted(slices.Values(slices.Concat(c.checks[i].Files, entry.Files))))
	return true
}

// convertPolicyStage converts the run steps of a policy_check stage, and reports whether it has no others.
func (d *draft) convertPolicyStage(p *project, custom stage, file string) bool {
	complete := true
	p.context, p.lateEnv = stepContext{writer: p.context.writer, inPolicyStage: true}, nil
	for i, s := range custom.Steps {
		c := stepConverter{d, p, settings.Plan, file, s.line}
		if s.kind == "env" {
			c.convertLateEnv(s, custom.Steps[i:])
		} else if s.kind != "show" && (s.kind != "run" || !c.convertScanners(strings.TrimSpace(s.options.Command))) {
			complete = false
			if advice := adviseOnStateChange(s.options.Command); advice != "" {
				c.skipStep(advice)
			} else if s.kind == "run" && checkingCommand().MatchString(s.options.Command) {
				c.skipStep(explainScript(strings.TrimSpace(s.options.Command)))
			}
		}
		c.recordStep(s)
	}
	return complete
}
