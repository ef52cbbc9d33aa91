package setup

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// This file keeps commands that change infrastructure or state out of hooks and checks, where
// no plan would show their effect and no policy or approval would cover it.

// withoutStateChanges is appended to the advice to move a script into a hook. Setup does not read the programs that the
// script calls, so it cannot tell whether they change state.
const withoutStateChanges = "; leave out any command that applies or changes state"

const appliesItself = "Assize applies the reviewed plan itself"

// stateCommands holds the replacement of each subcommand that changes infrastructure or state.
var stateCommands = map[string]string{
	"apply":                  appliesItself + ", so keep only its arguments, in backend_config, var_files and env",
	"deploy":                 appliesItself,
	"destroy":                "use `assize destroy`",
	"import":                 "use an import block",
	"refresh":                "every plan refreshes, and its apply stores the result",
	"taint":                  "plan with -replace",
	"state mv":               "use a moved block",
	"state rm":               "use a removed block",
	"untaint":                runByHand,
	"force-unlock":           runByHand,
	"state push":             runByHand,
	"state replace-provider": runByHand,
	"workspace delete":       runByHand,
	"backend delete":         runByHand,
	"backend migrate":        runByHand,
	"init -migrate-state":    runByHand,
	"init -force-copy":       runByHand,
}

const runByHand = "run it by hand when it is needed"

var (
	shellComment    = lazy.Regexp(`(?m)^\s*#.*`)
	quotedText      = lazy.Regexp(`"[^"]*"|'[^']*'`)
	nestedScript    = lazy.Regexp("sh +(-\\S+ +)*-\\w*c |\\b(eval|ssh) |\\$\\(|`")
	commandBoundary = lazy.Regexp("[;&|(\n`]")
	// toolProgram matches the tools, programs that pass a subcommand on to them, and variables that may name either.
	toolProgram = lazy.Regexp(`^(terra(form|grunt|mate|space)|(open)?tofu|atmos|cdktf|pulumi|t[fg]\b|\$\{?\w*(?i:terra|tofu|tf|tg|bin|cmd|tool))|^(make|just|task)$`)
	// applyScript matches the names of scripts and targets such as tf-apply.sh, but not post-apply.sh.
	applyScript = lazy.Regexp(`^(?:(?:run|tf|tg|terraform|tofu|terragrunt)[-_:])?(apply|destroy)(?:[-_:.]|$)`)
)

// findStateCommand returns the key in stateCommands of a script's first such call, or "".
func findStateCommand(script string) string {
	for _, words := range splitCommands(script) {
		if len(words) == 0 || words[0] == "echo" || words[0] == "printf" {
			continue
		}
		for i, word := range words {
			program := path.Base(word)
			isScript := i == 0 || i == 1 && (words[0] == "sh" || words[0] == "bash")
			if m := applyScript().FindStringSubmatch(program); m != nil && isScript {
				return m[1]
			}
			if !toolProgram().MatchString(program) {
				continue
			}
			if found := findStateSubcommand(words[i+1:]); found != "" {
				return found
			}
		}
	}
	return ""
}

// splitCommands returns the words of each command. It drops quoted sentences, unless a shell may run them.
func splitCommands(script string) (commands [][]string) {
	script = shellComment().ReplaceAllString(joinLines(script), "")
	if !nestedScript().MatchString(script) {
		script = quotedText().ReplaceAllStringFunc(script, func(text string) string {
			if strings.Contains(text, " ") {
				return ""
			}
			return text
		})
	}

	script = strings.NewReplacer(`"`, "", "'", "", ")", " ").Replace(script)
	for _, command := range commandBoundary().Split(script, -1) {
		commands = append(commands, strings.Fields(command))
	}
	return commands
}

// findStateSubcommand returns the subcommand in args that changes infrastructure or state, or "". It skips unknown
// words, which may be options, their values, or a prefix such as run-all.
func findStateSubcommand(args []string) string {
	group := ""
	for _, word := range args {
		word = strings.TrimSuffix(word, "=true")
		target := applyScript().FindStringSubmatch(word)
		switch {
		case stateCommands[group+word] != "":
			return group + word
		case group != "":
		case target != nil:
			return target[1]
		case slices.Contains([]string{"state", "workspace", "backend", "init"}, word):
			group = word + " "
		case slices.Contains([]string{"plan", "show", "output", "validate", "fmt"}, word):
			return ""
		}
	}
	return ""
}

// adviseOnStateChange returns migration advice for a script that changes infrastructure or state, or "" for another.
func adviseOnStateChange(script string) string {
	command := findStateCommand(script)
	if command == "" {
		return ""
	}

	advice := "runs " + command + ", which in a hook or check would bypass the reviewed plan; " + stateCommands[command]
	if checksCode(script) {
		advice += "; add only the commands that check the code under checks"
	}
	return advice
}

// skipScript is like [stepConverter.skipStep] for a script. If the script changes infrastructure or state, advice about
// that replaces the given advice.
func (c stepConverter) skipScript(script, advice string) {
	c.skipStep(cmp.Or(adviseOnStateChange(script), advice))
}

// mayHideApply reports whether a script in the apply stage may itself run the apply, because no step of that stage is
// known to run it.
func (c stepConverter) mayHideApply(script string) bool {
	applies := func(s step) bool { return s.kind == "apply" || findStateCommand(s.options.Command) == "apply" }
	return c.mode == settings.Apply && mayWriteFiles(script) && !slices.ContainsFunc(c.project.workflow.stages["apply"].Steps, applies)
}
