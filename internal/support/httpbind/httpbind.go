// Package httpbind maps native API requests to Go structs using path, query and body
// tags. The server, the client and the OpenAPI generator share this mapping.
package httpbind

import (
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// A Request is the input of one endpoint: a struct whose tags give each field's location, and whose
// Route method gives the endpoint.
type Request interface {
	// Route returns the method and path as an http.ServeMux pattern. It is the same for every value of a type.
	Route() string
}

// A Location is the part of an HTTP request that carries a field, such as the path or the query.
type Location string

// The locations of a field in a request, named after their struct tags.
const (
	Path   Location = "path"
	Query  Location = "query"
	Header Location = "header"
	Body   Location = "json"
	Stream Location = "stream" // the whole body as bytes; the tag's value is the media type
)

// textMax is the default maximum size of a string field, in bytes.
const textMax = 255

// A Field is one field of a request.
type Field struct {
	Name     string
	Location Location
	Index    []int // for reflect.Value.FieldByIndex
	Type     reflect.Type
	Required bool
	Max      int // the maximum length of a string in bytes, or the maximum value of a number
	Doc      string
}

// Fields returns a struct's fields, flattening embedded structs.
func Fields(t reflect.Type) []Field {
	var fields []Field
	for _, f := range reflect.VisibleFields(t) {
		if f.Anonymous || !f.IsExported() {
			continue
		}
		for _, location := range []Location{Path, Query, Header, Stream, Body} {
			tag, ok := f.Tag.Lookup(string(location))
			if !ok || tag == "-" {
				continue
			}
			fields = append(fields, parseField(f, location, tag))
			break
		}
	}
	return fields
}

func parseField(f reflect.StructField, location Location, tag string) Field {
	name, options, _ := strings.Cut(tag, ",")
	required := location == Path || location == Body && !strings.Contains(options, "omit")
	most, err := strconv.Atoi(f.Tag.Get("max"))
	if err != nil {
		most = textMax
	}
	return Field{Name: name, Location: location, Index: f.Index, Type: f.Type, Required: required, Max: most, Doc: f.Tag.Get("doc")}
}

// fieldsAt returns the fields in one location.
func fieldsAt(fields []Field, location Location) []Field {
	return slices.DeleteFunc(slices.Clone(fields), func(f Field) bool { return f.Location != location })
}

// fieldNames returns the fields' names.
func fieldNames(fields []Field) []string {
	var all []string
	for _, f := range fields {
		all = append(all, f.Name)
	}
	return all
}
