package preview

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/ext/typeexpr"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/convert"
	ctyjson "github.com/zclconf/go-cty/cty/json"

	"github.com/assize-iac/assize/internal/tfconfig"
)

// An UnknownInput is an input whose value depends on an output that is unknown in a preview.
type UnknownInput struct {
	Text      string // the value of the input's TF_VAR_ entry, with placeholders
	Unknown   any    // true, or a tree that marks the unknown parts
	Entangled bool   // the marks in Unknown may also cover parts whose values are in fact known
}

// The tools accept no unknown value for a root variable. In the mirror,
// references to such a variable lead to a local value instead.

const (
	inputsFile  = prefix + "inputs.tf"
	inputPrefix = prefix + "input_"
	// inputMarker is the default by which [Native] recognises a replaced variable.
	inputMarker = prefix + "unknown"
)

// An edit replaces a range of a file.
type edit struct {
	at   hcl.Range
	text string
}

// rewriteInputs replaces the root module's files in the mirror that use an unknown input.
func (m *Mirroring) rewriteInputs(dir string) error {
	if len(m.Inputs) == 0 {
		return nil
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return mirrorError(err)
	}
	declared := map[string]hclsyntax.Attributes{}
	for _, name := range tfconfig.Files(tfconfig.FileNames(entries), m.Tool) {
		file := filepath.Join(dir, name)
		text, err := os.ReadFile(file)
		if err != nil {
			return mirrorError(err)
		}
		edits, err := m.inputEdits(name, text, declared)
		if err != nil {
			return err
		}
		if len(edits) > 0 {
			if err := replaceLink(file, applyEdits(text, edits)); err != nil {
				return mirrorError(err)
			}
		}
	}
	var locals bytes.Buffer
	for _, name := range slices.Sorted(maps.Keys(m.Inputs)) {
		text, ok := inputExpression(m.Inputs[name], declared[name])
		// If the input cannot be expressed, defer the stack, because its apply would otherwise make changes that the
		// preview has not shown.
		if !ok {
			return &DeferError{Reason: "the input " + name + " may depend on an output that is known only after the apply, and a preview cannot tell which of its parts are known"}
		}
		fmt.Fprintf(&locals, "locals {\n  %s%s = %s\n}\n", inputPrefix, name, text)
	}
	return m.Memory.createFile(filepath.Join(dir, inputsFile), locals.String())
}

func replaceLink(file string, content []byte) error {
	if err := os.Remove(file); err != nil && !os.IsNotExist(err) {
		return err
	}
	return os.WriteFile(file, content, 0o600)
}

// inputEdits returns the edits of one file, and adds its declarations of unknown inputs to declared.
func (m *Mirroring) inputEdits(name string, text []byte, declared map[string]hclsyntax.Attributes) (edits []edit, err error) {
	if tfconfig.IsJSON(name) {
		for input := range m.Inputs {
			if bytes.Contains(text, []byte("var."+input)) || bytes.Contains(text, []byte(`"variable"`)) && bytes.Contains(text, []byte(`"`+input+`"`)) {
				return nil, &DeferError{Reason: name + " uses the unknown input " + input + " in JSON syntax"}
			}
		}
		return nil, nil
	}
	body, diags := tfconfig.ParseUnbounded(text, name)
	if diags.HasErrors() {
		return nil, &DeferError{Reason: "the preview cannot parse " + name}
	}
	for _, block := range body.(*hclsyntax.Body).Blocks {
		if input := strings.Join(block.Labels, "."); block.Type == "variable" && m.Inputs[input].Unknown != nil {
			if declared[input] == nil {
				declared[input] = hclsyntax.Attributes{}
			}
			maps.Copy(declared[input], block.Body.Attributes)
			edits = append(edits, neutralDeclaration(block, text))
			continue
		}
		references := m.referenceEdits(block)
		if block.Type == "terraform" && len(references) > 0 {
			return nil, &DeferError{Reason: "the terraform block in " + name + " uses an unknown input"}
		}
		edits = append(edits, references...)
	}
	return edits, nil
}

// unknownValidation is the body of a variable block whose validation has an unknown result. It keeps the variable
// listed among the plan's checks.
const unknownValidation = `{
default = %q
validation {
condition = length([var.%s]) < length(uuid())
error_message = "Unknown."
}
}`

// neutralDeclaration drops a variable's type and conditions, which a placeholder could fail. Where
// possible, the lines keep their numbers.
func neutralDeclaration(block *hclsyntax.Block, source []byte) edit {
	text := fmt.Sprintf("{ default = %q }", inputMarker)
	if len(block.Body.Blocks) > 0 {
		text = fmt.Sprintf(unknownValidation, inputMarker, block.Labels[0])
	}
	at := hcl.RangeBetween(block.OpenBraceRange, block.CloseBraceRange)
	padding := bytes.Count(at.SliceBytes(source), []byte("\n")) - strings.Count(text, "\n")
	return edit{at, text + strings.Repeat("\n", max(0, padding))}
}

func (m *Mirroring) referenceEdits(block *hclsyntax.Block) (edits []edit) {
	_ = hclsyntax.VisitAll(block, func(node hclsyntax.Node) hcl.Diagnostics {
		e, ok := node.(*hclsyntax.ScopeTraversalExpr)
		if !ok || e.Traversal.RootName() != "var" || len(e.Traversal) < 2 {
			return nil
		}
		name := ""
		switch step := e.Traversal[1].(type) {
		case hcl.TraverseAttr:
			name = step.Name
		case hcl.TraverseIndex:
			if step.Key.Type() == cty.String {
				name = step.Key.AsString()
			}
		}
		if m.Inputs[name].Unknown != nil {
			edits = append(edits, edit{e.Traversal[:2].SourceRange(), "local." + inputPrefix + name})
		}
		return nil
	})
	return edits
}

func applyEdits(text []byte, edits []edit) (edited []byte) {
	slices.SortFunc(edits, func(a, b edit) int { return a.at.Start.Byte - b.at.Start.Byte })
	copied := 0
	for _, e := range slices.Compact(edits) {
		edited = append(append(edited, text[copied:e.at.Start.Byte]...), e.text...)
		copied = e.at.End.Byte
	}
	return append(edited, text[copied:]...)
}

// inputExpression returns an input's value as the declared variable would have it. ok is false if
// that would make a known part unknown.
func inputExpression(input UnknownInput, declaration hclsyntax.Attributes) (text string, ok bool) {
	text, ok = unknown, input.Unknown == true
	if attribute := declaration["type"]; attribute != nil { // without a declared type, the tool takes the input as a string
		if kind, defaults, diags := typeexpr.TypeConstraintWithDefaults(attribute.Expr); !diags.HasErrors() {
			value := typedInput(input, kind, defaults)
			text = valueExpression(value)
			ok = ok || value.IsKnown() && text != unknown
		}
	}
	if attribute := declaration["sensitive"]; attribute != nil {
		if value, _ := attribute.Expr.Value(nil); !value.RawEquals(cty.False) {
			text = "sensitive(" + text + ")"
		}
	}
	return text, ok && !input.Entangled
}

func typedInput(input UnknownInput, kind cty.Type, defaults *typeexpr.Defaults) cty.Value {
	whollyUnknown := cty.UnknownVal(kind.WithoutOptionalAttributesDeep())
	e, diags := hclsyntax.ParseExpression([]byte(input.Text), "", hcl.InitialPos)
	if diags.HasErrors() || kind.IsPrimitiveType() {
		return whollyUnknown
	}
	value, diags := e.Value(nil)
	if diags.HasErrors() {
		return whollyUnknown
	}
	value, ok := withUnknowns(value, input.Unknown)
	if !ok {
		return whollyUnknown
	}
	if defaults != nil {
		value = defaults.Apply(value)
	}
	converted, err := convert.Convert(value, kind)
	if err != nil {
		return whollyUnknown
	}
	return converted
}

// withUnknowns returns value with the parts that are true in marks replaced by unknown values. ok is false if marks
// does not have the shape of value.
func withUnknowns(value cty.Value, marks any) (_ cty.Value, ok bool) {
	list, isList := marks.([]any)
	object, isObject := marks.(map[string]any)
	switch {
	case !anyMarked(marks):
		return value, true
	case isList && value.Type().IsTupleType() && value.LengthInt() == len(list):
		items := value.AsValueSlice()
		for i := range items {
			if items[i], ok = withUnknowns(items[i], list[i]); !ok {
				return value, false
			}
		}
		return cty.TupleVal(items), true
	case isObject && value.Type().IsObjectType():
		attributes := value.AsValueMap()
		for name, inner := range object {
			if !value.Type().HasAttribute(name) {
				return value, false
			}
			if attributes[name], ok = withUnknowns(attributes[name], inner); !ok {
				return value, false
			}
		}
		return cty.ObjectVal(attributes), true
	}
	return cty.DynamicVal, marks == true
}

func valueExpression(value cty.Value) string {
	var kind any
	if text, err := ctyjson.MarshalType(value.Type()); err != nil || json.Unmarshal(text, &kind) != nil {
		return unknown
	}
	known, hidden := splitValue(value)
	return formatExpression(known, hidden, kind)
}

// splitValue returns a value and the tree of its unknown parts, as a plan has them.
func splitValue(value cty.Value) (known, hidden any) {
	switch kind := value.Type(); {
	case !value.IsKnown():
		return nil, true
	case value.IsNull():
		return nil, nil
	case kind == cty.String:
		return value.AsString(), nil
	case kind == cty.Bool:
		return value.True(), nil
	case kind == cty.Number:
		return json.Number(value.AsBigFloat().Text('f', -1)), nil
	case kind.IsObjectType() || kind.IsMapType():
		attributes, marks := map[string]any{}, map[string]any{}
		for name, attribute := range value.AsValueMap() {
			attributes[name], marks[name] = splitValue(attribute)
		}
		return attributes, marks
	}
	elements := value.AsValueSlice()
	items, marks := make([]any, len(elements)), make([]any, len(elements))
	for i, element := range elements {
		items[i], marks[i] = splitValue(element)
	}
	return items, marks
}

// restoreInputs removes the placeholders of unknown inputs from a plan's JSON.
func restoreInputs(plan object) {
	for name, declaration := range plan.objectAt("configuration").objectAt("root_module").objectAt("variables") {
		if asObject(declaration).textAt("default") == inputMarker {
			delete(asObject(declaration), "default")
			delete(plan.objectAt("variables"), name)
		}
	}
}
