package setup

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// A stepContext is the effect of a workflow's earlier steps on a scanner.
type stepContext struct {
	writer  int  // the line of an unconverted step that may write files, or 0
	planned bool // the plan has run

	// The fields from here on describe only the current stage, because Atlantis starts each stage with a fresh
	// environment.
	inPolicyStage bool
	variables     map[string]bool // for each variable that an env step sets, whether its value is known
	multienv      int             // line of a multienv step, which may set any variable; 0 if none
}

// recordStep adds a step, once converted, to the context of those that follow.
func (c stepConverter) recordStep(s step) {
	context, command := &c.project.context, strings.TrimSpace(s.options.Command)
	context.planned = context.planned || s.showsPlan()
	switch m := unitCommand().FindStringSubmatch(command); {
	case s.kind == "show", m != nil && m[1] == "show" && strings.Contains(command, "SHOWFILE"):
		c.project.planFiles = append(c.project.planFiles, "$SHOWFILE")
	case s.kind == "multienv":
		context.multienv = s.line
	case s.kind == "env":
		value, isSet := c.lookupEnv(s.options.Name)
		if context.variables == nil {
			context.variables = map[string]bool{}
		}
		context.variables[s.options.Name] = isSet && command == "" && value == s.options.Value
	case s.kind == "run" && s.toolVerb() == "" && (mayWriteFiles(command) || c.savesUnknownPlanFile(command)):
		context.writer = s.line
	}
}

// savesUnknownPlanFile reports whether a script saves the plan's JSON to a file that no converted command is known to
// write.
func (c stepConverter) savesUnknownPlanFile(script string) bool {
	commands, _ := splitPipelines(script) // an invalid script counts as writing files anyway
	return slices.ContainsFunc(commands, func(command string) bool {
		m := showCommand().FindStringSubmatch(command)
		return m != nil && !slices.Contains(c.project.planFiles, m[1])
	})
}

var (
	logRedirection = lazy.Regexp(`\d?>&\d|\d?>>? *(?:/dev/null|[-\w./]+\.(?:txt|log)\b)`)
	// readingCommand matches the commands that leave a scanner's input alone, unless writingPart matches too.
	readingCommand = lazy.Regexp(`^(?:\w+=\S* +)*(?:$|tee(?: +-a)? +[-\w./]+\.(?:txt|log) *$|` +
		`(?:echo|printf|ls|cat|grep|pwd|cd|set|export|test|true|false|exit|tflint|checkov|infracost|conftest|trivy|tfsec|terrascan|gitleaks|` +
		`(?:terraform|tofu)\S* +(?:init|plan|show|validate|version|workspace|fmt .*-check))(?:\s|$))`)
	writingPart = lazy.Regexp("[>`]|\\$\\(|--fix|--create-|^conftest .*(?:pull|--update|-u )")
)

// mayWriteFiles reports whether a script may create or change the code, rules or configuration that a scanner reads.
func mayWriteFiles(script string) bool {
	commands, ok := splitPipelines(script)
	return !ok || slices.ContainsFunc(commands, func(command string) bool {
		command = strings.TrimSpace(logRedirection().ReplaceAllString(command, ""))
		isTracked := showCommand().MatchString(command) || builtInCommand().MatchString(command)
		return !isTracked && (!readingCommand().MatchString(command) || writingPart().MatchString(command))
	})
}

// findContextObstacle describes the effect of an earlier step that a check would lack.
func (c stepConverter) findContextObstacle(call scannerCall) obstacle {
	context := c.project.context
	if context.writer != 0 {
		return obstacle{text: fmt.Sprintf("the files that the step at line %d may write", context.writer), generatedFiles: true}
	}
	if context.multienv != 0 {
		return obstacle{text: fmt.Sprintf("the variables that the step at line %d computes", context.multienv)}
	}
	var lost []string
	for name, isKnown := range context.variables {
		isDeclared := name == "INFRACOST_API_KEY" // the converted check lists this one under secrets
		if name == "PATH" || name == "HOME" || !isKnown && !isDeclared && readsVariable(call.program, name) {
			lost = append(lost, name)
		}
	}
	if len(lost) > 0 {
		return obstacle{text: "the value of " + slices.Min(lost)}
	}
	if c.scansSavedPlan(call) && !c.canScanPlanApart(call) {
		return obstacle{text: "the plan's JSON, which an earlier step saves in a directory that it scans", savedPlan: true}
	}
	return obstacle{}
}

// scansSavedPlan reports whether a checkov call may have found the plan's JSON by scanning a directory. A check would
// miss it, because Assize writes that JSON elsewhere.
func (c stepConverter) scansSavedPlan(call scannerCall) bool {
	frameworks := strings.Split(strings.Join(call.optionValues("--framework"), ","), ",")
	if call.program != "checkov" || !slices.ContainsFunc(frameworks, func(name string) bool { return name == "" || name == "all" || name == "terraform_plan" }) {
		return false
	}
	for _, name := range c.project.planFiles {
		name, isKnown := c.expandVariables(strings.NewReplacer("$SHOWFILE", "plan.json", "${SHOWFILE}", "plan.json").Replace(name))
		file, inside := resolvePath(c.project.Dir, name)
		for _, dir := range call.optionValues("-d", "--directory") {
			dir, _ = resolvePath(c.project.Dir, dir)
			if !isKnown || inside && (dir == "." || strings.HasPrefix(file, dir+"/")) {
				return true
			}
		}
	}
	return false
}

// canScanPlanApart reports whether a second checkov call can scan the plan's JSON with -f and the same settings. That
// requires the call to scan only "-d .", with no setting that depends on a path.
func (c stepConverter) canScanPlanApart(call scannerCall) bool {
	files, _ := c.listConfigFiles(call)
	skipsPaths := slices.ContainsFunc(files, func(name string) bool {
		text, _ := c.readFile(path.Join(c.project.Dir, name)) // noteIgnoredFailure reports an unreadable file
		return strings.Contains(string(text), "skip-path")
	})
	dirs := call.optionValues("-d", "--directory")
	return !skipsPaths && len(dirs) == 1 && path.Clean(dirs[0]) == "." && len(call.optionValues("--skip-path", "--baseline", "-f", "--file")) == 0
}

// withPlanTarget returns a call of checkov that scans the plan's JSON instead of its directory.
func (call scannerCall) withPlanTarget() scannerCall {
	at := slices.IndexFunc(call.args, func(arg string) bool { return arg == "--directory" || strings.HasPrefix(arg, "-d") })
	end := at + 1
	if call.args[at] == "-d" || call.args[at] == "--directory" {
		end++
	}
	call.args = slices.Concat(call.args[:at], []string{"-f", planJSON}, call.args[end:])
	return call
}

// noteStage tells the user how the check that replaces a scanner call differs from the original workflow step, for
// example in what its failure blocks.
func (c stepConverter) noteStage(call scannerCall) {
	if slices.Contains(call.args, "--init") {
		return
	}
	switch context := c.project.context; {
	case context.inPolicyStage && call.advisory:
		c.review.add("blocks, although its step ignores the exit status, because a custom policy check fails by its output; "+
			"set enforcement: soft_mandatory to allow overrides, as approve_policies did, or advisory if it never blocked", call.program)
	case context.inPolicyStage:
		c.review.add("blocks without an override; set enforcement: soft_mandatory to allow one, as approve_policies did", call.program)
	case !context.planned && !call.advisory:
		c.review.add("its failure prevented the plan, but now blocks only the apply; a check with stage: "+settings.BeforePlan+" and format: exit-code prevents the plan", call.program)
	}
	if c.server.hookMayWrite {
		c.review.add("does not see the files that pre_workflow_hooks write; if it needs them, "+generatedFilesAdvice, call.program)
	}
}

var (
	scannerName = lazy.Regexp(`(?:^|[\s;&|(/])(tflint|checkov|infracost|conftest)(?:[\s;&|)]|$)`)
	// shellForms names the parts of a script that prevent its conversion. The first match counts.
	shellForms = []struct{ pattern, name string }{
		{`(^|[\s;&(])cd\s`, "cd"},
		{`(^|[;&|\n])\s*(export +)?\w+=`, "a variable that the command sets"},
		{"`|\\$\\(", "a command substitution"},
		{`\|\|`, "the command after ||"},
		{`\|`, "a pipe"},
		{`[<>]`, "a redirection"},
		{`'|"[^"]*\s[^"]*"`, "a quoted argument"},
		{`[;&\n]`, "another command in its step"},
	}
)

// explainScript returns the note for a step that checks the code in a form that is not converted.
func explainScript(script string) string {
	const advice = "add it under checks, because a pull request can change a hook"
	m := scannerName().FindStringSubmatch(script)
	if m == nil {
		return "custom run step that checks the code; " + advice
	}
	reason := "the form of its command"
	script = ignoredFailure().ReplaceAllString(joinLines(script), "")
	for _, form := range shellForms {
		if lazy.Regexp(form.pattern)().MatchString(script) {
			reason = form.name
			break
		}
	}
	if m[1] == "infracost" && costComment().MatchString(script) && !checksCode(script) {
		return "custom run step: " + adviseOnCostComment(script)
	}
	return "custom run step: " + m[1] + " is not converted because of " + reason + "; convert it by hand: " + advice
}

var ignoredFailure = lazy.Regexp(`\|\| *(?:true|exit 0)`)
