package compare

import (
	"maps"
	"reflect"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/mark"
)

// placeholder returns a placeholder for a value (see [api.ValueDifference]).
func placeholder(word string) any { return map[string]any{"$" + word: true} }

// A side is one plan's value at one path, with its unknown and sensitive marks. Numbers are
// normalised, so equal numbers are equal strings.
type side struct {
	value     any
	exists    bool
	unknown   any
	sensitive any
}

func wholeSide(v, unknown, sensitive any) side {
	return side{v, v != nil || mark.Any(unknown), unknown, sensitive}
}

// isUnknown reports whether nothing of the value can be compared.
func (s side) isUnknown() bool {
	return s.unknown == true || !mark.Fits(s.unknown, s.value) || s.value == nil && mark.Any(s.unknown)
}

func (s side) isSensitive() bool { return mark.Any(mark.Fitted(s.sensitive, s.value)) }

func (s side) at(step plan.Step) side {
	out := side{unknown: childMarks(s.unknown, step), sensitive: childMarks(s.sensitive, step)}
	switch v := s.value.(type) {
	case map[string]any:
		out.value, out.exists = v[step.Key], hasKey(v, step.Key)
	case []any:
		if out.exists = step.Index < len(v); out.exists {
			out.value = v[step.Index]
		}
	}
	return out
}

// A pair holds the values at one path in two plans, with all their sensitivity maps. The attribute is sensitive if
// either plan marks it, before or after the change.
type pair struct {
	first, second side
	hide          []any
}

func (p pair) at(step plan.Step) pair {
	return pair{p.first.at(step), p.second.at(step), marksBelow(p.hide, step)}
}

// walkDifferences returns the smallest parts that differ, sorted by path. Lists of different lengths differ as
// a whole, because a plan does not match up their elements. So does a wholly sensitive value, whose
// keys are part of the secret, except for the resource itself, whose keys come from its schema.
func (c comparison) walkDifferences(at plan.Path, p pair) []api.ValueDifference {
	if c.covering && p.first.unknown == true {
		return nil
	}
	p.hide = fittedMarks(fittedMarks(p.hide, p.first.value), p.second.value)
	unknowns := [2]bool{p.first.isUnknown(), p.second.isUnknown()}
	if unknowns == [2]bool{} && (len(at) == 0 || !slices.Contains(p.hide, any(true))) {
		if steps := commonSteps(p.first, p.second); len(steps) > 0 {
			var out []api.ValueDifference
			for _, step := range steps {
				out = append(out, c.walkDifferences(append(at[:len(at):len(at)], step), p.at(step))...)
			}
			return out
		}
	}
	d := api.ValueDifference{Path: c.redactText(at.String())}
	switch marked := [2]bool{p.first.isSensitive(), p.second.isSensitive()}; marked {
	case [2]bool{true, false}:
		d.Marked = "first"
	case [2]bool{false, true}:
		d.Marked = "second"
	}
	// In a comparison with a reviewed plan, ignore a difference only in the sensitive mark, because a value that is
	// read from another state loses its mark.
	if (d.Marked == "" || c.covering) && c.sameValue(p.first, p.second) {
		return nil
	}
	d.First, d.Second = c.displaySide(p.first, p.hide), c.displaySide(p.second, p.hide)
	return []api.ValueDifference{d}
}

// sameValue compares two sides as a whole. Values unknown in both count as equal.
func (c comparison) sameValue(a, b side) bool {
	if a.isUnknown() || b.isUnknown() {
		return a.isUnknown() && b.isUnknown()
	}
	if isWithheld(c.first, a) || isWithheld(c.second, b) {
		return false
	}
	none := !mark.Any(a.unknown) && !mark.Any(b.unknown)
	return a.exists == b.exists && reflect.DeepEqual(a.value, b.value) && (none || reflect.DeepEqual(a.unknown, b.unknown))
}

// commonSteps returns the keys of two objects, or the indexes of two lists of equal length, as path steps. It returns
// nil if the values can only be compared as a whole.
func commonSteps(a, b side) (out []plan.Step) {
	switch first := a.value.(type) {
	case map[string]any:
		if second, ok := b.value.(map[string]any); ok {
			for _, k := range sortedKeys(first, second, objectMarks(a.unknown), objectMarks(b.unknown)) {
				out = append(out, plan.Step{Key: k})
			}
		}
	case []any:
		if second, ok := b.value.([]any); ok && listLength(first, a.unknown) == listLength(second, b.unknown) {
			for i := range listLength(first, a.unknown) {
				out = append(out, plan.Step{Index: i, Kind: plan.Index})
			}
		}
	}
	return out
}

// objectMarks returns an object's unknown marks. Unknown attributes are absent from the value itself.
func objectMarks(unknown any) map[string]any {
	m, _ := unknown.(map[string]any)
	out := map[string]any{}
	for k, below := range m {
		if mark.Any(below) {
			out[k] = below
		}
	}
	return out
}

func sortedKeys(objects ...map[string]any) []string {
	all := map[string]any{}
	for _, o := range objects {
		maps.Copy(all, o)
	}
	return slices.Sorted(maps.Keys(all))
}

func listLength(list []any, unknown any) int {
	hidden, _ := unknown.([]any)
	return max(len(list), len(hidden))
}

func (c comparison) displaySide(s side, hide []any) any {
	if !s.exists && !mark.Any(s.unknown) {
		return placeholder("absent")
	}
	return c.displayValue(s.value, s.unknown, hide)
}

// displayValue returns a value masked for display, given its unknown marks and all sensitivity maps.
func (c comparison) displayValue(v, hidden any, hide []any) any {
	if (side{value: v, unknown: hidden}).isUnknown() {
		return placeholder("unknown") // an unknown value cannot leak
	}
	hide = fittedMarks(hide, v)
	if slices.Contains(hide, any(true)) {
		return placeholder("sensitive")
	}
	switch value := v.(type) {
	case map[string]any:
		out := map[string]any{}
		for _, k := range sortedKeys(value, objectMarks(hidden)) {
			if c.hasSecret(k) {
				return placeholder("sensitive")
			}
			step := plan.Step{Key: k}
			out[k] = c.displayValue(value[k], childMarks(hidden, step), marksBelow(hide, step))
		}
		return out
	case []any:
		out := make([]any, listLength(value, hidden))
		for i := range out {
			step := plan.Step{Index: i, Kind: plan.Index}
			out[i] = c.displayValue((side{value: v}).at(step).value, childMarks(hidden, step), marksBelow(hide, step))
		}
		return out
	}
	if c.hasSecret(v) {
		return placeholder("sensitive")
	}
	return v
}

// fittedMarks returns the sensitivity maps for v, replacing any that does not match its shape with true.
func fittedMarks(hide []any, v any) []any {
	out := make([]any, len(hide))
	for i, h := range hide {
		out[i] = mark.Fitted(h, v)
	}
	return out
}

func marksBelow(hide []any, step plan.Step) []any {
	out := make([]any, len(hide))
	for i, h := range hide {
		out[i] = childMarks(h, step)
	}
	return out
}

// childMarks descends one step into marks. True applies to everything below it.
func childMarks(marks any, s plan.Step) any {
	switch m := marks.(type) {
	case bool:
		return m
	case map[string]any:
		return m[s.Key]
	case []any:
		if s.Index < len(m) && s.Kind == plan.Index {
			return m[s.Index]
		}
	}
	return nil
}

func hasKey(object map[string]any, key string) bool {
	_, ok := object[key]
	return ok
}
