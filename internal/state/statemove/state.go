package statemove

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"maps"
	"reflect"
	"slices"
	"strings"
)

// A State is a parsed private copy of a state file. It preserves the fields that this package does not interpret.
type State struct {
	header  map[string]any
	objects []object
	byName  map[string]object // the managed objects that are not deposed, by address
}

// An object is one resource instance in a state, together with the fields of its resource.
type object struct {
	Address
	name               string // the address as text
	resource, instance map[string]any
}

func (o object) isManaged() bool { return o.resource["mode"] == "managed" }

func (o object) attributes() map[string]any {
	attributes, _ := o.instance["attributes"].(map[string]any)
	return attributes
}

// provider returns the source address of the object's provider.
func (o object) provider() string {
	// With OpenTofu's for_each on providers, the state records the provider for each instance. Otherwise it records the
	// provider for the whole resource.
	configuration := cmp.Or(textOf(o.instance, "provider"), textOf(o.resource, "provider"))
	_, source, _ := strings.Cut(configuration, `provider["`)
	source, _, _ = strings.Cut(source, `"`)
	return source
}

func textOf(fields map[string]any, name string) string {
	text, _ := fields[name].(string)
	return text
}

// ParseState reads the output of state pull, which is empty if there is no state.
func ParseState(data []byte) (*State, error) {
	if len(bytes.TrimSpace(data)) == 0 {
		data = []byte(`{"version": 4, "serial": 0, "lineage": ""}`)
	}
	s := &State{byName: map[string]object{}}
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.UseNumber()
	if decoder.Decode(&s.header) != nil || s.header["version"] != json.Number("4") { // the decoder's error could quote a secret
		return nil, errors.New("the state is encrypted, or not of format version 4")
	}

	resources, _ := s.header["resources"].([]any)
	for _, r := range resources {
		resource, _ := r.(map[string]any)
		instances, _ := resource["instances"].([]any)
		for _, i := range instances {
			instance, _ := i.(map[string]any)
			a := Address{textOf(resource, "module"), textOf(resource, "type"), textOf(resource, "name"), instance["index_key"]}
			o := object{a, a.String(), resource, instance}
			s.objects = append(s.objects, o)
			if o.isManaged() && instance["deposed"] == nil {
				s.byName[o.name] = o
			}
		}
	}
	return s, nil
}

// Has reports whether the state has a managed object at or below an entry's address.
func (s *State) Has(address string) bool { return len(s.find(address)) > 0 }

func (s *State) find(address string) (found []object) {
	for _, o := range s.objects {
		if covers(address, o.name) && o.isManaged() {
			found = append(found, o)
		}
	}
	return found
}

func (s *State) hasOutputs() bool {
	outputs, _ := s.header["outputs"].(map[string]any)
	return len(outputs) > 0
}

// Vacate returns the next version of a state that no stack uses any more. It removes the objects at the addresses, and also
// the outputs, which nothing would keep up to date.
func (s *State) Vacate(addresses []string) []byte {
	number, _ := s.header["serial"].(json.Number)
	serial, _ := number.Int64() // the tool refuses a serial that does not advance
	next := State{header: maps.Clone(s.header)}
	next.header["serial"], next.header["outputs"] = serial+1, map[string]any{}
	delete(next.header, "check_results")
	return next.encode(slices.DeleteFunc(s.find(""), func(o object) bool { return slices.Contains(addresses, o.name) }))
}

// isSame reports whether two states have a lineage and the same content, so that they may be one state that was read twice.
func (s *State) isSame(other *State) bool {
	return textOf(s.header, "lineage") != "" && reflect.DeepEqual(s.header, other.header)
}

// encode returns the state file with the given objects in place of its own. The lineage and serial do not change.
func (s *State) encode(objects []object) []byte {
	resources, byName := []any{}, map[string]map[string]any{}
	for _, o := range objects {
		name := textOf(o.resource, "mode") + " " + o.Address.resource().String()
		r := byName[name]
		if r == nil {
			r = maps.Clone(o.resource)
			r["module"], r["name"], r["instances"] = o.Module, o.Name, []any{}
			byName[name], resources = r, append(resources, r)
		}
		r["instances"] = append(r["instances"].([]any), o.instance)
	}

	header := maps.Clone(s.header)
	header["resources"] = resources
	data, _ := json.Marshal(header) // decoded JSON always encodes
	return data
}

// movedTo returns the object under another address. It drops the object's dependencies, which the tool records anew.
func (o object) movedTo(a Address) object {
	o.Address, o.name, o.instance = a, a.String(), maps.Clone(o.instance)
	o.instance["index_key"] = a.Key
	delete(o.instance, "dependencies")
	return o
}

// hasID reports whether an object has an id that identifies it. In some types, such as random_password, the id is missing or
// the same for all objects.
func hasID(attributes map[string]any) bool {
	return !slices.Contains([]string{"", "-", "none"}, textOf(attributes, "id"))
}

// isSameObject reports whether two sets of attributes describe the same cloud object, by their ID and ARN. Without an ID, it
// compares all the strings that both sets have.
func isSameObject(a, b map[string]any) bool {
	for name := range a {
		x, y := textOf(a, name), textOf(b, name)
		if x != y && (name == "id" || x != "" && y != "" && (name == "arn" || !hasID(a))) {
			return false
		}
	}
	return a != nil && b != nil
}
