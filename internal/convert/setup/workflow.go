package setup

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/mattn/go-shellwords"
	"go.yaml.in/yaml/v3"

	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// A stage is the steps of one command, such as plan.
type stage struct {
	Steps []step
	Other map[string]any `yaml:",inline"`
}

// A step is written as "plan", {run: COMMAND} or {KIND: {OPTIONS}}.
type step struct {
	kind    string
	line    int
	keys    []string // the names of the step's options
	options struct {
		Name, Value, Command string
		ExtraArgs            []string `yaml:"extra_args"`
	}

	expands      bool   // its value may refer to variables
	advice       string // set by a reader for a step that cannot be converted
	choosesState bool   // the step cannot be converted, and is known to affect the backend
}

func newEnvStep(line int, name, value string) step {
	s := step{kind: "env", line: line}
	s.options.Name, s.options.Value = name, value
	return s
}

func (s *step) UnmarshalYAML(n *yaml.Node) error {
	s.line = n.Line
	if n.Kind == yaml.ScalarNode {
		return n.Decode(&s.kind)
	}
	var keys map[string]yaml.Node
	if err := n.Decode(&keys); err != nil || len(keys) != 1 {
		return fmt.Errorf("line %d: a step must be a name or have exactly one key", n.Line)
	}
	var value yaml.Node
	for s.kind, value = range keys {
	}
	if value.ShortTag() == "!!map" {
		var options map[string]yaml.Node
		if err := value.Decode(&options); err != nil {
			return err
		}
		s.keys = slices.Sorted(maps.Keys(options))
		return value.Decode(&s.options)
	}
	if value.ShortTag() != "!!null" {
		s.keys = []string{"command"}
	}
	return value.Decode(&s.options.Command)
}

// runsMode reports whether a workflow step may run the command that mode names: plan or apply.
func (s step) runsMode(mode settings.Mode) bool {
	if s.kind != "run" || s.advice != "" {
		return s.kind == string(mode)
	}
	command := s.options.Command
	onlyPrints := !mayWriteFiles(command) && !toolCall().MatchString(command) // such as: echo "apply is disabled"
	return strings.Contains(command, string(mode)) && !onlyPrints
}

// toolVerb returns "init", "plan" or "apply" for a step that does only that, and otherwise "".
func (s step) toolVerb() string {
	command := strings.TrimSpace(s.options.Command)
	switch m := unitCommand().FindStringSubmatch(command); {
	case s.advice != "":
	case s.kind == "init" || s.kind == "plan" || s.kind == "apply":
		return s.kind
	case s.kind == "run" && toolCommand().MatchString(command):
		return strings.Fields(command)[1]
	case s.kind == "run" && m != nil && m[1] != "show":
		return m[1]
	}
	return ""
}

// A stepConverter applies one step to a project's settings. Its notes give the
// line and never the text, which may hold a secret.
type stepConverter struct {
	*draft
	project *project
	mode    settings.Mode
	file    string // the file that defines the workflow
	line    int
}

func (c stepConverter) skipStep(message string) {
	c.unconverted.add(message, fmt.Sprintf("%s:%d", c.file, c.line))
}

func (d *draft) convertWorkflow(p *project, stages map[string]stage, file string) {
	d.noteWorkflowKeys(p, stages, file)
	for _, mode := range []settings.Mode{settings.Plan, settings.Apply} {
		if custom, ok := stages[string(mode)]; ok && custom.Steps != nil && !slices.ContainsFunc(custom.Steps, func(s step) bool { return s.runsMode(mode) }) {
			d.unconverted.add(fmt.Sprintf("its workflow has no %[1]s step, but Assize does %[1]s it; restrict it with apply.allowed_teams, or list it in stacks.exclude", mode), p.key)
		}
		steps := d.simplifySteps(p, stages[string(mode)].Steps)
		for i, s := range steps {
			c := stepConverter{d, p, mode, file, s.line}
			runsTool := func(s step) bool { return s.runsMode(mode) }
			if s.expands {
				s = c.expandEnvStep(s)
			}
			switch {
			case s.advice != "":
				c.doubtState(s)
				c.skipScript(s.options.Command, s.advice)
			case s.kind == "env" && slices.ContainsFunc(steps[:i], runsTool) && !slices.ContainsFunc(steps[i:], runsTool):
				c.convertLateEnv(s, steps[i:])
			case s.toolVerb() == "apply" && mode == settings.Plan:
				c.skipStep("applies in the plan stage; Assize applies only after the gate")
			case s.toolVerb() == "plan" && mode == settings.Apply:
				c.skipStep("plans again in the apply stage; Assize applies the reviewed plan")
			case s.toolVerb() == string(mode) && slices.ContainsFunc(steps[:i], func(earlier step) bool { return earlier.toolVerb() == string(mode) }):
				c.skipStep("is the stage's second " + string(mode) + ", but a stack has one; make it an instance or another stack")
			case d.isUnit(p.Dir) && c.convertUnitStep(s):
			case s.kind == "init" || s.kind == "plan" || s.kind == "apply":
				c.convertArguments(s.options.ExtraArgs)
				if s.kind == "plan" {
					d.addWorkspaceVarFile(p)
				}
			case s.kind == "show":
			case s.kind == "run" && mode == settings.Plan && c.convertScanners(strings.TrimSpace(s.options.Command)):
			case s.kind == "run":
				c.convertCommand(s, slices.ContainsFunc(steps[:i], runsTool))
			case s.kind == "env" && s.options.Command == "":
				c.setEnv(s.options.Name, s.options.Value)
			case s.kind == "env" || s.kind == "multienv":
				c.doubtState(s)
				c.skipComputedEnv(steps[i:])
			default:
				c.skipStep("the step has " + noEquivalent)
			}
			if mode == settings.Plan {
				c.recordStep(s)
			}
		}
	}
	for name, other := range stages {
		if name == "policy_check" && p.workflow.noPolicyCheck {
			d.review.add("has policy_check: false, so its policy_check steps did not run and are not converted", p.key)
		} else if name != "plan" && name != "apply" && (name != "policy_check" || !d.convertPolicyStage(p, other, file)) {
			d.unconverted.add(adviseOnStage(name), file+" workflows."+p.workflow.name+"."+name)
		}
	}
}

func adviseOnStage(name string) string {
	if name == "policy_check" {
		return "has steps that are not converted and no longer block; convert them by hand: list their Rego under policies, and other commands under checks"
	}
	return "only plan, apply and policy_check stages are converted"
}

// addWorkspaceVarFile adds the var file that the built-in plan step passes last.
func (d *draft) addWorkspaceVarFile(p *project) {
	name := p.workflow.varFile
	if name != "" && d.exists(path.Join(p.Dir, name)) {
		others := slices.DeleteFunc(p.settings.VarFiles, func(l literal) bool { return l == literal(name) })
		p.settings.VarFiles = append(others, literal(name))
	}
}

var (
	// toolCommand matches one call of the tool that needs no shell beyond
	// variables and double quotes around single words.
	toolCommand = lazy.Regexp(`^(?:terraform|tofu)(?:\$\{?ATLANTIS_TERRAFORM_VERSION\}?)? +(?:init|plan|apply)((?: +(?:[-\w=./:${}]|"[-\w=./:${}]*")+)*)$`)
	// builtInCommand matches housekeeping that Assize does itself.
	builtInCommand = lazy.Regexp(`^rm -rf \.terraform/?$|^(terraform|tofu) workspace select \$\{?WORKSPACE\}?$`)
)

// convertCommand converts a run step. afterTool says that an earlier one has planned or applied.
func (c stepConverter) convertCommand(s step, afterTool bool) {
	command := strings.TrimSpace(s.options.Command)
	if m := toolCommand().FindStringSubmatch(command); m != nil {
		c.convertArguments(strings.Fields(strings.ReplaceAll(m[1], `"`, "")))
		return
	}
	if builtInCommand().MatchString(command) {
		return
	}

	c.doubtState(s)
	switch advice := adviseOnProviders(command); {
	case findStateCommand(command) != "":
		c.skipStep(adviseOnStateChange(command))
	case advice != "":
		c.skipStep("custom run step: " + advice)
	case c.mode == settings.Plan && checkingCommand().MatchString(command):
		c.skipStep(explainScript(command))
	case checkingCommand().MatchString(command):
		c.skipStep("checks the code in the apply stage; add it under checks, which run with the plan and block its apply")
	case toolCall().MatchString(command):
		c.skipStep("custom run step that calls the tool; move its arguments to backend_config, var_files and env, and the rest to a hook in .assize/hooks" + withoutStateChanges)
	case c.mayHideApply(command):
		c.skipStep("custom run step that may be the stage's apply; " + appliesItself + ", so a hook may take over only its other work")
	case afterTool:
		c.skipStep(fmt.Sprintf("custom run step; move it to .assize/hooks/post-%s.sh", c.mode) + withoutStateChanges)
	default:
		c.skipStep(fmt.Sprintf("custom run step; move it to .assize/hooks/pre-%s.sh", c.mode) + withoutStateChanges)
	}
}

// expandEnvStep substitutes the variables in an env step's value. If a variable is not known, it treats the value as
// computed by a command.
func (c stepConverter) expandEnvStep(s step) step {
	if value, known := c.expandVariables(s.options.Value); known {
		s.options.Value = value
	} else {
		s.options.Command = s.options.Value
	}
	return s
}

func (c stepConverter) convertArguments(args []string) {
	for i := 0; i < len(args); i++ {
		// Atlantis used to pass extra_args through a shell, so "-var-file x" in one item works too.
		flag, value := args[i], ""
		if at := strings.IndexAny(flag, "= "); at >= 0 {
			flag, value = flag[:at], flag[at+1:]
		} else if i+1 < len(args) && !strings.HasPrefix(args[i+1], "-") {
			i++
			value = args[i]
		}
		switch name := strings.TrimLeft(flag, "-"); {
		case name == "backend-config" || name == "var-file" || name == "var":
			if c.mode == settings.Plan { // Only the plan stage's inputs count, because the apply uses the saved plan.
				c.project.planInputs = append(c.project.planInputs, name+"="+value)
				c.convertInput(name, value)
			} else if !slices.Contains(c.project.planInputs, name+"="+value) {
				c.skipStep("the plan stage lacks this -" + name + ", and the apply uses the saved plan")
			}
		case slices.Contains([]string{"input", "no-color", "out", "reconfigure", "auto-approve", "$PLANFILE", "${PLANFILE}"}, name):
		case name == "refresh" && value != "false":
		case slices.Contains([]string{"lock", "lock-timeout", "parallelism", "refresh", "upgrade"}, name):
			c.convertOption(name, value)
		case name != flag:
			if c.mode == settings.Plan && stateOption().MatchString(flag) {
				c.doubtStep("passes " + flag)
			}
			c.skipStep("the argument " + flag + " has " + noEquivalent)
		default:
			c.skipStep("a positional argument has " + noEquivalent)
		}
	}
}

// convertOption converts an argument that has a key in tool_options.
func (c stepConverter) convertOption(name, text string) {
	key := strings.ReplaceAll(name, "-", "_")
	var value any = true
	if text != "" && yaml.Unmarshal([]byte(text), &value) != nil {
		value = text
	}
	_, invalid := settings.ParseDirectory(repo.DirectoryConfigName, []byte(encodeYAML(layer{ToolOptions: map[string]any{key: value}})))
	switch {
	case name == "lock" && value == false && c.mode == settings.Plan:
		// Drop -lock=false: plans in pull requests take no lock by default, and tool_options.lock would disable locking
		// for applies too.
	case invalid != nil:
		c.skipStep("the argument -" + name + " is not converted; set tool_options." + key)
	default:
		if earlier, set := c.project.settings.ToolOptions[key]; set && earlier != value {
			c.skipStep("tool_options." + key + " has one value for all commands; this one replaces that of an earlier step")
		}
		setKey(&c.project.settings.ToolOptions, key, value)
	}
}

// convertInput converts the value of -backend-config, -var-file or -var.
func (c stepConverter) convertInput(flag, raw string) {
	if words, err := shellwords.Parse(raw); err == nil && len(words) == 1 && strings.ContainsAny(raw, `"'\`) && !strings.ContainsAny(raw, "`(;&|<>") {
		if len(raw) < 2 || raw[1:len(raw)-1] != words[0] {
			c.review.add("quotes and backslashes in extra_args were removed, as by a shell", c.project.key)
		}
		raw = words[0]
	} else if n := len(raw); n > 1 && raw[0] == raw[n-1] && strings.ContainsAny(raw[:1], `"'`) {
		raw = raw[1 : n-1]
	} else if strings.ContainsAny(raw, `"'\`) {
		c.review.add("quotes and backslashes in extra_args were kept; remove those that were meant for the shell", c.project.key)
	}
	value, known := c.expandVariables(raw)
	name, assigned, isPair := strings.Cut(value, "=")
	file, inside := resolvePath(c.project.Dir, value)
	l := c.project.settings
	switch {
	case !known || value == "" || flag == "var" && !isPair:
		c.skipInput(flag, raw, "the value of -"+flag+" is known only at run time")
	case flag == "var" && c.varFilesSet(name) && !settings.IsSecret(name):
		// Turn the -var-file arguments before this -var into plan options too. In the var_files setting, they would
		// override this variable.
		for _, earlier := range l.VarFiles {
			c.addPlanOption("-var-file", string(earlier))
			l.Watch = append(l.Watch, literal("/"+settings.QuoteGlob(path.Join(c.project.Dir, string(earlier)))))
		}
		l.VarFiles = nil
		c.addPlanOption("-var", value)
	case flag == "var" && c.hasAutomaticVarFile() && !settings.IsSecret(name):
		c.addPlanOption("-var", value)
		c.review.add("-var became part of TF_CLI_ARGS_plan, which var_files override", c.project.key)
	case flag == "var":
		c.setEnv("TF_VAR_"+name, assigned)
		c.review.add("-var became a TF_VAR_* variable, which var files override", c.project.key)
	case flag == "backend-config" && isPair && (settings.IsSecret(name) || name == "conn_str"):
		c.skipStep(name + " looks like a secret; pass it in the environment")
	case flag == "backend-config" && isPair:
		l.BackendConfig = append(l.BackendConfig, literal(value))
	case !inside:
		c.skipInput(flag, raw, "the file of -"+flag+" is outside the repository")
	default:
		if flag == "var-file" {
			l.VarFiles = append(l.VarFiles, literal(relativePath(c.project.Dir, file)))
		} else {
			l.BackendConfig = append(l.BackendConfig, literal(file))
		}
		if !c.exists(file) {
			c.review.add("named by "+c.file+" but missing; plans fail until it exists, so if a step wrote it, put its values in "+repo.DirectoryConfigName+" instead", file)
		}
	}
}

// addPlanOption appends to TF_CLI_ARGS_plan, which overrides automatic var files, unlike TF_VAR_*.
func (c stepConverter) addPlanOption(flag, value string) {
	const variable = "TF_CLI_ARGS_plan"
	option := flag + "='" + strings.ReplaceAll(value, "'", `'\''`) + "'"
	c.setEnv(variable, strings.TrimSpace(string(c.project.settings.Env[variable][c.mode])+" "+option))
}

// varFilesSet reports whether one of the project's var files so far may set a variable.
func (c stepConverter) varFilesSet(name string) bool {
	assignment := regexp.MustCompile(`(^|[^\w-])` + regexp.QuoteMeta(name) + `"?\s*[=:]`)
	return slices.ContainsFunc(c.project.settings.VarFiles, func(file literal) bool {
		// A missing var file is reported elsewhere.
		text, _ := readLimited(path.Join(c.project.Dir, string(file)), c.root.Stat, c.root.ReadFile)
		return assignment.Match(text)
	})
}

func (c stepConverter) hasAutomaticVarFile() bool {
	entries, _ := fs.ReadDir(c.root.FS(), c.project.Dir)
	return slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return tfconfig.IsAutoVarFile(e.Name()) })
}

// expandVariables substitutes the variables whose values the tool's file determines.
func (c stepConverter) expandVariables(text string) (expanded string, known bool) {
	known = !strings.Contains(text, "$(") && !strings.Contains(text, "`")
	text = strings.TrimPrefix(strings.TrimPrefix(text, "$DIR/"), "${DIR}/")
	expanded = os.Expand(text, func(name string) string {
		if value, ok := c.lookupEnv(name); ok {
			return value
		}
		value, ok := c.project.workflow.variables[name]
		known = known && ok
		return value
	})
	return expanded, known
}

func (c stepConverter) setEnv(name, value string) {
	var probe layer
	probe.setEnv(name, value, c.mode)
	_, invalid := settings.ParseDirectory(repo.DirectoryConfigName, []byte(encodeYAML(probe)))
	isPlanInput := strings.HasPrefix(name, "TF_VAR_") || name == "TF_CLI_ARGS_plan"
	switch {
	case settings.IsSecret(name):
		c.skipStep(name + " looks like a secret; pass it in the environment")
	case invalid != nil:
		c.doubtState(newEnvStep(c.line, name, value))
		c.skipStep(errorReason(invalid))
	case !isPlanInput:
		c.project.settings.setEnv(name, value, c.mode)
	case c.mode == settings.Plan:
		// Set the variable for applies too, because a dependent stack is planned again with the apply's environment.
		c.project.settings.setEnv(name, value, settings.Plan, settings.Apply)
	case c.project.settings.Env[name][settings.Plan] != literal(value):
		c.skipStep("the plan stage lacks this value of " + name + ", and the apply uses the saved plan")
	}
}

// stepOptions are the options that are converted, by kind of step. Other kinds get a note as a whole.
var stepOptions = map[string][]string{
	"init": {"extra_args"}, "plan": {"extra_args"}, "apply": {"extra_args"}, "show": {},
	"run": {"command"}, "env": {"name", "value", "command"},
}

// noteWorkflowKeys names the keys of stages and steps that the conversion does not read.
func (d *draft) noteWorkflowKeys(p *project, stages map[string]stage, file string) {
	for name, custom := range stages {
		for key := range custom.Other {
			d.unconverted.add(noEquivalent, file+" workflows."+p.workflow.name+"."+name+"."+key)
		}
		for _, s := range custom.Steps {
			converted, known := stepOptions[s.kind]
			for _, key := range s.keys {
				if known && !slices.Contains(converted, key) {
					stepConverter{d, p, settings.Plan, file, s.line}.skipStep("the step's option " + key + " has " + noEquivalent)
				}
			}
		}
	}
}
