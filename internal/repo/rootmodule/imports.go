package rootmodule

import (
	"bytes"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
)

// An Import is an import block.
type Import struct {
	Type string // the type of the imported resource
	ID   string // the import ID, or "" if it is not a constant
}

var importSchema = &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{{Type: "import"}}}

// ReadImports returns the import blocks of the module in dir. It skips the files that it cannot read,
// which the tool reports.
func ReadImports(dir string) (imports []Import) {
	for _, file := range loadFiles(dir, "tofu") { // load the files as OpenTofu does, to get both .tf and .tofu files
		if !bytes.Contains(file.Text, []byte("import")) {
			continue
		}
		blocks, _ := file.Blocks(importSchema)
		for _, block := range blocks {
			imports = append(imports, readImport(attributesOf(block.Body)))
		}
	}
	return imports
}

func readImport(attributes hcl.Attributes) (i Import) {
	if id := constantValue(attributes["id"], cty.String); !id.IsNull() {
		i.ID = id.AsString()
	}
	if to := attributes["to"]; to != nil {
		if names := addressNames(to.Expr); len(names) >= 2 {
			i.Type = names[len(names)-2]
		}
	}
	return i
}

// addressNames returns the steps of an address without its instance keys, which may be expressions.
func addressNames(e hcl.Expression) []string {
	switch e := e.(type) {
	case *hclsyntax.IndexExpr:
		return addressNames(e.Collection)
	case *hclsyntax.RelativeTraversalExpr:
		return append(addressNames(e.Source), namesOf(e.Traversal)...)
	}
	steps, _ := hcl.AbsTraversalForExpr(e)
	return namesOf(steps)
}
