package rootmodule

import "github.com/hashicorp/hcl/v2"

// A definition is the attribute that gives a local value or a called module's variable its value.
type definition struct {
	module    *tracedModule  // the module in which the attribute's own references are resolved
	owner     *hcl.Block     // the module call whose for_each gives each.value its meaning; nil for a local value
	attribute *hcl.Attribute // nil if the code has no definition
}

// resolve returns the definition of local.NAME or var.NAME. There is none for any other kind of reference, for a root
// variable, or for a variable that keeps its default. Definitions can form a cycle, so a caller must bound its walk.
func (m *tracedModule) resolve(kind, name string) definition {
	switch kind {
	case "local":
		return definition{module: m, attribute: m.locals[name]}
	case "var":
		return definition{module: m.parent, owner: m.call, attribute: m.arguments[name]}
	}
	return definition{}
}
