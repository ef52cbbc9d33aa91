package rootmodule

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/function"
	"github.com/zclconf/go-cty/cty/function/stdlib"

	"github.com/assize-iac/assize/internal/tfconfig"
)

const (
	// unknownName is the placeholder for the name of the configuration's top directory, and of each directory above it.
	unknownName = "assizeunknowndirectory"
	// localDepthMax limits the chains of local values that are followed.
	localDepthMax = 5
)

// TopDirectoryUse returns the position of an expression, such as basename(path.cwd), that extracts the name of the
// configuration's top directory or of a directory above it. It returns "" if there is no such expression.
// fallback is true if every such expression is an alternative that may not be chosen, such as a branch of a conditional.
// sources holds the files by module key, and dir is the root module's path from the top directory.
func TopDirectoryUse(sources map[string]map[string][]byte, dir string) (position string, fallback bool) {
	cwd := path.Join(strings.Repeat("/"+unknownName, 4), dir)
	for _, key := range slices.Sorted(maps.Keys(sources)) {
		nodes, locals := parsePathUsers(sources[key])
		scope := pathScope(cwd, key == "", locals)
		// alternatives holds the source ranges of operands that may go unused, such as the branches of a conditional. A
		// syntax node is listed before its children, so each range is recorded before the nodes inside it are checked.
		var alternatives []hcl.Range
		for _, node := range nodes {
			alternatives = append(alternatives, alternativesOf(node)...)
			if !extractsName(node, scope) {
				continue
			}
			at := node.Range()
			position = fmt.Sprintf("%s:%d", at.Filename, at.Start.Line)
			if key != "" {
				position += " of module " + key
			}
			if !slices.ContainsFunc(alternatives, at.Overlaps) {
				return position, false
			}
		}
	}
	return position, position != ""
}

// parsePathUsers returns the syntax nodes and local values of a module, but only if its files mention path.cwd or abspath.
func parsePathUsers(files map[string][]byte) (nodes []hclsyntax.Node, locals hclsyntax.Attributes) {
	if !slices.ContainsFunc(slices.Collect(maps.Values(files)), func(text []byte) bool {
		return bytes.Contains(text, []byte("path.cwd")) || bytes.Contains(text, []byte("abspath"))
	}) {
		return nil, nil
	}
	locals = hclsyntax.Attributes{}
	collect := func(node hclsyntax.Node) hcl.Diagnostics {
		if block, ok := node.(*hclsyntax.Block); ok && block.Type == "locals" {
			maps.Copy(locals, block.Body.Attributes)
		}
		nodes = append(nodes, node)
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if !tfconfig.IsJSON(name) {
			if body, diags := tfconfig.ParseUnbounded(files[name], name); !diags.HasErrors() {
				_ = hclsyntax.VisitAll(body.(*hclsyntax.Body), collect)
			}
			continue
		}
		var document any
		_ = json.Unmarshal(files[name], &document) // the tool reports invalid syntax
		for _, text := range Strings(document) {
			if template, diags := hclsyntax.ParseTemplate([]byte(text), name, hcl.InitialPos); !diags.HasErrors() {
				_ = hclsyntax.VisitAll(template, collect)
			}
		}
	}
	return nodes, locals
}

// Strings returns the strings in a decoded JSON value, without its keys.
func Strings(value any) (all []string) {
	switch value := value.(type) {
	case string:
		return []string{value}
	case map[string]any:
		return Strings(slices.Collect(maps.Values(value)))
	case []any:
		for _, element := range value {
			all = append(all, Strings(element)...)
		}
	}
	return all
}

// pathScope returns an evaluation context with the path values, the functions that take paths apart, and the local values that
// can be computed from these alone.
func pathScope(cwd string, isRoot bool, locals hclsyntax.Attributes) *hcl.EvalContext {
	paths := map[string]cty.Value{"cwd": cty.StringVal(cwd), "root": cty.StringVal(".")}
	if isRoot {
		paths["module"] = paths["root"]
	}
	scope := &hcl.EvalContext{Variables: map[string]cty.Value{"path": cty.ObjectVal(paths)}, Functions: map[string]function.Function{
		"basename": stringFunction(path.Base), "dirname": stringFunction(path.Dir),
		"abspath": stringFunction(func(name string) string {
			if path.IsAbs(name) {
				return path.Clean(name)
			}
			return path.Join(cwd, name)
		}),
		"split": stdlib.SplitFunc, "join": stdlib.JoinFunc, "element": stdlib.ElementFunc, "length": stdlib.LengthFunc,
		"reverse": stdlib.ReverseListFunc, "slice": stdlib.SliceFunc, "compact": stdlib.CompactFunc, "lower": stdlib.LowerFunc,
		"regex": stdlib.RegexFunc, "regexall": stdlib.RegexAllFunc, "trimprefix": stdlib.TrimPrefixFunc,
		"trimsuffix": stdlib.TrimSuffixFunc, "replace": replaceFunction(),
	}}
	known := map[string]cty.Value{}
	for range localDepthMax {
		for name, local := range locals {
			if value, diags := local.Expr.Value(scope); !diags.HasErrors() {
				known[name] = value
			}
		}
		scope.Variables["local"] = cty.ObjectVal(known)
	}
	return scope
}

func stringFunction(f func(string) string) function.Function {
	return function.New(&function.Spec{
		Params: []function.Parameter{{Type: cty.String}}, Type: function.StaticReturnType(cty.String),
		Impl: func(args []cty.Value, _ cty.Type) (cty.Value, error) {
			return cty.StringVal(f(args[0].AsString())), nil
		},
	})
}

// replaceFunction returns the replace function of both tools, which treats a search string between
// slashes as a regular expression.
func replaceFunction() function.Function {
	return function.New(&function.Spec{
		Params: stdlib.ReplaceFunc.Params(), Type: function.StaticReturnType(cty.String),
		Impl: func(args []cty.Value, _ cty.Type) (cty.Value, error) {
			if old := args[1].AsString(); len(old) > 1 && old[0] == '/' && old[len(old)-1] == '/' {
				return stdlib.RegexReplace(args[0], cty.StringVal(old[1:len(old)-1]), args[2])
			}
			return stdlib.Replace(args[0], args[1], args[2])
		},
	})
}

// extractsName reports whether an expression extracts the name of a directory above the configuration: its value
// contains the placeholder for such names, [unknownName], exactly once, and is not an absolute path.
func extractsName(node hclsyntax.Node, scope *hcl.EvalContext) bool {
	switch node.(type) {
	case *hclsyntax.FunctionCallExpr, *hclsyntax.IndexExpr, *hclsyntax.RelativeTraversalExpr, *hclsyntax.ScopeTraversalExpr:
		value, diags := node.(hclsyntax.Expression).Value(scope)
		return !diags.HasErrors() && isText(value) && strings.Count(value.AsString(), unknownName) == 1 && !path.IsAbs(value.AsString())
	}
	return false
}

// alternativesOf returns the operands that a node may leave unused: the branches of a conditional, and the fallback arguments
// of coalesce, try and lookup.
func alternativesOf(node hclsyntax.Node) (operands []hcl.Range) {
	switch node := node.(type) {
	case *hclsyntax.ConditionalExpr:
		return []hcl.Range{node.TrueResult.Range(), node.FalseResult.Range()}
	case *hclsyntax.FunctionCallExpr:
		first, chooses := map[string]int{"coalesce": 1, "try": 1, "lookup": 2}[node.Name]
		for i := first; chooses && i < len(node.Args); i++ {
			operands = append(operands, node.Args[i].Range())
		}
	}
	return operands
}
