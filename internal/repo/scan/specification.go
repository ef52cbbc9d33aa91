package scan

import (
	"cmp"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/repo/specscan"
	"github.com/assize-iac/assize/internal/spec/attribute"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// This file handles stacks that are CUE specifications, whose source package specscan analyses
// (docs/concepts/scan.md#cue-specifications).

// specWorkDir is the tool's working directory, relative to a specification's directory.
const specWorkDir = ".assize/spec"

// A specification is the scanned content of a specification's directory.
type specification struct {
	*specscan.Specification
	calls  []stack.Call            // its imports of packages, recorded like module calls
	uses   map[string][]stack.Call // the imports of each package, by the package's directory
	files  []file                  // the files of its packages and of its CUE module
	passed []string                // the symbolic links on the paths to the specification's packages

	fileReaders []string // files that call a file function
	embedded    []embedding
}

// An embedding is the glob of an @embed attribute, and the directory of the CUE file that has it.
type embedding struct{ dir, pattern string }

// fileFunction matches a file function of the tool in CUE, such as tofu.#templatefile.
var fileFunction = lazy.Regexp(`\.#(templatefile|file(set|exists|md5|sha\d+|base64\w*)?)\b`)

// readSpecification reads the specification in the directory.
func (s *scanner) readSpecification(d *directory) {
	r := &specReader{tree: s.tree, spec: &specification{uses: map[string][]stack.Call{}}, seen: map[string]bool{}}
	found, err := specscan.Parse(r, d.path)
	if err != nil {
		d.addProblem(err)
		return
	}
	r.spec.Specification = found
	for _, p := range found.Packages {
		for _, u := range p.Uses {
			r.spec.useImport(p.Dir, d.path, stack.Call{Name: u.Path, Source: u.Path, Kind: stack.LocalModule, Key: u.Dir})
		}
	}
	r.readVendored()
	d.spec = r.spec
}

// useImport records an import by a package in dir. Packages inside the stack's directory belong to the
// stack and are not modules.
func (p *specification) useImport(dir, home string, call stack.Call) {
	if call.Key == home {
		return
	}
	if dir == home {
		p.calls = append(p.calls, call)
	} else {
		p.uses[dir] = append(p.uses[dir], call)
	}
	if p.uses[call.Key] == nil {
		p.uses[call.Key] = []stack.Call{}
	}
}

// A specReader supplies a tree's files to package specscan and records the reads.
type specReader struct {
	*tree
	spec *specification
	seen map[string]bool
}

func (r *specReader) List(dir string) (names []string) {
	entries, err := fs.ReadDir(r.files, dir)
	if err != nil {
		return nil
	}
	for _, e := range entries {
		if !e.IsDir() {
			names = append(names, e.Name())
		}
	}
	return names
}

func (r *specReader) Read(name string) ([]byte, error) {
	data, f, err := r.tree.readFile(name)
	if err == nil && !r.seen[name] {
		r.seen[name] = true
		r.spec.files = append(r.spec.files, f)
		if fileFunction().Match(data) {
			r.spec.fileReaders = append(r.spec.fileReaders, name)
		}
		for _, pattern := range attribute.Embeds(data) {
			r.spec.embedded = append(r.spec.embedded, embedding{dir: path.Dir(name), pattern: pattern})
		}
	}
	return data, err
}

func (r *specReader) Real(dir string) (string, bool) {
	if escapesRoot(path.Clean(dir)) {
		return "", false
	}
	real, via, err := r.resolveLinks(path.Clean(dir))
	r.spec.passed = append(r.spec.passed, via...)
	return real, err == nil
}

// readVendored reads a module's vendored packages. CUE uses them, except for provider packages,
// which are regenerated (docs/reference/spec.md#commands).
func (r *specReader) readVendored() {
	home := r.spec.Modules[len(r.spec.Modules)-1]
	for _, source := range r.spec.Imports {
		for _, kind := range []string{"gen", "pkg", "usr"} {
			dir := path.Join(home, "cue.mod", kind, source)
			for _, name := range r.List(dir) {
				if path.Ext(name) == ".cue" && (kind != "gen" || name != "provider.cue") {
					_, _ = r.Read(path.Join(dir, name)) // CUE reports unreadable files
				}
			}
		}
	}
}

// specStateLocation returns the location of the specification's state. The tool runs in a subdirectory, but
// file paths are relative to the specification (docs/reference/spec.md#working-directory).
func (d *directory) specStateLocation(overlays []func(location)) (location, bool) {
	if d.spec == nil {
		return location{}, false
	}
	declared := d.spec.State
	if !declared.Kind.Known {
		return location{}, false
	}
	p := newLocation(declared.Kind.Text)
	p.addSpecFields(declared)
	for name, usual := range map[string]string{"path": "terraform.tfstate", "workspace_dir": "terraform.tfstate.d"} {
		if file := cmp.Or(p.values[name], usual); p.kind == "local" && p.unknown[name] == nil && !path.IsAbs(file) {
			p.setAttribute(name, path.Join(specscan.Root, file), true)
		}
	}
	for _, overlay := range overlays {
		overlay(p)
	}
	return p, true
}

// addSpecFields adds a specification's location attributes.
func (p location) addSpecFields(w specscan.Location) {
	for name, v := range w.Values {
		p.setAttribute(name, v.Text, v.Known || name == "workspaces.tags")
	}
	if !w.Open {
		return
	}
	for _, name := range append([]string{"workspaces.name", "workspaces.prefix"}, identifying...) {
		if _, declared := w.Values[name]; !declared {
			p.setAttribute(name, "", false)
		}
	}
}

// readsOf returns the states that a specification reads.
func (s *scanner) readsOf(d *directory, key stack.Key, getenv func(string) string, b *stackBuild) (all []stack.State) {
	if d.spec == nil {
		return nil
	}
	dir := path.Join(d.path, specWorkDir)
	for _, r := range d.spec.Reads {
		state := readBy(r, dir, getenv)
		if state == (stack.State{}) {
			b.addWarnings(stack.UnknownState, fmt.Sprintf("%s: %s: cannot determine which state it reads; declare depends_on", r.At, quotePath(r.Path)))
			continue
		}
		all = append(all, state)
		at := r.At[:max(strings.LastIndexByte(r.At, ':'), 0)]
		b.recordLocalStates(key, at, state)
	}
	for _, at := range d.spec.Vague {
		b.addWarnings(stack.UnknownState, at+": cannot determine which states are read here; declare depends_on")
	}
	return all
}

// readBy returns the state that a data source of a specification reads.
func readBy(r specscan.Read, dir string, getenv func(string) string) stack.State {
	workspace := "default"
	if r.Workspace != nil {
		workspace = r.Workspace.Text
		if !r.Workspace.Known {
			return stack.State{}
		}
	}
	if !r.Config.Kind.Known {
		return stack.State{}
	}
	p := newLocation(r.Config.Kind.Text)
	p.addSpecFields(r.Config)
	if r.Kind == "tfe_outputs" {
		p.setAttribute("workspaces.name", workspace, r.Workspace != nil)
		p.backend, workspace = tfeProvider, ""
	}
	return p.withEnvironment(getenv).stateOf(workspace, dir)
}

// watchedBy returns a specification's inputs outside its directory: the paths that may be its CUE
// module. Package directories are excluded, since they are modules in the graph.
func (d *directory) watchedBy() (names []string) {
	if d.spec == nil {
		return nil
	}
	names = slices.Clone(d.spec.passed)
	for _, dir := range d.spec.Modules {
		names = append(names, path.Join(dir, "cue.mod"))
	}
	return names
}

// watchEmbedded makes the files that a specification embeds inputs of its stack, like those that HCL reads with file.
func (s *scanner) watchEmbedded(st *stack.Stack, d *directory) {
	if d.spec == nil {
		return
	}
	w := watcher{s.tree, st, map[[2]string]bool{}}
	for _, e := range d.spec.embedded {
		name, pattern := stack.SplitGlob(e.pattern)
		w.addPath(path.Join(e.dir, name), pattern)
	}
}
