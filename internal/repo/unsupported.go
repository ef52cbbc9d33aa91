package repo

import (
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/stack"
)

// unplannedChanges warns about changes to infrastructure code that belongs to no
// stack (docs/concepts/scan.md#unsupported-code).
func (r *Repository) unplannedChanges(paths []string) (warnings []string) {
	var units, shared, stateless []string
	for _, name := range paths {
		// check only the name, so that a deleted Terragrunt file counts too
		if scan.IsTerragrunt(name) && !r.Config.unitsEnabled() {
			units = append(units, path.Dir(name))
			continue
		}
		if r.Config.Ignores(name) {
			continue
		}
		if scan.Matters(name) {
			dir := path.Dir(name)
			if slices.Contains(r.Scan.Stateless, dir) {
				stateless = append(stateless, dir)
			}
			stateless = append(stateless, r.Scan.StatelessCallers[dir]...)
		}
		for dir := path.Dir(name); len(r.Scan.Terragrunt) > 0; dir = path.Dir(dir) {
			if _, unit := slices.BinarySearch(r.Scan.Terragrunt, dir); unit {
				units = append(units, dir)
				break
			}
			if len(r.Graph.In(dir)) > 0 {
				break
			}
			if dir == "." {
				shared = append(shared, name)
				break
			}
		}
	}
	if len(units) > 0 {
		warnings = append(warnings, "Terragrunt units are not enabled; "+stack.EnableUnits+", or plan these changed units with terragrunt: "+stack.Abbreviate(sortedSet(units), 100))
	}
	if len(shared) > 0 {
		warnings = append(warnings, "Terragrunt units are not enabled; "+stack.EnableUnits+", or check with terragrunt whether they use these changed files: "+abbreviateNames(shared))
	}
	if r.Config.unitsEnabled() {
		isStack := func(dir string) bool { return len(r.Graph.In(dir)) > 0 }
		warnings = append(warnings, r.Scan.UnplannedUnits(r.Config.scanRules(), r.changed, isStack)...)
	}
	if len(stateless) > 0 {
		warnings = append(warnings, "affected directories without a backend or lock file are not planned: "+abbreviateNames(stateless)+
			"; give them a backend, or list them under stacks.include, modules.paths or stacks.exclude")
	}
	return warnings
}

// opaqueReads warns if data files changed outside all stacks and modules while an
// unaffected stack may read any file (docs/concepts/scan.md#indirect-reads).
func (r *Repository) opaqueReads(a api.Affected) []string {
	affected, owned := map[stack.Key]bool{}, map[string]bool{}
	for _, key := range r.KeysOf(a) {
		affected[key] = true
	}
	for _, m := range r.Scan.Modules {
		owned[m.Path] = true
	}
	var readers []string
	for _, s := range r.Scan.Stacks {
		owned[s.Key.Path] = true
		if s.OpaqueRead != "" && !affected[s.Key] {
			readers = append(readers, s.Key.Path+" ("+s.OpaqueRead+")")
		}
	}
	files := slices.DeleteFunc(slices.Clone(r.changed), func(name string) bool {
		dir := path.Dir(name)
		for dir != "." && !owned[dir] {
			dir = path.Dir(dir)
		}
		return dir != "." || scan.Matters(name) || r.Config.unitsEnabled() && path.Ext(name) == ".hcl" || name == "assize.yaml" || strings.HasPrefix(name, ".")
	})
	if len(readers) == 0 || len(files) == 0 {
		return nil
	}
	return []string{"cannot determine whether the scripts or HTTP requests of " + stack.Abbreviate(sortedSet(readers), 3) +
		" read " + abbreviateNames(files) + "; list their inputs under watch, or unrelated files under stacks.ignore"}
}
