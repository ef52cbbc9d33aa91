package unit

import (
	"net/url"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/tofu/toolchain/selection"
)

// A Warning describes a problem in a Terragrunt unit's configuration that does not stop the plan.
type Warning struct{ Summary, Detail string }

// Warnings returns the warnings about a unit's last plan. They name settings that have no effect, inputs through which
// the tool treats a sensitive output as public, inputs with mocks, and extra_arguments that only the apply would get.
func (u *Unit) Warnings() (warnings []Warning) {
	warnings = append(u.overrideWarnings(), u.sourceWarnings()...)
	if names := u.sensitiveInputs(); len(names) > 0 {
		subject := "The input " + names[0] + " gets"
		if len(names) > 1 {
			subject = "The inputs " + strings.Join(names, ", ") + " get"
		}
		warnings = append(warnings, Warning{subject + " a sensitive output, which the tool treats as public",
			"Assize masks the arguments and outputs that use it, but not the state, or what providers, hooks and errors compute from it; " +
				"declare the variable with sensitive = true."})
	}
	if u.hasChanges && u.generatesSecrets() {
		warnings = append(warnings, Warning{"A generated file has a sensitive output, so the values that the plan replaces are masked",
			"Assize masks its current value too, but not what the module computes from it; pass it as an input instead."})
	}
	if names := u.mockedInputs; len(names) > 0 && u.hasChanges {
		warnings = append(warnings, Warning{"The destroy plan has mock_outputs in the inputs " + strings.Join(names, ", "),
			"They configure no provider. The state is not refreshed, so that no resource, data source or output gets them."})
	}
	if u.hasChanges && slices.Contains(u.formerInputs, scan.AnyInput) {
		warnings = append(warnings, Warning{"The values that the plan replaces are masked",
			"The unit has stopped using an output of a dependency that may be sensitive, and its state may still hold it."})
	}
	command := Command(u.command, true)[0]
	if names := u.scanned.UnplannedArguments(command); len(names) > 0 {
		warnings = append(warnings, Warning{"The plan lacks " + strings.Join(names, ", ") + " of the extra_arguments for " + command,
			"Assize applies only the saved plan; " + explainUnplanned(command) + "."})
	}
	return warnings
}

// overrideWarnings names the parts of a unit's configuration that do not take effect.
func (u *Unit) overrideWarnings() (warnings []Warning) {
	tool := u.work.Tool()
	claim := u.namedProgram()
	running := "The unit runs with " + selection.Product(tool.Name) + " " + u.work.Session().KnownVersion()
	const howToSelect = "set tool and tool_version in the unit's .assize.yaml."
	switch {
	case claim.Value == "" && u.scanned.BinaryUnknown && u.work.Settings.Tool == "":
		warnings = append(warnings, Warning{running + ", whatever terraform_binary names", "Assize cannot evaluate terraform_binary without running a command; " + howToSelect})
	case claim.Value == "", claim.Value == tool.Name, claim.Value == tool.Path, u.named.Path == tool.Path:
	case u.remote.Reserved != nil:
		warnings = append(warnings, Warning{running + ", not with " + filepath.Base(claim.Value) + " of " + claim.Source,
			"A remote run uses only the server's verified tools, and no wrapper; " + howToSelect})
	default:
		warnings = append(warnings, Warning{running + ", not with " + filepath.Base(claim.Value) + " of " + claim.Source,
			"The tool setting, ASSIZE_TOFU_BIN and ASSIZE_TERRAFORM_BIN take precedence; the program is " + tool.Path + "."})
	}
	return warnings
}

var (
	gitSource = lazy.Regexp(`^(git::|git@|github\.com/|gitlab\.com/|bitbucket\.org/)|\.git(//|\?|$)`)
	pinnedRef = lazy.Regexp(`^[0-9a-f]{7,64}$|\d+\.\d+|^v\d+$|\*`) // a commit, a version, or * for a part that the scan cannot evaluate
)

// followsBranch reports whether a module address seems to name a Git branch.
func followsBranch(address string) bool {
	base, query, _ := strings.Cut(address, "?")
	values, _ := url.ParseQuery(query) // Terragrunt reports an invalid query
	endIsUnknown := query == "" && strings.HasSuffix(base, "*")
	return gitSource().MatchString(address) && !pinnedRef().MatchString(values.Get("ref")) && !endIsUnknown
}

// sourceWarnings warns if the unit's source follows a Git branch and Terragrunt has a cached
// copy. A checkout may then plan older code than a remote run, which has no cache.
func (u *Unit) sourceWarnings() []Warning {
	updates, _ := strconv.ParseBool(u.work.Tool().Getenv("TG_SOURCE_UPDATE"))
	usesCachedCopy := u.hadCache && !updates && u.remote.Reserved == nil
	if !usesCachedCopy || !slices.ContainsFunc(u.scanned.Source.Addresses, followsBranch) {
		return nil
	}
	return []Warning{{"The unit's source seems to follow a Git branch, and Terragrunt does not update its cached copy",
		"To plan the newest commit, remove the unit's " + terragrunt.CacheDir + ", or set ref to a version or a commit."}}
}

// explainUnplanned returns the remedy for extra_arguments that command gets but the plan does
// not. The remedy for a destroy differs, because its arguments must not reach every plan.
func explainUnplanned(command string) string {
	if command == "destroy" {
		return "give assize destroy the same arguments, such as --target or --var"
	}
	return `add "plan" to the block's commands`
}
