// Package schema parses provider schemas and generates one CUE package per provider,
// with closed, typed and documented definitions (docs/guides/spec.md).
package schema

import (
	"encoding/json"
	"errors"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Schemas holds the schemas of all providers of a configuration, as "tofu providers schema -json"
// prints them.
type Schemas struct {
	Providers map[string]*Provider // by source address
}

// A Provider is one provider's schema. Types that were not requested have only a name.
type Provider struct {
	Config    Schema
	Resources map[string]*Schema
	Data      map[string]*Schema
	Ephemeral map[string]*Schema
	Functions map[string]*Function
}

// printed is a provider schema as the tools print it, with its types not yet decoded.
type printed struct {
	Config    Schema                     `json:"provider"`
	Resources map[string]json.RawMessage `json:"resource_schemas"`
	Data      map[string]json.RawMessage `json:"data_source_schemas"`
	Ephemeral map[string]json.RawMessage `json:"ephemeral_resource_schemas"`
	Functions map[string]*Function       `json:"functions"`
}

// A Schema describes one resource type, or a provider's configuration.
type Schema struct {
	Version int   `json:"version"`
	Block   Block `json:"block"`
}

// A Block holds attributes and further blocks.
type Block struct {
	Attributes  map[string]*Attribute `json:"attributes"`
	Blocks      map[string]*Nested    `json:"block_types"`
	Description string                `json:"description"`
	Deprecated  bool                  `json:"deprecated"`
}

// An Attribute describes one value, which has either a type or nested attributes.
type Attribute struct {
	Type        Type     `json:"type"`
	Nesting     *Nesting `json:"nested_type"`
	Description string   `json:"description"`
	Required    bool     `json:"required"`
	Optional    bool     `json:"optional"`
	Computed    bool     `json:"computed"`
	Sensitive   bool     `json:"sensitive"`
	WriteOnly   bool     `json:"write_only"`
	Deprecated  bool     `json:"deprecated"`
}

// ValueType returns the type of the attribute's value, whether the schema gives it as a type or as nested attributes.
func (a *Attribute) ValueType() *Type {
	if a.Nesting == nil {
		return &a.Type
	}
	object := &Type{Name: "object", Fields: map[string]*Type{}}
	for name, nested := range a.Nesting.Attributes {
		object.Fields[name] = nested.ValueType()
	}
	if a.Nesting.Mode == Single || a.Nesting.Mode == Group {
		return object
	}
	return &Type{Name: string(a.Nesting.Mode), Element: object}
}

// A Nesting is the object, or the objects, that an attribute holds.
type Nesting struct {
	Attributes map[string]*Attribute `json:"attributes"`
	Mode       Mode                  `json:"nesting_mode"`
}

// A Nested is a block within a block.
type Nested struct {
	Mode  Mode  `json:"nesting_mode"`
	Block Block `json:"block"`
	Min   int   `json:"min_items"`
	Max   int   `json:"max_items"`
}

// A Mode is a nesting mode: how many objects there are and how they are indexed.
type Mode string

// The nesting modes. A group is a single object that is always present.
const (
	Single Mode = "single"
	Group  Mode = "group"
	List   Mode = "list"
	Set    Mode = "set"
	Map    Mode = "map"
)

// One reports whether a specification writes a block as one struct, not as a list.
func (n *Nested) One() bool {
	return n.Mode == Single || n.Mode == Group || n.Max == 1 && (n.Mode == List || n.Mode == Set)
}

// A Function is a function of a provider or of the tool.
type Function struct {
	Description string       `json:"description"`
	Return      Type         `json:"return_type"`
	Parameters  []*Parameter `json:"parameters"`
	Variadic    *Parameter   `json:"variadic_parameter"`
}

// A Parameter is a function parameter.
type Parameter struct {
	Name     string `json:"name"`
	Type     Type   `json:"type"`
	Nullable bool   `json:"is_nullable"`
}

// Decode parses the output of "providers schema -json" for the wanted types; nil selects all. It
// ignores additions within the same major format version, which a specification could not use.
func Decode(data []byte, wanted func(typ string) bool) (*Schemas, error) {
	var all struct {
		FormatVersion string              `json:"format_version"`
		Providers     map[string]*printed `json:"provider_schemas"`
	}
	if err := json.Unmarshal(data, &all); err != nil {
		return nil, parseError(err)
	}
	if !strings.HasPrefix(all.FormatVersion, "1.") {
		return nil, problem.New(api.Invalid, "unsupported provider schema format %q: must be 1.x", all.FormatVersion)
	}
	s := &Schemas{Providers: map[string]*Provider{}}
	for source, p := range all.Providers {
		if p == nil {
			continue
		}
		read := &Provider{Config: p.Config, Functions: p.Functions}
		var wrong [3]error
		read.Resources, wrong[0] = readTypes(p.Resources, wanted)
		read.Data, wrong[1] = readTypes(p.Data, wanted)
		read.Ephemeral, wrong[2] = readTypes(p.Ephemeral, wanted)
		if err := errors.Join(wrong[:]...); err != nil {
			return nil, parseError(err)
		}
		s.Providers[source] = read
	}
	return s, nil
}

// readTypes decodes the wanted types and records only the names of the others.
func readTypes(all map[string]json.RawMessage, wanted func(string) bool) (map[string]*Schema, error) {
	read := map[string]*Schema{}
	for typ, data := range all {
		read[typ] = nil
		if wanted == nil || wanted(typ) {
			var one Schema
			if err := json.Unmarshal(data, &one); err != nil {
				return nil, err
			}
			read[typ] = &one
		}
	}
	return read, nil
}

func parseError(err error) error {
	return problem.New(api.Invalid, "cannot parse the provider schemas: %w", err)
}
