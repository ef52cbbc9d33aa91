package habit

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/assize-iac/assize/internal/support/strict"
)

// A flagPointer gives the hint to show when a command is given a flag that it lacks. commands and flags each list
// alternatives, separated by "|".
type flagPointer struct{ commands, flags, hint string }

const (
	anyCommand  = "*"
	takesStack  = "STACK" // any command with a stack argument
	rootCommand = ""
	giveToPlan  = "give this flag to `assize plan`; `assize apply` then applies exactly the saved plan"
)

// flagPointers are the hints for unknown flags. They are tried before [flagSynonyms], and the first match is used.
var flagPointers = []flagPointer{
	{rootCommand, "v|V", "run `assize version`"},
	{rootCommand, "C|chdir|all|working-dir", "put the flag after the command, as in `assize plan --all -C DIR`"},
	{"run", "all|a|graph", selectStacks + "; `assize exec --all -- COMMAND` runs any other command"},
	{"init", "upgrade|reconfigure|backend-config", "give this flag to `assize plan`, which initialises each stack itself"},
	{"init", "all|backend|migrate-state|force-copy|from-module|get|input|lock|lockfile|no-color|plugin-dir", initStacks},
	{"plan|apply", "generate-config-out", "generate the file with `assize exec STACK -- plan -generate-config-out=FILE`, review it, then run `assize plan`"},
	{"plan|drift", "auto-approve|yes|y|apply", "this command changes nothing, so omit the flag; `assize apply` applies saved plans"},
	{"apply", "target|target-file|exclude|exclude-file|replace|invoke|destroy|refresh|refresh-only|upgrade|affected|base", giveToPlan},
	{"apply", "dry-run", "`assize plan` shows the changes without applying them"},
	{"destroy", "dry-run|out", "`assize plan --destroy` shows and saves the plan without applying it"},
	{"plan|apply|destroy|output|import|state list|state show|state mv|state rm", "state|state-out|backup", "the stack's backend decides where its state is; `assize config STACK` shows it"},
	{"show", "json|format|o|output", "`assize plan STACK --json` prints a new plan as JSON, and `assize exec STACK -- show -json FILE` prints a saved plan without masks"},
	{"graph", "type|plan|draw-cycles", "for the graph of one stack's resources, run `assize exec STACK -- graph`"},
	{"stacks", "affected|changed|base", "run `assize affected --base REF`"},
	{"stacks|affected|graph|status|stack list|run list", "all|A|a|all-namespaces|recursive", "omit the flag, because the command covers every stack by default"},
	{"log|run list|rollout list|state versions|status", "since|until|after|before", SearchChanges},
	{"unlock", "force|f|d|p|w", breakLock},
	{"check", "policy|p|all", "`assize plan` checks each plan against the policies, and `assize policy check PLAN.json` checks a plan file"},
	{"state list", "all", "run `assize exec --all -- state list`"},
	{"drift", "detailed-exitcode", "omit the flag, because drift always exits with 2 if a stack has drifted"},
	{"login", "token|with-token", "pipe the token into `assize login URL`, or use `assize login URL --token-file FILE`"},
	{"login|logout", "hostname|host|server|url", "give the server's URL as the argument"},
	{takesStack, "d|dir|directory|path|p|project|s|stack|working-dir|terragrunt-working-dir|C|chdir", "name the stack as an argument, without a flag"},
	{takesStack, "w|workspace|e|env|environment|instance", "name the stack as an argument, such as PATH:INSTANCE for an instance in a repository"},
	{"plan|apply|destroy|drift|exec|output|stacks|affected", "filter|include|queue-include-dir|terragrunt-include-dir", "name stacks, directories or quoted patterns as arguments, such as '**:prod'"},
	{anyCommand, "no-color", "omit the flag, because output to a pipe has no colours; on a terminal, set NO_COLOR=1"},
	{"plan|apply|destroy|drift", "v|verbose|debug|log-level", "set TF_LOG=debug for the tool's own log"},
}

// flagSynonyms maps typed flags, with bars between them, to the flags of Assize, in order of preference.
var flagSynonyms = []struct{ typed, meant string }{
	{"o|output", "format json out"},
	{"format", "json"},
	{"json", "format"},
	{"y|force|confirm|approve|auto-approve", "yes auto-apply"},
	{"non-interactive|terragrunt-non-interactive", "yes input=false"},
	{"a|A|recursive|all-stacks", "all"},
	{"changed|filter-affected", "affected base"},
	{"since|from|ref|branch", "base"},
	{"ignore|exclude-dir|queue-exclude-dir|terragrunt-exclude-dir", "skip"},
	{"d|dir|directory|cwd|working-dir", "chdir"},
	{"j|jobs|concurrency|terragrunt-parallelism", "parallel"},
	{"q|silent", "quiet"},
	{"f|w|watch|tail", "follow file"},
	{"n|L|max", "limit"},
	{"p|policies", "policy"},
	{"m|message|comment|reason", "message reason justification"},
	{"state", "status"},
	{"secret", "sensitive"},
	{"workspace", "stack"},
	{"org|namespace", "organisation"},
	{"repo|R", "repository"},
	{"host|hostname|url|address", "server"},
	{"dry-run|speculative", "plan-only"},
}

// SuggestFlag returns the hint for a flag that cmd does not have, or "". The name has no dashes in front.
func SuggestFlag(cmd *cobra.Command, name string) string {
	for _, p := range flagPointers {
		if p.covers(cmd) && slices.Contains(strings.Split(p.flags, "|"), name) {
			return p.hint
		}
	}

	var names []string
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			names = append(names, f.Name)
		}
	})
	for _, s := range flagSynonyms {
		if !slices.Contains(strings.Split(s.typed, "|"), name) {
			continue
		}
		for meant := range strings.FieldsSeq(s.meant) {
			if flag, _, _ := strings.Cut(meant, "="); slices.Contains(names, flag) {
				return formatFlag(cmd, meant)
			}
		}
	}
	if near := strict.Nearest(name, names); near != "" && len(name) > 2 {
		return formatFlag(cmd, near)
	}
	return ""
}

func (p flagPointer) covers(cmd *cobra.Command) bool {
	if p.commands == takesStack {
		return strings.Contains(cmd.Use, takesStack)
	}
	return p.commands == anyCommand || slices.Contains(strings.Split(p.commands, "|"), pathOf(cmd))
}

func formatFlag(cmd *cobra.Command, flag string) string {
	return fmt.Sprintf("did you mean --%s? See `%s --help`", flag, cmd.CommandPath())
}
