package cli

import (
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/repo"
)

// linkTestedPolicies merges the Rego folders that use each other, if one of them does not compile
// alone. It returns the paths to test, and the merged policy for each of them that needs it.
// A merged folder without test plans, such as a library, is tested only as a part of the others.
func (g *globals) linkTestedPolicies(o testOptions, paths []string, how testMode) ([]string, map[string]testedPolicy) {
	members := g.findLinkedPolicies(o, paths, how)
	failsAlone := func(t testedPolicy) bool { return policy.Check(g.Engines, t.src) != nil }
	if !slices.ContainsFunc(members, failsAlone) {
		return paths, nil
	}
	merged := mergeTestedPolicies(members)
	linked := map[string]testedPolicy{}
	var libraries []string
	for _, t := range members {
		if fixtures, err := repo.ReadFixtures(o.dir, repo.FixtureDir(o.dir, t.src.Path), false); err == nil && len(fixtures) == 0 {
			libraries = append(libraries, t.src.Path)
		}
		linked[t.src.Path] = merged
	}
	// If no folder has test plans, still test the first folder, so that it reports the missing plans.
	if len(libraries) == len(members) {
		libraries = libraries[1:]
	}
	return slices.DeleteFunc(slices.Clone(paths), func(path string) bool { return slices.Contains(libraries, path) }), linked
}

// findLinkedPolicies returns the policies that a check would compile together. Errors are left
// for each policy's own test to report.
func (g *globals) findLinkedPolicies(o testOptions, paths []string, how testMode) (members []testedPolicy) {
	if len(paths) < 2 {
		return nil
	}
	var candidates []testedPolicy
	var sources []policy.Source
	for _, path := range paths {
		if t, err := g.readTestedPolicy(o, path, how); err == nil && t.src.Language == api.Rego && t.src.Bundle == nil {
			candidates, sources = append(candidates, t), append(sources, t.src)
		}
	}
	if len(sources) < 2 {
		return nil
	}
	linkage, err := policy.Link(g.Engines, sources)
	if err != nil || linkage.Conflict != "" {
		return nil
	}
	for _, i := range linkage.Together {
		members = append(members, candidates[i])
	}
	return members
}

func mergeTestedPolicies(members []testedPolicy) testedPolicy {
	var sources []policy.Source
	var tests, mocks []policy.File
	for _, t := range members {
		sources = append(sources, t.src)
		tests = append(tests, t.tests...)
		mocks = append(mocks, t.src.Mocks...)
	}
	merged := members[0]
	merged.src, merged.tests = policy.Merge(sources), tests
	merged.src.Mocks = mocks
	return merged
}

// readConfigured returns the paths of the policies in assize.yaml, and makes its directory the base of all paths.
func (o *testOptions) readConfigured() (paths []string, _ error) {
	cfg, err := repo.Settings(o.dir)
	if err != nil {
		return nil, err
	}
	o.dir, o.configured = cfg.Root, map[string]policy.Source{}
	for _, p := range cfg.Settings.Policies {
		if slices.Contains(paths, p.Path) {
			continue
		}
		src, err := cfg.PolicyWithoutExceptions(p)
		if err != nil {
			return nil, err
		}
		paths, o.configured[p.Path] = append(paths, p.Path), src
	}
	return paths, nil
}
