package check

import (
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// stateBlocks is the name of the object that stands for all moved, import and removed blocks.
const stateBlocks = "import"

// addStateBlock records the references and providers of a moved, import or removed block. It omits the block's
// position and text, because the plan shows its effect and deleting it after the apply is routine.
func (m module) addStateBlock(b *hclsyntax.Block, source []byte) {
	o := m.objects[stateBlocks]
	for name, a := range b.Body.Attributes {
		if name != "to" && name != "from" {
			o.references = append(o.references, listReferences(a)...)
		}
	}
	o.providers = append(o.providers, listProviderUses(b, source)...)
	m.objects[stateBlocks] = o
}

// listProviderUses returns the provider arguments and provider functions of a block or attribute.
func listProviderUses(node hclsyntax.Node, source []byte) (uses []string) {
	_ = hclsyntax.VisitAll(node, func(n hclsyntax.Node) hcl.Diagnostics {
		switch n := n.(type) {
		case *hclsyntax.Attribute:
			if n.Name == "provider" || n.Name == "providers" {
				uses = append(uses, string(n.Expr.Range().SliceBytes(source)))
			}
		case *hclsyntax.FunctionCallExpr:
			if strings.HasPrefix(n.Name, "provider::") {
				uses = append(uses, n.Name)
			}
		}
		return nil
	})
	return uses
}

// listMaybeUnused returns the objects that may have lost their last use since old.
func (m module) listMaybeUnused(old module) (names []string) {
	providersChanged := false
	for name, was := range old.objects {
		now := m.objects[name]
		kept := map[string]bool{}
		for _, reference := range now.references {
			kept[reference] = true
		}
		for _, reference := range was.references {
			if !kept[reference] {
				names = append(names, reference)
			}
		}
		// A resource that gains a provider argument stops using the default one.
		providersChanged = providersChanged || !slices.Equal(slices.Sorted(slices.Values(was.providers)), slices.Sorted(slices.Values(now.providers)))
	}
	if !providersChanged {
		return names
	}
	for name := range m.objects {
		if name == "terraform" || strings.HasPrefix(name, "provider.") {
			names = append(names, name)
		}
	}
	return names
}
