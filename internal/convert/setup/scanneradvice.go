package setup

import (
	"strings"

	"github.com/assize-iac/assize/internal/support/lazy"
)

const generatedFilesAdvice = "generate code in .assize/hooks/pre-plan.sh, and commit a scanner's configuration and rules, which no hook can supply"

// An obstacle keeps a scanner call from being converted.
type obstacle struct {
	text string // the argument that prevents the conversion, or a description of the cause

	ignoresFailure, savedPlan, generatedFiles bool // the causes that have their own advice
}

// adviseOn returns migration advice for a scanner call that could not be converted.
func adviseOn(call scannerCall, o obstacle) string {
	switch {
	case call.program == "conftest":
		return "list its rules under policies if they test the plan, and otherwise add it under checks"
	case call.program == "infracost" && len(call.args) > 0 && (call.args[0] == "comment" || call.args[0] == "output"):
		return adviseOnCostComment(strings.Join(call.args, " "))
	case o.ignoresFailure:
		return "add it under checks with enforcement: advisory, because that setting has no effect on a report"
	case o.savedPlan:
		return "add it under checks, and another check with -f " + planJSON
	case o.generatedFiles:
		return "add it under checks; " + generatedFilesAdvice
	case o.text == "--fix":
		return "add it under checks without that option, because a check must not change files"
	case namesSecret(o.text):
		return "add it under checks, and list the variable that holds the key under secrets"
	}
	return "add it under checks"
}

// checkingCommand matches a script that calls a scanner or only examines code.
var checkingCommand = lazy.Regexp(`(^|[\s;&|(/])(tflint|checkov|infracost|conftest|trivy|tfsec|terrascan|semgrep|gitleaks|(checkov|conftest)-wrapper|(terraform|tofu)\S* fmt .*-check)([\s;&|)]|$)`)

// providerCommand matches a call of the tool that needs providers, which a check lacks on a server.
var providerCommand = lazy.Regexp(`(?:^|[\s;&|(/])(?:terraform|tofu|terragrunt)\S*(?: +-\S+)* +(validate|test|graph|console|providers schema)(?:[\s;&|)]|$)`)

// adviseOnProviders returns migration advice for a script that needs providers, or "" if it needs none.
func adviseOnProviders(script string) string {
	m := providerCommand().FindStringSubmatch(script)
	if m == nil {
		return ""
	}
	advice := m[1] + " needs providers, which checks lack on a server; move it to .assize/hooks/post-plan.sh, which runs after init"
	if m[1] == "test" {
		advice += ", but only if its tests create no real resources"
	}
	if checkingCommand().MatchString(script) {
		advice += ", and add the other commands that check the code under checks"
	}
	return advice
}
