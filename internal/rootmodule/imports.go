package rootmodule

import (
	"bytes"
	"os"
	"path/filepath"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"

	"github.com/assize-iac/assize/internal/repo/scan"
)

// An Import is an import block.
type Import struct {
	Type string // of the resource
	ID   string // "" unless it is a constant
}

var importSchema = &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{{Type: "import"}}}

// ReadImports returns the import blocks of the module in dir. It skips the files that it cannot read,
// which the tool reports.
func ReadImports(dir string) (imports []Import) {
	entries, _ := os.ReadDir(dir)
	for _, name := range scan.ConfigurationFiles(entries, "tofu") { // which reads both tools' files
		data, _ := readFile(filepath.Join(dir, name))
		if !bytes.Contains(data, []byte("import")) {
			continue
		}

		body, _ := scan.Parse(data, name)
		for _, block := range findBlocks(body, importSchema) {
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
func addressNames(e hcl.Expression) (names []string) {
	var steps hcl.Traversal
	switch e := e.(type) {
	case *hclsyntax.IndexExpr:
		return addressNames(e.Collection)
	case *hclsyntax.RelativeTraversalExpr:
		names, steps = addressNames(e.Source), e.Traversal
	default:
		steps, _ = hcl.AbsTraversalForExpr(e)
	}

	for _, step := range steps {
		switch step := step.(type) {
		case hcl.TraverseRoot:
			names = append(names, step.Name)
		case hcl.TraverseAttr:
			names = append(names, step.Name)
		}
	}
	return names
}
