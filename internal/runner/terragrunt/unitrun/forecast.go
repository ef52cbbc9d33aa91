package unitrun

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/zclconf/go-cty/cty"
	ctyjson "github.com/zclconf/go-cty/cty/json"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/mark"
	"github.com/assize-iac/assize/internal/preview"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
)

// placeholder is the text that Terragrunt gets in a preview for an unknown output that has
// neither a mock nor a current value.
const placeholder = "known-after-apply"

// A Forecast holds the planned outputs that Terragrunt gets in a preview, instead of the
// current outputs. Terragrunt cannot represent an unknown value, so it gets a placeholder.
// The inputs that depend on a placeholder are found by analysing the configuration.
type Forecast struct {
	Outputs Outputs
	unit    *Unit
	inputs  cty.Value // see [Forecast.evaluateInputs]
}

// Forecast prepares a preview against planned outputs, which are given by unit directory.
// The error is a [preview.DeferError] if a block other than inputs or a hook uses an unknown output.
func (u *Unit) Forecast(planned map[string]map[string]plan.Output) (*Forecast, error) {
	f := &Forecast{Outputs: Outputs{}, unit: u}
	for dir, outputs := range planned {
		f.Outputs[dir] = map[string]Output{}
		for name, output := range outputs {
			f.Outputs[dir][name] = u.forecastOutput(dir, name, output)
		}
	}
	for _, block := range slices.Sorted(maps.Keys(u.Blocks)) {
		// An unknown output in the exclude block does not defer the unit, because that block could not use the output
		// after an apply either; see [Run.checkExclusion].
		if i := slices.IndexFunc(u.Blocks[block], f.isUnknown); i >= 0 && block != "hooks" && block != "exclude" {
			ref := u.Blocks[block][i]
			return nil, &preview.DeferError{Reason: block + " uses " + strings.TrimSuffix(outputReference(ref.Dependency, ref.Key), ".") + ", which is known only after the apply"}
		}
	}
	return f, nil
}

func (u *Unit) forecastOutput(dir, name string, planned plan.Output) Output {
	output := Output{Sensitive: mark.Any(planned.AfterSensitive), Type: planned.Type, Value: planned.After, current: planned.Before}
	if mark.Any(planned.AfterUnknown) {
		sample := planned.Before
		for _, d := range u.Dependencies {
			if mocks, complete := u.mockValues(d.Name, name); complete && slices.Contains(possibleDirs(d), dir) {
				sample = mocks[len(mocks)-1]
			}
		}
		output.unknown, output.Value = planned.AfterUnknown, fillUnknown(planned.After, planned.AfterUnknown, sample)
	}
	if output.unknown != nil || !hasType(output.Value, output.Type) {
		output.Type = impliedType(output.Value)
	}
	return output
}

// WithPlaceholders returns the value of a planned output, with a placeholder for each unknown part.
func WithPlaceholders(planned plan.Output) any {
	return fillUnknown(planned.After, planned.AfterUnknown, planned.Before)
}

// fillUnknown replaces the unknown parts of a value with the same parts of sample, or with
// [placeholder] where sample has none.
func fillUnknown(value, unknown, sample any) any {
	switch marks := unknown.(type) {
	case bool:
		switch {
		case marks && sample != nil:
			return sample
		case marks:
			return placeholder
		}
	case []any:
		known, _ := value.([]any)
		filled := make([]any, max(len(known), len(marks)))
		for i := range filled {
			filled[i] = fillUnknown(elementAt(value, i), elementAt(marks, i), elementAt(sample, i))
		}
		return filled
	case map[string]any:
		known, _ := value.(map[string]any)
		samples, _ := sample.(map[string]any)
		filled := map[string]any{}
		maps.Copy(filled, known)
		for name, inner := range marks {
			if mark.Any(inner) {
				filled[name] = fillUnknown(known[name], inner, samples[name])
			}
		}
		return filled
	}
	return value
}

func elementAt(list any, i int) any {
	if items, _ := list.([]any); i >= 0 && i < len(items) {
		return items[i]
	}
	return nil
}

func hasType(value, kind any) bool {
	valueText, _ := json.Marshal(value) // decoded JSON always encodes
	typeText, _ := json.Marshal(kind)
	parsed, err := ctyjson.UnmarshalType(typeText)
	if err != nil {
		return false
	}
	_, err = ctyjson.Unmarshal(valueText, parsed)
	return err == nil
}

// impliedType returns the type of a decoded JSON value, as the tools write types.
func impliedType(value any) any {
	switch v := value.(type) {
	case nil:
		return "dynamic"
	case string:
		return "string"
	case bool:
		return "bool"
	case []any:
		types := []any{}
		for _, item := range v {
			types = append(types, impliedType(item))
		}
		return []any{"tuple", types}
	case map[string]any:
		types := map[string]any{}
		for name, item := range v {
			types[name] = impliedType(item)
		}
		return []any{"object", types}
	}
	return "number"
}

func (f *Forecast) isUnknown(ref terragrunt.Ref) bool {
	d := f.unit.findDependency(ref.Dependency)
	for _, dir := range possibleDirs(d) {
		d.Dir = dir
		for name, output := range f.unit.receivedOutputs(d, f.Outputs) {
			if output.unknown != nil && (ref.Key == "" || ref.Key == name) {
				return true
			}
		}
	}
	return false
}

// UsedNames returns the names of the outputs that u uses from the unit in dir. all is true if u may use any output.
func (u *Unit) UsedNames(dir string) (names []string, all bool) {
	for _, ref := range u.Refs() {
		if slices.Contains(possibleDirs(u.findDependency(ref.Dependency)), dir) {
			names = append(names, ref.Key)
		}
	}
	return names, slices.Contains(names, "") || u.Incomplete != ""
}

// HooksGetPlaceholders reports whether a hook refers to an unknown output.
func (f *Forecast) HooksGetPlaceholders() bool {
	return slices.ContainsFunc(f.unit.Blocks["hooks"], f.isUnknown)
}

// HasPlaceholders reports whether the unit refers to an unknown output.
func (f *Forecast) HasPlaceholders() bool { return slices.ContainsFunc(f.unit.Refs(), f.isUnknown) }

// stepKey returns the attribute name or the index that one step of an HCL traversal selects, or nil.
func stepKey(step hcl.Traverser) any {
	switch step := step.(type) {
	case hcl.TraverseAttr:
		return step.Name
	case hcl.TraverseIndex:
		switch step.Key.Type() {
		case cty.String:
			return step.Key.AsString()
		case cty.Number:
			index, _ := step.Key.AsBigFloat().Int64()
			return int(index)
		}
	}
	return nil
}
