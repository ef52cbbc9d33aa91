// Package rootmodule reads a root module's variables, backend and encryption settings
// as OpenTofu and Terraform do, without running either. It leaves reporting invalid
// configuration to the tool.
package rootmodule

import (
	"bytes"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/convert"

	"github.com/assize-iac/assize/internal/tfconfig"
)

// A Module is the part of a root module that decides how the tool is run.
type Module struct {
	Dir       string
	Variables map[string]Variable
	// Partial means that a file could not be read or parsed, so some declarations may be missing from Variables.
	Partial bool

	Encrypted     bool // the module has an encryption block
	PlanEncrypted bool // an encryption block has a plan block
	StateFallback bool // an encryption block has a fallback method for the state

	autoVarFiles []string // the variable files that the tool loads by itself, lowest precedence first
	encryption   []byte   // the source of the module's encryption blocks
}

// A Variable is the declaration of an input variable.
type Variable struct {
	Name, Description string

	Required, Sensitive, Ephemeral, Typed bool

	Public bool // the declaration says sensitive = false, and the variable is not ephemeral

	fallback cty.Value // the default, or null
	parsed   bool      // the tool parses the variable's -var and TF_VAR_ values as expressions, not as strings
}

var (
	fileSchema     = &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{{Type: "terraform"}, {Type: "variable", LabelNames: []string{"name"}}}}
	variableSchema = &hcl.BodySchema{Attributes: []hcl.AttributeSchema{
		{Name: "type"}, {Name: "default"}, {Name: "description"}, {Name: "sensitive"}, {Name: "ephemeral"},
	}}
)

// Load reads the root module in dir. tool is "tofu" or "terraform", and decides which files count.
func Load(dir, tool string) *Module {
	entries, err := os.ReadDir(dir)
	m := &Module{Dir: dir, Variables: map[string]Variable{}, Partial: err != nil, autoVarFiles: tfconfig.AutoVarFiles(tfconfig.FileNames(entries))}
	declared := map[string]hcl.Attributes{}
	for _, file := range tfconfig.Load(entries, tool, readerIn(dir)) {
		if file.Err == nil && !bytes.Contains(file.Text, []byte("variable")) && !bytes.Contains(file.Text, []byte("encryption")) {
			continue
		}
		blocks, valid := file.Blocks(fileSchema)
		m.Partial = m.Partial || !valid
		for _, block := range blocks {
			if block.Type == "terraform" {
				m.noteEncryption(block.Body, file.Text)
				continue
			}
			content, _, _ := block.Body.PartialContent(variableSchema)
			if earlier, ok := declared[block.Labels[0]]; ok { // a second declaration comes from an override file
				maps.Copy(earlier, content.Attributes)
			} else {
				declared[block.Labels[0]] = content.Attributes
			}
		}
	}
	for name, attrs := range declared {
		m.Variables[name] = parseVariable(name, attrs)
	}
	return m
}

func (m *Module) noteEncryption(terraform hcl.Body, source []byte) {
	for _, encryption := range tfconfig.FindBlocks(terraform, "encryption") {
		m.Encrypted = true
		m.StateFallback = m.StateFallback || hasStateFallback(encryption.Body)
		m.encryption = append(m.encryption, hcl.RangeBetween(encryption.DefRange, bodyEnd(encryption.Body)).SliceBytes(source)...)
		m.PlanEncrypted = m.PlanEncrypted || len(tfconfig.FindBlocks(encryption.Body, "plan")) > 0
	}
}

func bodyEnd(body hcl.Body) hcl.Range {
	if native, ok := body.(*hclsyntax.Body); ok {
		return native.EndRange
	}
	return body.MissingItemRange() // for a body in JSON syntax, this range is the object's closing brace
}

// EncryptsWith reports whether an encryption block refers directly to a variable.
func (m *Module) EncryptsWith(name string) bool {
	return regexp.MustCompile(`\bvar\.` + regexp.QuoteMeta(name) + `([^\w-]|$)`).Match(m.encryption)
}

func parseVariable(name string, attrs hcl.Attributes) Variable {
	v := Variable{Name: name, Required: attrs["default"] == nil, fallback: constantValue(attrs["default"], cty.DynamicPseudoType)}
	v.Sensitive = isTrue(attrs["sensitive"])
	v.Ephemeral = isTrue(attrs["ephemeral"])
	v.Public = !v.Ephemeral && constantValue(attrs["sensitive"], cty.Bool).RawEquals(cty.False)
	if text := constantValue(attrs["description"], cty.String); !text.IsNull() {
		v.Description = strings.TrimSpace(text.AsString())
	}
	if kind := attrs["type"]; kind != nil {
		v.Typed = true
		v.parsed = !slices.Contains([]string{"string", "number", "bool"}, hcl.ExprAsKeyword(kind.Expr))
	}
	return v
}

func isTrue(attr *hcl.Attribute) bool { return constantValue(attr, cty.Bool).RawEquals(cty.True) }

// constantValue returns an attribute's literal value, or null.
func constantValue(attr *hcl.Attribute, kind cty.Type) cty.Value {
	if attr != nil {
		value, diags := attr.Expr.Value(nil)
		if value, err := convert.Convert(value, kind); err == nil && !diags.HasErrors() && value.IsKnown() {
			return value
		}
	}
	return cty.NullVal(kind)
}

// loadFiles reads the files that tool loads from dir. An unreadable directory has no files; the tool reports it.
func loadFiles(dir, tool string) []tfconfig.File {
	entries, _ := os.ReadDir(dir)
	return tfconfig.Load(entries, tool, readerIn(dir))
}

// loadBlocks returns the top-level blocks of the module in dir that schema lists. The blocks of override files come last.
// It leaves out whatever cannot be read or parsed, which the tool reports.
func loadBlocks(dir, tool string, schema *hcl.BodySchema) hcl.Blocks {
	return matchBlocks(loadFiles(dir, tool), schema)
}

func matchBlocks(files []tfconfig.File, schema *hcl.BodySchema) (all hcl.Blocks) {
	for _, file := range files {
		blocks, _ := file.Blocks(schema)
		all = append(all, blocks...)
	}
	return all
}

// readerIn returns a function that reads a file of dir by its base name.
func readerIn(dir string) func(name string) ([]byte, error) {
	return func(name string) ([]byte, error) { return readFile(filepath.Join(dir, name)) }
}

// readFile reads a regular file. It refuses pipes and devices, because reading them could block.
func readFile(path string) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, &fs.PathError{Op: "read", Path: path, Err: fs.ErrInvalid}
	}
	return os.ReadFile(path)
}
