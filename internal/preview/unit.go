package preview

import (
	"github.com/assize-iac/assize/internal/plan"
)

// Of returns the part of p that belongs to the stacks with these keys.
func (p Pending) Of(keys []string) Pending {
	part := Pending{}
	for _, key := range keys {
		if s, ok := p[key]; ok {
			part[key] = s
		}
	}
	return part
}

// ByKey returns the outputs by stack key.
func (p Pending) ByKey() map[string]map[string]plan.Output {
	outputs := map[string]map[string]plan.Output{}
	for key, s := range p {
		outputs[key] = s.Outputs
	}
	return outputs
}
