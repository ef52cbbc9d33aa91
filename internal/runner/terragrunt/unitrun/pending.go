package unitrun

import (
	"encoding/json"
	"os"
	"slices"

	"github.com/zclconf/go-cty/cty"
	ctyjson "github.com/zclconf/go-cty/cty/json"

	"github.com/assize-iac/assize/internal/plan/mark"
	"github.com/assize-iac/assize/internal/repo/scan/partial"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
)

// UnknownParts tells which parts of an input are unknown in a preview: true for all, a tree
// of marks for some, or nil for none. ok is false if the marks may also cover a part whose
// value is in fact known. Call it after Terragrunt has generated the unit.
func (f *Forecast) UnknownParts(input string) (marks any, ok bool) {
	if f.inputs == cty.NilVal {
		f.evaluateInputs()
	}
	named := slices.ContainsFunc(f.unit.Inputs[input], f.isUnknown)
	if !named && !slices.ContainsFunc(f.unit.AnyInput, f.isUnknown) {
		return nil, true
	}
	value := partial.Attr(f.inputs, input)
	if marks, ok = partial.PendingMarks(value); named && marks == nil && !partial.Exact(value) {
		return true, false // the input refers to an unknown output, so it may have a placeholder
	}
	return marks, ok
}

func (f *Forecast) evaluateInputs() {
	u, err := f.unit.reload()
	f.inputs = partial.Entangled
	if err != nil {
		return
	}
	f.unit = u
	if !f.HasPlaceholders() {
		return
	}
	outputs := map[string]cty.Value{}
	for _, d := range u.Dependencies {
		outputs[d.Name] = f.pendingOutputs(d)
	}
	f.inputs = terragrunt.PreviewInputs(os.DirFS(u.root), u.Dir, u.options, outputs)
}

// pendingOutputs returns the outputs of a dependency block as a value in which each unknown part is [partial.Pending].
func (f *Forecast) pendingOutputs(d terragrunt.Dependency) cty.Value {
	var alternatives []cty.Value
	for _, dir := range possibleDirs(d) {
		d.Dir = dir
		values := map[string]cty.Value{}
		for name, output := range f.unit.receivedOutputs(d, f.Outputs) {
			values[name] = pendingValue(output.Value, output.unknown, output.Type)
		}
		outputs := cty.ObjectVal(values)
		if len(values) == 0 || d.HasMocks && d.MergeStrategy != "no_merge" { // the block may have further outputs, such as mocks
			outputs = partial.Merge(cty.DynamicVal, outputs)
		}
		alternatives = append(alternatives, outputs)
	}
	return partial.OneOf(alternatives...)
}

// pendingValue converts a decoded JSON value to a cty value, with [partial.Pending] for the
// parts that unknown marks. kind is the value's type as the tools write it, or nil.
func pendingValue(value, unknown, kind any) cty.Value {
	if !mark.Any(unknown) {
		if kind == nil {
			kind = impliedType(value)
		}
		valueText, _ := json.Marshal(value) // decoded JSON always encodes
		typeText, _ := json.Marshal(kind)
		if parsed, err := ctyjson.UnmarshalType(typeText); err == nil {
			if known, err := ctyjson.Unmarshal(valueText, parsed); err == nil {
				return known
			}
		}
		return cty.DynamicVal
	}
	switch marks := unknown.(type) {
	case []any:
		known, _ := value.([]any)
		items := make([]cty.Value, len(known))
		for i, item := range known {
			items[i] = pendingValue(item, elementAt(marks, i), nil)
		}
		return cty.TupleVal(items)
	case map[string]any:
		known, _ := value.(map[string]any)
		attributes := map[string]cty.Value{}
		for name, item := range known {
			attributes[name] = pendingValue(item, marks[name], nil)
		}
		return cty.ObjectVal(attributes)
	}
	return partial.Pending
}
