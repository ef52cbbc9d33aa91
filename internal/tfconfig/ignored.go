package tfconfig

import (
	"slices"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
)

// An IgnoredPath is an entry of ignore_changes. A step is a name or a key as a string, or a list's index as an int.
// The path without steps stands for the keyword all.
type IgnoredPath []any

// IgnoredPaths returns the ignore_changes of the resource at an address without instance keys. It merges override files
// as the tools do: the last list with entries replaces the others, but nothing undoes the keyword all.
func (g *Graph) IgnoredPaths(address string) []IgnoredPath {
	declarations, _ := g.Declarations(splitAddress(address))
	var primary, override []IgnoredPath
	for _, d := range declarations {
		switch {
		case len(d.ignored) == 0:
		case len(d.ignored[0]) == 0:
			return d.ignored
		case IsOverride(d.File):
			override = d.ignored
		default:
			primary = append(primary, d.ignored...)
		}
	}
	if override != nil {
		return override
	}
	return primary
}

// parseJSONLifecycle returns the ignore_changes of a lifecycle block in JSON syntax, which is an object or a list of them.
func parseJSONLifecycle(block hcl.Expression) (paths []IgnoredPath) {
	elements, _ := hcl.ExprList(block)
	for _, body := range append(elements, block) {
		members, _ := hcl.ExprMap(body)
		for _, m := range members {
			if keyOf(m.Key) == "ignore_changes" {
				paths = parseIgnored(m.Value)
			}
		}
	}
	return paths
}

// parseIgnored reads the value of ignore_changes. It leaves out the entries that it cannot read.
func parseIgnored(list hcl.Expression) (paths []IgnoredPath) {
	if hcl.ExprAsKeyword(list) == "all" {
		return []IgnoredPath{{}}
	}
	entries, _ := hcl.ExprList(list)
	for _, entry := range entries {
		if path := parseIgnoredEntry(entry); len(path) > 0 && !slices.Contains(path, nil) {
			paths = append(paths, path)
		}
	}
	return paths
}

func parseIgnoredEntry(entry hcl.Expression) (path IgnoredPath) {
	traversal, diags := hcl.AbsTraversalForExpr(entry)
	if diags.HasErrors() { // the tools still accept an entry in quotes
		traversal, diags = hclsyntax.ParseTraversalAbs([]byte(keyOf(entry)), "", hcl.InitialPos)
	}
	if diags.HasErrors() {
		return nil
	}
	for _, step := range traversal {
		path = append(path, convertStep(step))
	}
	return path
}

// convertStep returns a step of an [IgnoredPath], or nil for a step that selects no single value.
func convertStep(step hcl.Traverser) any {
	switch s := step.(type) {
	case hcl.TraverseRoot:
		return s.Name
	case hcl.TraverseAttr:
		return s.Name
	case hcl.TraverseIndex:
		if s.Key.Type() == cty.String {
			return s.Key.AsString()
		}
		if s.Key.Type() == cty.Number && s.Key.AsBigFloat().IsInt() {
			index, _ := s.Key.AsBigFloat().Int64()
			return int(index)
		}
	}
	return nil
}
