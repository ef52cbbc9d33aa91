package rootmodule

import (
	"encoding/json"
	"maps"
	"path/filepath"

	"github.com/hashicorp/hcl/v2"
	"github.com/zclconf/go-cty/cty"
	ctyjson "github.com/zclconf/go-cty/cty/json"

	"github.com/assize-iac/assize/internal/tfconfig"
)

// ProviderSettings evaluates the arguments of provider blocks, as far as variables and local values determine them.
type ProviderSettings struct {
	modules   *moduleTree
	root      *Module
	variables Values
	evaluated map[tracedPath]cty.Value // caches the values of variables and local values
}

// ProviderSettings reads the initialised root module and the modules that it calls.
func (m *Module) ProviderSettings(dataDir, tool string, variables Values) *ProviderSettings {
	return &ProviderSettings{modules: readTree(m.Dir, dataDir, tool), root: m, variables: variables, evaluated: map[tracedPath]cty.Value{}}
}

// Read returns the named arguments, as decoded JSON, for each configuration of a provider, such as helm.west. It omits a
// configuration in which any of these arguments is unknown. A provider without a block has an empty configuration.
func (p *ProviderSettings) Read(provider string, arguments ...string) map[string]map[string]any {
	configurations := map[string]map[string]cty.Value{}
	for m, block := range p.modules.allBlocks() {
		if block.Type != "provider" || block.Labels[0] != provider || inheritsProvider(m, block) {
			continue
		}
		name := tfconfig.ModulePrefix(m.key) + provider
		if alias := constantValue(attributesOf(block.Body)["alias"], cty.String); isText(alias) {
			name += "." + alias.AsString()
		}
		if configurations[name] == nil { // a block in an override file adds to the existing configuration
			configurations[name] = map[string]cty.Value{}
		}
		for _, argument := range arguments {
			if expression := findProviderArgument(block.Body, argument); expression != nil {
				configurations[name][argument] = p.evaluate(m, expression)
			}
		}
	}
	if len(configurations) == 0 {
		configurations[provider] = nil
	}

	all := map[string]map[string]any{}
	for name, values := range configurations {
		if settings, known := decodeSettings(values); known {
			all[name] = settings
		}
	}
	return all
}

// inheritsProvider reports whether a provider block in a called module is only a placeholder for the configuration
// that the caller passes in.
func inheritsProvider(m *tracedModule, block *hcl.Block) bool {
	arguments := argumentExpressions(block.Body)
	delete(arguments, "alias")
	return m.parent != nil && len(arguments) == 0
}

// findProviderArgument returns the expression of a provider's argument, or nil if it is not set. It also looks
// in kubernetes, which is a nested block in version 2 of the helm provider and an object in version 3.
func findProviderArgument(body hcl.Body, name string) hcl.Expression {
	attributes := hcl.Attributes{}
	maps.Copy(attributes, attributesOf(body))
	for _, nested := range tfconfig.FindBlocks(body, "kubernetes") {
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

// evaluate returns the value of an expression, or an unknown value if the evaluation fails.
// The function pathexpand keeps a leading tilde here, because the code that opens the file expands it.
func (p *ProviderSettings) evaluate(m *tracedModule, expression hcl.Expression) cty.Value {
	named := map[string]map[string]cty.Value{"var": {}, "local": {}}
	for _, reference := range expression.Variables() {
		if path := pathOf(reference); len(path) > 1 && named[path[0]] != nil {
			named[path[0]][path[1]] = p.lookUp(m, path[0], path[1])
		}
	}

	scope := pathScope(filepath.ToSlash(p.root.Dir), m.parent == nil, nil)
	scope.Variables["var"], scope.Variables["local"] = cty.ObjectVal(named["var"]), cty.ObjectVal(named["local"])
	scope.Functions["pathexpand"] = stringFunction(func(name string) string { return name })
	value, diags := expression.Value(scope)
	if diags.HasErrors() {
		return cty.DynamicVal
	}
	return value
}

// lookUp returns the value of a variable or a local value, or an unknown value if it cannot be evaluated.
func (p *ProviderSettings) lookUp(m *tracedModule, kind, name string) cty.Value {
	key := tracedPath{module: m, path: kind + "." + name}
	if value, started := p.evaluated[key]; started {
		return value
	}
	p.evaluated[key] = cty.DynamicVal // the placeholder ends a cycle of references

	defined := m.resolve(kind, name)
	switch given, isGiven := p.variables[name]; {
	case defined.attribute != nil:
		p.evaluated[key] = p.evaluate(defined.module, defined.attribute.Expr)
	case kind == "var" && m.parent == nil && isGiven:
		p.evaluated[key] = given.value
	case kind == "var":
		p.evaluated[key] = m.defaultOf(name)
	}
	return p.evaluated[key]
}

// defaultOf returns the default of a module's variable, or an unknown value if the variable is required.
func (m *tracedModule) defaultOf(variable string) cty.Value {
	value := cty.DynamicVal
	for _, block := range m.blocks {
		if block.Type != "variable" || block.Labels[0] != variable {
			continue
		}
		if fallback := attributesOf(block.Body)["default"]; fallback != nil {
			value = constantValue(fallback, cty.DynamicPseudoType)
		}
	}
	return value
}
