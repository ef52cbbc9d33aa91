package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/assize-iac/assize/internal/plan/mark"
)

// A Cursor is a position in the attributes of a change.
type Cursor struct {
	plan *Plan
	node node
	at   Path
}

// After returns a cursor at the planned attributes of c.
func (p *Plan) After(c *Change) Cursor {
	return Cursor{plan: p, node: node{c.After, c.After != nil, c.AfterUnknown, c.AfterSensitive}}
}

// Before returns a cursor at the current attributes of c.
func (p *Plan) Before(c *Change) Cursor {
	return Cursor{plan: p, node: node{c.Before, c.Before != nil, nil, c.BeforeSensitive}}
}

// Lookup is [Plan.Lookup] for a path relative to the cursor.
func (c Cursor) Lookup(path Path) (all []Found) {
	c.Walk(path, nil, func(_ int, f Found) { all = append(all, f) })
	return all
}

// Walk follows path. It calls enter at each value on the way, skipping the value
// if enter returns false, and found wherever the walk ends. Both receive the
// number of steps taken; either may be nil.
func (c Cursor) Walk(path Path, enter func(int, Cursor) bool, found func(int, Found)) {
	w := walk{plan: c.plan, steps: len(path), enter: enter, found: found}
	w.visitPath(c.node, c.at, path)
}

// Keys returns the keys that may be shown of the object at the cursor, including
// those of unknown values. isObject is false for any other value.
func (c Cursor) Keys() (keys []string, isObject bool) {
	n, _ := unwrapJSON(c.node)
	if _, isObject = n.value.(map[string]any); !isObject || n.unknown == true {
		return nil, false
	}
	if text, _ := c.node.value.(string); n.sensitive == true || c.plan.HasSecret(text) {
		return nil, true
	}
	steps, _ := n.wildcardSteps()
	for _, s := range steps {
		keys = append(keys, s.Key)
	}
	return keys, true
}

// Shape describes a value as "a list", "an object" or "a scalar".
func Shape(v any) string {
	switch v.(type) {
	case []any:
		return "a list"
	case map[string]any:
		return "an object"
	}
	return "a scalar"
}

type walk struct {
	plan  *Plan
	steps int // the number of steps in the whole path
	enter func(int, Cursor) bool
	found func(int, Found)
}

// visitPath follows rest from n, which is at the path at. Unknown marks are checked
// first at every step, because the planned value under one means nothing.
func (w *walk) visitPath(n node, at, rest Path) {
	n.sensitive = mark.Fitted(n.sensitive, n.value)
	if w.enter != nil && !w.enter(w.steps-len(rest), Cursor{w.plan, n, at}) {
		return
	}
	if reason, hidden := w.plan.unknownReason(n, len(rest) == 0); hidden {
		w.reportFound(n, at, rest, Found{State: Unknown, Reason: reason})
		return
	}
	if len(rest) == 0 {
		w.reportFound(n, at, rest, Found{State: stateOf(n)})
		return
	}
	text, _ := n.value.(string)
	n, ok := unwrapJSON(n)
	if text != "" && w.plan.HasSecret(text) {
		n.sensitive = true // every value in a JSON string that holds a secret is sensitive, however short
	}
	if !ok {
		w.reportFound(n, at, rest, Found{State: Unknown, Reason: "a string with invalid JSON"})
		return
	}
	if rest[0].Kind == Each {
		w.visitElements(n, at, rest)
		return
	}
	child, ok := n.childNode(rest[0])
	if why := describeMismatch(n.value, at, rest[0]); !ok || why != "" {
		w.reportFound(child, at, rest, Found{State: Missing, Mismatch: why})
		return
	}
	w.visitPath(child, append(slices.Clip(at), rest[0]), rest[1:])
}

// describeMismatch explains why a key or an index cannot lead into v, or returns "".
// Providers write an unset JSON document as "", so that counts as null.
func describeMismatch(v any, at Path, s Step) string {
	switch v.(type) {
	case nil:
		return ""
	case []any:
		if i, err := strconv.Atoi(s.Key); s.Kind == Index || err == nil && i >= 0 && strconv.Itoa(i) == s.Key {
			return ""
		}
		return fmt.Sprintf("%s is a list; write %s", at, slices.Concat(at, Path{{Kind: Each}, s}))
	case map[string]any:
		if s.Kind == Key {
			return ""
		}
	case string:
		if v == "" {
			return ""
		}
	}
	want := "an object"
	if s.Kind == Index {
		want = "a list"
	}
	return fmt.Sprintf("%s is %s, not %s", cmp.Or(at.String(), "the resource"), Shape(v), want)
}

// visitElements visits every element. As in IAM policies, a scalar or a lone statement is a
// list of one. A null or missing value ends the walk, so that exists can see it.
func (w *walk) visitElements(n node, at, rest Path) {
	steps, ok := n.wildcardSteps()
	switch {
	case !ok && n.value == nil:
		w.reportFound(n, at, rest, Found{State: stateOf(n)})
		return
	case !ok, len(rest) > 1 && rest[1].Kind == Key && isStatement(n.value):
		w.visitPath(n, at, rest[1:])
		return
	}
	for _, s := range steps {
		child, _ := n.childNode(s)
		if s.Kind == Key && n.sensitive == true {
			s = Step{Kind: Each} // hide the key in the path, because a secret's keys are secret too
		}
		w.visitPath(child, append(slices.Clip(at), s), rest[1:])
	}
}

// isStatement recognises an IAM statement by its one required member.
func isStatement(v any) bool {
	object, _ := v.(map[string]any)
	return object["Effect"] == "Allow" || object["Effect"] == "Deny"
}

// reportFound completes and reports f. Value stays nil unless it is Present, so that an
// unknown value cannot be compared by accident.
func (w *walk) reportFound(n node, at, rest Path, f Found) {
	if w.found == nil {
		return
	}
	f.Path = slices.Concat(at, rest.untilWildcard()).String()
	if f.State == Present {
		f.Value, f.Reason = n.value, w.plan.hiddenPart(n)
		f.Partial = mark.Any(n.unknown) || f.Reason != ""
	}
	f.Sensitive = mark.Any(n.sensitive) || w.plan.HasSecret(f.Value)
	w.found(w.steps-len(rest), f)
}
