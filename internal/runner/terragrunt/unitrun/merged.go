package unitrun

import (
	"os"
	"slices"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// mergesInto reports whether Terragrunt's deep merge may add attributes of mock_outputs to a
// part of a real output that the unit reads.
func (u *Unit) mergesInto(dependency, name string, output Output) bool {
	if _, isMap := output.Value.(map[string]any); !isMap || output.unknown == true {
		return false
	}
	mocks, complete := u.mockValues(dependency, name)
	for _, steps := range u.partsRead(dependency, name) {
		if !complete || slices.ContainsFunc(mocks, func(mock any) bool { return addsAttributesAt(steps, mock, output.Value) }) {
			return true
		}
	}
	return false
}

// partsRead returns the attribute path that each reference in the configuration reads within
// a dependency's output. An empty path means the whole output.
func (u *Unit) partsRead(dependency, output string) (parts []hcl.Traversal) {
	whole := []hcl.Traversal{nil}
	bodies := slices.Clone(u.bodies)
	for _, name := range u.Evaluated.Configs {
		bodies = append(bodies, parseBody(os.DirFS(u.root), name))
	}
	if slices.Contains(bodies, nil) {
		return whole
	}
	for _, body := range bodies {
		_ = hclsyntax.VisitAll(body, func(node hclsyntax.Node) hcl.Diagnostics {
			e, ok := node.(*hclsyntax.ScopeTraversalExpr)
			if !ok {
				return nil
			}
			switch t := e.Traversal; {
			case t.RootName() == "include" && !slices.ContainsFunc(t, func(step hcl.Traverser) bool { return stepKey(step) == "locals" }):
				parts = append(parts, nil)
			case t.RootName() != "dependency", len(t) > 1 && stepKey(t[1]) != dependency:
			case len(t) < 4:
				parts = append(parts, nil)
			case stepKey(t[3]) == output:
				parts = append(parts, t[4:])
			}
			return nil
		})
	}
	if len(parts) == 0 {
		return whole
	}
	return parts
}

func addsAttributesAt(steps hcl.Traversal, mock, actual any) bool {
	for _, step := range steps {
		key, isName := stepKey(step).(string)
		existing, isMap := actual.(map[string]any)
		if !isName || !isMap {
			break
		}
		mocked, _ := mock.(map[string]any)
		mock, actual = mocked[key], existing[key]
	}
	return addsAttributes(mock, actual)
}

func addsAttributes(mock, actual any) bool {
	mocked, _ := mock.(map[string]any)
	existing, isMap := actual.(map[string]any)
	if !isMap {
		return actual == nil && mock != nil
	}
	for name, value := range mocked {
		if addsAttributes(value, existing[name]) {
			return true
		}
	}
	return false
}
