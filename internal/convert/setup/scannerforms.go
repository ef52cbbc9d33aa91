package setup

import (
	"maps"
	"path"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/assize-iac/assize/internal/support/lazy"
)

// The options that have the same meaning in a check as in a step. A call with any other is not converted.
var (
	valueOptions = map[string][]string{
		"tflint": {"-c", "--config", "--ignore-module", "--enable-rule", "--disable-rule", "--only", "--enable-plugin",
			"--var-file", "--var", "--call-module-type", "--chdir", "--filter", "--max-workers"},
		"checkov": {"-d", "--directory", "-f", "--file", "-c", "--check", "--skip-check", "--framework", "--skip-framework", "--skip-path",
			"--external-checks-dir", "--config-file", "--baseline", "--var-file", "--download-external-modules", "--evaluate-variables",
			"--repo-root-for-plan-enrichment"},
		"infracost": {"--usage-file"},
	}
	plainOptions = map[string][]string{
		"tflint":    {"--init", "--recursive", "--no-parallel-runners", "--module", "--no-module"},
		"checkov":   {"--skip-download", "--deep-analysis"},
		"infracost": {"--no-cache"},
	}
	// checkovKeys are the keys of checkov's configuration that name no rules and leave its exit code alone.
	checkovKeys = []string{"check", "skip-check", "framework", "skip-framework", "skip-path", "var-file", "download-external-modules",
		"evaluate-variables", "skip-download", "deep-analysis", "repo-root-for-plan-enrichment", "quiet", "compact", "output"}
)

var (
	// platformRule matches a selection of rules that needs an API key. Without one, it can select none.
	platformRule = lazy.Regexp(`(?i)(^|[\s,\[])(INFO|LOW|MEDIUM|HIGH|CRITICAL|BC_\w+)($|[\s,\]])`)
	// tflintSetting matches a setting of tflint that ignores failure or names rules.
	tflintSetting = lazy.Regexp(`\b(?:(force)"?\s*[:=]\s*"?true|(policy_dir|plugin_dir)"?\s*[:=])`)
)

// printsOnly reports whether a call only prints a version or help.
func (call scannerCall) printsOnly() bool {
	return len(call.args) == 1 && slices.Contains([]string{"-v", "--version", "version", "-h", "--help", "help"}, call.args[0])
}

// findObstacle describes the part of a call, or of its configuration, that a conversion would not reproduce.
func (c stepConverter) findObstacle(call scannerCall) obstacle {
	if call.program != "conftest" { // convertConftestCall checks conftest's arguments itself
		if text := call.findUnknownArgument(); text != "" {
			return obstacle{text: text}
		}
	}
	if call.program == "checkov" {
		if text := c.findCheckovObstacle(call); text != "" {
			return obstacle{text: text}
		}
	}
	if slices.Contains(call.args, "--init") {
		return obstacle{}
	}
	files, _ := c.listConfigFiles(call)
	for _, name := range files {
		resolved, inside := resolvePath(c.project.Dir, name)
		if call.program == "conftest" { // conftest's configuration may change the rules, data, namespaces and exit code
			return obstacle{text: "the settings in " + resolved}
		}
		// Files that cannot be read are skipped here; noteIgnoredFailure reports them.
		if text, err := c.readFile(resolved); inside && err == nil {
			if setting := findLostSetting(call.program, text); setting != "" {
				return obstacle{text: setting + " in " + resolved, ignoresFailure: setting == "force" || setting == "soft-fail"}
			}
		}
	}
	return obstacle{}
}

func (call scannerCall) findUnknownArgument() string {
	for i := 0; i < len(call.args); i++ {
		switch arg := call.args[i]; {
		case call.program == "infracost" && i == 0:
			if arg != "breakdown" && arg != "diff" {
				return "its subcommand"
			}
		case slices.Contains(plainOptions[call.program], arg):
		case slices.Contains(valueOptions[call.program], arg) && i+1 < len(call.args) && !strings.HasPrefix(call.args[i+1], "-"):
			i++
		case len(arg) > 2 && slices.Contains(valueOptions[call.program], arg[:2]):
			// An option joined to its value, such as -cVALUE.
		case optionName().MatchString(arg):
			return arg
		default:
			if i > 0 && optionName().MatchString(call.args[i-1]) {
				return describeArgument(call.args, i)
			}
			return "an argument that belongs to no option"
		}
	}
	return ""
}

// findCheckovObstacle returns the reason why a checkov call could pass without scanning if it became a check, or "".
func (c stepConverter) findCheckovObstacle(call scannerCall) string {
	targets := call.optionValues("-d", "--directory", "-f", "--file")
	if len(targets) == 0 {
		return "its lack of -d and -f"
	}
	for _, name := range targets {
		resolved, inside := resolvePath(c.project.Dir, name)
		if name != planJSON && (!inside || !c.exists(resolved) && path.Base(c.project.Dir) != newStackName) {
			return "a path to scan that is not in the repository"
		}
	}
	if slices.ContainsFunc(call.optionValues("-c", "--check", "--skip-check"), platformRule().MatchString) {
		return "rules that are selected through an API key"
	}
	return ""
}

// findLostSetting returns a setting in the configuration of tflint or checkov that a check would not honour or protect.
func findLostSetting(program string, text []byte) string {
	if program == "tflint" {
		if m := tflintSetting().FindSubmatch(commentLine().ReplaceAll(text, nil)); m != nil {
			return string(m[1]) + string(m[2])
		}
		return ""
	}
	var values map[string]any
	if yaml.Unmarshal(text, &values) != nil {
		return "the syntax"
	}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		selectsRules := strings.HasSuffix(key, "check") && platformRule().MatchString(encodeYAML(values[key]))
		if selectsRules || values[key] != false && !slices.Contains(checkovKeys, key) {
			if !optionName().MatchString("--" + key) {
				return "a setting"
			}
			return key
		}
	}
	return ""
}

// isOwnEstimate reports whether Infracost's --path names the project's own directory or plan, so that the converted
// check can use Assize's plan instead.
func (c stepConverter) isOwnEstimate(word string) bool {
	own := []string{".", "./", "$DIR", "${DIR}", "$PLANFILE", "${PLANFILE}", "$SHOWFILE", "${SHOWFILE}"}
	return slices.Contains(own, word) || slices.Contains(c.project.planFiles, word)
}
