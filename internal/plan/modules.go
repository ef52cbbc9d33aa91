package plan

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan/planjson"
	"github.com/assize-iac/assize/internal/plan/secret"
)

// moduleCalls lists every module block, nested ones too, by address. Addresses
// have no instance keys, because configuration has none (docs/reference/rules.md#checks).
func moduleCalls(root *planjson.Module) []ModuleCall {
	var calls []ModuleCall
	var visit func(prefix string, m *planjson.Module)
	visit = func(prefix string, m *planjson.Module) {
		for name, c := range m.Calls {
			address := prefix + "module." + name
			calls = append(calls, ModuleCall{Address: address, Source: c.Source, Version: c.Version})
			visit(address+".", &c.Module)
		}
	}
	visit("", root)
	slices.SortFunc(calls, func(a, b ModuleCall) int { return strings.Compare(a.Address, b.Address) })
	return calls
}

// providerConstraints maps full names to version constraints. Aliases repeat a name; only one of them
// carries the constraint.
func providerConstraints(all map[string]planjson.Provider) map[string]string {
	out := map[string]string{}
	for _, p := range all {
		if p.FullName != "" {
			out[p.FullName] = max(p.Version, out[p.FullName])
		}
	}
	return out
}

// collectDeclared collects the values of sensitive and ephemeral variables and outputs: literals and
// defaults, which the plan has in clear text, the values given to the root module, and the literals
// among other modules' arguments.
func collectDeclared(c secret.Collector, values map[string]any, m *planjson.Module) {
	for name, v := range m.Variables {
		if v.Sensitive || v.Ephemeral {
			c.Variable(name, values[name])
			c.Variable(name, v.Default)
		}
	}
	for name, o := range m.Outputs {
		if o.Sensitive || o.Ephemeral {
			c.Variable(name, literalValue(o.Expression))
		}
	}
	for _, call := range m.Calls {
		literals := map[string]any{}
		for name, expression := range call.Arguments {
			literals[name] = literalValue(expression)
		}
		collectDeclared(c, literals, &call.Module)
	}
}

// literalValue returns a configuration expression's value if it is a constant, and otherwise nil.
func literalValue(expression any) any {
	e, _ := expression.(map[string]any)
	return e["constant_value"]
}
