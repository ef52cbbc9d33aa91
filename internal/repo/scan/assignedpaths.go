package scan

import (
	"bytes"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/zclconf/go-cty/cty"

	"github.com/assize-iac/assize/internal/settings"
)

// This file follows the paths that reach a stack through its variables (docs/concepts/scan.md#indirect-reads).

// listAssignedPaths returns the strings that lead out of the directory, among the values that the repository gives to a stack's variables.
func (s *scanner) listAssignedPaths(d *directory, e settings.Effective) (paths []string) {
	names := slices.Concat(autoVarFiles(d.extra), e.VarFiles)
	var texts []string
	for _, o := range commandOptions(e.Env, "plan") {
		if _, text, ok := strings.Cut(o.value, "="); o.name == "var" && ok {
			texts = append(texts, text)
		} else if o.name == "var-file" {
			names = append(names, o.value)
		}
	}
	for name, values := range e.Env {
		if text := values.For(settings.Plan); text != nil && strings.HasPrefix(name, "TF_VAR_") {
			texts = append(texts, *text)
		}
	}
	for _, name := range names {
		name = path.Join(d.path, name)
		// a file without "../" need not be parsed
		if data, _, err := s.tree.readFile(name); err != nil || !bytes.Contains(data, []byte("../")) {
			continue
		}
		values := s.varFile(name).values
		for _, variable := range slices.Sorted(maps.Keys(values)) {
			texts = append(texts, deepStrings(literalValue(values[variable]))...)
		}
	}
	return slices.DeleteFunc(texts, func(text string) bool { return !strings.Contains(text, "../") })
}

// isUnknownVariable reports whether a value is unknown, and comes from variables or locals and not from another object.
func isUnknownVariable(expr hcl.Expression, v cty.Value) bool {
	isOfObject := func(t hcl.Traversal) bool {
		return !slices.Contains([]string{"var", "local", "each", "path"}, t.RootName())
	}
	return !v.IsWhollyKnown() && !slices.ContainsFunc(expr.Variables(), isOfObject)
}
