package repo

import (
	"path"
	"slices"

	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/stack"
)

// unplannedChanges warns about changes to infrastructure code that belongs to no
// stack (docs/scan.md#unsupported-code).
func (r *Repository) unplannedChanges(paths []string) (warnings []string) {
	var units, shared, stateless []string
	for _, name := range paths {
		if scan.IsTerragrunt(name) { // also if it was deleted
			units = append(units, path.Dir(name))
			continue
		}
		if r.Config.Ignores(name) {
			continue
		}
		if dir := path.Dir(name); scan.Matters(name) && slices.Contains(r.Scan.Stateless, dir) {
			stateless = append(stateless, dir)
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
		warnings = append(warnings, "Terragrunt is not supported; plan these changed units with terragrunt: "+stack.Abbreviate(sortedSet(units), 100))
	}
	if len(shared) > 0 {
		warnings = append(warnings, "Terragrunt is not supported; check with terragrunt whether its units use these changed files: "+abbreviate(shared))
	}
	if len(stateless) > 0 {
		warnings = append(warnings, "changed directories without a backend or lock file are not planned: "+abbreviate(stateless)+
			"; list them under stacks.include, modules.paths or stacks.exclude")
	}
	return warnings
}
