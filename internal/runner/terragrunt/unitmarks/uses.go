// Package unitmarks adds sensitivity marks to the plan JSON of a Terragrunt unit. Terragrunt passes
// a dependency's sensitive output on as an ordinary value, so neither the plan nor the state marks
// it. With the added marks, every reader of the plan masks the current value and the former value.
package unitmarks

import (
	"encoding/json"
	"maps"
	"slices"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/mark"
	"github.com/assize-iac/assize/internal/plan/planjson"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
)

// Uses are the parts of a unit's module that get a dependency's sensitive output, although
// the tool does not know that the value is sensitive.
type Uses struct {
	Variables []string                     `json:"variables"`
	Arguments map[string][]string          `json:"arguments"` // the names of the arguments, by resource block
	Outputs   []string                     `json:"outputs"`
	Parts     map[string][]rootmodule.Part `json:"parts,omitempty"`   // the parts of arguments and outputs; see [rootmodule.InputTracer.Parts]
	Secrets   []string                     `json:"secrets,omitempty"` // the texts of all sensitive outputs, used or not
	Former    FormerUses                   `json:"former,omitzero"`
}

// IsEmpty reports whether there is nothing to mark.
func (u Uses) IsEmpty() bool {
	return len(u.Variables)+len(u.Secrets) == 0 && u.Former.IsEmpty()
}

// Mark returns the plan JSON with more values marked as sensitive: the variables in u, the parts of
// arguments and outputs that depend on those variables, the earlier values of those parts, and any
// copies of the secrets. Mark does not report invalid JSON; the code that decodes the result does.
func (u Uses) Mark(document []byte) []byte {
	if u.IsEmpty() {
		return document
	}
	copies := newCopyMarker(u.Secrets)
	return editMembers(document, func(name string, value []byte) []byte {
		switch name {
		case "configuration":
			value = editPath(value, []string{"root_module", "variables"}, declareSensitive(u.Variables))
			return editPath(value, []string{"root_module", "outputs"}, declareSensitive(u.Outputs))
		case "resource_changes", "resource_drift":
			return editMembers(value, func(_ string, change []byte) []byte {
				return editPath(u.Former.markResource(u.markResource(change)), []string{"change"}, func(text []byte) []byte {
					return copies.markChange(markParts(text, u.Parts[blockAddress(change)], false))
				})
			})
		case "output_changes":
			return editMembers(value, func(name string, change []byte) []byte {
				return copies.markChange(markParts(u.Former.markOutput(name, u.markOutput(name, change)), u.Parts["output."+name], true))
			})
		}
		return value
	})
}

func blockAddress(resourceChange []byte) string {
	var resource struct{ Address string }
	_ = json.Unmarshal(resourceChange, &resource) // an invalid change has no parts to mark
	return (&plan.Change{Address: resource.Address}).BlockAddress()
}

// declareSensitive returns an edit that makes the named variables or outputs sensitive.
func declareSensitive(names []string) func([]byte) []byte {
	return func(declarations []byte) []byte {
		return editMembers(declarations, func(name string, declaration []byte) []byte {
			if !slices.Contains(names, name) {
				return declaration
			}
			return setMember(declaration, "sensitive", true)
		})
	}
}

type valueChange struct {
	Before, After   any
	BeforeSensitive any `json:"before_sensitive"`
	AfterSensitive  any `json:"after_sensitive"`
	AfterUnknown    any `json:"after_unknown"`
}

func (u Uses) markResource(text []byte) []byte {
	var resource struct {
		Address string
		Change  valueChange
	}
	if json.Unmarshal(text, &resource) != nil {
		return text
	}
	before, _ := resource.Change.Before.(map[string]any)
	after, _ := resource.Change.After.(map[string]any)
	marks, _ := resource.Change.BeforeSensitive.(map[string]any)
	added := map[string]any{}
	for _, name := range u.Arguments[(&plan.Change{Address: resource.Address}).BlockAddress()] {
		kept := rootmodule.Strings([]any{after[name]})
		// Edited strings need no blanket masking here, because u.Parts says exactly which of them are secrets.
		if len(u.Parts) > 0 {
			kept = append(kept, editedStrings(before[name], after[name])...)
		}
		if former := markFormer(before[name], marks[name], kept); mark.Any(former) {
			added[name] = former
		}
	}
	if len(added) == 0 || resource.Change.BeforeSensitive == true {
		return text
	}
	all := map[string]any{}
	maps.Copy(all, marks)
	maps.Copy(all, added)
	return editPath(text, []string{"change"}, func(change []byte) []byte { return setMember(change, "before_sensitive", all) })
}

// editedStrings returns the strings in before whose attributes also hold a string in after.
func editedStrings(before, after any) (texts []string) {
	switch before := before.(type) {
	case string:
		if _, stays := after.(string); stays {
			return []string{before}
		}
	case map[string]any:
		attributes, _ := after.(map[string]any)
		for name, item := range before {
			texts = append(texts, editedStrings(item, attributes[name])...)
		}
	case []any:
		// a list with one item on both sides is taken to be a nested block
		if items, _ := after.([]any); len(before) == 1 && len(items) == 1 {
			return editedStrings(before[0], items[0])
		}
	}
	return texts
}

func (u Uses) markOutput(name string, text []byte) []byte {
	var output valueChange
	if !slices.Contains(u.Outputs, name) || json.Unmarshal(text, &output) != nil {
		return text
	}
	marks := markFormer(output.Before, output.BeforeSensitive, rootmodule.Strings([]any{output.After}))
	if !mark.Any(marks) || output.BeforeSensitive == true {
		return text
	}
	// The output's new value is marked as sensitive too. Otherwise the diff would suggest that the output stops being
	// sensitive.
	after := markFormer(output.After, output.AfterSensitive, rootmodule.Strings([]any{output.Before}))
	if mark.Any(output.AfterUnknown) {
		after = true
	}
	return setMember(setMember(text, "before_sensitive", marks), "after_sensitive", after)
}

// markFormer returns the sensitivity marks of a value, with a new mark for each non-empty string that is not in kept.
func markFormer(value, marks any, kept []string) any {
	return markStrings(value, marks, func(text string) bool { return text != "" && !slices.Contains(kept, text) })
}

// editMembers replaces each member of a JSON object or list, and leaves the rest of the text as it is.
func editMembers(text []byte, edit func(name string, value []byte) []byte) (edited []byte) {
	members, _ := planjson.Members(text) // any other JSON value has no members
	done := 0
	for _, m := range members {
		edited = append(append(edited, text[done:m.Value]...), edit(m.Name, text[m.Value:m.End])...)
		done = m.End
	}
	return append(edited, text[done:]...)
}

func editPath(text []byte, keys []string, edit func([]byte) []byte) []byte {
	if len(keys) == 0 {
		return edit(text)
	}
	return editMembers(text, func(name string, value []byte) []byte {
		if name != keys[0] {
			return value
		}
		return editPath(value, keys[1:], edit)
	})
}

func setMember(object []byte, name string, value any) []byte {
	var members map[string]json.RawMessage
	if json.Unmarshal(object, &members) != nil || members == nil {
		return object
	}
	members[name], _ = json.Marshal(value) // marks always encode
	text, _ := json.Marshal(members)
	return text
}
