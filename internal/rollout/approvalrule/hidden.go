package approvalrule

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// This file finds the edits whose effects a stack's plan does not show.

const unitConfiguration = "the configuration that Terragrunt generates"

// findHidden names code whose effects the plan does not show: edit is such code that the change may affect, and read is
// such code that reads the outputs of other stacks. It leaves the updates of modules to [compareModules].
func findHidden(hidden *plan.HiddenCode, in Inputs, code Code) (edit, read string) {
	if in.Generated {
		read = unitConfiguration
	}
	if hidden == nil {
		return "the change may affect " + Untraced, cmp.Or(read, Untraced)
	}

	read = cmp.Or(read, hidden.Effects[tfconfig.StateOutputs]["*"])
	for _, name := range in.Variables {
		read = cmp.Or(read, hidden.Effects["var."+name]["default"])
	}
	for _, name := range code.Files {
		if slices.Contains(in.BackendFiles, name) {
			return name + " configures the backend", read
		}
	}
	edits := slices.DeleteFunc(slices.Clone(code.Edits), func(e Edit) bool { return e.Update != nil })
	for _, e := range edits {
		if effect := findEffect(hidden.Effects[e.Block], e); effect != "" {
			return "the edit of " + e.String() + " may change " + effect + ", which no plan shows", read
		}
	}
	if source := findNewProvider(hidden.Providers, edits); source != "" {
		return "the change may add the provider " + source, read
	}
	return "", read
}

// findReadMarkdown names changed Markdown that a stack, a hook or a check may read, or returns "".
func findReadMarkdown(in Inputs, code Code) string {
	for _, name := range code.Markdown {
		if len(in.Changed) == 0 || slices.Contains(in.Changed, name) {
			return name + " may be read by the stack, a hook or a check"
		}
	}
	return ""
}

// listUnitFiles returns the files that the Terragrunt unit in dir reads.
func listUnitFiles(dir string, in Inputs, files []string) []string {
	return slices.DeleteFunc(slices.Clone(files), func(name string) bool {
		if isLockFile(name) {
			return path.Dir(name) != dir
		}
		return !slices.ContainsFunc(in.Changed, func(changed string) bool { return changed == "." || strings.HasPrefix(name+"/", changed+"/") })
	})
}

// checkUnitFiles returns one of a unit's files that has edited values. If a file has edits other than values and updates
// of providers, it returns an obstacle instead, because Terragrunt may use those files in ways that no plan shows.
func checkUnitFiles(files []string, in Inputs, code Code) (valueFile, obstacle string) {
	if len(in.Changed) == 0 {
		return "", "the change may affect " + unitConfiguration
	}
	for _, name := range files {
		hasUpdates := slices.ContainsFunc(code.Providers, func(u ProviderUpdate) bool { return u.File == name })
		hasEdits := slices.ContainsFunc(code.Edits, func(e Edit) bool { return e.File == name })
		switch {
		case slices.Contains(in.ValueFiles, name), slices.Contains(in.VarFiles, name):
			valueFile = name
		case !hasUpdates || hasEdits:
			return "", "the edit of " + name + " may affect a hook, or " + unitConfiguration
		}
	}
	return valueFile, ""
}

// findEffect returns a hidden effect of an edit, given the effects of its block by argument.
func findEffect(effects map[string]string, e Edit) string {
	if e.Argument == "" && len(effects) > 0 {
		return slices.Min(slices.Collect(maps.Values(effects)))
	}
	return cmp.Or(effects[e.Argument], effects["*"])
}

// findNewProvider returns a provider that only new blocks and changed modules use, or "".
func findNewProvider(providers map[string][][]string, edits []Edit) string {
	isNew := func(block string) bool {
		return slices.ContainsFunc(edits, func(e Edit) bool { return e.Block == block && (e.Argument == "" || isCallVersion(e)) })
	}
	for _, source := range slices.Sorted(maps.Keys(providers)) {
		if !slices.ContainsFunc(providers[source], func(user []string) bool { return !slices.ContainsFunc(user, isNew) }) {
			return source
		}
	}
	return ""
}
