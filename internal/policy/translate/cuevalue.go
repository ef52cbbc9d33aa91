package translate

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy/rules"
)

// allowedValues returns the CUE disjunction of the values that the rule allows at the point where its path continues
// with rest. Fields are optional (docs/reference/rules.md#operators), but a value must have a type that the next path
// step applies to (docs/reference/rules.md).
func allowedValues(r *rules.Rule, rest plan.Path) string {
	if len(rest) == 0 {
		return strings.Join(allowedAlternatives(r), " | ")
	}
	below, s := allowedValues(r, rest[1:]), rest[0]
	out := []string{"null", `""`}
	if onlyEach(rest) { // [*] treats a scalar as a list of that one element
		out = []string{"_scalar & (" + allowedValues(r, nil) + ")"}
	}
	if s.Kind == plan.Each {
		out = append(out, "[..."+below+"]", `{"$unknown"?: _|_, [string]: `+below+"}")
	}
	if i, ok := indexOf(s); ok {
		out = append(out, fmt.Sprintf("list.MaxItems(%d) | [%s%s, ...]", i, strings.Repeat("_, ", i), below))
	}
	if s.Kind == plan.Key { // quote the key, or CUE could resolve references in the constraint to this field
		out = append(out, fmt.Sprintf(`{"$unknown"?: _|_, %s?: %s, ...}`, cueText(s.Key), below))
	}
	return strings.Join(out, " | ")
}

func onlyEach(path plan.Path) bool {
	return !slices.ContainsFunc(path, func(s plan.Step) bool { return s.Kind != plan.Each })
}

// existsStatements returns CUE statements that refuse a change unless the path rest exists below the value at base. A
// required field would be shorter, but CUE reports missing fields only if there are no other errors.
func existsStatements(base string, rest plan.Path, refuse string) []string {
	i := slices.IndexFunc(rest, func(s plan.Step) bool { return s.Kind == plan.Each })
	if i < 0 {
		return []string{fmt.Sprintf("if (%s & _set) == _|_ %s", base+pathSelectors(rest), refuse)}
	}
	base += pathSelectors(rest[:i])
	element := fmt.Sprintf("e%d", len(rest)) // rest is shorter in each nested loop, so the names differ
	some := "_some"
	if onlyEach(rest[i:]) {
		some = "_one"
	}
	out := []string{
		fmt.Sprintf("if (%s & %s) == _|_ %s", base, some, refuse),
		fmt.Sprintf("if (%s & _struct) != _|_ if len(%s) == 0 %s", base, base, refuse),
		fmt.Sprintf("if (%s & _some) != _|_ for %s in %s {", base, element, base),
	}
	return slices.Concat(out, indentLines("\t", existsStatements(element, rest[i+1:], refuse)), []string{"}"})
}

// pathSelectors formats a path without [*] as CUE selectors. Selecting a missing value is an error,
// which a guard can detect.
func pathSelectors(path plan.Path) string {
	var b strings.Builder
	for _, s := range path {
		if s.Kind == plan.Index {
			fmt.Fprintf(&b, "[%d]", s.Index)
			continue
		}
		b.WriteString("[" + cueText(s.Key) + "]")
	}
	return b.String()
}

// indexOf returns a step's list index. A bare number also counts as one.
func indexOf(s plan.Step) (int, bool) {
	keys := keysOf(s)
	n, ok := keys[len(keys)-1].(json.Number)
	i, err := strconv.Atoi(string(n))
	return i, ok && err == nil
}

// allowedAlternatives returns the values that satisfy a rule. They include null, which only exists and absent
// test (docs/reference/rules.md#operators).
func allowedAlternatives(r *rules.Rule) []string {
	out := []string{"null"}
	switch r.Op {
	case rules.Undeclared:
		return []string{"_|_"}
	case rules.Absent:
	case rules.Eq, rules.In:
		for _, v := range r.Operands() {
			out = append(out, cueLiteral(v))
		}
	case rules.Ne, rules.NotIn:
		return otherValues(r)
	default:
		compare := map[rules.Op]string{
			rules.Matches: "=~", rules.NotMatches: "!~", rules.Lt: "<", rules.Lte: "<=", rules.Gt: ">", rules.Gte: ">=",
		}[r.Op]
		// Without the parentheses, CUE would parse "<-5" as an arrow token.
		out = append(out, fmt.Sprintf("%s(%s)", compare, cueLiteral(r.Value)))
	}
	return out
}

// otherValues returns all values except the rule's, type by type, because CUE's != requires operands of
// the same type.
func otherValues(r *rules.Rule) []string {
	number, text, bools := "number", "string", []string{"true", "false"}
	for _, v := range r.Operands() {
		switch v := v.(type) {
		case json.Number:
			number += " & !=" + cueLiteral(v)
		case string:
			text += " & !=" + cueLiteral(v)
		case bool:
			bools = slices.DeleteFunc(bools, func(b string) bool { return b == strconv.FormatBool(v) })
		}
	}
	return slices.Concat([]string{"null"}, bools, []string{number, text})
}

// cueLiteral formats a value. beyondCUE has already rejected objects.
func cueLiteral(v any) string {
	switch v := v.(type) {
	case []any:
		out := make([]string, len(v))
		for i, e := range v {
			out[i] = cueLiteral(e)
		}
		return "[" + strings.Join(out, ", ") + "]"
	case string:
		return cueText(v)
	default: // null, a boolean, a number
		return plan.Quote(v)
	}
}

// cueText is like quote, for CUE, which uses a single escape for code points above 16 bits.
// Backslashes are escaped to prevent interpolation.
func cueText(s string) string {
	var b strings.Builder
	for _, r := range s {
		if r > 0xffff && !unicode.IsPrint(r) {
			fmt.Fprintf(&b, `\U%08x`, r)
			continue
		}
		q := quoteString(string(r))
		b.WriteString(q[1 : len(q)-1])
	}
	return `"` + b.String() + `"`
}
