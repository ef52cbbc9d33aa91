package scan

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// chooseStacks decides which directories are stacks (docs/concepts/scan.md#stack-discovery).
func (s *scanner) chooseStacks() {
	circular := s.refuseCycles()
	live := map[string]bool{}
	for _, dir := range slices.Sorted(maps.Keys(s.dirs)) {
		d := s.read[reading{dir, s.Tool}]
		included := matchesAnyGlob(s.Include, dir) && !s.isExcluded(dir)
		switch {
		case s.belongsToUnit(dir):
		case d == nil:
			if names := s.dirs[dir]; slices.Contains(names, settingsName) && !slices.ContainsFunc(names, tfconfig.IsConfiguration) && !s.isExcluded(dir) {
				s.addWarning(stack.UnusedSettings, dir, IgnoredSettingsWarning(dir))
			}
		case included && len(d.files) == 0 && !d.hasSpecification && len(d.problems) == 0:
			d.problems = append(d.problems, problem.New(api.Invalid, "stacks.include names %s, which contains no configuration", quotePath(dir)))
			s.broken = append(s.broken, dir)
		case !included && !s.isCandidate(d):
			s.warnIdle(d)
			if d.backend != nil && matchesAnyGlob(s.Modules, dir) && !s.isExcluded(dir) {
				s.addWarning(stack.LeftOut, dir, LeftOutWarning(dir, reasonModulePath))
			}
			if s.looksLikeRoot(d) {
				s.stateless = append(s.stateless, dir)
			}
		case circular[dir]:
			s.broken = append(s.broken, dir)
		case !included && s.isCalledByStack(dir, live):
			s.demoted = append(s.demoted, dir)
			if d.backend != nil {
				s.addWarning(stack.CalledStack, dir, formatPosition(d.backend.at)+": "+quotePath(dir)+" is called as a module, so its backend is ignored; list it under stacks.include to make it a stack")
			}
		case len(d.problems) > 0:
			s.broken = append(s.broken, dir)
		default:
			s.stacks = append(s.stacks, dir)
		}
	}
	s.chooseUnits()
	s.warnMissing()
	for _, include := range s.Include {
		if _, walked := s.dirs[include]; !walked && s.units[include] == nil && !strings.ContainsAny(include, "*?[{") {
			s.addWarning(stack.MissingInclude, "", "stacks.include names "+quotePath(include)+", which is not a directory")
		}
	}
}

// warnMissing warns about calls to missing modules. The tool refuses them; they may be in a submodule
// that is not checked out, or be generated.
func (s *scanner) warnMissing() {
	for _, d := range s.read {
		for _, c := range d.known {
			if c.Kind != stack.LocalModule {
				continue
			}
			if m := s.read[reading{c.Key, s.Tool}]; len(m.files) == 0 && len(m.problems) == 0 {
				d.addWarning(stack.MissingModule, quotePath(d.path)+": module "+quotePath(c.Name)+": "+quotePath(c.Key)+" contains no configuration")
			}
		}
	}
}

// warnIdle warns about settings that apply to no stack.
func (s *scanner) warnIdle(d *directory) {
	for _, f := range d.extra {
		if path.Base(f.name) == settingsName {
			s.addWarning(stack.UnusedSettings, d.path, IgnoredSettingsWarning(d.path))
		}
	}
}

// IgnoredSettingsWarning returns the warning about the .assize.yaml in dir, which is not a stack.
func IgnoredSettingsWarning(dir string) string {
	return quotePath(path.Join(dir, settingsName)) + " is ignored: its directory is not a stack"
}

// isCandidate reports whether a directory is a stack unless it is called as a module. One that does
// not parse may be one.
func (s *scanner) isCandidate(d *directory) bool {
	if s.isExcluded(d.path) || !s.isDiscovered(d.path) {
		return false
	}
	return d.backend != nil || d.hasSpecification || d.locked && len(d.files) > 0 || len(d.problems) > 0
}

// looksLikeRoot reports whether a directory that is not a stack looks like a root module, which the
// bare tool would plan with local state (docs/concepts/scan.md#unsupported-code).
func (s *scanner) looksLikeRoot(d *directory) bool {
	below := func(names ...string) bool {
		return slices.ContainsFunc(strings.Split(d.path, "/"), func(name string) bool { return slices.Contains(names, name) })
	}
	creates := d.resources || len(d.calls) > 0 && !below("example", "examples", "test", "tests", "fixtures")
	return creates && s.isDiscovered(d.path) && !s.isExcluded(d.path) && len(s.called[d.path]) == 0 && !below("modules")
}

// statelessCallers returns, for each local module, the stateless directories that call it
// directly or through other modules.
func (s *scanner) statelessCallers() map[string][]string {
	callers := map[string][]string{}
	for _, root := range s.stateless {
		seen := map[string]bool{}
		for next := s.read[reading{root, s.Tool}].calledModules(); len(next) > 0; next = next[1:] {
			if module := next[0]; !seen[module] {
				seen[module] = true
				callers[module] = append(callers[module], root)
				next = append(next, s.read[reading{module, s.Tool}].calledModules()...)
			}
		}
	}
	return callers
}

// isCalledByStack reports whether a stack calls dir, directly or through modules. A call from a
// directory that is neither, such as an example, does not count.
func (s *scanner) isCalledByStack(dir string, seen map[string]bool) bool {
	if isCalled, ok := seen[dir]; ok {
		return isCalled
	}
	seen[dir] = false // set in advance, so that a cycle of module calls ends here
	isCalled := slices.ContainsFunc(s.called[dir], func(caller string) bool {
		d := s.read[reading{caller, s.Tool}]
		return caller != dir && (s.isCalledByStack(caller, seen) || s.isCandidate(d) || s.belongsToUnit(caller) || matchesAnyGlob(s.Include, caller) && !s.isExcluded(caller))
	})
	seen[dir] = isCalled
	return isCalled
}

// refuseCycles finds modules that call themselves, which no tool can load, and returns the directories
// in the cycles.
func (s *scanner) refuseCycles() map[string]bool {
	done, circular := map[string]bool{}, map[string]bool{}
	var trail []string
	var visit func(dir string)
	visit = func(dir string) {
		if i := slices.Index(trail, dir); i >= 0 {
			cycle := append(slices.Clone(trail[i:]), dir)
			for _, on := range cycle {
				circular[on] = true
			}
			d := s.read[reading{dir, s.Tool}]
			d.problems = append(d.problems, problem.New(api.Invalid, "%s: module call cycle: %s",
				quotePath(dir), strings.Join(quoteAll(cycle), " -> ")))
			return
		}
		d := s.read[reading{dir, s.Tool}]
		if done[dir] || d == nil {
			return
		}
		trail = append(trail, dir)
		for _, callee := range d.calledModules() {
			visit(callee)
		}
		trail, done[dir] = trail[:len(trail)-1], true
	}
	for _, dir := range slices.Sorted(maps.Keys(s.dirs)) {
		visit(dir)
	}
	return circular
}

func quoteAll(names []string) []string {
	all := make([]string, len(names))
	for i, name := range names {
		all[i] = quotePath(name)
	}
	return all
}
