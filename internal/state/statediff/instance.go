package statediff

import (
	"github.com/assize-iac/assize/internal/plan/secret"
)

// An Instance is one object of a state.
type Instance struct {
	Address, Type string
	Managed       bool
	// Attributes wraps each value that is marked as sensitive in an opaque type. Unmarked secrets are not wrapped, and
	// are only listed in Secrets.
	Attributes map[string]any
	Secrets    secret.Collector // the values that are marked as sensitive, or are named like a secret
}

// Instances returns the objects of a state, and the values of its sensitive outputs.
func Instances(data []byte) ([]Instance, secret.Collector, error) {
	doc, err := decodeDocument(data)
	if err != nil {
		return nil, nil, err
	}
	outputs := secret.Collector{}
	for name, o := range doc.Outputs {
		outputs.MarkedAs(name, o.Value, o.Sensitive)
	}
	var all []Instance
	for _, r := range doc.Resources {
		for _, i := range r.Instances {
			found := secret.Collector{}
			r.flattenInstance(i, found)
			attributes, _ := i.Attributes.(map[string]any)
			if i.Attributes == nil {
				attributes, _ = i.Flat.(map[string]any)
			}
			all = append(all, Instance{Address: r.instanceAddress(i), Type: r.Type, Managed: r.Mode == "managed", Attributes: attributes, Secrets: found})
		}
	}
	return all, outputs, nil
}
