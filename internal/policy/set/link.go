package set

import (
	"cmp"
	"context"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
)

// Link returns a copy of s in which Rego folders that use or extend each other are
// one policy, as in conftest. Validate and Evaluate call it themselves.
func (s Set) Link(ctx context.Context) Set {
	engines := policy.WithContext(ctx, s.Engines)
	s.Policies = slices.Clone(s.Policies)
	absorbed := map[int]bool{}
	for _, group := range s.linkGroups() {
		var parts []policy.Source
		for _, i := range group {
			parts = append(parts, s.Policies[i].Source)
		}
		linkage, err := policy.Link(engines, parts)
		for _, i := range group {
			s.Policies[i].Err, s.Policies[i].conflict = err, linkage.Conflict
		}
		if len(linkage.Together) == 0 {
			continue
		}
		var together []policy.Source
		for n, part := range linkage.Together {
			together = append(together, parts[part])
			absorbed[group[part]] = n > 0
		}
		s.Policies[group[linkage.Together[0]]].Source = policy.Merge(together)
	}
	var kept []Policy
	for i, p := range s.Policies {
		if !absorbed[i] {
			kept = append(kept, p)
		}
	}
	s.Policies = kept
	return s
}

// linkGroups returns the indexes of policies that may be compiled together. They
// must share origin and enforcement: one folder can add exceptions to another, and
// that must not weaken a stricter or an outer policy.
func (s Set) linkGroups() (groups [][]int) {
	type key struct {
		origin      int
		enforcement api.Enforcement
		options     string
	}
	byKey := map[key][]int{}
	for i, p := range s.Policies {
		if src := p.Source; p.Err == nil && src.Language == api.Rego && src.Bundle == nil {
			k := key{p.Origin, cmp.Or(src.Enforcement, api.HardMandatory), policy.Source{Rego: src.Rego}.Digest()}
			byKey[k] = append(byKey[k], i)
		}
	}
	for _, group := range byKey {
		if len(group) > 1 {
			groups = append(groups, group)
		}
	}
	return groups
}
