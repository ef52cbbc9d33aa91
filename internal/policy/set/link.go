package set

import (
	"cmp"
	"context"
	"slices"
	"strings"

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
			s.Policies[i].Err = err
			if linkage.Conflict != "" {
				s.Policies[i].separation = "the Rego policies conflict: " + linkage.Conflict
			}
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

// noteSeparation gives a note to Rego folders of one origin that use each other, but that
// Link has kept apart because of their settings. conftest would give other findings for them.
func (s Set) noteSeparation(ctx context.Context) {
	byOrigin := map[int][]int{}
	for i, p := range s.Policies {
		if p.isLinkable() && p.separation == "" {
			byOrigin[p.Origin] = append(byOrigin[p.Origin], i)
		}
	}
	for _, indexes := range byOrigin {
		var parts []policy.Source
		var paths []string
		keys := map[linkKey]bool{}
		for _, i := range indexes {
			p := s.Policies[i]
			parts, paths = append(parts, p.Source), append(paths, strings.Split(p.Source.Path, ",")...)
			keys[p.linkKey()] = true
		}
		// Skip policies that share a path. A Rego library that is listed in several policies with different settings
		// would make those policies seem to use each other's rules.
		repeats := len(slices.Compact(slices.Sorted(slices.Values(paths)))) < len(paths)
		if len(keys) < 2 || repeats {
			continue
		}
		linkage, _ := policy.Link(policy.WithContext(ctx, s.Engines), parts) // the evaluation reports any error
		for _, part := range linkage.Together {
			s.Policies[indexes[part]].separation = "the Rego policies have different settings, although one uses another's rules; see docs/reference/rego.md#several-folders"
		}
	}
}

// A linkKey is equal for policies that may be compiled together.
type linkKey struct {
	origin      int
	enforcement api.Enforcement
	options     string
}

func (p Policy) linkKey() linkKey {
	return linkKey{p.Origin, cmp.Or(p.Source.Enforcement, api.HardMandatory), policy.Source{Rego: p.Source.Rego}.Digest()}
}

func (p Policy) isLinkable() bool {
	return p.Err == nil && p.Source.Language == api.Rego && p.Source.Bundle == nil
}

// linkGroups returns the indexes of policies that may be compiled together. They
// must share origin and enforcement: one folder can add exceptions to another, and
// that must not weaken a stricter or an outer policy.
func (s Set) linkGroups() (groups [][]int) {
	byKey := map[linkKey][]int{}
	for i, p := range s.Policies {
		if p.isLinkable() {
			key := p.linkKey()
			byKey[key] = append(byKey[key], i)
		}
	}
	for _, group := range byKey {
		if len(group) > 1 {
			groups = append(groups, group)
		}
	}
	return groups
}
