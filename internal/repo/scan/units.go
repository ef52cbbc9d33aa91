package scan

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// This file finds the Terragrunt units that are stacks (docs/reference/terragrunt.md#units).

// Units holds a scan's Terragrunt results other than stacks.
type Units struct {
	LeftOut      map[string]LeftOutUnit // by directory
	Modules      []string               // directories that units use as root modules or templates, sorted
	Templates    []string               // units and stacks that stack files copy, sorted
	Generated    map[string][]string    // units by the directory of their outermost stack file
	StackInputs  []string               // files that decide which units the stack files generate, sorted
	BrokenStacks []string               // directories of stack files with errors
	Binaries     map[string]string      // the terraform_binary of each unit that sets one, by directory
	Guarded      map[string]GuardedUnit // by directory

	ExcludesDependencies bool // a unit has exclude_dependencies, whatever its condition
}

// A LeftOutUnit is a Terragrunt unit that is not a stack.
type LeftOutUnit struct {
	Reason    string
	Excluded  bool     // the unit's own configuration excludes it
	Position  string   // the position of the unit's exclude block, if that block is the reason
	By        string   // the filter file or the other unit's configuration that excludes it, if any
	Files     []string // if Excluded, the files that its configuration reads, sorted
	Upstreams []string // if Excluded, the directories that it depends on
}

// A unit is a directory with a Terragrunt configuration.
type unit struct {
	*terragrunt.Unit
	settings settings.Effective
	problems []*problem.Error
	isStack  bool

	others            []*unit // the unit's other instances
	excludedInstances []string

	roots     []string     // the local modules that the unit may use as its root module, with links resolved
	through   []string     // the symbolic links on the paths to those root modules
	generated []*directory // the generated files that matter to the graph
}

// overlayDir returns the directory whose files Terragrunt copies over the root module.
func (u *unit) overlayDir() string {
	if u.Generated != nil {
		return cmp.Or(u.Generated.Template, u.Dir)
	}
	return u.Dir
}

// A unitScan is the part of a scanner that is about Terragrunt. It is empty unless units are enabled.
type unitScan struct {
	loader    *terragrunt.Loader
	unitFiles *unitFiles
	units     map[string]*unit
	sourced   map[string]bool     // root modules and templates, which are not stacks themselves
	generates map[string][]string // units by the directory of their stack file
	byPattern map[string][]string // root modules that match a partly known source
	// copiedTo maps the directory of a unit's files to the source module over which Terragrunt copies them. The value
	// is "" unless that source is local.
	copiedTo   map[string]string
	nearby     sync.Map // paths that a script of run_cmd may read, by script and directory
	stackFault map[string][]*problem.Error
	summary    Units
}

// loadUnits reads the units in the walked directories, or only the given ones.
func (s *scanner) loadUnits(only []string) {
	if !s.Rules.Terragrunt {
		return
	}
	s.unitFiles = &unitFiles{tree: s.tree}
	s.loader = terragrunt.NewLoader(s.unitFiles, terragrunt.Options{Prefix: s.Prefix})
	s.units, s.sourced, s.byPattern = map[string]*unit{}, map[string]bool{}, map[string][]string{}
	s.summary = Units{LeftOut: map[string]LeftOutUnit{}, Binaries: map[string]string{}, Guarded: map[string]GuardedUnit{}}
	s.copiedTo = map[string]string{}
	dirs := s.expandStackFiles()
	dirs = append(dirs, slices.DeleteFunc(slices.Clone(s.terragrunt), func(dir string) bool { return s.sourced[dir] })...)
	dirs = sortedSet(dirs)
	if only != nil {
		dirs = slices.DeleteFunc(dirs, func(dir string) bool { return !slices.Contains(only, dir) })
	}
	loaded := make([]*unit, len(dirs))
	runParallel(len(dirs), func(i int) { loaded[i] = s.loadUnit(dirs[i]) })
	loaded = slices.DeleteFunc(loaded, func(u *unit) bool { return u == nil })

	includers, read := map[string][]string{}, map[string]bool{}
	for _, u := range loaded {
		s.units[u.Dir] = u
		for _, name := range u.Includes {
			includers[name] = append(includers[name], u.Dir)
		}
		for _, name := range u.Evaluated.Configs {
			read[name] = true
		}
	}
	for _, u := range loaded {
		if !s.isShared(u, includers[u.Config], read[u.Config]) {
			s.admitUnit(u)
			for _, instance := range u.instances() {
				instance.isStack = u.isStack
				s.locateRoots(instance)
			}
		}
	}
	s.excludeDependencies(loaded)
	s.refuseDependencyCycles(loaded)
	s.summary.Modules = slices.Sorted(maps.Keys(s.sourced))
}

// expandStackFiles returns the units that the stack files generate.
func (s *scanner) expandStackFiles() (dirs []string) {
	s.generates, s.stackFault = map[string][]string{}, map[string][]*problem.Error{}
	files := make([]*terragrunt.StackFile, len(s.stackFiles))
	runParallel(len(files), func(i int) { files[i] = s.loader.StackFile(s.stackFiles[i]) })
	copied := map[string]bool{}
	for _, f := range files {
		for _, dir := range f.Templates {
			s.sourced[dir] = true
		}
		for _, dir := range f.Stacks {
			copied[dir] = true
		}
		s.summary.Templates = append(s.summary.Templates, f.Templates...)
	}
	s.summary.Templates = sortedSet(s.summary.Templates)
	for i, f := range files {
		switch dir := s.stackFiles[i]; {
		case s.sourced[dir] || copied[dir] || terragrunt.IsGenerated(dir):
		case f.NeedsValues:
			s.summary.LeftOut[dir] = LeftOutUnit{Reason: reasonTemplate}
		default:
			s.generates[dir], dirs = f.Units, append(dirs, f.Units...)
			s.summary.StackInputs = append(s.summary.StackInputs, f.Files...)
			if len(f.Problems) > 0 && !s.isExcluded(dir) && (s.isDiscovered(dir) || slices.ContainsFunc(f.Units, s.isDiscovered)) {
				s.stackFault[dir], s.summary.BrokenStacks = f.Problems, append(s.summary.BrokenStacks, dir)
			}
		}
	}
	s.summary.StackInputs, s.summary.Generated = sortedSet(s.summary.StackInputs), s.generates
	return dirs
}

// FixedEnvironment returns the variables that the settings give the same value in every mode.
func FixedEnvironment(e settings.Effective) map[string]string {
	env := e.EnvFor(settings.Plan)
	for _, mode := range []settings.Mode{settings.Apply, settings.Drift} {
		maps.DeleteFunc(env, func(name, value string) bool {
			other := e.Env[name].For(mode)
			return other == nil || *other != value
		})
	}
	return withInstanceVariables(e, env)
}

// isShared reports whether a terragrunt.hcl only serves the units that include or read it.
func (s *scanner) isShared(u *unit, includers []string, isRead bool) bool {
	if u.Generated != nil || len(includers) == 0 && !isRead || matchesAnyGlob(s.Include, u.Dir) {
		return false
	}
	if d := s.readDirectory(u.Dir, s.Tool, s.Cache); d.resources || len(d.calls) > 0 || d.backend != nil {
		return false
	}
	isParent := slices.ContainsFunc(includers, func(dir string) bool { return u.Dir == "." || strings.HasPrefix(dir, u.Dir+"/") })
	return isParent || len(includers) > 0 && u.Evaluated.RemoteState.IsNull() || isRead && u.Source.Text == "" && len(u.Includes) == 0
}

// hasCode reports whether the unit's own directory has configuration.
func (s *scanner) hasCode(u *unit) bool {
	return slices.ContainsFunc(s.dirs[u.overlayDir()], tfconfig.IsConfiguration)
}

// Why a unit is not a stack, besides the reasons for any directory.
const (
	reasonTemplate = "it needs values, so it is a template for a stack file"
	reasonNoCode   = "it has no terraform.source and no configuration"
	reasonExclude  = "its Terragrunt configuration excludes it"
	reasonFeature  = "the default of a feature flag excludes it; to turn it on, set TG_FEATURE under env"
)

// admitUnit decides whether a unit is a stack.
func (s *scanner) admitUnit(u *unit) {
	dirs := []string{u.Dir}
	if u.Generated != nil {
		dirs = append(dirs, path.Dir(u.Generated.StackFile))
	}
	declares := func(f terragrunt.GeneratedFile) bool { return declaration().MatchString(f.Contents) }
	var out LeftOutUnit
	excludedBy, filter := s.exclusionReason(u), s.findFilter(u)
	switch included := matchesAnyGlob(s.Include, u.Dir); {
	case slices.ContainsFunc(dirs, s.isExcluded):
		out.Reason = reasonExcluded
	case !included && !slices.ContainsFunc(dirs, s.isDiscovered) && matchesAnyGlob(s.Modules, u.Dir):
		out.Reason = reasonModulePath
	case !included && !slices.ContainsFunc(dirs, s.isDiscovered):
		out.Reason = reasonUndiscovered
	case !included && u.Generated == nil && u.Evaluated.NeedsValues:
		out.Reason = reasonTemplate
	case filter != "":
		out = LeftOutUnit{Reason: quotePath(filter) + " excludes it", Excluded: true, By: filter, Files: sortedSet(append([]string{filter}, u.Files...)), Upstreams: u.DirectUpstreams()}
	case len(u.problems) > 0:
	case excludedBy != "":
		out = LeftOutUnit{Reason: excludedBy, Excluded: true, Position: u.Exclusion.Position, Files: u.Files, Upstreams: u.DirectUpstreams()}
	case !included && u.Generated == nil && u.Source.Text == "" && u.Incomplete == "" && !s.hasCode(u) && !slices.ContainsFunc(u.Evaluated.Generate, declares):
		out.Reason = reasonNoCode
	}
	if (out.Reason == "" || out.Excluded) && (filter != "" || slices.ContainsFunc(u.instances(), (*unit).isGuarded)) {
		s.summary.Guarded[u.Dir] = u.guard()
	}
	if u.isStack = out.Reason == ""; !u.isStack {
		s.summary.LeftOut[u.Dir] = out
	} else if u.Binary != "" {
		s.summary.Binaries[u.Dir] = u.Binary
	}
}

// locateRoots finds the unit's root modules, and reads its generated files.
func (s *scanner) locateRoots(u *unit) {
	if u.Source.Text != "" && u.Source.Module != u.overlayDir() {
		s.copiedTo[u.overlayDir()] = u.Source.Module
	}
	dirs := slices.Clone(u.Source.Candidates)
	if u.Source.Module != "" {
		dirs = append(dirs, u.Source.Module)
	}
	for _, pattern := range u.Source.Patterns {
		dirs = append(dirs, s.modulesMatching(pattern)...)
	}
	for _, dir := range sortedSet(dirs) {
		real, via, err := s.resolveLinks(dir)
		if err != nil {
			u.problems = append(u.problems, problem.New(api.Invalid, "%s: terraform.source: %w", u.Source.Position, err))
			continue
		}
		u.through = append(u.through, via...)
		if real != u.overlayDir() {
			u.roots, s.sourced[real] = append(u.roots, real), true
		}
	}
	if u.isStack {
		s.readGenerated(u)
	}
}

// modulesMatching returns the directories that match a partly known source, except those
// that name a state of their own: they stay stacks.
func (s *scanner) modulesMatching(pattern string) []string {
	dirs, done := s.byPattern[pattern]
	if done || pattern == terragrunt.Everything {
		return dirs
	}
	for dir, names := range s.dirs {
		if s.units[dir] != nil || !slices.ContainsFunc(names, tfconfig.IsConfiguration) || !doublestar.MatchUnvalidated(pattern, dir) {
			continue
		}
		if b := s.readDirectory(dir, s.Tool, s.Cache).backend; b == nil || len(b.fields.attrs)+len(b.fields.workspaces) == 0 {
			dirs = append(dirs, dir)
		}
	}
	s.byPattern[pattern] = dirs
	return dirs
}

// unitModules returns the directories that must be read to build the units.
func (s *scanner) unitModules() (dirs []string) {
	for _, u := range s.units {
		if !u.isStack {
			continue
		}
		if _, walked := s.dirs[u.overlayDir()]; len(s.dirs[u.overlayDir()]) > 0 || !walked && u.overlayDir() != u.Dir {
			dirs = append(dirs, u.overlayDir())
		}
		for _, instance := range u.instances() {
			dirs = append(dirs, instance.roots...)
			for _, d := range instance.generated {
				dirs = append(dirs, d.calledModules()...)
			}
		}
	}
	return sortedSet(dirs)
}

// belongsToUnit reports whether Terragrunt runs dir or copies it, so that it is not a plain stack.
func (s *scanner) belongsToUnit(dir string) bool {
	return s.units[dir] != nil || s.sourced[dir] && !matchesAnyGlob(s.Include, dir) || s.Rules.Terragrunt && terragrunt.IsGenerated(dir)
}

// chooseUnits adds the units to the stacks.
func (s *scanner) chooseUnits() {
	for dir, u := range s.units {
		if u.isStack {
			s.stacks = append(s.stacks, dir)
		}
	}
	slices.Sort(s.stacks)
}

// refuseDependencyCycles gives an error to every unit on a cycle. Terragrunt cannot run
// any of them, even alone.
func (s *scanner) refuseDependencyCycles(units []*unit) {
	certain := func(d terragrunt.Dependency) bool {
		return d.Enabled == terragrunt.Yes && !strings.Contains(d.Name, "#") && s.units[d.Dir] != nil
	}
	var scanned stack.Scanned
	for _, u := range units {
		if !u.isStack {
			continue
		}
		node := stack.Stack{Key: stack.Key{Path: u.Dir}}
		for _, d := range u.Dependencies {
			if certain(d) {
				node.DependsOn = append(node.DependsOn, d.Dir)
			}
		}
		scanned.Stacks = append(scanned.Stacks, node)
	}
	graph, _ := stack.Build(scanned) // Build cannot fail, because the stack keys are distinct
	for _, u := range units {
		cycle := graph.Cycle(stack.Key{Path: u.Dir})
		onCycle := func(d terragrunt.Dependency) bool { return certain(d) && graph.Cycle(stack.Key{Path: d.Dir}) != "" }
		if i := slices.IndexFunc(u.Dependencies, onCycle); cycle != "" && i >= 0 {
			u.problems = append(u.problems, terragrunt.Problem(u.Dependencies[i].At, cycle, "remove one of these dependencies"))
		}
	}
}

// UnplannedUnits returns a warning for each reason for which units that the changed paths
// affect are not stacks.
func (r Result) UnplannedUnits(rules Rules, changed []string, isStack func(dir string) bool) (warnings []string) {
	byReason := map[string][]string{}
	for _, name := range changed {
		dir := path.Dir(name)
		for dir != "." && !isStack(dir) && r.Units.LeftOut[dir].Reason == "" {
			dir = path.Dir(dir)
		}
		if reason := r.Units.LeftOut[dir].Reason; reason != "" && (reason != reasonNoCode && reason != reasonTemplate || dir == path.Dir(name)) {
			byReason[reason] = append(byReason[reason], dir)
		} else if len(rules.HiddenUnits([]string{name})) > 0 {
			byReason[reasonHidden] = append(byReason[reasonHidden], path.Dir(name))
		}
	}
	for dir, out := range r.Units.LeftOut {
		reads := func(name string) bool { _, found := slices.BinarySearch(out.Files, name); return found }
		if slices.ContainsFunc(changed, reads) {
			byReason[out.Reason] = append(byReason[out.Reason], dir)
		}
	}
	for _, reason := range slices.Sorted(maps.Keys(byReason)) {
		warnings = append(warnings, stack.Abbreviate(sortedSet(byReason[reason]), 10)+": this Terragrunt unit has changed and is not a stack: "+reason)
	}
	return warnings
}
