package commits

import (
	"context"
	"reflect"
	"slices"

	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
)

// checkPatterns refuses a commit in which a stack pattern of a policy or exception names a folder but does not match
// the stacks below it, or in which a mandatory pattern matches no stack. If only the default branch has a pattern that
// names a folder, the pattern is widened to those stacks instead, so that the pull request that corrects it is checked
// and can be merged.
func (r *selector) checkPatterns(ctx context.Context) error {
	if r.Drift {
		return nil
	}
	// The mandatory patterns that must match are those that hold after the merge.
	var own, trusted repo.UnseenFiles
	if unseen := func(repo.Config) []string { return r.listUnseenFiles(ctx) }; r.EnvBranch.Name == "" {
		own = unseen
	} else {
		trusted = unseen
	}
	warnings, err := r.head.LintPatterns(own)
	if err != nil {
		return err
	}
	for _, m := range r.head.PatternProblemsUnder(r.base.Config.Settings, trusted) {
		if m.Disables {
			return onDefaultBranch(m.Err())
		}
		if m.Err() != nil {
			r.out.Widened[m.Pattern] = m.Fixed()
			warnings = append(warnings, "on the default branch, "+m.String()+"; the policy is applied to those stacks")
		}
	}
	r.out.Warnings = append(r.out.Warnings, warnings...)
	return nil
}

// listUnseenFiles returns the files of the branches that the commit is not for, and those that its work tree lacks.
func (r *selector) listUnseenFiles(ctx context.Context) []string {
	var tips []string
	if r.EnvBranch.Name != "" {
		tips = append(tips, r.Trusted)
	}
	for _, b := range r.base.Config.Settings.Branches {
		switch tip, fetched := r.OtherTips[b.Name]; {
		case b.Name == r.EnvBranch.Name || b.Name == r.DefaultBranch:
		case !fetched:
			r.out.MissingBranches = append(r.out.MissingBranches, b.Name)
		case tip != "":
			tips = append(tips, tip)
		}
	}
	files := slices.Clone(r.Skipped)
	for _, tip := range tips {
		listed, _ := git.MirrorCheckout(r.BaseDir).ListAt(ctx, tip, ".") // a branch that cannot be read excuses no pattern
		files = append(files, listed...)
	}
	return files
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
