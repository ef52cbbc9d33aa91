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

// Declared holds the objects that a root module claims, as far as its text shows.
type Declared struct {
	Blocks  map[string]bool // TYPE.NAME of resources, and module.NAME
	Imports []Import
}

// An Import is an import block.
type Import struct {
	Type string // of the resource
	ID   string // "" unless it is a constant
}

var (
	declaredSchema = &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{
		{Type: "resource", LabelNames: []string{"type", "name"}}, {Type: "module", LabelNames: []string{"name"}}, {Type: "import"},
	}}
)

// ReadDeclared reads the module in dir. It skips the files that it cannot read, which the tool reports.
func ReadDeclared(dir string) Declared { return readDeclaredWith(dir, "") }

// ReadImports returns only the module's import blocks, and so parses few files.
func ReadImports(dir string) []Import { return readDeclaredWith(dir, "import").Imports }

// readDeclaredWith reads the files that contain word.
func readDeclaredWith(dir, word string) Declared {
	d := Declared{Blocks: map[string]bool{}}
	entries, _ := os.ReadDir(dir)
	for _, name := range scan.ConfigurationFiles(entries, "tofu") { // which reads both tools' files
		data, _ := readFile(filepath.Join(dir, name))
		if !bytes.Contains(data, []byte(word)) {
			continue
		}

		body, _ := scan.Parse(data, name)
		for _, block := range findBlocks(body, declaredSchema) {
			switch block.Type {
			case "resource":
				d.Blocks[block.Labels[0]+"."+block.Labels[1]] = true
			case "module":
				d.Blocks["module."+block.Labels[0]] = true
			default:
				d.Imports = append(d.Imports, readImport(attributesOf(block.Body)))
			}
		}
	}
	return d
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
