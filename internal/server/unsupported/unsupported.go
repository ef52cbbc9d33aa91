// Package unsupported lists the Terraform Cloud settings that the server accepts for
// compatibility but does not act on. The one table drives Warning headers, the
// report of assize server verify and docs/reference/unsupported.md.
package unsupported

import (
	"fmt"
	"slices"
	"strings"
)

// A Setting is an attribute value, or a whole resource type, that has no effect.
type Setting struct {
	Resource  string // JSON:API type
	Attribute string // dots separate nested names; empty for the whole resource
	// Values lists the unsupported values. nil means every value except false, zero and the empty value.
	Values []string
	Reason string
}

// String returns the warning for s. It contains no user input.
func (s Setting) String() string {
	if s.Attribute == "" {
		return s.Describe()
	}
	return s.Resource + ": " + s.Describe()
}

// Describe returns the warning for s, for a reader who already knows the type of an attribute's resource.
func (s Setting) Describe() string {
	if s.Attribute == "" {
		return s.Resource + " have no effect: " + s.Reason
	}
	name := s.Attribute
	if s.Values != nil {
		name += "=" + strings.Join(s.Values, "|")
	}
	return name + " has no effect: " + s.Reason
}

// Find returns the unsupported settings among a resource's decoded JSON attributes.
func Find(resource string, attributes map[string]any) []Setting {
	var found []Setting
	for _, s := range table {
		if s.Resource == resource && (s.Attribute == "" || s.matchesValue(lookupPath(attributes, s.Attribute))) {
			found = append(found, s)
		}
	}
	return found
}

func lookupPath(value any, path string) any {
	for name := range strings.SplitSeq(path, ".") {
		object, _ := value.(map[string]any)
		value = object[name]
	}
	return value
}

func (s Setting) matchesValue(value any) bool {
	switch v := value.(type) {
	case []any:
		return slices.ContainsFunc(v, s.matchesValue)
	case map[string]any:
		return len(v) > 0
	}
	if s.Values != nil {
		return slices.Contains(s.Values, fmt.Sprint(value))
	}
	return value != nil && value != false && value != "" && value != 0.0
}

// A Use is an unsupported setting and the stored resources that have it.
type Use struct {
	Setting string   `json:"setting"`
	Where   []string `json:"where"` // ORGANISATION or ORGANISATION/NAME
}
