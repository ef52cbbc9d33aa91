package approvalrule

import (
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/compare"
	"github.com/assize-iac/assize/internal/plan/mark"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// This file checks the changes of outputs, which stacks in other repositories may read
// (docs/reference/approval-rules.md#outputs).

// An OutputChange is a new value of an output that does not follow from the plan's changes of resources.
type OutputChange struct {
	Name      string `json:"name"`
	Sensitive bool   `json:"sensitive,omitempty"`
	Upstream  bool   `json:"upstream,omitempty"` // its code is not edited, and reads the outputs of other stacks
}

// listOutputChanges returns the changed outputs of a plan, except those that follow its resources. An output follows
// if unedited code takes it from a changing resource, or if it only repeats values that resources change.
func listOutputChanges(p *plan.Plan, in Inputs, edits []Edit) (changes []OutputChange) {
	var edited *editedValues
	for _, o := range p.Outputs {
		if o.Action != plan.Update {
			continue
		}
		var feed plan.OutputFeed
		if hidden := p.Supplement.Hidden; hidden != nil {
			feed = hidden.Outputs[o.Name]
		}
		isEdited := slices.ContainsFunc(edits, func(e Edit) bool { return !isCallVersion(e) && findEffect(feed.Code[e.Block], e) != "" })
		if feed.ReadsChange && !isEdited {
			continue
		}

		change := OutputChange{Name: p.Redact(o.Name), Sensitive: mark.Any(o.BeforeSensitive) || mark.Any(o.AfterSensitive)}
		change.Upstream = !isEdited && readsUpstream(feed, in)
		if edited == nil {
			edited = collectEditedValues(p)
		}
		if change.Sensitive || !edited.explain(o) {
			changes = append(changes, change)
		}
	}
	return changes
}

func readsUpstream(feed plan.OutputFeed, in Inputs) bool {
	isRead := func(variable string) bool { return feed.Code["var."+variable] != nil }
	return feed.Code[tfconfig.StateOutputs] != nil || slices.ContainsFunc(in.Variables, isRead)
}

// editedValues are the values that a plan takes from its resources, and those that it gives them.
type editedValues struct{ old, now map[string]bool }

func collectEditedValues(p *plan.Plan) *editedValues {
	v := &editedValues{old: map[string]bool{}, now: map[string]bool{}}
	add := func(to map[string]bool, value any) {
		for _, l := range listLeaves("", value) {
			to[l.value] = true
			to[l.value[strings.LastIndex(l.value, ":")+1:]] = true // the tag of an image
		}
	}
	for i := range p.Changes {
		switch c := &p.Changes[i]; {
		case c.Mode != "managed" || c.Action == plan.NoOp:
		case c.Action == plan.Delete:
			add(v.old, c.Before)
		default:
			for _, e := range compare.ListEdits(p, c) {
				add(v.old, e.Before)
				add(v.now, e.After)
			}
		}
	}
	return v
}

// explain reports whether an output loses only values that resources lose, and gains only values that they gain.
func (v *editedValues) explain(o plan.Output) bool {
	counts := map[leaf]int{}
	for _, l := range listLeaves("", o.Before) {
		counts[l]--
	}
	for _, l := range listLeaves("", o.After) {
		counts[l]++
	}
	differs := false
	for l, n := range counts {
		if (n < 0 && !v.old[l.value]) || (n > 0 && !v.now[l.value]) {
			return false
		}
		differs = differs || n != 0
	}
	return differs && !mark.Any(o.AfterUnknown)
}

// A leaf is a string, number or bool in a value. Its path has no indexes, because an insertion shifts them.
type leaf struct{ path, value string }

func listLeaves(path string, value any) (leaves []leaf) {
	switch value := value.(type) {
	case nil:
	case []any:
		for _, element := range value {
			leaves = append(leaves, listLeaves(path, element)...)
		}
	case map[string]any:
		for key, member := range value {
			leaves = append(leaves, listLeaves(fmt.Sprintf("%s%q", path, key), member)...)
		}
	default:
		leaves = []leaf{{path: path, value: fmt.Sprint(value)}}
	}
	return leaves
}

// listEditedOutputs returns the stack's output changes that follow neither its resources nor another stack's outputs.
// A pull request that has applied before may have changed those outputs then.
func (s Stack) listEditedOutputs(appliedBefore bool) []OutputChange {
	if s.Outline == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(s.Outline.Outputs), func(o OutputChange) bool { return o.Upstream && (s.ReadsChangedOutputs || appliedBefore) })
}

// findOutputExcess says how the change of an output exceeds a rule, or returns "".
func findOutputExcess(rule settings.ApprovalRule, o OutputChange) string {
	switch {
	case o.Sensitive:
		return "the output " + o.Name + " changes, and is sensitive"
	case !matchesAny(rule.Outputs, o.Name):
		return "the output " + o.Name + " changes by itself, and is not one of the rule's outputs"
	}
	return ""
}
