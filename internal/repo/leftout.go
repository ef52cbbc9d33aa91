package repo

import (
	"maps"
	"path"
	"slices"

	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/stack"
)

// LeftOut returns the reason for each of dirs that has a backend and is not a stack of
// found (docs/scan.md#directories-that-are-left-out).
func (c Config) LeftOut(found scan.Result, dirs []string) (map[string]string, error) {
	files, err := scan.Checkout(c.Root)
	if err != nil {
		return nil, err
	}
	dirs = slices.DeleteFunc(slices.Clone(dirs), func(dir string) bool {
		return slices.ContainsFunc(found.Foreign, func(root string) bool { return within(root, dir) })
	})
	return found.LeftOut(files, scan.Options{Rules: c.rules(), Tool: c.Settings.Tool.Value}, dirs), nil
}

// leftOutChanges warns about changed directories with a backend that the scan did not read.
func (r *Repository) leftOutChanges() (warnings []string, err error) {
	dirs := map[string]bool{}
	for _, name := range r.changed {
		for dir := path.Dir(name); !dirs[dir]; dir = path.Dir(dir) {
			if dirs[dir] = true; len(r.Graph.In(dir)) > 0 {
				break
			}
		}
	}
	for _, w := range r.Scan.Notes {
		if w.Cause == stack.LeftOut || w.Cause == stack.CalledStack { // already reported
			delete(dirs, w.Dir)
		}
	}
	reasons, err := r.Config.LeftOut(r.Scan, slices.Collect(maps.Keys(dirs)))
	for _, dir := range slices.Sorted(maps.Keys(reasons)) {
		warnings = append(warnings, scan.LeftOutWarning(dir, reasons[dir]))
	}
	return warnings, err
}
