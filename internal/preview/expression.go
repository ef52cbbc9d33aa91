package preview

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"unicode"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/planjson"
	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/stack"
)

// Outputs are the root outputs that a stack will have, by name: those of
// [plan.Plan.OutputsAfter].
type Outputs map[string]plan.Output

// Upstreams are the outputs of other stacks, by the state that will hold them.
type Upstreams map[stack.State]Outputs

// unknown is an expression whose value and type are not known while planning.
const unknown = "jsondecode(uuid())"

// toExpression returns all outputs as an HCL object, with their unknown values.
func (o Outputs) toExpression() string {
	var b strings.Builder
	b.WriteString("{\n")
	for _, name := range slices.Sorted(maps.Keys(o)) {
		out := o[name]
		kind := out.Type
		if out.AfterUnknown == true || !fitsType(out.After, out.AfterUnknown, kind) {
			kind = nil // the recorded type is that of the output's previous value, so do not use it
		}
		value := formatExpression(out.After, out.AfterUnknown, kind)
		if anyMarked(out.AfterSensitive) {
			value = markChanges(out.Before, out.After, out.AfterUnknown, kind, secret.CommonSecrets(out.After))
		}
		fmt.Fprintf(&b, "    %s = %s\n", quoteLiteral(name), value)
	}
	b.WriteString("  }")
	return b.String()
}

// markChanges formats a sensitive value. A real read marks nothing, and a mark hides every text that uses the part, so only
// the new parts that no mask can find by their value are marked: the unknown ones, and those for which isCommon is true.
func markChanges(before, after, hidden, kind any, isCommon func(string) bool) string {
	if !anyMarked(hidden) && (reflect.DeepEqual(before, after) || !planjson.AnyText(after, isCommon)) {
		return formatExpression(after, nil, kind)
	}
	constructor, of := typeOf(kind)
	var items []string
	switch members := after.(type) {
	case map[string]any:
		old, _ := before.(map[string]any)
		unknown, _ := hidden.(map[string]any)
		for _, name := range memberNames(members, unknown) {
			items = append(items, quoteLiteral(name)+" = "+markChanges(old[name], members[name], unknown[name], of(name), isCommon))
		}
		return wrapCall(constructor, "{"+strings.Join(items, ", ")+"}")
	case []any:
		old, _ := before.([]any)
		unknown, _ := hidden.([]any)
		if constructor == "toset" { // a set takes the marks of its elements
			break
		}
		for i := range max(len(members), len(unknown)) {
			items = append(items, markChanges(elementAt(old, i), elementAt(members, i), elementAt(unknown, i), of(i), isCommon))
		}
		return wrapCall(constructor, "["+strings.Join(items, ", ")+"]")
	}
	return "sensitive(" + formatExpression(after, hidden, kind) + ")"
}

// openExpression returns the expression for the non-sensitive outputs.
func (o Outputs) openExpression() string {
	open := maps.Clone(o)
	maps.DeleteFunc(open, func(_ string, out plan.Output) bool { return anyMarked(out.AfterSensitive) })
	return open.toExpression()
}

// formatExpression formats a value. hidden marks its unknown parts, and kind is its type. With a nil
// kind, the value has the type of its literal.
func formatExpression(value, hidden, kind any) string {
	if hidden == true {
		return typedExpression(unknown, kind)
	}
	constructor, of := typeOf(kind)
	inside := func(key any, value, hidden any) string {
		return formatExpression(value, hidden, of(key))
	}
	switch v := value.(type) {
	case nil:
		return typedExpression("null", kind)
	case bool:
		return fmt.Sprint(v)
	case json.Number:
		return v.String()
	case string:
		return quoteLiteral(v)
	case []any:
		hidden, _ := hidden.([]any)
		items := make([]string, 0, len(v))
		for i := range max(len(v), len(hidden)) {
			items = append(items, inside(i, elementAt(v, i), elementAt(hidden, i)))
		}
		if len(items) == 0 && constructor != "" {
			return emptyCollection(constructor, of(0))
		}
		return wrapCall(constructor, "["+strings.Join(items, ", ")+"]")
	case map[string]any:
		hidden, _ := hidden.(map[string]any)
		var items []string
		for _, name := range memberNames(v, hidden) {
			items = append(items, quoteLiteral(name)+" = "+inside(name, v[name], hidden[name]))
		}
		if len(items) == 0 && constructor != "" {
			return emptyCollection(constructor, of(""))
		}
		return wrapCall(constructor, "{"+strings.Join(items, ", ")+"}")
	}
	return unknown // no value in a plan has any other Go type
}

func elementAt(list []any, i int) any {
	if i < len(list) {
		return list[i]
	}
	return nil
}

func wrapCall(function, text string) string {
	if function == "" {
		return text
	}
	return function + "(" + text + ")"
}

// typedExpression adds a type to a null or unknown expression. An untyped element among typed ones
// would make the whole list unknown or invalid.
func typedExpression(text string, kind any) string {
	switch kind {
	case "string", "number", "bool":
		return "to" + kind.(string) + "(" + text + ")"
	}
	some, found := sampleValue(kind)
	switch {
	case found && text == unknown: // the element is unknown
		return "tolist([" + some + "])[tonumber(" + unknown + ")]"
	case found:
		return "(true ? " + text + " : " + some + ")"
	}
	return text
}

// emptyCollection returns an empty collection with the given element type.
func emptyCollection(constructor string, of any) string {
	some, found := sampleValue(of)
	none := "slice(tolist([" + some + "]), 0, 0)"
	switch {
	case constructor == "tomap" && !found:
		return "tomap({})"
	case constructor == "tomap":
		return "zipmap(slice(tolist([\"\"]), 0, 0), " + none + ")"
	case !found:
		return constructor + "([])"
	}
	return wrapCall(constructor, none)
}

// sampleValue returns an arbitrary value of a type. An unknown type has none.
func sampleValue(kind any) (text string, found bool) {
	switch kind {
	case "string":
		return `""`, true
	case "number":
		return "0", true
	case "bool":
		return "false", true
	}
	parts, _ := kind.([]any)
	if len(parts) < 2 {
		return "", false
	}
	constructor, of := typeOf(kind)
	var items []string
	add := func(name string, of any) bool {
		item, found := sampleValue(of)
		items = append(items, name+item)
		return found
	}
	found = true
	switch members := parts[1].(type) {
	case map[string]any: // the attribute types of an object
		for _, name := range slices.Sorted(maps.Keys(members)) {
			found = add(quoteLiteral(name)+" = ", members[name]) && found
		}
		return "{" + strings.Join(items, ", ") + "}", found && parts[0] == "object"
	case []any:
		if parts[0] == "tuple" {
			for _, member := range members {
				found = add("", member) && found
			}
			return "[" + strings.Join(items, ", ") + "]", found
		}
	}
	found = constructor != "" && add("", of(0))
	if constructor == "tomap" {
		return `tomap({"" = ` + items[0] + "})", found
	}
	return wrapCall(constructor, "["+strings.Join(items, ", ")+"]"), found
}

// typeOf splits a type in the tools' notation into its constructor function and its element types.
func typeOf(kind any) (constructor string, of func(key any) any) {
	none := func(any) any { return nil }
	parts, _ := kind.([]any)
	if len(parts) < 2 {
		return "", none
	}
	switch parts[0] {
	case "list", "set", "map":
		return "to" + parts[0].(string), func(any) any { return parts[1] }
	case "object":
		members, _ := parts[1].(map[string]any)
		return "", func(key any) any { name, _ := key.(string); return members[name] }
	case "tuple":
		items, _ := parts[1].([]any)
		return "", func(key any) any { i, _ := key.(int); return elementAt(items, i) }
	}
	return "", none
}

// fitsType reports whether a value may be of a type.
func fitsType(value, hidden, kind any) bool {
	if hidden == true || value == nil && !anyMarked(hidden) {
		return true
	}
	constructor, of := typeOf(kind)
	switch v := value.(type) {
	case bool:
		return kind == "bool"
	case json.Number:
		return kind == "number"
	case string:
		return kind == "string"
	case []any:
		hidden, _ := hidden.([]any)
		for i := range v {
			if !fitsType(v[i], elementAt(hidden, i), of(i)) {
				return false
			}
		}
		return constructor == "tolist" || constructor == "toset" || hasShape(kind, "tuple", len(v))
	case map[string]any:
		hidden, _ := hidden.(map[string]any)
		all := memberNames(v, hidden)
		for _, name := range all {
			if !fitsType(v[name], hidden[name], of(name)) {
				return false
			}
		}
		return constructor == "tomap" || hasShape(kind, "object", len(all))
	}
	return false
}

// hasShape reports whether a type is an object or a tuple of that many members.
func hasShape(kind any, name string, members int) bool {
	parts, _ := kind.([]any)
	if len(parts) < 2 || parts[0] != name {
		return false
	}
	switch all := parts[1].(type) {
	case []any:
		return len(all) == members
	case map[string]any:
		return len(all) == members
	}
	return false
}

// memberNames returns an object's member names, including unknown members, which the value omits.
func memberNames(value, hidden map[string]any) []string {
	all := slices.Collect(maps.Keys(value))
	for name := range hidden {
		if _, known := value[name]; !known && anyMarked(hidden[name]) {
			all = append(all, name)
		}
	}
	slices.Sort(all)
	return all
}

// anyMarked reports whether anything in a tree of marks is true.
func anyMarked(tree any) bool {
	switch t := tree.(type) {
	case bool:
		return t
	case []any:
		return slices.ContainsFunc(t, anyMarked)
	case map[string]any:
		return slices.ContainsFunc(slices.Collect(maps.Values(t)), anyMarked)
	}
	return false
}

// quoteLiteral formats text as a string literal, escaping any template syntax.
func quoteLiteral(text string) string {
	var b strings.Builder
	b.WriteByte('"')
	for i, r := range text {
		next := text[i+len(string(r)):]
		switch {
		case r == '"' || r == '\\':
			b.WriteRune('\\')
			b.WriteRune(r)
		case (r == '$' || r == '%') && strings.HasPrefix(next, "{"):
			fmt.Fprintf(&b, `\u%04x`, r) // the usual escape, $${, would be ambiguous after another $
		case unicode.IsPrint(r):
			b.WriteRune(r)
		case r > 0xffff:
			fmt.Fprintf(&b, `\U%08x`, r)
		default:
			fmt.Fprintf(&b, `\u%04x`, r)
		}
	}
	b.WriteByte('"')
	return b.String()
}

// Explain lists the unknown and sensitive outputs, for the hint of a planning error. The caller
// names the upstreams. It shows no values, and returns "" if there are none to list.
func Explain(upstreams map[string]Outputs) string {
	var all []string
	for _, key := range slices.Sorted(maps.Keys(upstreams)) {
		var hidden, secret []string
		for _, name := range slices.Sorted(maps.Keys(upstreams[key])) {
			out := upstreams[key][name]
			hidden = append(hidden, markedPaths(name, out.AfterUnknown)...)
			if anyMarked(out.AfterSensitive) {
				secret = append(secret, name)
			}
		}
		if len(hidden) > 0 {
			all = append(all, fmt.Sprintf("not known before %s is applied: output %s", key, strings.Join(hidden, ", ")))
		}
		if len(secret) > 0 {
			all = append(all, fmt.Sprintf("sensitive in %s: output %s", key, strings.Join(secret, ", ")))
		}
	}
	return strings.Join(all, "; ")
}

// markedPaths returns the paths at which a tree of marks is true.
func markedPaths(path string, tree any) (all []string) {
	switch t := tree.(type) {
	case bool:
		if t {
			all = append(all, path)
		}
	case []any:
		for i, item := range t {
			all = append(all, markedPaths(fmt.Sprintf("%s[%d]", path, i), item)...)
		}
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(t)) {
			all = append(all, markedPaths(fmt.Sprintf("%s[%q]", path, name), t[name])...)
		}
	}
	return all
}
