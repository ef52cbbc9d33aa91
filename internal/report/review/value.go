package review

import (
	"encoding/json"
	"reflect"
	"slices"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/mark"
	"github.com/assize-iac/assize/internal/report/page"
)

const valueMax = 4000 // characters

// A Value is text to display. Mark is "unknown", "sensitive", "note" or, for a literal, "".
type Value struct{ Text, Mark string }

var (
	unknownValue   = Value{"known after apply", "unknown"}
	sensitiveValue = Value{"sensitive", "sensitive"}
)

// A side is a value before or after a change, with the plan's marks for it.
type side struct {
	value, unknown, sensitive any
	exists                    bool
}

func (s side) marked() bool { return mark.Fitted(s.sensitive, s.value) == true }

func (s side) child(step plan.Step) side {
	take := func(v any) (any, bool) {
		if list, ok := v.([]any); ok && step.Kind == plan.Index && step.Index < len(list) {
			return list[step.Index], true
		}
		object, _ := v.(map[string]any)
		e, ok := object[step.Key]
		return e, ok
	}
	var c side
	c.value, c.exists = take(s.value)
	if c.unknown, _ = take(s.unknown); s.unknown == true || c.value == nil && mark.Any(c.unknown) {
		c.unknown, c.exists = true, true
	}
	if c.sensitive, _ = take(s.sensitive); s.marked() {
		c.sensitive = true
	}
	return c
}

// elements includes unknown elements beyond the end of the known list.
func (s side) elements() (all []side) {
	for i := 0; ; i++ {
		e := s.child(plan.Step{Kind: plan.Index, Index: i})
		if !e.exists {
			return all
		}
		all = append(all, e)
	}
}

// same reports whether neither the value nor its sensitivity changes.
func same(before, after side) bool {
	return before.exists == after.exists && !mark.Any(after.unknown) && mark.Any(before.sensitive) == mark.Any(after.sensitive) &&
		reflect.DeepEqual(before.value, after.value)
}

// secret reports whether v holds a copy of a secret.
func (b builder) secret(v any) bool { return b.plan.HasSecret(v) || b.scrubs(v) }

func (o Options) scrubs(v any) bool {
	switch v := v.(type) {
	case string:
		return o.Scrub(v) != v
	case json.Number:
		return o.scrubs(string(v))
	case []any:
		return slices.ContainsFunc(v, o.scrubs)
	case map[string]any:
		for key, e := range v {
			if o.scrubs(key) || o.scrubs(e) {
				return true
			}
		}
	}
	return false
}

// hides reports whether any part of either side is sensitive. Both sides are then masked,
// because the other one is probably an earlier or later version of the secret.
func (b builder) hides(before, after side) bool {
	return mark.Any(before.sensitive) || mark.Any(after.sensitive) || b.secret(before.value) || b.secret(after.value)
}

func format(s side, hidden bool) Value {
	switch {
	case !s.exists:
		return Value{}
	case mark.Any(s.unknown):
		return unknownValue
	case hidden:
		return sensitiveValue
	}
	return literal(plan.Quote(s.value))
}

func literal(text string) Value { return Value{Text: page.Clip(page.Visible(text), valueMax)} }
