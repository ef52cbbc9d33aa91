package setup

import (
	"cmp"
	"reflect"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/assize-iac/assize/internal/support/lazy"
)

const credentialsAdvice = "give the stack cloud credentials on the server (docs/guides/cloud-credentials.md)"

var requirementKey = lazy.Regexp(`(?i)requir|approv|^access.?control`)

// decodeSource decodes another tool's configuration file into config, and reports each key that config has no field
// for. advice holds the text to add for such a key, by the key's last segment. If a key without advice looks like an
// apply requirement, the file's default requirements are marked as unknown.
func (d *draft) decodeSource(s *source, config any, advice map[string]string) error {
	node, err := d.readYAML(s.file)
	if err != nil {
		return err
	}
	if err := node.Decode(config); err != nil {
		return cannotConvert(s.file, err)
	}

	for _, key := range findUnreadKeys(node, reflect.TypeOf(config).Elem(), "") {
		text, known := advice[key[strings.LastIndex(key, ".")+1:]]
		d.unconverted.add(strings.TrimSuffix(noEquivalent+"; "+text, "; "), s.file+" "+key)
		if !known && requirementKey().MatchString(key) {
			s.defaults.unknown = true
		}
	}
	return nil
}

// findUnreadKeys returns the dotted paths of the keys that decoding n into t drops.
func findUnreadKeys(n *yaml.Node, t reflect.Type, prefix string) (keys []string) {
	switch {
	case n.Kind == yaml.AliasNode:
		return findUnreadKeys(n.Alias, t, prefix)
	case n.Kind == yaml.SequenceNode:
		for _, item := range n.Content {
			keys = append(keys, findUnreadKeys(item, t, prefix)...)
		}
		return keys
	case t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice:
		return findUnreadKeys(n, t.Elem(), prefix)
	case t.Kind() != reflect.Map && t.Kind() != reflect.Struct:
		return nil
	}

	var values map[string]yaml.Node
	_ = n.Decode(&values) // a scalar has no keys
	for key, value := range values {
		if field := findFieldType(t, key); field != nil {
			keys = append(keys, findUnreadKeys(&value, field, prefix+key+".")...)
		} else {
			keys = append(keys, prefix+key)
		}
	}
	return keys
}

// findFieldType returns the type that a key of a map or struct is decoded into, or nil.
func findFieldType(t reflect.Type, key string) reflect.Type {
	if t.Kind() == reflect.Map {
		return t.Elem()
	}
	for _, field := range reflect.VisibleFields(t) {
		if field.IsExported() && cmp.Or(field.Tag.Get("yaml"), strings.ToLower(field.Name)) == key {
			return field.Type
		}
	}
	return nil
}

// isOn reports the value of a flag that defaults to true.
func isOn(flag *bool) bool { return flag == nil || *flag }
