package rootmodule

import (
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/convert"
	"github.com/zclconf/go-cty/cty/function"
	"github.com/zclconf/go-cty/cty/function/stdlib"

	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/state/statemove"
	"github.com/assize-iac/assize/internal/tfconfig"
)

var declarationSchema = &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{
	{Type: "resource", LabelNames: []string{"type", "name"}},
	{Type: "module", LabelNames: []string{"name"}},
	{Type: "moved"},
	{Type: "locals"},
}}

// Declarations are the resources of a module and of its local modules, as far as the files show them
// without the values of variables.
type Declarations struct {
	files     fs.FS
	dir, tool string
	complete  bool                      // the module has files, and all of them could be parsed
	blocks    map[string]hcl.Attributes // by TYPE.NAME or module.NAME
	renamed   map[string]string         // the new addresses that moved blocks give, by old address
	positions map[string]hcl.Range      // where each block starts, by TYPE.NAME or module.NAME
	locals    map[string]cty.Value
	modules   map[string]*Declarations // the local modules that have been read so far, by source
}

// ReadDeclarations reads the module in dir.
func ReadDeclarations(files fs.FS, dir, tool string) *Declarations {
	entries, _ := fs.ReadDir(files, dir) // an unreadable directory has no files, so its declarations are incomplete
	loaded := tfconfig.Load(entries, tool, func(name string) ([]byte, error) { return scan.ReadFile(files, path.Join(dir, name)) })
	d := &Declarations{
		files: files, dir: dir, tool: tool, complete: len(loaded) > 0,
		blocks: map[string]hcl.Attributes{}, renamed: map[string]string{}, locals: map[string]cty.Value{}, modules: map[string]*Declarations{},
		positions: map[string]hcl.Range{},
	}
	for _, file := range loaded {
		blocks, valid := file.Blocks(declarationSchema)
		d.complete = d.complete && valid
		for _, block := range blocks {
			d.addBlock(block)
		}
	}
	return d
}

// addBlock records a top-level block. A block or local value that is declared twice, as by an override file, gets unknown values.
func (d *Declarations) addBlock(block *hcl.Block) {
	attributes := attributesOf(block.Body)
	switch block.Type {
	case "locals":
		for name, attribute := range attributes {
			value := evaluateConstant(attribute, nil)
			if _, twice := d.locals[name]; twice {
				value = cty.DynamicVal
			}
			d.locals[name] = value
		}
	case "moved":
		if from, to := attributes["from"], attributes["to"]; from != nil && to != nil {
			d.renamed[strings.Join(addressNames(from.Expr), ".")] = strings.Join(addressNames(to.Expr), ".")
		}
	default:
		name := strings.TrimPrefix(block.Type+"."+strings.Join(block.Labels, "."), "resource.")
		if _, twice := d.blocks[name]; twice {
			attributes = nil
		} else {
			d.positions[name] = block.DefRange
		}
		d.blocks[name] = attributes
	}
}

// Find reports whether the configuration declares a resource, a module or an instance of either. The address
// "" means the module itself.
func (d *Declarations) Find(address string) statemove.Presence {
	if address == "" {
		return d.findSteps(nil)
	}
	steps, diagnostics := hclsyntax.ParseTraversalAbs([]byte(address), "", hcl.InitialPos)
	if diagnostics.HasErrors() {
		return statemove.Possible
	}
	return d.findSteps(steps)
}

// Locate returns the file and line of a resource's block, or "". If the resource is in a module that
// cannot be read, such as a remote module, it returns the file and line of the module call.
func (d *Declarations) Locate(address string) string {
	steps, diagnostics := hclsyntax.ParseTraversalAbs([]byte(address), "", hcl.InitialPos)
	if diagnostics.HasErrors() {
		return ""
	}
	return d.locateNames(namesOf(steps))
}

func (d *Declarations) locateNames(names []string) string {
	if len(names) < 2 {
		return ""
	}
	block, rest := names[0]+"."+names[1], names[2:]
	at, declared := d.positions[block]
	if !declared {
		return ""
	}

	if len(rest) > 0 {
		if module := d.readLocalModule(d.blocks[block]); module != nil && module.complete {
			return module.locateNames(rest)
		}
	}
	return fmt.Sprintf("%s:%d", path.Join(d.dir, at.Filename), at.Start.Line)
}

// FindRenamed returns the address that the module's own moved blocks give to an object. It keeps the instance keys.
func (d *Declarations) FindRenamed(address string) string {
	for range d.renamed { // repeat, because moved blocks can form a chain
		before := address
		for _, from := range slices.Sorted(maps.Keys(d.renamed)) {
			rest, found := strings.CutPrefix(address, from)
			if found && (rest == "" || rest[0] == '.' || rest[0] == '[') && d.Find(address) == statemove.Absent {
				address = d.renamed[from] + rest
			}
		}
		if address == before {
			break
		}
	}
	return address
}

func (d *Declarations) findSteps(steps hcl.Traversal) statemove.Presence {
	var attributes hcl.Attributes
	declared := false
	if len(steps) >= 2 {
		attributes, declared = d.blocks[strings.Join(namesOf(steps[:2]), ".")]
	}
	switch {
	case !declared && !d.complete:
		return statemove.Possible
	case len(steps) == 0:
		return statemove.Present
	case !declared:
		return statemove.Absent
	}

	presence, rest := statemove.Present, steps[2:]
	if len(rest) > 0 {
		if index, keyed := rest[0].(hcl.TraverseIndex); keyed {
			presence, rest = d.findInstance(attributes, index.Key), rest[1:]
		}
	}
	if len(rest) == 0 {
		return presence
	}
	return min(presence, d.findInModule(attributes, rest))
}

func (d *Declarations) findInModule(call hcl.Attributes, steps hcl.Traversal) statemove.Presence {
	module := d.readLocalModule(call)
	if module == nil {
		return statemove.Possible
	}
	return module.findSteps(steps)
}

// readLocalModule returns the module of a call, or nil if its source is not a local path.
func (d *Declarations) readLocalModule(call hcl.Attributes) *Declarations {
	value := constantValue(call["source"], cty.String)
	if value.IsNull() || !strings.HasPrefix(value.AsString(), ".") {
		return nil
	}
	source := value.AsString()
	if d.modules[source] == nil {
		d.modules[source] = ReadDeclarations(d.files, path.Join(d.dir, source), d.tool)
	}
	return d.modules[source]
}

func (d *Declarations) findInstance(block hcl.Attributes, key cty.Value) statemove.Presence {
	found := cty.UnknownVal(cty.Bool)
	count, notNumber := convert.Convert(evaluateConstant(block["count"], d.locals), cty.Number)
	switch each := evaluateConstant(block["for_each"], d.locals); {
	case key.Type() == cty.Number && notNumber == nil:
		found = key.LessThan(count)
	case key.Type() == cty.String && each.Type().IsSetType():
		found = each.HasElement(key)
	case key.Type() == cty.String && each.Type().IsObjectType():
		found = cty.BoolVal(each.Type().HasAttribute(key.AsString()))
	}

	switch {
	case !found.IsKnown():
		return statemove.Possible
	case found.True():
		return statemove.Present
	}
	return statemove.Absent
}

// evaluateConstant returns the value of an attribute that uses only literals, toset and the given locals. For any other
// attribute, it returns an unknown value.
func evaluateConstant(attribute *hcl.Attribute, locals map[string]cty.Value) cty.Value {
	if attribute == nil {
		return cty.DynamicVal
	}
	value, diagnostics := attribute.Expr.Value(&hcl.EvalContext{
		Variables: map[string]cty.Value{"local": cty.ObjectVal(locals)},
		Functions: map[string]function.Function{"toset": stdlib.MakeToFunc(cty.Set(cty.String))},
	})
	if diagnostics.HasErrors() || value.IsNull() {
		return cty.DynamicVal
	}
	return value
}
