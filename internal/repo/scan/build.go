package scan

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// resolveCalls resolves a directory's module calls. A local module outside the repository is
// rejected, because its content is unknown (docs/concepts/scan.md#modules).
func (s *scanner) resolveCalls(d *directory) {
	if d.hasSpecification {
		s.readSpecification(d)
	}
	sc := d.constantScope()
	for _, c := range d.calls {
		text, ok := sc.evalText(c.source)
		if !ok {
			c.variable = c.source != nil // a call without a source is not variable; the tool reports that error
			continue
		}
		resolved, err := s.resolveSource(sc, c, text)
		if err != nil {
			d.problems = append(d.problems, err)
		} else if resolved != nil {
			c.target = resolved.dir
			d.known, d.through = append(d.known, resolved.Call), append(d.through, resolved.via...)
		}
	}
}

// A resolvedCall is a module call whose source is known.
type resolvedCall struct {
	stack.Call
	dir string   // the module's directory, if it is local
	via []string // the paths that dir had before links were followed
}

// resolveSource resolves the source of a module call. It returns nil for a local path that leads into the remote source
// of a Terragrunt unit.
func (s *scanner) resolveSource(caller scope, c *moduleCall, source string) (*resolvedCall, *problem.Error) {
	version, _ := caller.evalText(c.version)
	call := parseSource(source, version)
	call.Name = c.name
	if call.Kind != stack.LocalModule {
		return &resolvedCall{Call: call}, nil
	}
	from, found := s.locateCall(caller.d.path, &call)
	if !found {
		return nil, nil
	}
	real, via, err := s.localModuleDir(from, call.Key)
	if err != nil {
		return nil, problem.New(api.Invalid, "%s: module %s: %w", formatPosition(c.at), quotePath(c.name), err).
			WithHint("keep local modules in the repository, or name a Git or registry source")
	}
	call.Key = real
	return &resolvedCall{Call: call, dir: real, via: via}, nil
}

// localModuleDir resolves a local module source in dir to a directory, and returns the paths it had before
// links were followed.
func (s *scanner) localModuleDir(dir, text string) (real string, via []string, err error) {
	at := path.Join(dir, text)
	if path.IsAbs(text) || escapesRoot(at) {
		return "", nil, outsideError(text)
	}
	return s.resolveLinks(at)
}

// calledModules returns the local modules that are called, by path.
func (d *directory) calledModules() []string {
	var all []string
	for _, c := range d.known {
		if c.Kind == stack.LocalModule {
			all = append(all, c.Key)
		}
	}
	return all
}

// A stackBuild accumulates the scan results for one directory.
type stackBuild struct {
	stacks   []stack.Stack
	modules  map[string]bool
	packages map[string][]stack.Call // imports of CUE packages, by directory
	warnings []stack.Warning
	problems []*problem.Error // errors that make the directory broken
	// errors in the modules that the stack calls, when read as the stack's tool (OpenTofu or Terraform) reads them
	elsewhere  []*problem.Error
	claimed    []claim     // the states of this repository that the stack reads
	workspaces []Workspace // the HCP Terraform workspaces that the stack creates
	vague      bool        // the stack's state address is unknown, and may be anywhere in the repository
}

// buildStacks makes the stacks of one directory, one for each instance.
func (s *scanner) buildStacks(dir string) stackBuild {
	if u := s.units[dir]; u != nil {
		return s.buildUnit(u)
	}
	b := stackBuild{modules: map[string]bool{}}
	instances := []settings.Effective{{Path: dir}}
	if s.Instances != nil {
		var err error
		var unused []string
		instances, unused, err = s.Instances(dir)
		b.addWarnings(stack.UnusedVarFile, unused...)
		if err != nil {
			b.addProblem(dir, err)
			return b
		}
	}
	if len(instances) == 0 { // report an error, so that the stack does not silently vanish
		b.addProblem(dir, problem.New(api.Internal, "%s: the settings define no instances", quotePath(dir)))
	}
	for _, e := range instances {
		s.buildInstance(dir, e, &b)
	}
	return b
}

// addWarnings adds warnings; [scanner.buildResult] fills in the directory.
func (b *stackBuild) addWarnings(cause stack.Cause, texts ...string) {
	for _, text := range texts {
		b.warnings = append(b.warnings, stack.Warning{Cause: cause, Text: text})
	}
}

func (b *stackBuild) addProblem(dir string, err error) {
	var p *problem.Error
	if !errors.As(err, &p) {
		p = problem.New(api.Invalid, "%s: %w", quotePath(dir), err)
	}
	b.problems = append(b.problems, p)
}

// buildInstance builds the stack for one instance of a directory.
func (s *scanner) buildInstance(dir string, e settings.Effective, b *stackBuild) {
	tool := cmp.Or(e.Tool, s.Tool)
	d := s.readAs(dir, tool)
	b.problems = append(b.problems, d.problems...)
	b.warnings = append(b.warnings, d.warnings...)
	e.Path = dir
	t := s.resolveTarget(e)
	st := stack.Stack{
		Key:       stack.Key{Path: dir, Instance: e.Instance},
		Workspace: e.Workspace, Environment: e.Environment, Stage: e.Stage, Tool: tool, ToolVersion: e.ToolVersion,
		DependsOn: e.DependsOn, Ignore: e.IgnoreInferred, OutputInputs: e.Inputs, After: e.After, Moved: e.Moved, Abandons: e.AbandonStates,
		Calls: d.known, Position: d.stackPosition(),
	}

	// Determine the state's location and collect the stack's files.
	files := slices.Concat(d.files, d.extra)
	configs, overlays := s.backendConfig(e, b, dir)
	files = append(files, configs...)
	given := s.assignVariables(d, e)
	own := s.evaluateStack(d, tool, t.Workspace, given)
	s.locateInstance(&st, s.withServerInputs(own, st, given), overlays, t, b)
	varFiles := s.varFiles(e, b, dir)
	files = append(files, varFiles...)

	// Find the states that the stack reads, directly and through its modules.
	modules := s.reachedModules(d, tool)
	if hasVariableSource(d) || slices.ContainsFunc(modules, hasVariableSource) {
		evaluate := func() scope { return s.evaluateStack(d, tool, t.Workspace, given) }
		modules = s.followVariableSources(evaluate, modules, &st, b)
	}
	for _, m := range modules {
		b.modules[m.path] = true
		b.elsewhere = append(b.elsewhere, m.problems...)
		b.warnings = append(b.warnings, m.warnings...)
		files = append(files, m.files...)
		// The graph's node for a module lists its calls as the default tool reads them. If this stack's tool reads the
		// module differently, record those calls on the stack.
		if m != s.read[reading{m.path, s.Tool}] {
			st.Calls = append(slices.Clip(st.Calls), m.known...)
		}
	}
	own.addReads(&st, b)
	if createsWorkspaces(d) || slices.ContainsFunc(modules, createsWorkspaces) {
		b.workspaces = append(b.workspaces, own.createdWorkspaces()...)
	}
	if given.incomplete && len(st.PartialReads) > 0 {
		// A required variable has no value, so a var file is evidently missing. That file may also override defaults.
		strict := *given
		strict.noDefaults = true
		s.evaluateStack(d, tool, own.run.workspace, &strict).addFallbacks(st.PartialReads)
	}
	if len(st.Reads) > 0 && !s.External.isEmpty() {
		st.OtherReads = s.readsWithExternalValues(s.evaluateStack(d, tool, own.run.workspace, s.External.withoutDefaults(given)), st.PartialReads)
	}
	if d.spec != nil {
		st.Calls = slices.Concat(st.Calls, d.spec.calls)
		files = append(files, d.spec.files...)
		b.packages = d.spec.uses
		if len(d.spec.fileReaders) > 0 && len(e.Watch) == 0 {
			b.addWarnings(stack.UnknownFile, quotePath(d.spec.fileReaders[0])+": cannot determine which files the specification reads; list them under watch")
		}
	}
	st.Reads = sortedStates(append(st.Reads, s.readsOf(d, st.Key, t.getenv, b)...))
	st.WatchPaths = s.watchedFiles(d, modules, files)
	s.watchEmbedded(&st, d)
	// If the settings name no workspace, one may be selected outside Assize, so paths that use terraform.workspace must
	// not assume "default".
	s.watchInputs(&st, func() scope { return s.evaluateStack(d, tool, t.Named(), given) }, given, e, b)
	s.addTerraformInputs(&st, e, modules, b)
	b.addWarnings(stack.InvalidVarFile, given.warnings...)
	s.noteInstanceFiles(&st, d, slices.Concat(configs, varFiles), b)
	st.TreeHash = treeHash(e, tool, files)
	b.stacks = append(b.stacks, st)
}

// locateInstance sets the state of a stack from its backend block or specification.
func (s *scanner) locateInstance(st *stack.Stack, own scope, overlays []func(location), t target, b *stackBuild) {
	if p, ok := own.d.stateLocation(own, overlays); ok {
		s.locateTarget(st, p, t, t.Named())
		b.vague = b.vague || p.kind == "local" && st.State == (stack.State{})
	}
	if p, ok := own.d.specStateLocation(overlays); ok {
		t.runDir = path.Join(own.d.path, specWorkDir)
		s.locateTarget(st, p, t, t.Named())
		b.vague = b.vague || p.kind == "local" && st.State == (stack.State{})
	}
}

// readAs returns the directory as tool reads it. A directory is parsed again for another tool only if it has .tofu
// files. A module that is reached only through a variable source may not have been parsed yet.
func (s *scanner) readAs(dir, tool string) *directory {
	d := s.read[reading{dir, s.Tool}]
	if d != nil && (tool == s.Tool || !s.hasTofuFile(dir)) {
		return d
	}
	once, _ := s.others.LoadOrStore(reading{dir, tool}, sync.OnceValue(func() *directory {
		d := s.readDirectory(dir, tool, s.Cache)
		s.resolveCalls(d)
		return d
	}))
	return once.(func() *directory)()
}

// reachedModules returns the directories of the local modules that d calls, transitively.
func (s *scanner) reachedModules(d *directory, tool string) []*directory {
	var all []*directory
	seen := map[string]bool{d.path: true}
	for next := []*directory{d}; len(next) > 0; {
		first := next[0]
		next = next[1:]
		for _, callee := range first.calledModules() {
			if m := s.readAs(callee, tool); !seen[callee] {
				seen[callee] = true
				all, next = append(all, m), append(next, m)
			}
		}
	}
	return all
}

// buildModule returns a local module's graph node, as the default tool reads the module. Calls that only the other tool
// (OpenTofu or Terraform) sees are recorded on that tool's stacks.
func (s *scanner) buildModule(dir string) stack.Module {
	d := s.read[reading{dir, s.Tool}]
	if d == nil {
		return stack.Module{Path: dir}
	}
	return stack.Module{Path: dir, Calls: d.known}
}

func sortedStates(states []stack.State) []stack.State {
	states = slices.Clone(states)
	slices.SortFunc(states, func(a, b stack.State) int {
		return cmp.Or(strings.Compare(a.Type, b.Type), strings.Compare(a.ID, b.ID))
	})
	return slices.Compact(states)
}

// stackPosition returns the position of the declaration that makes the directory a stack.
func (d *directory) stackPosition() string {
	switch {
	case d.backend != nil:
		return fmt.Sprintf("%s:%d", quotePath(d.backend.at.Filename), d.backend.at.Start.Line)
	case d.locked:
		return quotePath(path.Join(d.path, tfconfig.LockFileName)) + ":1"
	}
	for _, f := range slices.Concat(d.files, d.extra) {
		return quotePath(f.name) + ":1"
	}
	return quotePath(d.path)
}

// relativeSource returns a module's path relative to dir, in the form that the tool uses when it runs in dir.
func relativeSource(dir, module string) string {
	up := strings.Split(dir, "/")
	to := strings.Split(module, "/")
	if dir == "." {
		up = nil
	}
	if module == "." {
		to = nil
	}
	for len(up) > 0 && len(to) > 0 && up[0] == to[0] {
		up, to = up[1:], to[1:]
	}
	return cmp.Or(path.Join(strings.Repeat("../", len(up)), path.Join(to...)), ".")
}

// stateLocation returns the backend's state location with partial configuration applied. Without a backend,
// the state is next to the directory's files. ok is false if the location is unknown.
func (d *directory) stateLocation(sc scope, overlays []func(location)) (location, bool) {
	if d.backend == nil {
		return newLocation("local"), len(d.files) > 0
	}
	p := newLocation(d.backend.kind)
	p.overlayBody(d.backend.fields, sc)
	for _, overlay := range overlays {
		overlay(p)
	}
	return p, true
}
