package settings

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/strict"
)

// inputsMax bounds the inputs of a directory, and those of an instance.
const inputsMax = 200

// An Input is one entry under inputs. One without a stack removes the directory's entry from an instance.
type Input struct {
	Stack, Output Text
	Optional      bool
	At            Position
}

func (r *reader) readInputs() map[string]Input {
	if r.shape != nil {
		e := r.withShape("inputs")
		e.readInput()
		e.shape.Schema["required"] = []string{"stack"}
		entry := map[string]any{"oneOf": []any{map[string]any{"type": "null"}, e.shape.Schema}}
		r.shape.Set("inputs", map[string]any{"type": "object", "maxProperties": inputsMax, "additionalProperties": entry})
	}
	members := r.readMembers("inputs")
	if len(members) == 0 {
		return nil
	}
	if len(members) > inputsMax {
		r.Fault(r.Got["inputs"], "inputs has %d entries; the limit is %d", len(members), inputsMax)
	}

	inputs := map[string]Input{}
	for _, m := range members {
		var in Input
		e := newReader(r.Diagnostics, r.File, r.keyPath("inputs."+strict.Cut(m.Key.Text)), m.Value)
		if removes := m.Value.Kind == strict.Null && r.Called != ""; !removes && e.IsObject() {
			e.Fields([]string{"stack", "output", "optional"})
			if in = e.readInput(); in.Stack.Value == "" {
				e.Fault(m.Value, "stack is required")
			}
		}
		in.At = r.positionOf(m.Key)
		inputs[m.Key.Text] = in
	}
	return inputs
}

func (r *reader) readInput() Input {
	return Input{Stack: r.readTemplate("stack", wrongOwnKey), Output: r.readTemplate("output", nil), Optional: r.readFlag("optional", false).Value}
}

// wrongOwnKey explains why an entry is not the key of a stack in this repository.
func wrongOwnKey(text string) string {
	if strings.Contains(text, "//") {
		return fmt.Sprintf("%q must be a stack of this repository", strict.Cut(text))
	}
	return wrongKey(text)
}

// wrongSelection is [wrongOwnKey] for an entry that may be a pattern.
func wrongSelection(text string) string {
	if !stack.IsPattern(text) {
		return wrongOwnKey(text)
	}
	if err := stack.CheckPattern(text); err != nil {
		return strict.Cut(err.Error())
	}
	return ""
}

// resolveReferences concatenates the after settings of all levels, and merges their inputs settings by variable name.
func (r *resolver) resolveReferences() {
	inputs := map[string]Input{}
	for _, layer := range r.layers {
		maps.Copy(inputs, layer.Inputs)
		for _, t := range layer.After {
			for _, text := range r.renderList("after", []Text{t}, wrongSelection) {
				r.e.After = append(r.e.After, stack.Reference{Stack: text, Position: t.At.String()})
			}
		}
	}

	for _, name := range slices.Sorted(maps.Keys(inputs)) {
		in, key := inputs[name], "inputs."+name
		if in.Stack.Value == "" {
			continue
		}
		for _, text := range r.renderList(key, []Text{in.Stack}, wrongOwnKey) {
			r.e.Inputs = append(r.e.Inputs, stack.Input{Reference: stack.Reference{Stack: text, Position: in.At.String()},
				Variable: name, Output: cmp.Or(r.renderText(key, in.Output), name), Optional: in.Optional})
		}
	}
}
