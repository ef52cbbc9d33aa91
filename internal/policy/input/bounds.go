package input

import (
	"fmt"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Bounds are independent limits on an input's size; zero is the default
// (docs/reference/policy-input.md#limits). They can be raised, not lowered, because a policy may
// rely on seeing every plan within them.
type Bounds struct {
	Bytes            int // size of the JSON text
	Nodes            int // values of any kind
	Changes          int
	SensitivityNodes int // values in sensitivity maps
	Keys             int // keys of any one object
	Items            int // elements of any one list other than resource_changes
	StringBytes      int // size of any one string or key
	Depth            int // containers inside each other
}

// DefaultBounds returns the limits of the v1 policy input contract. The contract does not specify Keys, Items,
// StringBytes and Depth.
func DefaultBounds() Bounds {
	return Bounds{
		Bytes: 2 << 20, Nodes: 50_000, Changes: 5_000, SensitivityNodes: 20_000,
		Keys: 5_000, Items: 10_000, StringBytes: 1 << 20, Depth: 64,
	}
}

// A bound is a field of [Bounds] with the name used in documentation, errors and flags.
type bound struct {
	name  string
	value *int
}

// listBounds returns the bounds in field order. Measurement and enforcement share this list, so that
// neither can miss a bound.
func (b *Bounds) listBounds() []bound {
	return []bound{
		{"bytes", &b.Bytes},
		{"nodes", &b.Nodes},
		{"changes", &b.Changes},
		{"sensitivity_nodes", &b.SensitivityNodes},
		{"keys", &b.Keys},
		{"items", &b.Items},
		{"string_bytes", &b.StringBytes},
		{"depth", &b.Depth},
	}
}

// Set raises the bound with this documented name.
func (b *Bounds) Set(name string, limit int) error {
	var names []string
	for _, known := range b.listBounds() {
		if known.name == name {
			*known.value = limit
			return nil
		}
		names = append(names, known.name)
	}
	return problem.New(api.Invalid, "unknown bound %q", name).WithHint("use one of %s", strings.Join(names, ", "))
}

// withDefaults fills in the defaults. A bound below its default is an error, since the user expects it to
// be enforced.
func (b Bounds) withDefaults() (Bounds, error) {
	limits := DefaultBounds()
	least := limits.listBounds()
	for i, given := range b.listBounds() {
		if *given.value == 0 {
			continue
		}
		if *given.value < *least[i].value {
			return Bounds{}, problem.New(api.Invalid, "the bound %s is %d, below the contract's %d", given.name, *given.value, *least[i].value).
				WithHint("bounds of the policy input can only be raised")
		}
		*least[i].value = *given.value
	}
	return limits, nil
}

// checkWithin reports all bounds that found exceeds, so that they can be raised at once.
func (found Bounds) checkWithin(limits Bounds) error {
	var over, raise []string
	most := limits.listBounds()
	for i, f := range found.listBounds() {
		if *f.value > *most[i].value {
			over = append(over, fmt.Sprintf("%s %d (limit %d)", f.name, *f.value, *most[i].value))
			raise = append(raise, fmt.Sprintf("--bound %s=%d", f.name, *f.value))
		}
	}
	if over == nil {
		return nil
	}
	return problem.New(api.TooLarge, "the policy input is too large: %s; the --bound flag raises these limits", strings.Join(over, ", ")).
		WithHint("run the command again with at least: %s", strings.Join(raise, " "))
}

// measureDocument measures a document of the given byte size. It runs before validation, so it accepts any
// shape and counts misplaced content as ordinary values.
func measureDocument(tree any, bytes int) Bounds {
	found := Bounds{Bytes: bytes}
	document, _ := tree.(map[string]any)
	changes, _ := document["resource_changes"].([]any)
	found.Changes = len(changes)
	for _, c := range changes {
		change, _ := c.(map[string]any)
		delta, _ := change["change"].(map[string]any)
		for _, name := range []string{"before_sensitive", "after_sensitive"} {
			if marks, ok := delta[name]; ok {
				var m Bounds
				m.countValues(marks, 1)
				found.SensitivityNodes += m.Nodes
			}
		}
	}
	found.countValues(tree, 1)
	return found
}

// countValues is recursive. The parser has already rejected nesting ten thousand deep.
func (found *Bounds) countValues(v any, depth int) {
	found.Nodes++
	switch v := v.(type) {
	case string:
		found.StringBytes = max(found.StringBytes, len(v))
	case []any:
		found.Depth = max(found.Depth, depth)
		found.Items = max(found.Items, len(v))
		for _, e := range v {
			found.countValues(e, depth+1)
		}
	case map[string]any:
		found.Depth = max(found.Depth, depth)
		found.Keys = max(found.Keys, len(v))
		for k, e := range v {
			found.StringBytes = max(found.StringBytes, len(k))
			// Only the top-level resource_changes is the list of changes. A map inside a value may have the same key.
			if list, ok := e.([]any); ok && depth == 1 && k == "resource_changes" {
				found.countChanges(list)
				continue
			}
			found.countValues(e, depth+1)
		}
	}
}

// countChanges measures the elements of resource_changes. The list's length does not count towards Items, because
// Changes limits it.
func (found *Bounds) countChanges(list []any) {
	found.Nodes++
	found.Depth = max(found.Depth, 2)
	for _, e := range list {
		found.countValues(e, 3)
	}
}
