package httpbind

import (
	"reflect"
	"slices"
	"strings"
)

// resolveIDs applies replace to the fields of a decoded request whose doc tag says that they
// hold IDs. A field that can also hold a name is left alone, because a name can resemble an ID.
func resolveIDs(request any, replace func(string) string) {
	replaceIDs(reflect.ValueOf(request), "", replace)
}

func replaceIDs(v reflect.Value, doc string, replace func(string) string) {
	switch v.Kind() {
	case reflect.Pointer:
		replaceIDs(v.Elem(), doc, replace)
	case reflect.Slice:
		for i := range v.Len() {
			replaceIDs(v.Index(i), doc, replace)
		}
	case reflect.Struct:
		for i := range v.NumField() {
			if field := v.Type().Field(i); field.IsExported() {
				replaceIDs(v.Field(i), field.Tag.Get("doc"), replace)
			}
		}
	case reflect.String:
		if id := replace(v.String()); id != v.String() && describesIDs(doc) {
			v.SetString(id)
		}
	}
}

func describesIDs(doc string) bool {
	words := strings.FieldsFunc(strings.ToLower(doc), func(r rune) bool { return r < 'a' || r > 'z' })
	return (slices.Contains(words, "id") || slices.Contains(words, "ids")) && !slices.Contains(words, "name")
}
