package plan

import "github.com/assize-iac/assize/internal/plan/secret"

// WithSecrets returns a copy of p that also treats the given values as sensitive.
func (p *Plan) WithSecrets(values []string) *Plan {
	extra := secret.Collector{}
	for _, v := range values {
		extra.All(v)
	}
	out := *p
	out.secrets = secret.Union([]secret.Set{p.secrets, extra.Index()})
	return &out
}
