package httpbind

import (
	"reflect"
	"slices"
	"strings"
	"time"
)

// A Schemas maps type names to their JSON Schemas.
type Schemas map[string]map[string]any

// Of returns a type's schema, or a reference to it for a struct.
func (s Schemas) Of(t reflect.Type) map[string]any {
	switch t.Kind() {
	case reflect.String:
		return map[string]any{"type": "string"}
	case reflect.Bool:
		return map[string]any{"type": "boolean"}
	case reflect.Int, reflect.Int64:
		return map[string]any{"type": "integer"}
	case reflect.Slice:
		return map[string]any{"type": "array", "items": s.Of(t.Elem())}
	case reflect.Map:
		return map[string]any{"type": "object", "additionalProperties": s.Of(t.Elem())}
	case reflect.Pointer:
		return s.Of(t.Elem())
	}
	if t == reflect.TypeFor[time.Time]() {
		return map[string]any{"type": "string", "format": "date-time"}
	}
	if t.Kind() != reflect.Struct {
		return map[string]any{} // an empty schema allows any value
	}
	name := typeName(t)
	if s[name] == nil {
		s[name] = map[string]any{} // register the name before visiting the fields, because a type may be recursive
		s[name] = s.objectSchema(Fields(t))
	}
	return map[string]any{"$ref": "#/components/schemas/" + name}
}

// objectSchema returns the schema of the body fields.
func (s Schemas) objectSchema(fields []Field) map[string]any {
	properties, required := map[string]any{}, []string{}
	for _, f := range fieldsAt(fields, Body) {
		properties[f.Name] = s.Field(f)
		if f.Required {
			required = append(required, f.Name)
		}
	}
	schema := map[string]any{"type": "object", "properties": properties, "additionalProperties": false}
	if len(required) > 0 {
		slices.Sort(required)
		schema["required"] = required
	}
	return schema
}

// Field returns the schema of one field.
func (s Schemas) Field(f Field) map[string]any {
	schema := s.Of(f.Type)
	if f.Doc != "" {
		schema["description"] = f.Doc
	}
	return schema
}

// Bounded returns a request field's schema with the limits that [Decode] enforces.
func (s Schemas) Bounded(f Field) map[string]any {
	schema := s.Of(f.Type)
	switch f.Type.Kind() {
	case reflect.String:
		schema["maxLength"] = f.Max
	case reflect.Int, reflect.Int64:
		schema["minimum"], schema["maximum"] = 0, f.Max
	}
	return schema
}

// Request returns the schema of a request's body, or nil if it has none.
func (s Schemas) Request(t reflect.Type) map[string]any {
	fields := fieldsAt(Fields(t), Body)
	if len(fields) == 0 {
		return nil
	}
	schema := s.objectSchema(fields)
	for _, f := range fields {
		bounded := s.Bounded(f)
		if f.Doc != "" {
			bounded["description"] = f.Doc
		}
		schema["properties"].(map[string]any)[f.Name] = bounded
	}
	return schema
}

// typeName returns a type's schema name, such as StackPage for Page[Stack].
func typeName(t reflect.Type) string {
	name, of, generic := strings.Cut(t.Name(), "[")
	if !generic {
		return name
	}
	of = strings.TrimSuffix(of, "]")
	return of[strings.LastIndexByte(of, '.')+1:] + name
}
