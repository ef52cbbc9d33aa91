package spec

import "github.com/assize-iac/assize/internal/spec/schema"

// fillObjects sets the omitted attributes of every object in e to null, in place. HCL's block syntax
// does this for attributes such as a security group's ingress; its JSON syntax requires them all
// (docs/reference/spec.md#unset-values).
func fillObjects(e expression, t *schema.Type) expression {
	if t == nil {
		return e
	}
	switch e := e.(type) {
	case tuple:
		for _, element := range e {
			if _, isObject := element.(object); !isObject && t.Element != nil && t.Element.Name == "object" {
				fillObjects(element, t) // a nested list, which flatten splices in
			} else {
				fillObjects(element, t.Element)
			}
		}
	case object:
		for name, field := range t.Fields {
			e[name] = orNull(fillObjects(e[name], field))
		}
		if t.Name == "map" {
			for _, entry := range e {
				fillObjects(entry, t.Element)
			}
		}
	case toolCall:
		switch e.name {
		case "concat", "distinct", "flatten", "reverse", "tolist", "toset": // these keep their elements
			for _, arg := range e.args {
				fillObjects(arg, t)
			}
		}
	}
	return e
}
