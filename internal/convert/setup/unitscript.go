package setup

import (
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"

	"github.com/assize-iac/assize/internal/support/lazy"
)

// This file recognises the scripts that do only what Assize does itself.

var (
	// housekeeping matches a command that fetches LFS files, clears a cache or lists Atlantis's projects.
	housekeeping = lazy.Regexp(`^(?:git[ -]lfs +(?:install|fetch|pull|checkout)|terragrunt-atlantis-config +generate)(?: +[-\w=./:,*"'${}]+)*$|` +
		`^rm -rf(?: +\.terra(?:form|grunt-cache)/?)+$|^terragrunt +--version$|^set +-[euxo]+(?: +pipefail)?$`)
	discardedOutput = lazy.Regexp(` +(?:\d?>&\d|[\d&]?> */dev/null)`)

	// unitBranch matches a script that runs Terragrunt in units, and something else in other directories.
	unitBranch = lazy.Regexp(`(?s)^if +\[\[? +-[ef] +"?(?:\./)?terragrunt\.hcl"? +\]\]?[;\s]+then\s(.*?)[;\s]else\s.*[;\s]fi$`)
	blockEnd   = lazy.Regexp(`\bfi\b`)
	// commentArguments matches the ways to pass on the arguments of an Atlantis comment.
	commentArguments = lazy.Regexp(`\$\((?:printf|echo) [^()]*COMMENT_ARGS[^()]*\)|"?\$\{?COMMENT_ARGS\}?"?`)
	// unitSetting matches the variables that Assize sets itself, before a command.
	unitSetting = lazy.Regexp(`^(TF_IN_AUTOMATION|TG_TF_PATH|TERRAGRUNT_TFPATH|TG_NON_INTERACTIVE|TERRAGRUNT_NON_INTERACTIVE)=(\S+) +`)
	// runOption matches the options, with their values, that only concern Terragrunt's log or its queue of units.
	runOption = lazy.Regexp(` --(?:terragrunt-)?(?:log-level|log-format|(?:queue-)?exclude-dir)[= ]+\S+`)
)

// listCommands returns the commands that a script runs one after another. An invalid script counts as one command.
func listCommands(script string) []string {
	commands, ok := splitScript(script, syntax.AndStmt)
	if !ok {
		return []string{script}
	}
	for i, command := range commands {
		commands[i] = discardedOutput().ReplaceAllString(command, "")
	}
	return commands
}

// isHousekeeping reports whether every command in a workflow script is one that can be dropped in the conversion.
func isHousekeeping(script string) bool {
	commands := listCommands(script)
	doesMore := func(command string) bool { return !housekeeping().MatchString(command) }
	return len(commands) > 0 && !slices.ContainsFunc(commands, doesMore)
}

// simplifySteps drops housekeeping, and gives each plain call of Terragrunt in a unit's scripts its own step.
func (d *draft) simplifySteps(p *project, steps []step) (simple []step) {
	for _, s := range steps {
		isUnitScript := s.kind == "run" && s.advice == "" && d.isUnit(p.Dir)
		switch {
		case s.kind == "run" && isHousekeeping(s.options.Command):
		case isUnitScript && !p.losesExclusion(s.options.Command):
			simple = append(simple, splitUnitScript(s)...)
		default:
			simple = append(simple, s)
		}
	}
	return simple
}

// splitUnitScript returns the steps of a script that only runs Terragrunt. Any other script stays whole.
func splitUnitScript(s step) (steps []step) {
	script := strings.TrimSpace(shellComment().ReplaceAllString(s.options.Command, ""))
	if m := unitBranch().FindStringSubmatch(script); m != nil && len(blockEnd().FindAllString(script, 2)) == 1 {
		script = m[1]
	}

	for _, command := range listCommands(commentArguments().ReplaceAllString(script, "")) {
		if housekeeping().MatchString(command) {
			continue
		}
		for unitSetting().MatchString(command) {
			m := unitSetting().FindStringSubmatch(command)
			steps = append(steps, newEnvStep(s.line, m[1], m[2]))
			command = strings.TrimPrefix(command, m[0])
		}

		call := s
		call.options.Command = withoutRunOptions(command)
		if !unitCommand().MatchString(call.options.Command) {
			return []step{s}
		}
		steps = append(steps, call)
	}
	return steps
}

// withoutRunOptions reduces a call of Terragrunt to the tool's command and arguments.
func withoutRunOptions(command string) string {
	words := strings.Fields(runOption().ReplaceAllString(command, ""))
	words = slices.DeleteFunc(words, func(word string) bool {
		return word == "run-all" || word == "--all" || word == "--" || unitOption().MatchString(word)
	})
	return strings.Join(words, " ")
}
