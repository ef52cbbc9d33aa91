package repo

import (
	"maps"
	"path"
	"slices"

	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// LeftOut returns the reason for each of dirs that has a backend and is not a stack of
// found (docs/concepts/scan.md#directories-that-are-left-out).
func (c Config) LeftOut(found scan.Result, dirs []string) (map[string]string, error) {
	withBackend, _, err := c.leftOut(found, dirs)
	return withBackend, err
}

// leftOut is like [Config.LeftOut], but also returns the reasons for directories that have a lock file and no backend.
func (c Config) leftOut(found scan.Result, dirs []string) (withBackend, locked map[string]string, err error) {
	files, err := scan.Checkout(c.Root)
	if err != nil {
		return nil, nil, err
	}
	dirs = slices.DeleteFunc(slices.Clone(dirs), func(dir string) bool {
		return slices.ContainsFunc(found.Foreign, func(root string) bool { return isInside(root, dir) })
	})
	o := scan.Options{Rules: c.scanRules(), Tool: c.Settings.Tool.Value}
	return found.LeftOut(files, o, dirs), found.LockedLeftOut(files, o, dirs), nil
}

// LeftOut is the code of the warning that a directory, its subject, looks like a stack but is none.
const LeftOut problem.NoticeCode = "left_out"

// leftOutByScan returns the scan's own warnings about directories that look like stacks but were left out.
func (r *Repository) leftOutByScan() (warnings []problem.Notice) {
	for _, w := range r.Scan.Notes {
		if w.Cause == stack.LeftOut {
			warnings = append(warnings, problem.Notice{Code: LeftOut, Subject: w.Dir, Message: w.Text})
		}
	}
	return warnings
}

// leftOutChanges warns about changed directories with a backend or lock file that the scan did not read.
func (r *Repository) leftOutChanges() (warnings []problem.Notice, err error) {
	dirs := map[string]bool{}
	for _, name := range r.changed {
		for dir := path.Dir(name); !dirs[dir]; dir = path.Dir(dir) {
			dirs[dir] = true
			if len(r.Graph.In(dir)) > 0 {
				break
			}
		}
	}
	for _, w := range r.Scan.Notes {
		if w.Cause == stack.LeftOut || w.Cause == stack.CalledStack { // the scan has already warned about this directory
			delete(dirs, w.Dir)
		}
	}
	reasons, locked, err := r.Config.leftOut(r.Scan, slices.Collect(maps.Keys(dirs)))
	for _, dir := range slices.Sorted(maps.Keys(reasons)) {
		warnings = append(warnings, problem.Notice{Code: LeftOut, Subject: dir, Message: scan.LeftOutWarning(dir, reasons[dir])})
	}
	for _, dir := range slices.Sorted(maps.Keys(locked)) {
		warnings = append(warnings, problem.Notice{Code: LeftOut, Subject: dir, Message: scan.LockedLeftOutWarning(dir, locked[dir])})
	}
	return warnings, err
}
