package statediff

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan/secret"
)

// Contents are the objects and outputs of one state.
type Contents struct {
	objects map[string]object
	outputs map[string]any
	found   secret.Collector
	secrets secret.Set // index of the secrets in found
}

// Read decodes a state. Empty data is a state without contents.
func Read(data []byte) (*Contents, error) {
	c, found := &Contents{outputs: map[string]any{}}, secret.Collector{}
	if len(data) == 0 {
		return c, nil
	}
	var err error
	if c.objects, err = decodeObjects(data, found); err != nil {
		return nil, err
	}
	var doc struct{ Outputs map[string]output }
	if err := unmarshalExact(data, &doc); err != nil {
		return nil, err
	}
	for name, o := range doc.Outputs {
		c.outputs[name] = o.Value
		if o.Sensitive {
			c.outputs[name] = sensitive{Value: o.Value}
		}
	}
	c.found, c.secrets = found, found.Index()
	return c, nil
}

// ExceptPublic returns contents that do not mask copies of the texts that public accepts. This is needed because a
// state marks all members of a secret variable, without recording the variable itself. c may be nil.
func (c *Contents) ExceptPublic(public func(string) bool) *Contents {
	if c == nil {
		return nil
	}
	out := *c
	out.found = c.found.ExceptPublic(public)
	out.secrets = out.found.Index()
	return &out
}

// Output returns the value of a root output, or nil, and whether it must be masked.
func (c *Contents) Output(name string) (value any, mask bool) {
	if s, ok := c.outputs[name].(sensitive); ok {
		return s.Value, true
	}
	return c.outputs[name], c.secrets.In(c.outputs[name])
}

// IsTainted reports whether the state has an instance whose creation did not complete.
func (c *Contents) IsTainted(address string) bool { return c.objects[address]["(status)"] != nil }

// Secrets returns the state's secrets. A nil c stands for a state that could not be read, and its catalog is marked as
// incomplete.
func (c *Contents) Secrets() secret.Catalog {
	if c == nil {
		return secret.Catalog{Incomplete: true}
	}
	return secret.Marked(c.secrets)
}

// Has reports whether the state has an instance, or one of its deposed objects.
func (c *Contents) Has(address, deposed string) bool {
	if deposed != "" {
		address += " (deposed " + deposed + ")"
	}
	return c.objects[address] != nil
}

// HasOtherDeposed reports whether an instance has a deposed object whose key is not among keys.
func (c *Contents) HasOtherDeposed(address string, keys []string) bool {
	for name := range c.objects {
		if key, ok := strings.CutPrefix(name, address+" (deposed "); ok && !slices.Contains(keys, strings.TrimSuffix(key, ")")) {
			return true
		}
	}
	return false
}

// Matches reports whether an instance is untainted and has every value in attributes.
func (c *Contents) Matches(address string, attributes any) bool {
	have, want := c.objects[address], object{}
	if have == nil || have["(status)"] != nil {
		return false
	}
	want.addLeaves("", attributes, secret.Collector{})
	for path, value := range want {
		if stored, ok := have[path]; ok && encodeValue(stored) != encodeValue(value) {
			return false
		}
	}
	return true
}
