package scan

import (
	"io/fs"
	"path"
	"slices"

	"github.com/assize-iac/assize/internal/repo/terragrunt"
)

// Why a directory with a backend is not a stack (docs/concepts/scan.md#directories-that-are-left-out).
const (
	reasonModulePath   = "it matches modules.paths; list it under stacks.include, or under stacks.exclude"
	reasonCalled       = "it is called as a module; list it under stacks.include to make it a stack"
	reasonExcluded     = "it matches stacks.exclude"
	reasonHidden       = "hidden directories and node_modules are not scanned; list it under stacks.include to make it a stack"
	reasonUndiscovered = "it does not match stacks.discover"
)

// LeftOutWarning returns the warning about a directory with a backend that is not a stack.
func LeftOutWarning(dir, reason string) string {
	return quotePath(dir) + " has a backend but is not a stack: " + reason
}

// LockedLeftOutWarning is [LeftOutWarning] for a directory that has only a lock file.
func LockedLeftOutWarning(dir, reason string) string {
	return quotePath(dir) + " has a lock file but is not a stack, and no stack calls it: " + reason
}

// LeftOut returns the reason for each of dirs that has a backend or cloud block and is
// not a stack of r. It reads directories that the scan has skipped.
func (r Result) LeftOut(files fs.FS, o Options, dirs []string) map[string]string {
	return r.leftOut(files, o, dirs, func(c Contents) bool { return c.Backend })
}

// LockedLeftOut is like [Result.LeftOut], but for directories that have a lock file and no backend. It skips
// directories that are called as modules or that match an exclude pattern.
func (r Result) LockedLeftOut(files fs.FS, o Options, dirs []string) map[string]string {
	called := map[string]bool{}
	for _, s := range r.Stacks {
		for _, c := range s.Calls {
			called[c.Key] = true
		}
	}
	for _, m := range r.Modules {
		for _, c := range m.Calls {
			called[c.Key] = true
		}
	}
	dirs = slices.DeleteFunc(slices.Clone(dirs), func(dir string) bool { return called[dir] || matchesAnyGlob(o.Exclude, dir) })
	return r.leftOut(files, o, dirs, func(c Contents) bool { return c.Locked && !c.Backend })
}

func (r Result) leftOut(files fs.FS, o Options, dirs []string, looksLikeStack func(Contents) bool) map[string]string {
	stacks := map[string]bool{}
	for _, s := range r.Stacks {
		stacks[s.Key.Path] = true
	}
	reasons := map[string]string{}
	for _, dir := range dirs {
		_, usedByUnit := slices.BinarySearch(r.Units.Modules, dir)
		if stacks[dir] || slices.Contains(r.Broken, dir) || usedByUnit || r.Units.LeftOut[dir].Reason != "" {
			continue
		}
		reason := o.skipReason(dir)
		if slices.Contains(r.Called, dir) {
			reason = reasonCalled
		}
		if reason != "" && looksLikeStack(Inspect(files, dir, o.Tool)) {
			reasons[dir] = reason
		}
	}
	return reasons
}

// skipReason returns why the rules keep dir from being a stack, or "".
func (r Rules) skipReason(dir string) string {
	hidden := false
	for at := dir; at != "."; at = path.Dir(at) {
		if Generated(path.Base(at)) {
			return ""
		}
		hidden = hidden || !r.entersDirectory(at)
	}
	switch {
	case matchesAnyGlob(r.Exclude, dir):
		return reasonExcluded
	case hidden:
		return reasonHidden
	case matchesAnyGlob(r.Modules, dir):
		return reasonModulePath
	case len(r.Discover) > 0 && !matchesAnyGlob(r.Discover, dir):
		return reasonUndiscovered
	}
	return ""
}

// Generated reports whether a directory of that name holds only what tools put there.
func Generated(name string) bool {
	return slices.Contains([]string{".git", ".terraform", ".assize", terragrunt.CacheDir, terragrunt.StackDir}, name)
}

// Contents summarizes the configuration in one directory.
type Contents struct {
	Configuration bool
	Backend       bool // a backend or cloud block
	Locked        bool // configuration with a lock file
	Deployable    bool // it can be planned by itself, or is too broken to tell
}

// Inspect reads one directory without scanning the rest of the tree.
func Inspect(files fs.FS, dir, tool string) Contents {
	d := (&tree{files: files}).readDirectory(dir, tool, nil)
	return Contents{
		Configuration: len(d.files) > 0 || d.hasSpecification,
		Backend:       d.backend != nil,
		Locked:        d.locked && len(d.files) > 0,
		Deployable:    d.backend != nil || d.hasSpecification || d.resources || d.locked && len(d.files) > 0 || len(d.problems) > 0,
	}
}
