package terragrunt

import (
	"maps"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
)

// AutoincludeName is the file that Terragrunt generates from an autoinclude block.
const AutoincludeName = "terragrunt.autoinclude.hcl"

// An autoinclude is configuration that a stack file merges over a unit's configuration. Its expressions use the stack
// file's variables, except for the variable dependency.
type autoinclude struct {
	file      *file
	path      string // the path of the stack file
	at        hcl.Range
	variables map[string]cty.Value
}

// readAutoinclude returns the autoinclude block inside a unit block, or nil if there is none.
func (c *config) readAutoinclude(b block) *autoinclude {
	body := findMember(b.expr, "autoinclude")
	if body == nil {
		return nil
	}

	a := &autoinclude{path: c.path, at: body.Range(), variables: map[string]cty.Value{}}
	a.file = (&file{name: c.file.name, sections: maps.Collect(objectMembers(body)), mayVary: c.file.mayVary}).withVariables()
	for _, name := range []string{"local", "values", "unit", "stack", "each", "count", "path"} {
		a.variables[name] = b.scope.Eval(&hclsyntax.ScopeTraversalExpr{Traversal: hcl.Traversal{hcl.TraverseRoot{Name: name}}})
	}
	return a
}

func (m *mount) resolve(variable string) cty.Value {
	if v, defined := m.auto.variables[variable]; defined {
		return v
	}
	return unknown
}

// addAutoinclude adds a generated unit's autoinclude block, if any, as the layer that overrides the rest of its config.
func (c *config) addAutoinclude() {
	m := c.view.mountAt(c.unit.Dir)
	if m == nil || m.auto == nil {
		return
	}
	c.auto = &config{evaluation: c.evaluation, file: m.auto.file, path: m.auto.path, owner: c, origin: m, sections: map[string]cty.Value{}}
	c.mayVary = c.mayVary || m.auto.file.mayVary
	c.auto.evaluateAll()
}

// componentPaths returns the value of a stack file's variable "unit" or "stack", which holds the path of each block of
// that kind.
func (c *config) componentPaths(kind string) cty.Value {
	if v, done := c.components[kind]; done {
		return v
	}
	if c.components == nil {
		c.components = map[string]cty.Value{}
	}

	c.components[kind] = unknown // ends the recursion if a block's path refers to this variable
	c.components[kind] = nestBlocks(c.listBlocks(kind), func(b block) cty.Value {
		dir, _, known := c.locateBlock(b)
		if !known {
			return unknown
		}
		return cty.ObjectVal(map[string]cty.Value{"path": cty.StringVal(c.absPath(dir))})
	})
	return c.components[kind]
}
