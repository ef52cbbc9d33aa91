package spec

import (
	"slices"

	"github.com/assize-iac/assize/internal/spec/schema"
)

// fillObjects sets the omitted attributes of every object in e to null, in place. HCL's block syntax
// does this for attributes such as a security group's ingress; its JSON syntax requires them all
// (docs/reference/spec.md#unset-values). It also drops the conversions to a string that the type implies.
func fillObjects(e expression, t *schema.Type) expression {
	if t == nil {
		return e
	}
	switch e := e.(type) {
	case converted:
		if t.Name == "string" {
			return template{e.of}
		}
	case loop:
		e.value = fillObjects(e.value, t.Element)
		return e
	case tuple:
		for i, element := range e {
			if _, isObject := element.(object); !isObject && t.Element != nil && t.Element.Name == "object" {
				// This is a nested list that flatten splices in, so it has the outer list's type.
				fillObjects(element, t)
			} else {
				e[i] = fillObjects(element, t.Element)
			}
		}
	case object:
		for name, field := range t.Fields {
			e[name] = orNull(fillObjects(e[name], field))
		}
		if t.Name == "map" {
			for key, entry := range e {
				e[key] = fillObjects(entry, t.Element)
			}
		}
	case toolCall:
		switch {
		case e.keepsElements():
			for _, arg := range e.args {
				fillObjects(arg, t)
			}
		case e.name == "merge":
			for _, arg := range e.args {
				fillEntries(arg, t)
			}
		}
	}
	return e
}

// keepsElements reports whether the elements of a call's result are those of its arguments.
func (e toolCall) keepsElements() bool {
	return slices.Contains([]string{"concat", "distinct", "flatten", "reverse", "tolist", "toset"}, e.name)
}

// fillEntries fills the entries of an argument of merge. A null in the argument itself would replace a value.
func fillEntries(arg expression, t *schema.Type) {
	if t.Name == "map" {
		fillObjects(arg, t)
		return
	}
	entries, _ := arg.(object)
	for name, entry := range entries {
		entries[name] = fillObjects(entry, t.Fields[name])
	}
}
