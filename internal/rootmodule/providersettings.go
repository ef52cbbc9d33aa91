package rootmodule

import (
	"encoding/json"
	"maps"
	"path/filepath"

	"github.com/hashicorp/hcl/v2"
	"github.com/zclconf/go-cty/cty"
	ctyjson "github.com/zclconf/go-cty/cty/json"
)

// clusterArguments select the API server of the kubernetes, helm and kubectl providers.
var clusterArguments = []string{"host", "config_path", "config_paths", "config_context", "config_context_cluster"}

var helmSchema = &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{{Type: "kubernetes"}}}

// ClusterSettings returns the arguments that select a cluster, as decoded JSON, for each configuration of a provider,
// such as helm.west. It omits one whose arguments need more than variables and local values.
func (m *Module) ClusterSettings(provider, tool string, values Values) map[string]map[string]any {
	root := NewSecretTracer(m.Dir, "", tool, false).root
	scope := settingScope{context: m.variableScope(values), locals: root.locals, values: map[string]cty.Value{}}

	all := map[string]map[string]any{}
	for name, arguments := range listClusterArguments(root, provider) {
		evaluated := map[string]cty.Value{}
		for argument, expression := range arguments {
			evaluated[argument] = scope.evaluate(expression)
		}
		if settings, known := decodeSettings(evaluated); known {
			all[name] = settings
		}
	}
	return all
}

// listClusterArguments returns the expressions of each configuration. A provider without a block has an empty one.
func listClusterArguments(root *tracedModule, provider string) map[string]map[string]hcl.Expression {
	all := map[string]map[string]hcl.Expression{}
	for _, block := range root.blocks {
		if block.Type != "provider" || block.Labels[0] != provider {
			continue
		}
		name := provider
		if alias := constantValue(attributesOf(block.Body)["alias"], cty.String); isText(alias) {
			name += "." + alias.AsString()
		}
		if all[name] == nil { // an override file adds to it
			all[name] = map[string]hcl.Expression{}
		}
		for _, argument := range clusterArguments {
			if expression := findClusterArgument(block.Body, argument); expression != nil {
				all[name][argument] = expression
			}
		}
	}
	if len(all) == 0 {
		all[provider] = nil
	}
	return all
}

// findClusterArgument returns nil for an argument that is not set. Version 2 of helm has them in a block, and version 3 in an object.
func findClusterArgument(body hcl.Body, name string) hcl.Expression {
	attributes := hcl.Attributes{}
	maps.Copy(attributes, attributesOf(body))
	for _, nested := range findBlocks(body, helmSchema) {
		maps.Copy(attributes, attributesOf(nested.Body))
	}
	if attribute := attributes[name]; attribute != nil {
		return attribute.Expr
	}

	object := attributes["kubernetes"]
	if object == nil {
		return nil
	}
	if _, diags := hcl.ExprMap(object.Expr); diags.HasErrors() {
		return hcl.StaticExpr(cty.DynamicVal, object.Range)
	}
	return findMember(object.Expr, []string{name})
}

func decodeSettings(values map[string]cty.Value) (settings map[string]any, known bool) {
	maps.DeleteFunc(values, func(_ string, value cty.Value) bool { return value.IsNull() })
	text, err := ctyjson.SimpleJSONValue{Value: cty.ObjectVal(values)}.MarshalJSON()
	if err == nil {
		err = json.Unmarshal(text, &settings)
	}
	return settings, err == nil
}

// variableScope evaluates paths and input variables. Its pathexpand leaves the tilde to the reader of the file.
func (m *Module) variableScope(values Values) *hcl.EvalContext {
	variables := map[string]cty.Value{}
	for name, declared := range m.Variables {
		variables[name] = declared.fallback
		if given, ok := values[name]; ok {
			variables[name] = given.value
		} else if declared.Required {
			variables[name] = cty.DynamicVal
		}
	}
	scope := pathScope(filepath.ToSlash(m.Dir), true, nil)
	scope.Variables["var"] = cty.ObjectVal(variables)
	scope.Functions["pathexpand"] = stringFunction(func(name string) string { return name })
	return scope
}

// A settingScope evaluates only the local values that an expression needs.
type settingScope struct {
	context *hcl.EvalContext
	locals  hcl.Attributes
	values  map[string]cty.Value // of the local values so far
}

// evaluate returns an unknown value if it fails.
func (s settingScope) evaluate(expression hcl.Expression) cty.Value {
	for _, reference := range expression.Variables() {
		path := pathOf(reference)
		if len(path) < 2 || path[0] != "local" || s.locals[path[1]] == nil {
			continue
		}
		if _, started := s.values[path[1]]; !started {
			s.values[path[1]] = cty.DynamicVal // ends a cycle
			s.values[path[1]] = s.evaluate(s.locals[path[1]].Expr)
		}
	}

	s.context.Variables["local"] = cty.ObjectVal(s.values)
	value, diags := expression.Value(s.context)
	if diags.HasErrors() {
		return cty.DynamicVal
	}
	return value
}
