package setup

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// This file finds reasons why a converted stack might use a different state than its project used before the migration.

var (
	// stateVariable matches the variables with which the tool or Terragrunt selects a state.
	stateVariable = lazy.Regexp(`^TF_(WORKSPACE|CLI_ARGS|CLI_ARGS_init|CLOUD_.*|HTTP_ADDRESS)$|^PG_|^(TG|TERRAGRUNT)_(CONFIG|WORKING_DIR|FEATURE)$`)
	// stateOption matches the options with which the tool or Terragrunt selects a state.
	stateOption = lazy.Regexp(`(^|\s)--?(terragrunt-)?(chdir|state|config|working-dir|feature)(=|\s|$)`)
	// stateTopic matches a script that deals with a backend, a workspace or the files that set them.
	stateTopic = lazy.Regexp(`(?i:backend|tfstate)|\bworkspace\b|TF_WORKSPACE|TF_CLI_ARGS|\.(tf|tofu|hcl)\b`)
	// openInit matches an init with arguments that are known only at run time.
	openInit        = lazy.Regexp("\\binit\\b[^\n;&|]*[$`]")
	directoryChange = lazy.Regexp(`\b(cd|pushd)\s`)
	unitPlan        = lazy.Regexp(`\bterragrunt\s[^\n;&|]*\bplan\b`)
	unitVariable    = lazy.Regexp(`\bget_env\(\s*(?:"(\w+)")?`)
)

// doubt records a reason why the user must check that the converted project uses the same state. Only the first reason
// is kept.
func (p *project) doubt(reason string) { p.stateDoubt = cmp.Or(p.stateDoubt, reason) }

// doubtStep asks the user to check the project's state settings ([project.doubt]) because of something that the current
// workflow step does.
func (c stepConverter) doubtStep(deed string) {
	c.project.doubt(fmt.Sprintf("%s:%d %s", c.file, c.line, deed))
}

// doubtState asks the user to check the project's state settings if a workflow step that is not converted may have
// selected the backend or workspace.
func (c stepConverter) doubtState(s step) {
	if c.mode != settings.Plan || c.project.context.planned {
		return
	}

	name := s.options.Name
	reachesBackend := c.readLayout(c.project.Dir).BackendVaries && strings.HasPrefix(name, "TF_VAR_") && !settings.IsSecret(name)
	switch {
	case s.choosesState:
		c.doubtStep("gives the backend its own " + name)
	case s.kind == "env" && (stateVariable().MatchString(name) || reachesBackend):
		c.doubtStep("sets " + name)
	case s.kind == "run" || s.kind == "multienv":
		c.doubtScript(s)
	}
}

func (c stepConverter) doubtScript(s step) {
	script := s.options.Command
	text := shellComment().ReplaceAllString(joinLines(script+c.readCalledScripts(script)), "")
	namesState := stateTopic().MatchString(text) || openInit().MatchString(text)
	plansElsewhere := s.showsPlan() && (directoryChange().MatchString(text) || stateOption().MatchString(text))
	hasEffect := s.kind == "multienv" || mayWriteFiles(script)
	callsTool := toolName().MatchString(script)

	switch {
	case !hasEffect && !callsTool:
	case namesState || plansElsewhere:
		c.doubtStep("may choose the backend or workspace")
	case !hasEffect:
	case !slices.ContainsFunc(c.project.workflow.stages["plan"].Steps, step.showsPlan):
		c.doubtStep("may plan in a script")
	case !c.declaresAddress(c.project.Dir):
		c.doubtStep("may supply a backend")
	}
}

// showsPlan reports whether a workflow step is a plan step, or calls the tool or Terragrunt directly instead of through
// a wrapper.
func (s step) showsPlan() bool {
	return s.kind == "plan" || toolCall().MatchString(s.options.Command) || unitPlan().MatchString(s.options.Command)
}

// readCalledScripts returns the text of the repository's files that a script runs.
func (c stepConverter) readCalledScripts(script string) string {
	var text strings.Builder
	for _, words := range splitCommands(script) {
		for _, word := range words[:min(2, len(words))] { // the script is the second word if the first is an interpreter
			if word == "make" {
				word = "Makefile"
			}
			if prefix, rest, found := strings.Cut(word, "/"); found && strings.HasPrefix(prefix, "$") {
				word = rest
			}
			for _, dir := range []string{c.project.Dir, "."} {
				data, _ := c.readFile(path.Join(dir, word)) // ignore the error: most words do not name a file
				text.WriteString("\n" + string(data))
			}
		}
	}
	return text.String()
}

// declaresAddress reports whether a directory's own code decides where its remote state is.
func (d *draft) declaresAddress(dir string) bool {
	if d.isUnit(dir) { // explainOpenAddress checks a Terragrunt unit's variables
		return true
	}
	l := d.readLayout(dir)
	isRemote := l.Backend != "" && l.Backend != "local"
	lacksPrefix := l.Backend == "gcs" && !slices.Contains(l.BackendSettings, "prefix")
	return isRemote && !l.BackendVaries && !lacksPrefix && len(missingSettings(l, nil)) == 0
}

// skipInput notes a -backend-config, -var-file or -var that is not converted.
func (c stepConverter) skipInput(flag, value, message string) {
	name, _, isPair := strings.Cut(value, "=")
	leavesAddress := isPair && slices.Contains([]string{"access_key", "secret_key", "token", "password", "role_arn", "profile", "dynamodb_table"}, name)
	if flag == "backend-config" && !leavesAddress || c.readLayout(c.project.Dir).BackendVaries {
		c.doubtStep("passes a -" + flag + " that is not converted")
	}
	c.skipStep(message)
}

// explainOpenAddress returns a warning for a project whose state address is known only at run time, or "". For a
// Terragrunt unit, Terragrunt computes the same address after the migration, unless a variable is missing.
func (d *draft) explainOpenAddress(p *project) string {
	if !d.isUnit(p.Dir) {
		return "part of its address is set outside the repository"
	}

	unit := d.units[p.Dir]
	var unset []string
	for _, file := range slices.Concat([]string{unit.Unit}, unit.Inputs, unit.WatchPaths) {
		if path.Ext(strings.TrimSuffix(file, ".json")) != ".hcl" {
			continue
		}
		data, _ := d.readFile(file) // the scan reports unreadable files
		for _, m := range unitVariable().FindAllStringSubmatch(string(data), -1) {
			if name := m[1]; p.settings.Env[name] == nil && !settings.IsSecret(name) {
				unset = append(unset, cmp.Or(name, "a variable"))
			}
		}
	}
	if len(unset) == 0 {
		return ""
	}
	slices.Sort(unset)
	return "its address may depend on " + stack.Abbreviate(slices.Compact(unset), 3)
}
