package preview

import (
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/symlink"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// The files that a preview adds to a module. override redirects the module's reads of other states, preset holds their
// default values, and both names begin with prefix.
const (
	prefix   = "assize_preview_"
	override = "assize_preview_override.tf"
	preset   = "assize_preview_defaults.tf.json"
)

// private is the directory in which Assize keeps its own files. Of its contents, a preview's mirror tree includes only
// the working directory of CUE specifications.
const private = ".assize"

// A Mirroring describes one stack to plan and the upstream outputs to plan against.
type Mirroring struct {
	Root      string // absolute: everything below it can be reached from the mirror
	Into      string // the absolute path of a new directory for the mirror, which the caller removes
	Path      string // the stack's path, relative to the root, with slashes
	Tool      string // tofu or terraform
	DataDir   string // absolute: the stack's initialised data directory; pass it to the tool as TF_DATA_DIR
	Reading   scan.Reading
	Upstreams Upstreams
	Inputs    map[string]UnknownInput
	Memory    *Memory // may be nil
}

// Mirror makes a tree of links that looks like the root, in which the stack reads the given outputs
// instead of the states that exist, and returns the directory to run the tool in. Nothing outside
// of m.Into is touched. The warnings list reads that use the current state although a change to it
// is or may be planned (docs/concepts/preview.md#supported-reads).
//
// The tool plans there with -lock=false, because the state is the real one, and needs
// [Provider.Environ] to plan and to show the plan. The mirror must not be kept: its files hold
// secrets, and only this user can read them.
func Mirror(m Mirroring) (dir string, warnings []string, err error) {
	if err := m.checkProviders(); err != nil {
		return "", nil, err
	}
	additions, warnings, err := m.buildOverrides()
	if err != nil {
		return "", nil, err
	}
	fetched, err := m.remoteModuleWarnings()
	if err != nil {
		return "", nil, err
	}
	b := mirror{root: m.Root, into: m.Into, memory: m.Memory, opened: map[string]bool{}}
	b.openDirectory(m.Path)
	for module := range additions {
		b.openDirectory(module)
	}
	// Recreate each link inside the mirror, so that it leads to the mirror's copy of the module.
	for _, link := range m.Reading.Links {
		b.openDirectory(path.Dir(link))
	}
	if err := b.refuseItself(); err != nil {
		return "", nil, err
	}
	if err := b.copyDirectory("."); err != nil {
		return "", nil, mirrorError(err)
	}
	if err := b.linkData(m.Path, m.DataDir); err != nil {
		return "", nil, mirrorError(err)
	}
	for module, a := range additions {
		if err := b.writeAdditions(module, a); err != nil {
			return "", nil, err
		}
	}
	dir = b.pathOf(m.Path)
	return dir, append(warnings, fetched...), m.rewriteInputs(dir)
}

func mirrorError(err error) error {
	return problem.New(api.Unavailable, "cannot create the preview directory: %w", err)
}

// A mirror is the directory tree built for a preview. Its paths are relative to the root.
type mirror struct {
	root, into string
	memory     *Memory
	opened     map[string]bool // the paths that become real directories; all other paths are links
}

// openDirectory makes dir and its ancestors real directories in the mirror.
func (b *mirror) openDirectory(dir string) {
	for ; !b.opened[dir]; dir = path.Dir(dir) {
		b.opened[dir] = true
	}
}

// refuseItself rejects a mirror that is reachable from inside itself, since listing its files would
// never end.
func (b *mirror) refuseItself() error {
	rel, err := filepath.Rel(b.root, b.into)
	if err != nil || !filepath.IsLocal(rel) { // Rel fails across Windows drives
		return nil
	}
	home, _, hidden := strings.Cut("/"+filepath.ToSlash(rel)+"/", "/"+private+"/")
	if !hidden || !b.opened[path.Join(".", home)] {
		return problem.New(api.Internal, "cannot create a preview of %s in %s", b.root, b.into)
	}
	return nil
}

// copyDirectory creates one directory, recursing into opened directories and linking the rest.
func (b *mirror) copyDirectory(dir string) error {
	if err := os.MkdirAll(b.pathOf(dir), 0o700); err != nil {
		return err
	}
	entries, err := os.ReadDir(filepath.Join(b.root, dir))
	if err != nil {
		return err
	}
	for _, e := range entries {
		name := path.Join(dir, e.Name())
		switch {
		case !b.opened[name] && (e.Name() == private || path.Base(dir) == private), e.Name() == ".terraform":
		case e.IsDir() && b.opened[name]:
			err = b.copyDirectory(name)
		default:
			err = b.linkEntry(name, e.Type())
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// linkEntry links one entry. A relative link keeps its target, which may be one of the mirror's own
// files.
func (b *mirror) linkEntry(name string, mode fs.FileMode) error {
	target := filepath.Join(b.root, name)
	if mode&fs.ModeSymlink != 0 {
		text, err := os.Readlink(target)
		if err != nil {
			return err
		}
		if inside := path.Join(path.Dir(name), filepath.ToSlash(text)); !filepath.IsAbs(text) && inside != ".." && !strings.HasPrefix(inside, "../") {
			target = text
		}
	}
	return symlink.Create(target, b.pathOf(name))
}

// linkData links the stack's data directory into the mirror at the same relative path, because the tool records fetched
// modules by paths that may point into that directory.
func (b *mirror) linkData(dir, data string) error {
	rel, err := filepath.Rel(filepath.Join(b.root, dir), data)
	if err != nil || !filepath.IsLocal(rel) { // Rel fails across Windows drives
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(b.pathOf(path.Join(dir, rel))), 0o700); err != nil {
		return err
	}
	return symlink.Create(data, b.pathOf(path.Join(dir, rel)))
}

// writeAdditions adds the generated files to a module.
func (b *mirror) writeAdditions(module string, a addition) error {
	entries, err := os.ReadDir(b.pathOf(module))
	if err != nil {
		return mirrorError(err)
	}
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), prefix) {
			return problem.New(api.Invalid, "%s contains %s, a name reserved for previews", module, e.Name()).WithHint("rename it")
		}
	}
	for name, text := range map[string]string{override: a.override, preset: a.locals} {
		if text == "" {
			continue
		}
		if err := b.memory.createFile(b.pathOf(path.Join(module, name)), text); err != nil {
			return mirrorError(err)
		}
	}
	return nil
}

func (b *mirror) pathOf(name string) string { return filepath.Join(b.into, filepath.FromSlash(name)) }

// NativeSources returns the configuration of a plan without the files that a preview has added. It returns
// nil if the preview has rewritten the stack's own files, as it does for an unknown input.
func NativeSources(planned tfconfig.Sources) tfconfig.Sources {
	if planned[""][inputsFile] != nil {
		return nil
	}
	native := tfconfig.Sources{}
	for module, files := range planned {
		native[module] = maps.Clone(files)
		delete(native[module], override)
		delete(native[module], preset)
	}
	return native
}
