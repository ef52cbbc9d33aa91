package rules

import (
	"fmt"
	"maps"
	"slices"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/support/strict"
)

// selectsStack reports whether the metadata of the plan's stack matches the rule's stack selector.
// If the stack is not known, the rule applies.
func (r *Rule) selectsStack(p *plan.Plan) bool {
	if p.Flags.Stack == nil {
		return true
	}
	for name, globs := range r.Stack {
		if value, isSet := p.Flags.Stack.Metadata[name]; !isSet || !matchesAny(globs, value) {
			return false
		}
	}
	return true
}

// readStack reads the stack selector: globs by the name of the metadata.
func (r *ruleReader) readStack() map[string][]plan.Glob {
	selector, ok := r.Got["stack"]
	if !ok {
		return nil
	}
	if len(selector.Members) == 0 {
		r.Fault(selector, "stack must be an object such as {environment: production}; its keys are key, instance, environment or a tag")
		return nil
	}
	members := ruleReader{ObjectReader: strict.ObjectReader{Diagnostics: r.Diagnostics, File: r.File, Called: r.Called + ": stack", Start: selector}}
	var names []string
	for _, m := range selector.Members {
		names = append(names, m.Key.Text)
	}
	members.Fields(names)
	globs := map[string][]plan.Glob{}
	for _, name := range names {
		for _, v := range members.readStrings(name, "glob") {
			globs[name] = append(globs[name], plan.NewGlob(v.Text))
		}
	}
	return globs
}

// missingTagNotes names the metadata that the rule selects by and the stack lacks. A misspelt name would switch the rule off.
func (r *Rule) missingTagNotes(p *plan.Plan) (notes []string) {
	if p.Flags.Stack == nil {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(r.Stack)) {
		if _, isSet := p.Flags.Stack.Metadata[name]; !isSet {
			notes = append(notes, fmt.Sprintf("rule %s does not apply, because the stack has no tag %q", r.ID, name))
		}
	}
	return notes
}
