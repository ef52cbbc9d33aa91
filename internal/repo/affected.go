package repo

import (
	"context"
	"errors"
	"path"
	"slices"
	"strconv"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/stack"
)

// Affected returns the stacks affected by the changes since ref, or since the default
// branch if ref is "".
func (r *Repository) Affected(ctx context.Context, ref string) (api.Affected, error) {
	if r.gitErr != nil {
		return api.Affected{}, problem.New(api.Invalid, "there is nothing to compare with: %w", r.gitErr).
			WithHint("name the stacks, or take all of them with --all; assize stacks lists them")
	}
	base, err := r.checkout.Base(ctx, ref, r.event)
	if err != nil {
		return api.Affected{}, err
	}
	r.Base = base
	changes, err := r.checkout.Changes(ctx, base)
	if err != nil {
		return api.Affected{}, err
	}
	r.reportAbsent(changes)
	c := stack.Changes{Paths: changes.Paths, Ignore: r.Config.Ignores, Only: !r.Config.Settings.Propagate.Dependents.Value}
	for _, rename := range changes.Renamed {
		c.Renamed = append(c.Renamed, stack.Rename(rename))
	}
	deleted, unknown, err := r.deletedStacks(ctx, base, changes)
	if err != nil {
		return api.Affected{}, err
	}
	c.Deleted = deleted
	a, err := stack.Affected(r.Graph, c)
	a.Warnings = append(a.Warnings, unknown...)
	if err == nil && slices.Contains(changes.Paths, ConfigName) { // docs/scan.md, rule 32
		a.Warnings = append(a.Warnings, ConfigName+" has changed, and may mean another thing for any stack: look at all of them once")
	}
	return a, err
}

// AffectedKeys returns the sorted keys of [Repository.Affected] and sets Warnings.
func (r *Repository) AffectedKeys(ctx context.Context, base string) ([]stack.Key, error) {
	a, err := r.Affected(ctx, base)
	if err != nil {
		return nil, err
	}
	known := r.Graph.Shape().Warnings // reported separately
	r.Warnings = slices.DeleteFunc(a.Warnings, func(w string) bool { return slices.Contains(known, w) })
	var keys []stack.Key
	for _, s := range a.Stacks {
		k, err := stack.ParseKey(s.Key)
		if err != nil {
			return nil, err
		}
		keys = append(keys, k)
	}
	return distinct(keys), nil
}

// reportAbsent records a problem for files that are not checked out: their stacks may
// be affected, and are not deleted (docs/scan.md, rules 28 and 33).
func (r *Repository) reportAbsent(changes git.Changes) {
	absent := slices.DeleteFunc(changes.Absent, func(name string) bool { return !scan.Matters(name) || r.Config.Ignores(name) })
	if len(absent) > 0 {
		r.Scan.Problems = append(r.Scan.Problems, problem.New(api.Invalid, "the checkout is sparse and leaves out configuration (%s), which may be affected",
			strconv.Quote(absent[0])).WithHint("git sparse-checkout disable"))
	}
	for _, name := range absent {
		r.Scan.Broken = append(r.Scan.Broken, path.Dir(name))
	}
	for _, name := range changes.Empty {
		if !r.Config.Ignores(name) {
			r.Scan.Problems = append(r.Scan.Problems, problem.New(api.Invalid, "the submodule %s has changed and is not checked out; stacks in it may be affected",
				strconv.Quote(name)).WithHint("git submodule update --init, or with actions/checkout submodules: true; or name it in stacks.ignore"))
		}
	}
}

// deletedStacks returns the stacks that exist only in the base. It reads the base only
// if a path outside the current stacks changed, a stack may have become a module, or a
// directory may have different instances.
func (r *Repository) deletedStacks(ctx context.Context, base git.Base, changes git.Changes) (keys []stack.Key, warnings []string, err error) {
	called := len(r.Scan.Called) > 0 && len(changes.Paths) > 0
	redefined := r.Config.Redefined(r.Scan.Stacks, changes.Paths)
	outside := func(name string) bool { return len(r.Graph.In(path.Dir(name))) == 0 }
	if !called && len(redefined) == 0 && !slices.ContainsFunc(changes.Paths, outside) {
		return nil, nil, nil
	}
	for _, commit := range base.Commits {
		tree, err := r.checkout.Tree(ctx, commit)
		if err != nil {
			return nil, nil, err
		}
		gone, unknown, err := r.Config.Gone(tree, r.Scan, changes.Paths)
		if err := errors.Join(err, tree.Close()); err != nil {
			return nil, nil, err
		}
		keys, warnings = append(keys, gone...), append(warnings, unknown...)
	}
	slices.Sort(warnings)
	return keys, slices.Compact(warnings), nil
}
