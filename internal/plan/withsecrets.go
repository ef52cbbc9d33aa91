package plan

import (
	"maps"

	"github.com/assize-iac/assize/internal/plan/secret"
)

// WithSecrets returns a copy of p that also treats the given values as sensitive, and
// the variables that hold them: a [CopyFinder] keeps whatever a public variable sets.
func (p *Plan) WithSecrets(values []string) *Plan {
	collected := secret.Collector{}
	for _, v := range values {
		collected.All(v)
	}
	out, extra := *p, collected.Index()
	out.secrets = secret.Union([]secret.Set{p.secrets, extra})
	out.config.Variables = maps.Clone(p.config.Variables)
	for name, v := range p.config.Variables {
		v.Sensitive = v.Sensitive || extra.In(p.Variables[name])
		out.config.Variables[name] = v
	}
	return &out
}
