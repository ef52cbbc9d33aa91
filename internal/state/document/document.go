// Package document converts the JSON form of a state into the document used by state
// list, show and query, with CUE paths for specifications. Secrets are masked before
// any query runs, so an expression cannot reveal them (docs/guides/spec.md).
package document

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan/planjson"
	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/spec/naming"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A State is one state, prepared for inspection. Its secrets are never exposed.
type State struct {
	Document  api.StateDocument
	specified bool
	addresses []string // the OpenTofu address of each resource in Document
	secrets   secret.Set
}

// A Source is where a state comes from.
type Source struct {
	At            api.State      // empty if there is no state yet
	Specification bool           // the state belongs to a CUE specification, so objects are named by CUE paths
	Secrets       secret.Catalog // other values to mask wherever they occur
}

// shown is the `tofu show -json` output for a state.
type shown struct {
	Values struct {
		Outputs map[string]struct {
			Sensitive bool            `json:"sensitive"`
			Value     json.RawMessage `json:"value"`
		} `json:"outputs"`
		Root module `json:"root_module"`
	} `json:"values"`
}

type module struct {
	Address   string     `json:"address"`
	Resources []resource `json:"resources"`
	Modules   []module   `json:"child_modules"`
}

type resource struct {
	Address   string          `json:"address"`
	Mode      string          `json:"mode"`
	Type      string          `json:"type"`
	Name      string          `json:"name"`
	Index     any             `json:"index"`
	Provider  string          `json:"provider_name"`
	Values    json.RawMessage `json:"values"`
	Sensitive json.RawMessage `json:"sensitive_values"`
	DependsOn []string        `json:"depends_on"`
	Tainted   bool            `json:"tainted"`
	Deposed   string          `json:"deposed_key"`

	module        string
	values, marks any
}

// Read parses the tool's output. Empty output is an empty state. Its errors quote no value.
func Read(raw []byte, from Source) (*State, error) {
	var text shown
	dec := json.NewDecoder(bytes.NewReader(raw))
	dec.UseNumber()
	if len(bytes.TrimSpace(raw)) > 0 && dec.Decode(&text) != nil {
		return nil, parseError()
	}
	resources, err := text.Values.Root.allResources()
	if err != nil {
		return nil, err
	}
	hidden, outputs := secret.Collector{}, map[string]output{}
	for _, r := range resources {
		hidden.Marked(r.values, r.marks)
	}
	for name, o := range text.Values.Outputs {
		v, err := decodeValue(o.Value)
		if err != nil {
			return nil, err
		}
		outputs[name] = output{v, o.Sensitive}
		hidden.MarkedAs(name, v, o.Sensitive)
	}
	s := &State{specified: from.Specification, secrets: hidden.With(from.Secrets.Collect()).Index()}
	s.fillDocument(from, resources, outputs)
	return s, nil
}

type output struct{ value, mark any }

// allResources returns the resources of a module and of those in it.
func (m *module) allResources() ([]resource, error) {
	var all []resource
	for _, r := range m.Resources {
		var err error
		r.module = m.Address
		if r.values, err = decodeValue(r.Values); err != nil {
			return nil, err
		}
		if r.marks, err = decodeValue(r.Sensitive); err != nil {
			return nil, err
		}
		all = append(all, r)
	}
	for i := range m.Modules {
		more, err := m.Modules[i].allResources()
		if err != nil {
			return nil, err
		}
		all = append(all, more...)
	}
	return all, nil
}

// decodeValue decodes a raw value, or returns nil if it is absent.
func decodeValue(raw json.RawMessage) (any, error) {
	if len(raw) == 0 {
		return nil, nil
	}
	v, err := planjson.Parse(string(raw))
	if err != nil {
		return nil, parseError()
	}
	return v, nil
}

func parseError() error {
	return problem.New(api.Unavailable, "cannot parse the state printed by the tool").WithHint("check the output of `tofu show -json`")
}

// fillDocument builds s.Document from a state's resources and outputs, with secrets masked.
func (s *State) fillDocument(from Source, resources []resource, outputs map[string]output) {
	d := api.StateDocument{Format: api.StateFormat, Lineage: from.At.Lineage, Serial: from.At.Serial, Resources: []api.Held{}, Outputs: map[string]any{}}
	called := func(address string) string {
		if from.Specification && address != "" {
			return naming.Path(s.secrets.Address(address))
		}
		return s.secrets.Address(address)
	}
	for _, r := range resources {
		values, _ := s.secrets.Mask(r.values, r.marks).(map[string]any)
		if values == nil {
			values = map[string]any{}
		}
		held := api.Held{
			Addr: called(r.Address), Mode: r.Mode, Type: r.Type, Name: r.Name, Provider: r.Provider, Values: values,
			Module: called(r.module), Index: s.displayIndex(r.Index), Tainted: r.Tainted, Deposed: r.Deposed,
		}
		for _, other := range r.DependsOn {
			held.DependsOn = append(held.DependsOn, called(other))
		}
		d.Resources = append(d.Resources, held)
		s.addresses = append(s.addresses, r.Address)
	}
	for name, o := range outputs {
		d.Outputs[name] = s.secrets.Mask(o.value, o.mark)
	}
	s.Document = d
}

// displayIndex redacts an instance key for display.
func (s *State) displayIndex(key any) any {
	if text, ok := key.(string); ok && s.secrets.InKey(text) {
		return map[string]any{"$sensitive": true}
	}
	return key
}

// JSON returns the document as one line.
func (s *State) JSON() []byte { return planjson.Encode(s.Document) }

// Redact replaces every secret of the state in text by (sensitive).
func (s *State) Redact(text string) string { return s.secrets.Redact(text) }

// A Found is one object and its tool address.
type Found struct {
	Object  api.Held
	Address string
}

// Find returns the object with this document name or tool address. Deposed objects are shown with
// their replacement.
func (s *State) Find(name string) (Found, error) {
	var found []Found
	for i, r := range s.Document.Resources {
		if r.Deposed != "" {
			continue
		}
		if s.addresses[i] == name { // tool addresses are unique
			return Found{r, s.addresses[i]}, nil
		}
		if r.Addr == name || r.Addr == naming.Dotted(name) {
			found = append(found, Found{r, s.addresses[i]})
		}
	}
	switch len(found) {
	case 0:
		return Found{}, problem.New(api.NotFound, "%s is not in the state", s.Redact(name)).WithHint("run assize state list to see the addresses")
	case 1:
		return found[0], nil
	}
	var addresses []string
	for _, f := range found {
		addresses = append(addresses, s.secrets.Address(f.Address))
	}
	return Found{}, problem.New(api.Invalid, "ambiguous name %s: matches %s", s.Redact(name), strings.Join(addresses, ", ")).
		WithHint("use one of these resource addresses")
}

// Renamed returns the tool address that the object would have at another path of a specification.
func (f Found) Renamed(path string) (string, error) {
	before, ok := strings.CutSuffix(f.Address, f.Object.Name)
	if !ok { // an instance that no specification creates
		return "", problem.New(api.Invalid, "cannot move %s: addresses with an instance key have no CUE path", f.Object.Addr).
			WithHint("run tofu state mv in .assize/spec")
	}
	return before + naming.Tool(naming.Dotted(path)), nil
}

// Holds reports whether the state contains the instance, resource or module at a Terraform address.
func (s *State) Holds(address string) bool {
	return slices.ContainsFunc(s.addresses, func(a string) bool { return isWithin(a, address) })
}

// isWithin reports whether address is outer, or an instance or resource of it.
func isWithin(address, outer string) bool {
	rest, ok := strings.CutPrefix(address, outer)
	return ok && (rest == "" || rest[0] == '[' || rest[0] == '.')
}

// Select returns the objects at or below any of the tool's addresses, in the state's order.
func (s *State) Select(addresses []string) (objects []api.Held) {
	for i, r := range s.Document.Resources {
		if slices.ContainsFunc(addresses, func(outer string) bool { return isWithin(s.addresses[i], outer) }) {
			objects = append(objects, r)
		}
	}
	return objects
}

// Specified reports whether the state is a specification's, whose objects have CUE paths.
func (s *State) Specified() bool { return s.specified }

// Shown redacts a tool address for display.
func (s *State) Shown(address string) string { return s.secrets.Address(address) }

// Text writes a value of the document for people: JSON on one line, with (sensitive) for masked
// values.
func Text(v any) string {
	if m, ok := v.(map[string]any); ok && len(m) == 1 && m["$sensitive"] == true {
		return "(sensitive)"
	}
	switch v := v.(type) {
	case map[string]any:
		return "{" + joinMembers(v) + "}"
	case []any:
		var parts []string
		for _, e := range v {
			parts = append(parts, Text(e))
		}
		return "[" + strings.Join(parts, ", ") + "]"
	}
	return string(planjson.Encode(v))
}

func joinMembers(object map[string]any) string {
	var parts []string
	for _, k := range slices.Sorted(maps.Keys(object)) {
		parts = append(parts, string(planjson.Encode(k))+": "+Text(object[k]))
	}
	return strings.Join(parts, ", ")
}
