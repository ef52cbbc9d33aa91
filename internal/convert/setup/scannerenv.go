package setup

import (
	"slices"

	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/support/lazy"
)

var variableName = lazy.Regexp(`^[A-Za-z_]\w*$`)

// convertLateEnv converts an env step that comes too late to affect OpenTofu or Terraform. later holds the remaining
// steps of its stage.
func (c stepConverter) convertLateEnv(s step, later []step) {
	later = slices.DeleteFunc(slices.Clone(later), func(s step) bool { return s.kind != "run" })
	scans := func(s step) bool {
		return c.mode == settings.Plan && checkingCommand().MatchString(s.options.Command)
	}
	isScanned, name := slices.ContainsFunc(later, scans), s.options.Name
	if !isScanned || len(slices.DeleteFunc(later, scans)) > 0 {
		c.skipScript(s.options.Command, "sets a variable after the tool has run; set it in the hook that needs it")
	}
	switch {
	case !isScanned:
	case settings.IsSecret(name):
		c.skipStep(name + " looks like a secret; pass it in the environment, and list it under the check's secrets")
	case s.options.Command != "" || !variableName().MatchString(name):
		c.skipScript(s.options.Command, "computes a variable for a scanner; export it in the check's command")
	case c.project.lateEnv == nil:
		c.project.lateEnv = map[string]string{name: s.options.Value}
	default:
		c.project.lateEnv[name] = s.options.Value
	}
}

// skipComputedEnv gives migration advice for a workflow step that computes environment variables before the tool runs.
// later holds that step and the remaining steps of its stage.
func (c stepConverter) skipComputedEnv(later []step) {
	advice := "computes environment variables; write them to $ASSIZE_ENV in a hook"
	if slices.ContainsFunc(later, func(s step) bool { return s.kind == "run" && checkingCommand().MatchString(s.options.Command) }) {
		advice = "computes environment variables; if a scanner reads them, export them in the check's command and list the files they name under files, " +
			"because a hook's $ASSIZE_ENV reaches only the tool and later hooks"
	}
	c.skipScript(later[0].options.Command, advice)
}

// lookupEnv returns the value that a variable has at this step.
func (c stepConverter) lookupEnv(name string) (string, bool) {
	if value, isSet := c.project.lateEnv[name]; isSet && c.mode == settings.Plan {
		return value, true
	}
	if c.project.context.inPolicyStage {
		return "", false
	}
	value, isSet := c.project.settings.Env[name][c.mode]
	return string(value), isSet
}
