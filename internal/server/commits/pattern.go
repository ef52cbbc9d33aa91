package commits

import (
	"reflect"
	"slices"

	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
)

// checkPatterns refuses a commit in which a stack pattern of a policy or exception names a folder but does not match
// the stacks below it. If only the default branch has such a policy pattern, the pattern is widened to those stacks
// instead, so that the pull request that corrects it is checked and can be merged.
func (r *selector) checkPatterns() error {
	if r.Drift {
		return nil
	}
	warnings, err := r.head.LintPatterns()
	if err != nil {
		return err
	}
	for _, m := range r.head.PatternProblemsUnder(r.base.Config.Settings) {
		if m.Err() != nil {
			r.out.Widened[m.Pattern] = m.Fixed()
			warnings = append(warnings, "on the default branch, "+m.String()+"; the policy is applied to those stacks")
		}
	}
	r.out.Warnings = append(r.out.Warnings, warnings...)
	return nil
}

// extendPolicies applies a policy of the default branch to the stacks that the commit adds to that policy's stack
// patterns, which is safe because it can only add checks. It warns about any other new or changed policy entry of the
// commit, which takes effect only once it is on the default branch.
func (r *selector) extendPolicies(keys []stack.Key) {
	trusted := r.base.Config.Settings.Policies
	for _, own := range r.head.Config.Settings.Policies {
		same := func(p settings.Policy) bool {
			p.Stacks = own.Stacks
			p.ExcludeStacks = own.ExcludeStacks
			p.At = own.At
			return reflect.DeepEqual(p, own)
		}
		var unchecked []string
		for _, k := range keys {
			covers := func(p settings.Policy) bool { return same(p) && p.Binds(k.Path) }
			switch i := slices.IndexFunc(trusted, same); {
			case !own.Binds(k.Path) || slices.ContainsFunc(trusted, covers):
			case i >= 0 && (settings.Policy{ExcludeStacks: trusted[i].ExcludeStacks}).Binds(k.Path):
				r.out.Extended[i] = append(r.out.Extended[i], settings.QuoteGlob(k.Path))
			default:
				unchecked = append(unchecked, k.String())
			}
		}
		if len(unchecked) > 0 && !r.Drift {
			r.out.Warnings = append(r.out.Warnings, "the new or changed entry for policy "+own.Path+" has not checked "+
				stack.Abbreviate(unchecked, 10)+"; it takes effect when it is on the default branch")
		}
	}
}

// extendChecks runs a check of the default branch for the stacks that the commit adds to that check's stack patterns.
// It warns about the checks of the commit that do not run as the commit defines them.
func (r *selector) extendChecks(keys []stack.Key) {
	trusted := r.base.Config.Settings.Checks
	for _, own := range r.head.Config.Settings.Checks {
		i := slices.IndexFunc(trusted, func(c settings.Check) bool { return c.Name == own.Name })
		var unchecked []string
		for _, k := range keys {
			if !own.Covers(k) {
				continue
			}
			runs := i >= 0 && (settings.Check{ExcludeStacks: trusted[i].ExcludeStacks}).Covers(k)
			if runs && !trusted[i].Covers(k) {
				r.out.ExtendedChecks[own.Name] = append(r.out.ExtendedChecks[own.Name], settings.QuoteGlob(k.String()))
			}
			if !runs || !sameDefinition(trusted[i], own) {
				unchecked = append(unchecked, k.String())
			}
		}
		if len(unchecked) > 0 && !r.Drift {
			r.out.Warnings = append(r.out.Warnings, "the new or changed entry for check "+own.Name+" has not checked "+
				stack.Abbreviate(unchecked, 10)+"; it takes effect when it is on the default branch")
		}
	}
}

// extendToRetired keeps applying the default branch's policies and checks to a stack that now exists only on an
// environment branch, if that branch's settings still apply them to the stack. The default branch may have removed the
// stack's pattern together with its directory.
func (r *selector) extendToRetired(keys []stack.Key) {
	trusted := r.base.Config.Settings
	branch := r.former.Config.Settings
	for _, k := range keys {
		if _, known := r.base.Graph.Stack(k); known {
			continue
		}
		for i, p := range trusted.Policies {
			binds := func(own settings.Policy) bool { return own.Path == p.Path && own.Binds(k.Path) }
			if !slices.ContainsFunc(trusted.Policies, binds) && slices.ContainsFunc(branch.Policies, binds) {
				r.out.Extended[i] = append(r.out.Extended[i], settings.QuoteGlob(k.Path))
			}
		}
		for _, c := range trusted.Checks {
			covers := func(own settings.Check) bool { return own.Name == c.Name && own.Covers(k) }
			if !c.Covers(k) && slices.ContainsFunc(branch.Checks, covers) {
				r.out.ExtendedChecks[c.Name] = append(r.out.ExtendedChecks[c.Name], settings.QuoteGlob(k.String()))
			}
		}
	}
}

// sameDefinition reports whether two checks differ at most in their stacks.
func sameDefinition(a, b settings.Check) bool {
	a.Stacks = b.Stacks
	a.ExcludeStacks = b.ExcludeStacks
	a.At = b.At
	return reflect.DeepEqual(a, b)
}

// widenPolicies returns a copy of cfg whose policies and checks cover more stacks. It adds the corrected form of each
// stack pattern that missed the stacks below a folder, and the stacks that the commit adds to the patterns.
func widenPolicies(cfg repo.Config, found Result) repo.Config {
	if cfg.Settings == nil { // the default branch's assize.yaml cannot be loaded
		return cfg
	}
	root := *cfg.Settings
	root.Policies = slices.Clone(root.Policies)
	for i, p := range root.Policies {
		root.Policies[i].Stacks = slices.Concat(p.Stacks, found.Extended[i])
		for _, pattern := range p.Stacks {
			if wider, ok := found.Widened[pattern]; ok {
				root.Policies[i].Stacks = append(slices.Clip(root.Policies[i].Stacks), wider)
			}
		}
	}
	root.Checks = slices.Clone(root.Checks)
	for i, c := range root.Checks {
		root.Checks[i].Stacks = slices.Concat(c.Stacks, found.ExtendedChecks[c.Name])
		for _, pattern := range c.Stacks {
			if wider, ok := found.Widened[pattern]; ok {
				root.Checks[i].Stacks = append(slices.Clip(root.Checks[i].Stacks), wider)
			}
		}
	}
	cfg.Settings = &root
	return cfg
}
