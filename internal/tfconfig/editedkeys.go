package tfconfig

import (
	"maps"
	"slices"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// ListEditedKeys compares two versions of a declaration. If they differ only in members of literal objects, or in the
// strings of literal lists, it returns the keys that lead to each such member, such as api and image. Otherwise it returns nil.
func ListEditedKeys(before, after *Declaration) (paths [][]string) {
	old, now := parseValue(before), parseValue(after)
	if old.expr == nil || now.expr == nil {
		return nil
	}
	paths = diffValues(nil, old, now)
	if slices.ContainsFunc(paths, func(keys []string) bool { return len(keys) == 0 }) {
		return nil
	}
	return paths
}

// A value is an expression with the text that it was parsed from.
type value struct {
	expr hclsyntax.Expression // nil for a missing member
	text []byte
}

// parseValue returns the value of an argument. A nested block, or a declaration in JSON syntax, has none.
func parseValue(d *Declaration) value {
	text := []byte("{" + d.Text + "\n}")
	expr, diags := hclsyntax.ParseExpression(text, d.File, hcl.InitialPos)
	object, isObject := expr.(*hclsyntax.ObjectConsExpr)
	if diags.HasErrors() || !isObject || len(object.Items) != 1 || IsJSON(d.File) {
		return value{}
	}
	return value{object.Items[0].ValueExpr, text}
}

func (v value) code() string {
	if v.expr == nil {
		return ""
	}
	return normalise("value.tf", string(v.expr.Range().SliceBytes(v.text)))
}

func diffValues(keys []string, old, now value) (paths [][]string) {
	if old.code() == now.code() {
		return nil
	}
	oldForm, oldKeyed, oldParts := old.split()
	form, keyed, parts := now.split()
	if form == "" || form != oldForm || len(parts) != len(oldParts) {
		return [][]string{keys}
	}
	for i := range parts {
		paths = append(paths, diffValues(keys, oldParts[i], parts[i])...)
	}
	for _, key := range sortedUnion(oldKeyed, keyed) {
		paths = append(paths, diffValues(append(slices.Clip(keys), key), oldKeyed[key], keyed[key])...)
	}
	if len(paths) == 0 { // only the order has changed
		return [][]string{keys}
	}
	return paths
}

// split returns the members of a literal object or list, or the arguments of a function call. A string in a list is its
// own key. Two values can be compared member by member if they have the same form, which is "" for any other expression.
func (v value) split() (form string, keyed map[string]value, parts []value) {
	keyed = map[string]value{}
	switch e := v.expr.(type) {
	case *hclsyntax.ObjectConsExpr:
		for _, item := range e.Items {
			keyed[keyOf(item.KeyExpr)] = value{item.ValueExpr, v.text}
		}
		if len(keyed) == len(e.Items) && !slices.Contains(slices.Collect(maps.Keys(keyed)), wildcard) {
			return "{}", keyed, nil
		}
	case *hclsyntax.TupleConsExpr:
		for _, element := range e.Exprs {
			if key := keyOf(element); key != wildcard {
				keyed[key] = value{element, v.text}
			} else {
				parts = append(parts, value{element, v.text})
			}
		}
		return "[]", keyed, parts
	case *hclsyntax.FunctionCallExpr:
		for _, argument := range e.Args {
			parts = append(parts, value{argument, v.text})
		}
		return e.Name, nil, parts
	}
	return "", nil, nil
}
