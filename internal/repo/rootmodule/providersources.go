package rootmodule

import (
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/zclconf/go-cty/cty"
)

// A ProviderSource is a root variable or a data source that the argument of a provider depends on.
type ProviderSource struct {
	Provider, Argument string
	// Path holds the steps of the reference as far as they are constant, such as data, terraform_remote_state, cluster,
	// outputs, token. A numeric index is "".
	Path []string
}

// ProviderSources returns the root variables and data sources on which the provider blocks of the initialised root module in
// dir depend, including the blocks of called modules.
func ProviderSources(dir, dataDir, tool string) (sources []ProviderSource) {
	modules := readTree(dir, dataDir, tool)
	for m, block := range modules.allBlocks() {
		if block.Type != "provider" {
			continue
		}
		arguments := argumentExpressions(block.Body)
		for _, name := range slices.Sorted(maps.Keys(arguments)) {
			finder := sourceFinder{modules: modules, visited: map[tracedPath]bool{}}
			finder.followExpressions(m, arguments[name], nil)
			for _, path := range finder.found {
				sources = append(sources, ProviderSource{Provider: block.Labels[0], Argument: name, Path: path})
			}
		}
	}
	return sources
}

// A sourceFinder follows the references in a provider's argument back to root variables and data sources.
type sourceFinder struct {
	modules *moduleTree
	visited map[tracedPath]bool
	found   [][]string
}

type tracedPath struct {
	module *tracedModule
	path   string
}

// sourcePathMax limits the steps of a path, which ends a cycle of references whose paths keep growing.
// Cutting a path is safe, because the shorter path stands for a larger part of the value.
const sourcePathMax = 12

// followExpressions follows the references behind one part of each expression's value. The keys in part select that part.
func (f *sourceFinder) followExpressions(m *tracedModule, expressions []hcl.Expression, part []string) {
	for _, e := range expressions {
		if reference, diags := hcl.AbsTraversalForExpr(e); !diags.HasErrors() {
			f.followPath(m, append(pathOf(reference), part...))
			continue
		}
		if member := findMember(e, part); member != nil {
			f.followExpressions(m, []hcl.Expression{member}, part[1:])
			continue
		}
		for _, reference := range e.Variables() {
			f.followPath(m, pathOf(reference))
		}
	}
}

func (f *sourceFinder) followPath(m *tracedModule, path []string) {
	path = path[:min(len(path), sourcePathMax)]
	key := tracedPath{module: m, path: strings.Join(path, ".")}
	if len(path) < 2 || f.visited[key] {
		return
	}
	f.visited[key] = true

	switch kind, name, rest := path[0], path[1], path[2:]; {
	case kind == "var" && m.parent == nil:
		f.found = append(f.found, path)
	case kind == "local" || kind == "var":
		defined := m.resolve(kind, name)
		f.followExpressions(defined.module, expressionOf(defined.attribute), rest)
	case kind == "module":
		f.followOutputs(f.modules.childModule(m, name), rest)
	case len(rest) > 0 && (kind == "data" || kind == "ephemeral"):
		if kind == "data" {
			f.found = append(f.found, path)
		}
		f.followExpressions(m, allExpressions(m.findBlock(kind, name, rest[0])), nil)
	default:
		f.followResource(m, m.findBlock("resource", kind, name), rest)
	}
}

// followOutputs follows the output of child that the first key of part names. If part names no output, it follows all
// outputs. child may be nil.
func (f *sourceFinder) followOutputs(child *tracedModule, part []string) {
	if child == nil {
		return
	}
	if len(part) > 0 && child.outputs[part[0]] != nil {
		f.followExpressions(child, expressionOf(child.outputs[part[0]]), part[1:])
		return
	}
	for _, name := range slices.Sorted(maps.Keys(child.outputs)) {
		f.followExpressions(child, expressionOf(child.outputs[name]), nil)
	}
}

// followResource follows the references in those arguments of a resource block that the parameter part names. A
// computed attribute is not followed, because its value comes from the state.
func (f *sourceFinder) followResource(m *tracedModule, block *hcl.Block, part []string) {
	if block == nil {
		return
	}
	if len(part) == 0 || block.Labels[0] == "terraform_data" {
		f.followExpressions(m, allExpressions(block), nil)
	}
	for _, name := range part {
		f.followExpressions(m, argumentExpressions(block.Body)[name], nil)
	}
}

// findMember returns the member of an object literal whose key is the first element of part, or nil.
func findMember(object hcl.Expression, part []string) hcl.Expression {
	members, _ := hcl.ExprMap(object)
	for _, member := range members {
		if key, _ := member.Key.Value(nil); len(part) > 0 && key.RawEquals(cty.StringVal(part[0])) {
			return member.Value
		}
	}
	return nil
}

// pathOf returns a reference in the form of [ProviderSource.Path].
func pathOf(reference hcl.Traversal) []string {
	path := make([]string, len(reference))
	for i, step := range reference {
		switch step := step.(type) {
		case hcl.TraverseRoot:
			path[i] = step.Name
		case hcl.TraverseAttr:
			path[i] = step.Name
		case hcl.TraverseIndex:
			if isText(step.Key) {
				path[i] = step.Key.AsString()
			}
		}
	}
	return path
}
