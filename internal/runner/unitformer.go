package runner

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/mark"
	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/repo/scan"
)

// A unit's state may hold a sensitive output that Terragrunt no longer reads, or that has been rotated
// since. That value is therefore masked by its position.

// SetFormerInputs names the inputs of a unit that earlier commits gave a sensitive output.
func (s *Stack) SetFormerInputs(names []string) {
	if s.unit != nil {
		s.unit.formerInputs = names
	}
}

// formerUses are the parts of a unit's module whose values in the state may hold a secret.
type formerUses struct {
	Anywhere  bool                `json:"anywhere,omitempty"`
	Arguments map[string][]string `json:"arguments,omitempty"` // the names of the arguments, by resource block
	Outputs   []string            `json:"outputs,omitempty"`
}

func (f formerUses) isEmpty() bool { return !f.Anywhere && len(f.Arguments)+len(f.Outputs) == 0 }

func (s *Stack) formerUses() formerUses {
	if s.unit == nil || len(s.unit.formerInputs) == 0 {
		return formerUses{Anywhere: s.generatesSecrets()}
	}
	tracer := s.traceInputs(s.unit.formerInputs)
	return formerUses{Anywhere: slices.Contains(s.unit.formerInputs, scan.AnyInput) || s.generatesSecrets(), Arguments: tracer.Arguments(), Outputs: tracer.Outputs()}
}

// generatesSecrets reports whether the state may hold an earlier value of a secret in a generated file.
func (s *Stack) generatesSecrets() bool {
	return s.unit != nil && s.unit.scanned != nil && s.unit.scanned.GeneratesSecrets(s.unit.outputs)
}

// markReplaced marks the strings and long numbers that a value loses. Unless it is known to have had the secret,
// the common ones stay readable.
func (f formerUses) markReplaced(before, after, marks any, traced bool) any {
	if !traced && !f.Anywhere {
		return nil
	}
	kept := map[any]bool{"": true}
	markLeaves(after, nil, nil, func(leaf any) bool { kept[leaf] = true; return false })
	return markLeaves(before, marks, nil, func(leaf any) bool {
		if number, ok := leaf.(float64); ok { // a short one is most likely a default
			return !kept[leaf] && !secret.IsCommon(strconv.FormatFloat(number, 'f', -1, 64))
		}
		return !kept[leaf] && (traced || !secret.IsCommon(leaf.(string)))
	})
}

func (f formerUses) markResource(text []byte) []byte {
	var resource struct {
		Address string
		Change  valueChange
	}
	if f.isEmpty() || json.Unmarshal(text, &resource) != nil || resource.Change.BeforeSensitive == true {
		return text
	}
	before, _ := resource.Change.Before.(map[string]any)
	after, _ := resource.Change.After.(map[string]any)
	marks, _ := resource.Change.BeforeSensitive.(map[string]any)
	traced := f.Arguments[(&plan.Change{Address: resource.Address}).BlockAddress()]
	added := map[string]any{}
	for name, value := range before {
		if name == "id" { // other resources name it, and a copy of a secret is found by its value
			continue
		}
		if former := f.markReplaced(value, after[name], marks[name], slices.Contains(traced, name)); mark.Any(former) {
			added[name] = former
		}
	}
	if len(added) == 0 {
		return text
	}
	all := map[string]any{}
	maps.Copy(all, marks)
	maps.Copy(all, added)
	return editPath(text, []string{"change"}, func(change []byte) []byte { return setMember(change, "before_sensitive", all) })
}

func (f formerUses) markOutput(name string, text []byte) []byte {
	var output valueChange
	if f.isEmpty() || json.Unmarshal(text, &output) != nil {
		return text
	}
	if marks := f.markReplaced(output.Before, output.After, output.BeforeSensitive, slices.Contains(f.Outputs, name)); mark.Any(marks) {
		return setMember(text, "before_sensitive", marks)
	}
	return text
}
