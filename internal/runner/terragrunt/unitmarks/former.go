package unitmarks

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/mark"
	"github.com/assize-iac/assize/internal/plan/secret"
)

// A unit's state may hold a dependency's sensitive output that Terragrunt no longer reads, or that has been
// rotated since. The old value is not known, so it is masked by the argument or output in which it stands.

// FormerUses are the parts of a unit's module whose values in the state may hold a secret.
type FormerUses struct {
	Anywhere  bool                `json:"anywhere,omitempty"`
	Arguments map[string][]string `json:"arguments,omitempty"` // the names of the arguments, by resource block
	Outputs   []string            `json:"outputs,omitempty"`
}

// IsEmpty reports whether there is nothing to mark.
func (f FormerUses) IsEmpty() bool { return !f.Anywhere && len(f.Arguments)+len(f.Outputs) == 0 }

// markReplaced marks as sensitive the strings and long numbers that before has and after lacks.
// traced says that the value is known to have held a secret. Otherwise, common words stay readable.
func (f FormerUses) markReplaced(before, after, marks any, traced bool) any {
	if !traced && !f.Anywhere {
		return nil
	}
	kept := map[any]bool{"": true}
	markLeaves(after, nil, nil, func(leaf any) bool { kept[leaf] = true; return false })
	return markLeaves(before, marks, nil, func(leaf any) bool {
		if number, ok := leaf.(float64); ok { // a short number is not masked, because it is most likely a default
			return !kept[leaf] && !secret.IsCommon(strconv.FormatFloat(number, 'f', -1, 64))
		}
		return !kept[leaf] && (traced || !secret.IsCommon(leaf.(string)))
	})
}

func (f FormerUses) markResource(text []byte) []byte {
	var resource struct {
		Address string
		Change  valueChange
	}
	if f.IsEmpty() || json.Unmarshal(text, &resource) != nil || resource.Change.BeforeSensitive == true {
		return text
	}
	before, _ := resource.Change.Before.(map[string]any)
	after, _ := resource.Change.After.(map[string]any)
	marks, _ := resource.Change.BeforeSensitive.(map[string]any)
	traced := f.Arguments[(&plan.Change{Address: resource.Address}).BlockAddress()]
	added := map[string]any{}
	for name, value := range before {
		if name == "id" { // other resources refer to the ID, and an ID that copies a secret is found by its value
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

func (f FormerUses) markOutput(name string, text []byte) []byte {
	var output valueChange
	if f.IsEmpty() || json.Unmarshal(text, &output) != nil {
		return text
	}
	if marks := f.markReplaced(output.Before, output.After, output.BeforeSensitive, slices.Contains(f.Outputs, name)); mark.Any(marks) {
		return setMember(text, "before_sensitive", marks)
	}
	return text
}
