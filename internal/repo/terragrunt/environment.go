package terragrunt

import (
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A variableRule keeps environment variables from Terragrunt, because they mean something else for the one unit that
// Assize gives it than for terragrunt run --all (docs/reference/terragrunt.md#environment-variables).
type variableRule struct {
	names string // a name without a prefix has both, TG_ and TERRAGRUNT_

	// refuses reports whether ignoring a value would change the unit's result. It is nil if that never happens.
	refuses      func(u *Unit, root, value string) bool
	effect, hint string
}

const selectionHint = "unset it, and name the stacks in the command or list the others under stacks.exclude"

// variableRules has no rule for a variable that Terragrunt may get, such as one that a configuration reads with get_env.
var variableRules = []variableRule{
	// Assize itself orders the units, runs the tool, installs providers, keeps the plans and reports the result.
	{names: `ALL GRAPH FILTER_ALLOW_DESTROY QUEUE_CONSTRUCT_AS TFPATH NO_AUTO_INIT AUTO_INIT EXPERIMENTAL_ENGINE DOWNLOAD_DIR DOWNLOAD
		DEPENDENCY_FETCH_OUTPUT_FROM_STATE FETCH_DEPENDENCY_OUTPUT_FROM_STATE OUT_DIR JSON_OUT_DIR REPORT_FILE REPORT_SCHEMA_FILE
		PROVIDER_CACHE PROVIDER_CACHE_DIR PROVIDER_CACHE_HOSTNAME PROVIDER_CACHE_PORT PROVIDER_CACHE_REGISTRY_NAMES PROVIDER_CACHE_TOKEN`},
	// Assize explains a failure with Terragrunt's log, and the context of a hook belongs to another Terragrunt.
	{names: `LOG_DISABLE LOG_FORMAT JSON_LOG TF_LOGS_TO_JSON DISABLE_LOG_FORMATTING
		CTX_COMMAND CTX_HOOK_NAME CTX_HOOK_TYPE CTX_SOURCE CTX_TERRAGRUNT_DIR CTX_TF_PATH`},
	{
		names: `FILTER FILTERS_FILE QUEUE_EXCLUDES_FILE EXCLUDES_FILE QUEUE_INCLUDE_DIR INCLUDE_DIR
			QUEUE_INCLUDE_UNITS_READING UNITS_THAT_INCLUDE MODULES_THAT_INCLUDE`,
		refuses: func(_ *Unit, _, value string) bool { return value != filtersName && value != excludesName },
		effect:  "may leave out", hint: selectionHint,
	},
	{names: "QUEUE_EXCLUDE_DIR TERRAGRUNT_EXCLUDE_DIR", refuses: mayExclude, effect: "may leave out", hint: selectionHint},
	{
		names:   "FILTER_AFFECTED",
		refuses: func(_ *Unit, _, value string) bool { return isOn(value) },
		effect:  "may leave out", hint: "unset it; assize plan selects the affected units itself",
	},
	{
		names: "WORKING_DIR",
		refuses: func(u *Unit, root, value string) bool {
			dir, _ := filepath.Abs(value) // Rel fails for the empty path
			if real, err := filepath.EvalSymlinks(dir); err == nil {
				dir = real
			}
			below, err := filepath.Rel(dir, filepath.Join(root, u.Dir))
			return err != nil || !filepath.IsLocal(below)
		},
		effect: "leaves out", hint: selectionHint,
	},
	{
		names:   "CONFIG",
		refuses: func(u *Unit, _, value string) bool { return path.Clean(value) != path.Base(u.Config) },
		effect:  "reads another configuration for", hint: "unset it; for several configurations of one unit, use instances",
	},
	{
		names: "NO_DEPENDENCY_OUTPUTS",
		refuses: func(u *Unit, _, value string) bool {
			return isOn(value) && (len(u.Refs()) > 0 || u.Incomplete != "")
		},
		effect: "reads no dependency outputs for", hint: "unset it; Assize previews the outputs of a dependency that is not applied yet",
	},
	{
		names:   "NO_STACK_GENERATE",
		refuses: func(u *Unit, _, value string) bool { return isOn(value) && u.Generated != nil },
		effect:  "keeps edits in the generated directory", hint: "move any edits to the stack file or the unit's source, and unset it",
	},
}

// mayExclude reports whether one of a list of directories could be the unit's or contain it. The directory in which
// Terragrunt would start is unknown, so a path counts if its last name occurs in the unit's path, and any glob counts.
func mayExclude(u *Unit, root, dirs string) bool {
	names := append(strings.Split(filepath.ToSlash(filepath.Join(root, u.Dir)), "/"), ".", "..", "/")
	return strings.ContainsAny(dirs, `*?[{\`) || slices.ContainsFunc(strings.Split(dirs, ","), func(dir string) bool {
		return slices.Contains(names, path.Base(path.Clean(strings.TrimSpace(dir))))
	})
}

func isOn(value string) bool {
	on, _ := strconv.ParseBool(value)
	return on
}

func findRule(variable string) *variableRule {
	name, ok := strings.CutPrefix(variable, "TG_")
	if !ok {
		name, ok = strings.CutPrefix(variable, "TERRAGRUNT_")
	}
	for i := 0; ok && i < len(variableRules); i++ {
		if names := strings.Fields(variableRules[i].names); slices.Contains(names, name) || slices.Contains(names, variable) {
			return &variableRules[i]
		}
	}
	return nil
}

// FilterEnvironment returns the entries of environ with which Terragrunt, started for this unit alone, treats the unit
// as terragrunt run --all does with all of environ. It fails if there are no such entries. root is the absolute path
// of the repository, with its links resolved.
func (u *Unit) FilterEnvironment(root string, environ []string) (kept []string, err error) {
	values := map[string]string{}
	for _, entry := range environ { // the last entry of a name counts
		name, value, _ := strings.Cut(entry, "=")
		values[name] = value
	}
	for _, entry := range environ {
		name, _, _ := strings.Cut(entry, "=")
		switch rule := findRule(name); {
		case rule == nil:
			kept = append(kept, entry)
		case rule.refuses != nil && values[name] != "" && rule.refuses(u, root, values[name]):
			return nil, problem.New(api.Invalid, "%s is set, with which Terragrunt %s %s, but Assize cannot follow that variable", name, rule.effect, u.Dir).
				WithHint("%s", rule.hint)
		}
	}

	if u.Engine != "" && enablesEngines(values) {
		return nil, problem.New(api.Invalid, "%s: Terragrunt would run the unit with this engine, but Assize runs the tool itself", u.Engine).
			WithHint("set TG_NO_ENGINE=true to run the unit without its engine, or add it to stacks.exclude")
	}
	return kept, nil
}

// enablesEngines reports whether Terragrunt follows an engine block, which it otherwise ignores.
func enablesEngines(values map[string]string) bool {
	enables := func(prefix string) bool {
		return isOn(values[prefix+"EXPERIMENTAL_ENGINE"]) || isOn(values[prefix+"EXPERIMENT_MODE"]) || strings.Contains(values[prefix+"EXPERIMENT"], "iac-engine")
	}
	return !isOn(values["TG_NO_ENGINE"]) && (enables("TG_") || enables("TERRAGRUNT_"))
}
