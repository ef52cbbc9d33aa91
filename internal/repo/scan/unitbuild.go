package scan

import (
	"cmp"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/assize-iac/assize/internal/repo/scan/partial"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/tfconfig"
)

var (
	// declaration matches generated code that declares a resource, module, output or data source. A Terragrunt unit
	// that generates such code is more than shared settings.
	declaration = lazy.Regexp(`(?m)^\s*"?(resource|module|output|data)\b|\A\s*\x00`)
	// graphBlock matches generated code that may name a state, a module or a file.
	graphBlock = lazy.Regexp(`\b(backend|cloud|module|terraform_remote_state|tfe_outputs)"?\s*[:{"]`)
)

// readGenerated parses the files that the unit generates. Their syntax errors are left to
// the tool, because an unknown part of the text may be the cause.
func (s *scanner) readGenerated(u *unit) {
	for _, f := range u.Evaluated.Generate {
		mayMatter := strings.Contains(f.Contents, "backend") || strings.Contains(f.Contents, "cloud") ||
			strings.Contains(f.Contents, "module") || strings.Contains(f.Contents, "_state") || strings.Contains(f.Contents, "tfe_")
		inGraph := mayMatter && graphBlock().MatchString(f.Contents)
		if !tfconfig.IsConfiguration(path.Base(f.Path)) || !inGraph && !mayHaveSites([]byte(f.Contents)) {
			continue
		}
		d := newDirectory(cmp.Or(u.Source.Module, u.overlayDir()))
		d.loadFile([]byte(f.Contents), path.Join(u.Dir, path.Base(f.Path)))
		if !inGraph && len(d.sites) == 0 {
			continue
		}
		if d.backend != nil {
			d.backend.at = f.At
		}
		s.resolveCalls(d)
		for _, dir := range d.calledModules() {
			s.sourced[dir] = true
		}
		d.problems, d.warnings = nil, nil
		u.generated = append(u.generated, d)
	}
}

// buildUnit makes the stacks of a unit, one for each instance.
func (s *scanner) buildUnit(u *unit) stackBuild {
	b := stackBuild{modules: map[string]bool{}}
	for _, name := range u.excludedInstances {
		b.addWarnings(stack.Widened, quotePath(u.Dir)+":"+name+" is not a stack: "+reasonExclude)
	}
	for _, instance := range u.instances() {
		s.buildUnitInstance(instance, &b)
	}
	return b
}

func (s *scanner) buildUnitInstance(u *unit, b *stackBuild) {
	b.problems = append(b.problems, u.problems...)
	e := u.settings
	tool := cmp.Or(e.Tool, s.Tool)
	st := stack.Stack{
		Key: stack.Key{Path: u.Dir, Instance: e.Instance}, Workspace: e.Workspace, Unit: u.Config, Position: quotePath(u.Config) + ":1",
		Environment: e.Environment, Stage: e.Stage, Tool: tool, ToolVersion: e.ToolVersion,
		DependsOn: slices.Clone(e.DependsOn), Ignore: e.IgnoreInferred, OutputInputs: e.Inputs, After: e.After, Moved: e.Moved, Abandons: e.AbandonStates,
	}
	home := s.read[reading{u.overlayDir(), s.Tool}]
	if home == nil {
		home = newDirectory(u.overlayDir())
	} else {
		home = s.readAs(u.overlayDir(), tool)
	}
	b.problems, b.warnings = append(b.problems, home.problems...), append(b.warnings, home.warnings...)
	roots := s.addRootCalls(u, &st, b, tool)
	modules := slices.Clone(roots)
	for _, d := range slices.Concat([]*directory{home}, u.generated) {
		st.Calls = append(st.Calls, d.known...)
		if d != home || len(d.files) > 0 {
			roots = append(roots, d)
		}
	}
	files := slices.Concat(home.files, home.extra, s.varFiles(e, b, u.Dir))
	for _, d := range roots {
		modules = append(modules, s.reachedModules(d, tool)...)
		if hasVariableSource(d) || slices.ContainsFunc(modules, hasVariableSource) {
			evaluate := func() scope { return s.evaluateUnit(u, d, s.assignUnit(u, home, d)) }
			modules = s.followVariableSources(evaluate, modules, &st, b)
		}
		files = append(files, d.extra...)
	}
	for _, m := range modules {
		b.modules[m.path] = true
		b.elsewhere, b.warnings = append(b.elsewhere, m.problems...), append(b.warnings, m.warnings...)
		files = append(files, m.files...)
		if m != s.read[reading{m.path, s.Tool}] {
			st.Calls = append(st.Calls, m.known...)
		}
	}
	configs, overlays := s.backendConfig(e, b, u.Dir)
	files = append(files, configs...)
	st.WatchPaths = slices.Concat(s.watchedFiles(newDirectory(u.Dir), modules, files), u.through, home.through)
	s.locateUnitState(u, &st, b, roots, overlays)
	s.addUnitDependencies(u, &st, b)
	s.watchUnit(u, &st, b)
	s.evaluateRoots(u, &st, b, home, roots)
	st.Implied = append(st.Implied, u.Absent...)
	for _, name := range u.Files {
		files = append(files, s.unitFiles.fileWithDigest(name))
	}
	st.TreeHash = treeHash(e, tool, files)
	b.stacks = append(b.stacks, st)
}

// addRootCalls adds the unit's source as module calls, and returns the local modules.
func (s *scanner) addRootCalls(u *unit, st *stack.Stack, b *stackBuild, tool string) (roots []*directory) {
	for _, address := range u.Source.Addresses {
		st.Calls = append(st.Calls, unitSource(address))
	}
	if u.Generated != nil {
		st.Position = u.Generated.Position
		if u.Generated.Template == "" {
			st.Calls = append(st.Calls, unitSource(u.Generated.Source))
		}
	}
	for _, dir := range u.roots {
		st.Calls = append(st.Calls, stack.Call{Name: "source", Source: relativeSource(u.Dir, dir), Kind: stack.LocalModule, Key: dir})
		d := s.readAs(dir, tool)
		roots = append(roots, d)
		if len(d.files) == 0 && len(d.problems) == 0 && !s.hasCode(u) && len(u.generated) == 0 {
			b.addWarnings(stack.MissingModule, u.Source.Position+": terraform.source: "+quotePath(dir)+" contains no configuration")
		}
	}
	return roots
}

// unitSource is [parseSource] for Terragrunt, which writes a registry address as tfr://HOST/MODULE?version=V.
func unitSource(address string) stack.Call {
	call := parseSource(address, "")
	if rest, ok := strings.CutPrefix(address, "tfr://"); ok {
		module, version, _ := strings.Cut(strings.TrimPrefix(rest, "/"), "?version=")
		call = parseSource(module, version)
		call.Source = withoutSecret(address)
	}
	call.Name = "source"
	return call
}

// addUnitDependencies adds an edge for each dependency whose directory is known, and for each candidate of a dependency
// that has a few possible directories.
func (s *scanner) addUnitDependencies(u *unit, st *stack.Stack, b *stackBuild) {
	for _, d := range u.Dependencies {
		if d.Enabled == terragrunt.No {
			continue
		}
		for _, dir := range slices.Concat([]string{d.Dir}, d.Candidates) {
			if real, via, err := s.resolveLinks(dir); err == nil && len(via) > 0 {
				dir, st.WatchPaths = real, append(st.WatchPaths, via...)
			}
			_, isStack := slices.BinarySearch(s.stacks, dir)
			switch {
			case dir == "" || dir == u.Dir:
			case !isStack && s.generates[dir] != nil:
				st.DependsOn = append(st.DependsOn, s.generates[dir]...)
			case isStack && s.units[dir] != nil && s.units[dir].settings.Instance != "":
				st.DependsOn = append(st.DependsOn, u.chooseInstances(d, s.units[dir], b)...)
			case isStack || dir == d.Dir && d.Enabled == terragrunt.Yes:
				st.DependsOn = append(st.DependsOn, dir)
			default: // not a stack now, but creating or deleting its configuration would affect this unit
				st.Implied = append(st.Implied, path.Join(dir, terragrunt.ConfigName))
			}
		}
		for _, pattern := range d.Patterns {
			for _, dir := range s.stacks {
				if s.units[dir] != nil && dir != u.Dir && doublestar.MatchUnvalidated(pattern, dir) {
					st.MayDependOn = append(st.MayDependOn, dir)
				}
			}
		}
	}
	st.DependsOn = sortedSet(st.DependsOn)
}

// watchUnit adds the files that the Terragrunt configuration reads, and warns where that is a guess.
func (s *scanner) watchUnit(u *unit, st *stack.Stack, b *stackBuild) {
	w := watcher{s.tree, st, map[[2]string]bool{}}
	for _, name := range u.Files {
		w.addPath(name, "")
	}
	listed := len(u.settings.Watch) > 0 // A watch setting is taken to cover the paths that the scan cannot determine.
	globs := slices.Clone(u.Globs)
	for _, pattern := range u.Source.Patterns {
		if pattern == terragrunt.Everything {
			globs = append(globs, pattern)
		}
	}
	for _, glob := range globs {
		if glob != terragrunt.Everything || !listed {
			w.addPath(stack.SplitGlob(glob))
		}
	}
	if u.overlayDir() != u.Dir {
		st.WatchPaths = append(st.WatchPaths, u.overlayDir())
	}
	for _, unknown := range u.Unknowns {
		text := unknown.Position + ": " + unknown.Subject
		switch {
		case unknown.Unsupported && listed:
			b.addWarnings(stack.Widened, text+" is unknown to this release of Assize; list what it reads under watch and depends_on")
		case unknown.Unsupported:
			b.addWarnings(stack.Widened, text+" is unknown to this release of Assize, so every change affects the unit; correct it, or list what it reads under watch and depends_on")
		case unknown.Outside:
			b.addWarnings(stack.OutsideFile, text+" leads outside the root, so its changes are not detected; move the file or assize.yaml")
		case unknown.Glob == "":
			b.addWarnings(stack.Widened, text+" depends on a command, a secret or the environment, so every alternative counts; set the variable under env")
		case unknown.Subject == terragrunt.DependencyPath && len(u.settings.DependsOn) > 0:
		case unknown.Subject == terragrunt.DependencyPath:
			b.addWarnings(stack.Widened, text+" depends on a command, a secret or the environment, so every unit in "+quotePath(unknown.Glob)+" affects it, in no order; set the variable under env, or declare depends_on")
		case unknown.Glob != terragrunt.Everything || !listed:
			b.addWarnings(stack.Widened, text+" depends on a command, a secret or the environment, so everything that matches "+quotePath(unknown.Glob)+" counts; set the variable under env")
		}
	}
	if u.Generated != nil && u.Generated.Template == "" {
		b.addWarnings(stack.RemoteUnit, u.Generated.Position+": the unit's source is not in the repository, so its dependencies and reads are estimated; copy the source into the repository to make them exact")
	}
	s.watchCommands(u, w)
}

// watchCommands adds the paths that hooks, run_cmd and inputs name (docs/concepts/scan.md#indirect-reads).
func (s *scanner) watchCommands(u *unit, w watcher) {
	files := &fileAccess{tree: s.tree, root: s.loader.Root(), home: "/" + machinePath + "home", run: &evaluation{}}
	files.visitUnit(u.Unit, files.root)
	for _, command := range u.Evaluated.Commands {
		if !command.IsHook {
			files.mentioned = append(files.mentioned, s.readsAbove(command.Scripts, u.Dir)...)
		}
		if w.st.OpaqueRead == "" && len(u.settings.Watch) == 0 {
			w.st.OpaqueRead = formatPosition(command.At)
		}
	}
	s.watchMentions(w, files)
}

// readsAbove returns the files in and above a unit that scripts name. A script of run_cmd
// often searches upwards, as find_in_parent_folders does.
func (s *scanner) readsAbove(scripts []string, unitDir string) (all []mention) {
	for _, script := range scripts {
		for dir := unitDir; ; dir = path.Dir(dir) {
			known, _ := s.nearby.LoadOrStore([2]string{script, dir}, sync.OnceValue(func() []mention { return s.namedIn(script, dir) }))
			all = append(all, known.(func() []mention)()...)
			if dir == "." {
				break
			}
		}
	}
	return all
}

// namedIn returns the files in dir whose names appear as words in a script.
func (s *scanner) namedIn(script, dir string) (all []mention) {
	known, _ := s.nearby.LoadOrStore(script, sync.OnceValue(func() []string {
		text, _, _ := s.tree.readFile(script) // an unreadable script names nothing
		text = text[:min(len(text), maxScriptSize)]
		var names []string
		for _, word := range pathWord().FindAllString(commentLine().ReplaceAllString(string(text), ""), -1) {
			names = append(names, path.Base(word))
		}
		return sortedSet(names)
	}))
	for _, entry := range s.entries[dir] {
		if _, named := slices.BinarySearch(known.(func() []string)(), entry.Name()); named && !entry.IsDir() {
			all = append(all, mention{path.Join(dir, entry.Name()), mentionSite, true})
		}
	}
	return all
}

// evaluateRoots adds the states and files that the unit's modules read, given its inputs.
func (s *scanner) evaluateRoots(u *unit, st *stack.Stack, b *stackBuild, home *directory, roots []*directory) {
	if len(roots) == 0 {
		roots = []*directory{home}
	}
	implied := st.Implied
	for _, d := range roots {
		if slices.Contains(u.generated, d) {
			d = withDeclarations(d, roots)
		}
		given := s.assignUnit(u, home, d)
		evaluate := func() scope { return s.evaluateUnit(u, d, given) }
		evaluate().addReads(st, b)
		opaque := st.OpaqueRead
		s.watchInputs(st, evaluate, given, u.settings, b)
		st.OpaqueRead = cmp.Or(opaque, st.OpaqueRead)
		b.addWarnings(stack.InvalidVarFile, given.warnings...)
		// Terragrunt copies the unit's files over the module's, even ignored ones, so each input of the module may be
		// replaced by a file of the unit.
		for _, name := range st.Inputs {
			if rest, ok := strings.CutPrefix(name, d.path+"/"); ok && d.path != home.path {
				implied = append(implied, path.Join(home.path, rest))
			}
		}
	}
	st.Reads, st.Implied = sortedStates(st.Reads), append(st.Implied, implied...)
}

func (s *scanner) evaluateUnit(u *unit, d *directory, given *assignment) scope {
	targets, workspace := s.unitTargets(u), ""
	if len(targets) == 1 && !strings.Contains(targets[0].Workspace, partial.Hole) {
		workspace = targets[0].Workspace
	}
	sc := s.evaluateStack(d, cmp.Or(u.settings.Tool, s.Tool), workspace, given)
	sc.run.files.root, sc.run.getenv = s.loader.Root(), targets[0].getenv
	return sc
}
