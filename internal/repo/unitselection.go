package repo

import (
	"cmp"
	"context"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file selects units as terragrunt run --all does (docs/reference/terragrunt.md#excluded-units).

// WithoutSkipped removes the stacks that terragrunt run --all would skip in this process's
// environment, and returns a warning for each reason.
func (r *Repository) WithoutSkipped(keys []stack.Key) (kept []stack.Key, warnings []string) {
	reasons, skipped := r.skippedUnits(), map[string]string{}
	for _, k := range keys {
		if reason := cmp.Or(reasons[k], reasons[stack.Key{Path: k.Path}]); reason != "" {
			skipped[k.String()] = reason
		} else {
			kept = append(kept, k)
		}
	}
	return kept, groupWarnings(skipped, ": skipped, because ")
}

// skippedUnits returns, by stack key, the reason why Terragrunt would skip a unit. A key without an instance stands for
// all instances of its directory.
func (r *Repository) skippedUnits() map[stack.Key]string {
	options := r.Config.UnitOptions()
	options.Env = os.LookupEnv
	loader, reasons := terragrunt.NewLoader(os.DirFS(r.Config.Root), options), map[stack.Key]string{}

	var guarded []stack.Key
	for dir, unit := range r.Scan.Units.Guarded {
		for instance := range unit.Env {
			guarded = append(guarded, stack.Key{Path: dir, Instance: instance})
		}
	}
	for _, from := range distinctKeys(guarded) {
		skip := func(dir, reason string) {
			k, found := r.Graph.Resolve(from, dir)
			if !found {
				k.Path = dir
			}
			reasons[k] = cmp.Or(reasons[k], reason)
		}

		dir := from.Path
		u, problems := loader.Load(dir, r.Scan.Units.Guarded[dir].Env[from.Instance])
		if len(problems) > 0 { // the unit's plan will report these problems
			continue
		}
		if u.Exclusion.Covers(r.Config.Destroying) == terragrunt.Yes {
			skip(dir, "of its exclude block")
			for _, upstream := range u.DirectUpstreams() {
				if u.Exclusion.Dependencies == terragrunt.Yes {
					skip(upstream, "of exclude_dependencies in "+dir)
				}
			}
		}
		if r.Config.Destroying && u.PreventDestroy == terragrunt.Yes {
			skip(dir, "of prevent_destroy")
			for _, upstream := range r.reachedFrom(dir) {
				skip(upstream, dir+" has prevent_destroy and depends on it")
			}
		}
	}
	return reasons
}

// reachedFrom returns the directories that a unit depends on, also through units that are left out.
func (r *Repository) reachedFrom(dir string) []string {
	dirs := []string{dir}
	for i := 0; i < len(dirs); i++ {
		next := slices.Clone(r.Scan.Units.LeftOut[dirs[i]].Upstreams)
		for _, k := range r.Graph.In(dirs[i]) {
			s, _ := r.Graph.Stack(k)
			next = append(next, s.DependsOn...)
			for _, upstream := range r.Graph.Dependencies(k) {
				next = append(next, upstream.Path)
			}
		}
		for _, upstream := range next {
			if !slices.Contains(dirs, upstream) {
				dirs = append(dirs, upstream)
			}
		}
	}
	return dirs[1:]
}

// CheckExcludedDependents returns an error if destroying the stacks would take a dependency from
// a unit that is excluded from the destroy.
func (r *Repository) CheckExcludedDependents(keys []stack.Key) *problem.Error {
	destroyed := func(dir string) bool {
		return slices.ContainsFunc(keys, func(k stack.Key) bool { return k.Path == dir })
	}
	var dependents []string
	for dir := range r.Scan.Units.Guarded {
		if (r.Scan.Units.LeftOut[dir].Excluded || len(r.Graph.In(dir)) > 0) && !destroyed(dir) && slices.ContainsFunc(r.reachedFrom(dir), destroyed) {
			dependents = append(dependents, dir)
		}
	}
	if len(dependents) == 0 {
		return nil
	}
	return problem.New(api.Conflict, "%s would lose a dependency, and an exclude block keeps it from being destroyed", stack.Abbreviate(sortedSet(dependents), 10))
}

// LeftOutUnits returns warnings about the units that terragrunt run --all finds and that are not
// stacks, unless the settings say so.
func (r *Repository) LeftOutUnits() []string {
	reasons := r.Config.HiddenUnits()
	for dir, out := range r.Scan.Units.LeftOut {
		if out.Excluded {
			reasons[dir] = out.Reason
		}
	}
	return groupWarnings(reasons, ": this Terragrunt unit is left out: ")
}

// ExplainLeftOut returns an error that says why the first unit with that key or pattern is not a
// stack, or nil if there is no such unit.
func (r *Repository) ExplainLeftOut(pattern string) error {
	for _, dir := range slices.Sorted(maps.Keys(r.Scan.Units.LeftOut)) {
		if matches, _ := stack.KeyMatches(pattern, dir); !matches && path.Clean(pattern) != dir {
			continue
		}
		switch out := r.Scan.Units.LeftOut[dir]; {
		case !out.Excluded:
			return problem.New(api.NotFound, "the Terragrunt unit %s is not a stack: %s", dir, out.Reason)
		case out.By != "":
			return problem.New(api.Conflict, "the Terragrunt unit %s is excluded: %s", dir, out.Reason).WithHint("to run it, change %s", out.By)
		default:
			return problem.New(api.Conflict, "the Terragrunt unit %s is excluded: %s", dir, out.Reason).
				WithHint("to run it, change the condition or actions of the exclude block at %s", out.Position)
		}
	}
	return nil
}

// HiddenUnits returns the reason for each unit in a directory that the scan does not enter.
func (c Config) HiddenUnits() map[string]string {
	var names []string
	if c.unitsEnabled() { // outside a Git checkout the file list is empty, so no hidden unit is reported
		names, _ = git.At(c.Root).Files(context.Background(), "--cached", "--others", "--exclude-standard")
	}
	return c.scanRules().HiddenUnits(slices.DeleteFunc(names, func(name string) bool { return strings.Contains("/"+name, "/node_modules/") }))
}

// groupWarnings returns one warning for each reason, which starts with its subjects.
func groupWarnings(reasons map[string]string, separator string) (warnings []string) {
	subjects := map[string][]string{}
	for subject, reason := range reasons {
		subjects[reason] = append(subjects[reason], subject)
	}
	for reason, names := range subjects {
		warnings = append(warnings, stack.Abbreviate(sortedSet(names), 10)+separator+reason)
	}
	return sortedSet(warnings)
}
