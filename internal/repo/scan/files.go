package scan

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// This file handles a stack's inputs outside its directory: the files that it is given or watches,
// and their digest.

// A config is a parsed backend_config file.
type config struct {
	file
	fields locationFields
	err    error
}

// backendConfig reads the backend_config entries and returns the files they name and their
// overlays, in order.
func (s *scanner) backendConfig(e settings.Effective, b *stackBuild, dir string) (files []file, overlays []func(location)) {
	fromOptions := slices.DeleteFunc(backendOptions(e.Env, dir), func(entry string) bool {
		// Skip a backend config file that cannot be read, because a hook may generate it.
		return !strings.Contains(entry, "=") && s.readConfig(entry).err != nil
	})
	for _, entry := range append(fromOptions, e.BackendConfig...) {
		if name, value, ok := strings.Cut(entry, "="); ok {
			overlays = append(overlays, func(p location) { p.setOption(name, value) })
			continue
		}
		c := s.cachedConfig(entry)
		if c.err != nil {
			b.problems = append(b.problems, problem.New(api.Invalid, "%s: backend_config: %w", quotePath(dir), c.err))
			continue
		}
		files = append(files, c.file)
		overlays = append(overlays, func(p location) { p.overlayBody(c.fields, new(directory).constantScope()) })
	}
	return files, overlays
}

func (s *scanner) cachedConfig(entry string) config {
	once, _ := s.configs.LoadOrStore(entry, sync.OnceValue(func() config { return s.readConfig(entry) }))
	return once.(func() config)()
}

func (s *scanner) readConfig(entry string) config {
	name := cleanPath(entry)
	if path.IsAbs(entry) || escapesRoot(name) {
		return config{err: outsideError(entry)}
	}
	data, f, err := s.tree.readFile(name)
	if err != nil {
		return config{err: err}
	}
	body, diags := tfconfig.Parse(data, name)
	if diags.HasErrors() {
		// Report only the position: such a file may hold credentials.
		return config{err: problem.New(api.Invalid, "%s: invalid syntax", formatPosition(*diags[0].Subject))}
	}
	return config{file: f, fields: identifyingFields(body)}
}

// varFiles returns a plan's variable files. A missing one is the tool's error at plan time, but is
// still watched, because adding it changes the plan.
func (s *scanner) varFiles(e settings.Effective, b *stackBuild, dir string) []file {
	var files []file
	for _, entry := range e.VarFiles {
		name := path.Join(dir, entry)
		if path.IsAbs(entry) || escapesRoot(name) {
			b.problems = append(b.problems, problem.New(api.Invalid, "%s: var_files: %w", quotePath(dir), outsideError(entry)))
			continue
		}
		_, f, err := s.tree.readFile(name)
		switch {
		case errors.Is(err, fs.ErrNotExist):
			if warning := s.missingVarFileWarning(dir, name); warning != "" {
				b.addWarnings(stack.MissingVarFile, warning)
			}
			missing := file{name: name}
			if real, via, _ := s.resolveLinks(name); len(via) > 0 {
				missing.also = append(via, real)
			}
			files = append(files, missing)
		case err != nil:
			b.problems = append(b.problems, problem.New(api.Invalid, "%s: var_files: %w", quotePath(dir), err))
		default:
			files = append(files, f)
		}
	}
	return files
}

// watchedFiles returns the input files that a stack must watch explicitly because it does not own them; a path is owned
// by the deepest stack directory that contains it. Files in module directories belong to those modules. Every symbolic
// link on the way to an input is watched too (docs/concepts/scan.md#watched-files).
func (s *scanner) watchedFiles(d *directory, modules []*directory, files []file) []string {
	seen, home := map[string]bool{}, map[string]bool{}
	watch := func(name string) {
		if s.owningStack(name) != d.path {
			seen[name] = true
		}
	}
	if d.spec != nil {
		// files in the directories of the specification's packages, and in cue.mod, are treated like module files
		for _, f := range d.spec.files {
			home[path.Dir(f.name)] = true
		}
	}
	for _, name := range slices.Concat(d.through, s.linkedPaths(d, modules), d.watchedBy()) {
		watch(name)
	}
	for _, m := range modules {
		home[m.path] = true
		for _, name := range m.through {
			watch(name)
		}
	}
	for _, f := range files {
		if !home[path.Dir(f.name)] {
			watch(f.name)
		}
		for _, name := range f.also {
			watch(name)
		}
	}
	return slices.Sorted(maps.Keys(seen))
}

// owningStack returns the deepest stack directory that contains name, or "".
func (s *scanner) owningStack(name string) string {
	for dir := path.Dir(name); ; dir = path.Dir(dir) {
		if _, found := slices.BinarySearch(s.stacks, dir); found {
			return dir
		}
		if dir == "." {
			return ""
		}
	}
}

// treeHash returns a digest of all of a stack's inputs: the settings that the tool is run with, and
// each file by its path and content.
func treeHash(e settings.Effective, tool string, files []file) string {
	lines := make([]string, 0, len(files))
	for _, f := range files {
		line := strconv.AppendQuote(append(make([]byte, 0, len(f.name)+80), "file "...), f.name)
		lines = append(lines, string(hex.AppendEncode(append(line, ' '), f.sum[:])))
	}
	slices.Sort(lines)
	h := sha256.New()
	fmt.Fprintf(h, "assize tree 1\n%q %q %q %q %q\n", tool, e.ToolVersion, e.Workspace, e.BackendConfig, e.VarFiles)
	for _, in := range e.Inputs {
		fmt.Fprintf(h, "input %q %q %q %t\n", in.Variable, in.Stack, in.Output, in.Optional)
	}
	for _, line := range slices.Compact(lines) {
		io.WriteString(h, line+"\n")
	}
	return "sha256:" + hex.EncodeToString(h.Sum(nil))
}
