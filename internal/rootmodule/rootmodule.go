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

	"github.com/assize-iac/assize/internal/repo/scan"
)

// A Module is the part of a root module that decides how the tool is run.
type Module struct {
	Dir       string
	Variables map[string]Variable
	// Partial means that a file could not be parsed, so Variables may lack some.
	Partial bool

	Encrypted     bool // it has an encryption block
	PlanEncrypted bool // with a plan block
	StateFallback bool // with a fallback method for the state

	entries    []fs.DirEntry
	encryption []byte // the source of its encryption blocks
}

// A Variable is the declaration of an input variable.
type Variable struct {
	Name, Description string

	Required, Sensitive, Ephemeral, Const, Typed bool

	Public bool // it says sensitive = false, and is not ephemeral

	fallback cty.Value // the default, or null
	parsed   bool      // -var and TF_VAR_ values are expressions, not strings
}

var (
	fileSchema       = &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{{Type: "terraform"}, {Type: "variable", LabelNames: []string{"name"}}}}
	terraformSchema  = &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{{Type: "encryption"}}}
	encryptionSchema = &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{{Type: "plan"}}}
	variableSchema   = &hcl.BodySchema{Attributes: []hcl.AttributeSchema{
		{Name: "type"}, {Name: "default"}, {Name: "description"}, {Name: "sensitive"}, {Name: "ephemeral"}, {Name: "const"},
	}}
)

// Load reads the module in dir as tool, tofu or terraform, would.
func Load(dir, tool string) *Module {
	entries, err := os.ReadDir(dir)
	m := &Module{Dir: dir, Variables: map[string]Variable{}, Partial: err != nil, entries: entries}
	declared := map[string]hcl.Attributes{}
	for _, name := range scan.ConfigurationFiles(entries, tool) {
		data, err := readFile(filepath.Join(dir, name))
		if err == nil && !bytes.Contains(data, []byte("variable")) && !bytes.Contains(data, []byte("encryption")) {
			continue
		}
		body, diags := scan.Parse(data, name)
		m.Partial = m.Partial || err != nil || diags.HasErrors()
		for _, block := range findBlocks(body, fileSchema) {
			if block.Type == "terraform" {
				m.noteEncryption(block.Body, data)
				continue
			}
			content, _, _ := block.Body.PartialContent(variableSchema)
			if earlier, ok := declared[block.Labels[0]]; ok { // an override file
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
	for _, encryption := range findBlocks(terraform, terraformSchema) {
		m.Encrypted, m.StateFallback = true, m.StateFallback || hasStateFallback(encryption.Body)
		m.encryption = append(m.encryption, hcl.RangeBetween(encryption.DefRange, bodyEnd(encryption.Body)).SliceBytes(source)...)
		m.PlanEncrypted = m.PlanEncrypted || len(findBlocks(encryption.Body, encryptionSchema)) > 0
	}
}

func bodyEnd(body hcl.Body) hcl.Range {
	if native, ok := body.(*hclsyntax.Body); ok {
		return native.EndRange
	}
	return body.MissingItemRange() // the closing brace of a JSON object
}

// EncryptsWith reports whether an encryption block refers directly to a variable.
func (m *Module) EncryptsWith(name string) bool {
	return regexp.MustCompile(`\bvar\.` + regexp.QuoteMeta(name) + `([^\w-]|$)`).Match(m.encryption)
}

func findBlocks(body hcl.Body, schema *hcl.BodySchema) hcl.Blocks {
	if body == nil {
		return nil
	}
	content, _, _ := body.PartialContent(schema)
	return content.Blocks
}

func parseVariable(name string, attrs hcl.Attributes) Variable {
	v := Variable{Name: name, Required: attrs["default"] == nil, fallback: constantValue(attrs["default"], cty.DynamicPseudoType)}
	v.Sensitive, v.Ephemeral, v.Const = isTrue(attrs["sensitive"]), isTrue(attrs["ephemeral"]), isTrue(attrs["const"])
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

// readFile refuses pipes and devices, which could block.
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
