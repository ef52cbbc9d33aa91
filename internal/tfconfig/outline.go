package tfconfig

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// selectingArguments are the arguments with which a block selects a module or a provider.
var selectingArguments = []string{"alias", "provider", "providers", "source", "version"}

// Outline returns the parts of a configuration file that init reads: the terraform blocks, and each other block's
// header and selection of modules and providers. An edit that leaves the outlines of all modules unchanged needs no init.
//
// ok is false if init may read other parts too: the file is invalid, or a variable or local value, which any
// argument can feed, takes part in the outline.
func Outline(text []byte, name string) (outline string, ok bool) {
	parsed, diags := Parse(text, name)
	if diags.HasErrors() {
		return "", false
	}
	body, native := parsed.(*hclsyntax.Body)
	if !native {
		return string(text), isStaticJSON(text)
	}
	if len(body.Attributes) > 0 {
		return "", false
	}
	o := outliner{text: text}
	for _, block := range body.Blocks {
		o.addBlock(block)
	}
	return o.written.String(), !o.dynamic
}

// isStaticJSON reports whether a JSON file certainly has no terraform or module block with a reference.
func isStaticJSON(text []byte) bool {
	has := func(part string) bool { return strings.Contains(string(text), part) }
	return !has(`\u`) && !has(`"terraform"`) && !has(`"module"`)
}

type outliner struct {
	text    []byte
	written strings.Builder
	dynamic bool
}

func (o *outliner) addBlock(block *hclsyntax.Block) {
	if block.Type == "terraform" {
		o.addText(block.Range())
		o.noteReferences(block.Body)
		return
	}
	fmt.Fprintf(&o.written, "%s %q {\n", block.Type, block.Labels)
	for _, name := range slices.Sorted(maps.Keys(block.Body.Attributes)) {
		if selects(block.Type, name) {
			o.addText(block.Body.Attributes[name].Range())
			o.noteReferences(block.Body.Attributes[name])
		}
	}
	if block.Type == "check" { // a check can declare a data source
		for _, nested := range block.Body.Blocks {
			o.addBlock(nested)
		}
	}
	o.written.WriteString("}\n")
}

// selects reports whether an argument of a block selects a module or a provider.
func selects(blockType, argument string) bool {
	switch blockType {
	case "module", "provider":
		return slices.Contains(selectingArguments, argument)
	case "import": // the resource's type implies a provider
		return argument == "provider" || argument == "to"
	}
	return argument == "provider" && blockType != "locals"
}

func (o *outliner) addText(r hcl.Range) { fmt.Fprintf(&o.written, "%q\n", r.SliceBytes(o.text)) }

func (o *outliner) noteReferences(node hclsyntax.Node) {
	_ = hclsyntax.VisitAll(node, func(n hclsyntax.Node) hcl.Diagnostics {
		if e, isReference := n.(*hclsyntax.ScopeTraversalExpr); isReference {
			root := e.Traversal.RootName()
			o.dynamic = o.dynamic || root == "var" || root == "local"
		}
		return nil
	})
}
