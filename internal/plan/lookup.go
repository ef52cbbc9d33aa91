package plan

import (
	"maps"
	"slices"
	"strconv"

	"github.com/assize-iac/assize/internal/plan/mark"
	"github.com/assize-iac/assize/internal/plan/planjson"
)

// A State is the status of a value at a path.
type State int

// The four states. `exists` treats Missing and Null alike, but messages distinguish them.
const (
	Missing State = iota // absent, or below a non-container
	Null
	Unknown
	Present
)

// A Found is the value at one concrete path.
type Found struct {
	Path      string // the path with each [*] replaced by its index or key, unless the key is secret
	State     State
	Value     any    // set if State is Present
	Sensitive bool   // the plan marks the value as sensitive, or the value contains one of its secrets
	Partial   bool   // Present, but Value lacks an unknown part, so comparisons prove nothing
	Reason    string // why it is Unknown or Partial, unless simply "known after apply"
	Mismatch  string // with Missing: why the path does not fit the value, such as a key asked of a list
}

// Lookup returns the value at path after the change: one Found, or one for each element that [*]
// reaches; none where [*] meets an empty list.
//
// A value is unknown where after_unknown is true at its path or at any prefix, regardless of after
// (docs/reference/rules.md#unknown-values). A path may continue inside a string that holds a JSON
// object or list (docs/reference/rules.md#paths-and-shapes).
func (p *Plan) Lookup(c *Change, path Path) []Found { return p.After(c).Lookup(path) }

// LookupBefore is like Lookup, for the value before the change.
func (p *Plan) LookupBefore(c *Change, path Path) []Found { return p.Before(c).Lookup(path) }

// A node is a position in a value, with the plan's marks for it. At every level, marks are a bool,
// an object, a list or null.
type node struct {
	value     any
	exists    bool
	unknown   any
	sensitive any
}

// unknownReason reports whether n is unknown, with a reason unless that is "known after apply". A null
// with unknown marks below it is unknown only at the end of a path.
func (p *Plan) unknownReason(n node, last bool) (reason string, hidden bool) {
	switch {
	case !mark.Fits(n.unknown, n.value): // the marks do not show which part is unknown, so treat all as unknown
		return "inconsistent with its after_unknown marks", true
	case n.unknown == true, last && n.value == nil && mark.Any(n.unknown):
		return "", true
	case n.exists && p.isWithheld(n.value, n.sensitive):
		return "removed from the plan because it is sensitive", true
	}
	return "", false
}

// hiddenPart returns the reason for the first hidden part of n, which makes n impossible to compare
// (docs/reference/rules.md#unknown-values).
func (p *Plan) hiddenPart(n node) string {
	if !mark.Any(n.unknown) && !mark.Any(n.sensitive) {
		return ""
	}
	steps, _ := n.wildcardSteps()
	for _, s := range steps {
		part, _ := n.childNode(s)
		part.sensitive = mark.Fitted(part.sensitive, part.value)
		reason, hidden := p.unknownReason(part, true)
		if !hidden {
			reason = p.hiddenPart(part)
		}
		if reason != "" {
			return reason
		}
	}
	return ""
}

// isWithheld reports whether v is the null that early Terraform versions wrote in place of a secret:
// a value that this plan does not show (docs/reference/rules.md#unknown-values).
func (p *Plan) isWithheld(v, marks any) bool {
	return v == nil && p.FormatVersion == "0.1" && mark.Any(marks)
}

func stateOf(n node) State {
	switch {
	case !n.exists:
		return Missing
	case n.value == nil:
		return Null
	default:
		return Present
	}
}

// childNode returns the node one step below n; ok is false if neither the value nor its unknown marks
// have that step. The marks are followed even past the value's end, since the provider may still
// add marked values.
func (n node) childNode(s Step) (child node, ok bool) {
	child.sensitive = marksBelow(n.sensitive, s)
	child.unknown = marksBelow(n.unknown, s)
	child.value, child.exists = stepInto(n.value, s)
	return child, child.exists || child.unknown != nil
}

// wildcardSteps lists the steps that [*] reaches in n, including unknown elements; ok is false if n is not
// a container.
func (n node) wildcardSteps() (steps []Step, ok bool) {
	if n.value == nil && !mark.Any(n.unknown) {
		return nil, false // without a value or an unknown mark, there are no elements to visit
	}
	list, isList := n.value.([]any)
	hidden, hiddenList := n.unknown.([]any)
	if isList || n.value == nil && hiddenList {
		for i := range max(len(list), len(hidden)) {
			steps = append(steps, Step{Index: i, Kind: Index})
		}
		return steps, true
	}
	object, isObject := n.value.(map[string]any)
	marks, hiddenObject := n.unknown.(map[string]any)
	if !isObject && (n.value != nil || !hiddenObject) {
		return nil, false
	}
	keys := slices.Collect(maps.Keys(object))
	for k, below := range marks {
		if _, known := object[k]; !known && mark.Any(below) {
			keys = append(keys, k)
		}
	}
	slices.Sort(keys)
	for _, k := range keys {
		steps = append(steps, Step{Key: k})
	}
	return steps, true
}

// stepInto descends one step into a value. A bare number also indexes lists.
func stepInto(v any, s Step) (any, bool) {
	switch v := v.(type) {
	case map[string]any:
		if s.Kind == Key { // an index step has the key "", which must not match an object's "" key
			e, ok := v[s.Key]
			return e, ok
		}
	case []any:
		i := s.Index
		if s.Kind == Key {
			var err error
			if i, err = strconv.Atoi(s.Key); err != nil || strconv.Itoa(i) != s.Key {
				return nil, false
			}
		}
		if i >= 0 && i < len(v) {
			return v[i], true
		}
	}
	return nil, false
}

// marksBelow descends one step into marks. True applies to everything below it.
func marksBelow(marks any, s Step) any {
	if marks == true {
		return true
	}
	m, _ := stepInto(marks, s)
	return m
}

// unwrapJSON replaces a string that holds a JSON object or list with its parsed value, as for IAM
// policies. A text that looks like one but is malformed, or has duplicate keys, cannot be
// evaluated: ok is false (docs/reference/rules.md#paths-and-shapes).
func unwrapJSON(n node) (in node, ok bool) {
	text, _ := n.value.(string)
	v, holds, err := planjson.Inner(text)
	if err != nil {
		return n, false
	}
	if !holds {
		return n, true
	}
	n.value = v
	if n.sensitive != true {
		n.sensitive = nil // nested marks describe the plan's structure, not JSON inside a string
	}
	return n, true
}
