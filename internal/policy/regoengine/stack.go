package regoengine

import (
	"maps"
	"slices"

	"github.com/assize-iac/assize/api"
)

const stackKey = "stack"

// lacksKey reports whether the policy reads a key of the input, such as stack, that neither the plan nor the facts have.
// Only such a policy gets it, so that all others see what conftest gives them.
func (l layout) lacksKey(a *analysis, key string) bool {
	_, isFact := l.facts[key]
	return !isFact && slices.ContainsFunc(a.gaps, func(g *gap) bool { return g.path.hasPrefix(docPath{"input", key}) })
}

// withStack returns a copy of facts with the stack's ID and metadata added, in the form that a decision policy
// receives. A nil stack stands for any stack: its metadata is null, so that every metadata key counts as supplied.
func withStack(facts map[string]any, stack *api.InputSubject) map[string]any {
	out := map[string]any{}
	maps.Copy(out, facts)
	if stack == nil {
		out[stackKey] = map[string]any{"id": "", "metadata": nil}
	} else {
		out[stackKey] = map[string]any{"id": stack.ID, "metadata": stack.Metadata}
	}
	return out
}
