package schema

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// A Type is a Terraform type. The zero Type and unrecognised types are dynamic and accept any
// value.
type Type struct {
	Name    string           // string, number, bool, list, set, map, object, tuple, or ""
	Element *Type            // of a list, a set or a map
	Fields  map[string]*Type // of an object
}

// UnmarshalJSON reads a type as the tools write it: "string", ["list", "string"],
// ["object", {...}].
func (t *Type) UnmarshalJSON(data []byte) error {
	var name string
	if json.Unmarshal(data, &name) == nil {
		t.Name = name
		if !t.Scalar() {
			t.Name = ""
		}
		return nil
	}
	var parts []json.RawMessage
	if json.Unmarshal(data, &parts) != nil || len(parts) < 2 || json.Unmarshal(parts[0], &name) != nil {
		return nil
	}
	switch name {
	case "list", "set", "map":
		t.Name, t.Element = name, &Type{}
		return json.Unmarshal(parts[1], t.Element)
	case "object":
		t.Name = name
		return json.Unmarshal(parts[1], &t.Fields)
	case "tuple":
		t.Name = name
	}
	return nil
}

// Scalar reports whether the type is string, number or bool.
func (t Type) Scalar() bool { return t.Name == "string" || t.Name == "number" || t.Name == "bool" }

// settableCUE returns the CUE type of a value that a specification sets. at is the value's address as CUE
// text, or "" if it has no expressible one.
func (t Type) settableCUE(at string) string {
	switch {
	case t.Scalar():
		return markedStruct(at, t.Name)
	case t.Name == "list" || t.Name == "set":
		return markedStruct(at, "[..."+t.Element.settableCUE("")+"]")
	case t.Name == "tuple":
		return markedStruct(at, "[...]")
	case t.Name == "map":
		key := keyName(at)
		return markedStruct(at, `[`+key+`=string]: `+t.Element.settableCUE(entryAddress(at, key)))
	case t.Name == "object":
		return markedStruct(at, t.objectFields(at, "?", Type.settableCUE))
	}
	return markedStruct(at, "_, ...")
}

// computedCUE returns the CUE type of a value that the provider may compute. An unset collection is a
// disjunction, so that its length and elements are unknown; [...string] alone would count as an
// empty list.
func (t Type) computedCUE(at string) string {
	switch t.Name {
	case "object":
		return markedStruct(at, t.objectFields(at, "", Type.computedCUE))
	case "list", "set", "map", "tuple":
		if at == "" {
			return t.settableCUE("") + " | null"
		}
		return t.settableCUE(at) + " | " + markedStruct(at, "null")
	}
	return t.settableCUE(at)
}

// objectFields returns an object's fields, each formatted by field.
func (t Type) objectFields(at, mark string, field func(Type, string) string) string {
	var fields []string
	for _, name := range slices.Sorted(maps.Keys(t.Fields)) {
		fields = append(fields, strconv.Quote(name)+mark+": "+field(*t.Fields[name], fieldAddress(at, name)))
	}
	return strings.Join(fields, ", ")
}

// markedStruct returns a struct that holds content, a scalar or fields, and its origin. A struct with
// only an embedded scalar and definitions behaves as that scalar, and the definitions travel with
// it.
func markedStruct(at, content string) string {
	switch {
	case at != "":
		return `{#refs: {"` + at + `": true, ...}, ` + content + `}`
	case content == "_, ...":
		return "_"
	case strings.HasPrefix(content, "[K") || strings.Contains(content, ":"):
		return "{" + content + "}"
	}
	return content
}

// fieldAddress returns the address of an attribute of the value at an address.
func fieldAddress(at, name string) string {
	if at == "" {
		return ""
	}
	return at + "." + name
}

func entryAddress(at, key string) string {
	if at == "" {
		return ""
	}
	return at + `[\(strconv.Quote(` + key + `))]`
}

// keyName returns a name for a map's keys that no enclosing map uses.
func keyName(at string) string { return "K" + strconv.Itoa(strings.Count(at, "strconv.Quote")) }
