// Package moduledoc reads the README, inputs and outputs of a registry module.
package moduledoc

import (
	"bytes"
	"cmp"
	"encoding/json"
	"io"
	"path"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/extension"
	"github.com/zclconf/go-cty/cty"

	"github.com/assize-iac/assize/internal/tfconfig"
)

// Limits in bytes.
const (
	fileMax  = 256 << 10
	totalMax = 4 << 20
)

// A Module is the documentation of one version.
type Module struct {
	Readme          string // HTML, without the author's own HTML or scripts
	Inputs, Outputs []Value
	Unread          []string // files that are too large or invalid

	size int
}

// A Value is an input or an output. Its type and default are source text.
type Value struct {
	Name, Description, Type, Default string
	Sensitive                        bool
}

// Add reads a file of the module's archive, if it is a README or configuration at the root.
func (m *Module) Add(name string, content io.Reader) error {
	name = path.Clean(name)
	isReadme := strings.EqualFold(name, "README.md")
	if strings.Contains(name, "/") || !isReadme && !tfconfig.IsConfiguration(name) {
		return nil
	}

	text, err := io.ReadAll(io.LimitReader(content, fileMax+1))
	if err != nil {
		return err
	}
	m.size += len(text)
	fits := len(text) <= fileMax && m.size <= totalMax
	text = bytes.TrimPrefix(text, []byte("\ufeff"))

	if fits && isReadme {
		var html strings.Builder
		err = goldmark.New(goldmark.WithExtensions(extension.NewTable(extension.WithTableCellAlignMethod(extension.TableCellAlignNone)))).Convert(text, &html)
		m.Readme = html.String()
	} else if !fits || !m.addDeclarations(name, text) {
		m.Unread = append(m.Unread, name)
	}
	return err
}

func (m *Module) addDeclarations(name string, text []byte) (valid bool) {
	body, ok := parse(name, text)
	if !ok {
		return false
	}

	content, _, problems := body.PartialContent(&hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{
		{Type: "variable", LabelNames: []string{"name"}}, {Type: "output", LabelNames: []string{"name"}}}})
	for _, block := range content.Blocks {
		list := &m.Outputs
		if block.Type == "variable" {
			list = &m.Inputs
		}
		i, found := slices.BinarySearchFunc(*list, block.Labels[0], func(v Value, name string) int { return cmp.Compare(v.Name, name) })
		if !found {
			*list = slices.Insert(*list, i, Value{Name: block.Labels[0]})
		}
		(*list)[i].read(block.Body, text)
	}
	return !problems.HasErrors()
}

// parse returns the body of a configuration file. valid is false if the file has a syntax error or is nested too deeply.
func parse(name string, text []byte) (body hcl.Body, valid bool) {
	var problems hcl.Diagnostics
	switch {
	case !tfconfig.IsJSON(name):
		body, problems = tfconfig.Parse(text, name)
	case json.Valid(text): // json.Valid also limits the nesting
		body, problems = tfconfig.ParseUnbounded(text, name)
	}
	return body, body != nil && !problems.HasErrors()
}

func (v *Value) read(body hcl.Body, text []byte) {
	content, _, _ := body.PartialContent(&hcl.BodySchema{Attributes: []hcl.AttributeSchema{{Name: "description"}, {Name: "type"}, {Name: "default"}, {Name: "sensitive"}}})
	for name, a := range content.Attributes {
		switch source := string(a.Expr.Range().SliceBytes(text)); name {
		case "type":
			v.Type = source
		case "default":
			v.Default = source
		case "sensitive":
			v.Sensitive = v.Sensitive || source != "false"
		case "description":
			v.Description = cmp.Or(literalText(a.Expr), source)
		}
	}

	if v.Sensitive && v.Default != "" {
		v.Default = "(sensitive)"
	}
}

// literalText returns a plain string's value, or "". Evaluating more could take any amount of memory.
func literalText(e hcl.Expression) (text string) {
	switch e := e.(type) {
	case *hclsyntax.TemplateExpr:
		for _, part := range e.Parts {
			text += literalText(part)
		}
		return text
	case *hclsyntax.LiteralValueExpr:
	case hclsyntax.Expression:
		return ""
	}

	if value, _ := e.Value(nil); value.Type() == cty.String && !value.IsNull() {
		return value.AsString()
	}
	return ""
}
