package repo

import (
	"context"
	"fmt"
	"os"
	"path"
	"slices"

	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
)

// This file finds the protections that a stack has lost (docs/reference/rollouts.md#protected-stacks).

// listDropped returns the mandatory policies and checks, of the checkout and of the default branch, that a command with
// the options o would not evaluate. names is the result of [branchTip.findNames].
func (c Config) listDropped(ctx context.Context, base branchTip, names map[stack.Key][]stack.Key, o *PolicyOptions) map[stack.Key][]settings.Written {
	if o == nil || o.Trusted != nil { // a pipeline destroys a deleted stack under the policies of its own commit
		return nil
	}
	dropped := map[stack.Key][]settings.Written{}
	for _, file := range c.governingConfigs() {
		tip := base
		if file.Root != c.Root {
			tip, _ = file.openDefaultBranch(ctx) // an invalid outer file declares nothing
			tip.close()
		}
		evaluated := file.Settings
		if o.Explicit() {
			evaluated = &settings.Root{}
		}
		isNamed := func(p settings.Policy) bool { return o.names(file.Root, p) }
		for k, own := range names {
			own = slices.Clone(own)
			for i := range own {
				own[i].Path = path.Join(c.rootFrom(file), own[i].Path)
			}
			dropped[k] = addWritten(dropped[k], listEscaped(file.Settings, "", own[:1], evaluated, isNamed))
			dropped[k] = addWritten(dropped[k], listEscaped(tip.config.Settings, " on "+tip.name, own, evaluated, isNamed))
		}
	}
	return dropped
}

// listEscaped describes the results of [settings.Root.ListEscaped] for each of a stack's names, of which the first is
// its present key. before may be nil.
func listEscaped(before *settings.Root, where string, names []stack.Key, after *settings.Root, isKept func(settings.Policy) bool) (all []settings.Written) {
	if before == nil {
		return nil
	}
	for _, from := range names {
		policies, checks := before.ListEscaped(from, after, names[0])
		for _, p := range slices.DeleteFunc(policies, isKept) {
			all = append(all, settings.Written{Key: "policy " + p.Path, At: p.At.String() + where})
		}
		for _, c := range checks {
			all = append(all, settings.Written{Key: "check " + c.Name, At: c.At.String() + where})
		}
	}
	return all
}

// names reports whether a flag evaluates a policy of the assize.yaml in root as that file would.
func (o PolicyOptions) names(root string, p settings.Policy) bool {
	listed, err := os.Stat(resolvePath(root, p.Path))
	hasOptions := len(p.Data)+len(p.Facts)+len(p.Namespaces) > 0 || p.AllNamespaces
	flagged := SplitPaths(o.BaseDir, slices.Concat(o.Any, o.Rules, o.Rego, o.CUE, o.Added))
	return err == nil && !hasOptions && slices.ContainsFunc(flagged, func(name string) bool {
		named, err := os.Stat(resolvePath(o.BaseDir, name))
		return err == nil && os.SameFile(listed, named)
	})
}

// listLifted returns the protections that a stack had in the commit of query.Since or a later one, and no longer has.
func (c Config) listLifted(ctx context.Context, keys []stack.Key, query RequirementQuery) map[stack.Key][]settings.Written {
	checkout := git.At(c.Root)
	groups := map[string][]stack.Key{}
	for _, k := range keys {
		if since, known := query.Since[k]; known {
			groups[since] = append(groups[since], k)
		}
	}

	lifted := map[stack.Key][]settings.Written{}
	for since, group := range groups {
		// The commit is unknown once the branch's history has been rewritten, and its settings are then lost too.
		commits, _ := checkout.ListVersionsSince(ctx, since, formerVersionsMax, c.settingsSource(), "*"+DirectoryConfigName)
		for _, commit := range commits {
			// Invalid settings are left out, because a later commit has repaired them.
			tip, _ := c.openTip(ctx, checkout, commit, fmt.Sprintf("commit %.8s", commit))
			for k, names := range tip.findNames(ctx, group, query.Scan) {
				had, _ := tip.listWritten(names)
				had = slices.DeleteFunc(had, func(w settings.Written) bool { return w.Evidence == settings.ByMerge })
				own := c.listWritten(k)
				escaped := listEscaped(tip.config.Settings, " on "+tip.name, names, c.Settings, func(settings.Policy) bool { return false })
				lifted[k] = addWritten(lifted[k], append(addWritten(own, had)[len(own):], escaped...))
			}
			tip.close()
		}
	}
	return lifted
}
