package scan

import (
	"cmp"
	"encoding/json"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/zclconf/go-cty/cty"
	ctyjson "github.com/zclconf/go-cty/cty/json"

	"github.com/assize-iac/assize/internal/tfconfig"
)

// InputOptions describe an initialized stack at plan time.
type InputOptions struct {
	Dir             string // absolute directory where the tool runs
	Tool, Workspace string
	Variables       map[string]any    // root variables as decoded JSON; a missing one is unknown
	Modules         map[string]string // absolute directories by module key, such as a.b
}

// A FileInput is a file, or a set of files, that a configuration reads.
type FileInput struct {
	Path      string // absolute file or directory; may be outside the repository or not exist
	Pattern   string // doublestar glob below Path; "" for a single file
	Guessed   bool   // the path is partly or wholly unknown; Path is its known directory
	Relative  bool   // the configuration gives the path from the stack's directory
	Mentioned bool   // a local command names the file, which exists; it may also write it
	Script    bool   // the mentioned file is a script or program
	Use       Use    // how the command uses the mentioned file
	Position  string // file:line of the call, relative to the stack's directory
}

// FileInputs returns the files that a stack and its modules read, sorted. For a
// wholly unknown path it returns the directories of the stack and the calling module.
func FileInputs(o InputOptions) ([]FileInput, error) {
	files, _, err := AllInputs(o)
	return files, err
}

// AllInputs returns [FileInputs], and the paths that the stack reads indirectly.
func AllInputs(o InputOptions) (all []FileInput, watched Watched, err error) {
	t := &tree{files: hostFS{}, verbatim: true}
	l := moduleLoader{tree: t, options: o, loaded: map[string]*directory{}}
	root := l.loadDirectory(o.Dir)
	if l.err != nil {
		return nil, watched, l.err
	}
	run := &evaluation{dir: root.path, workspace: cmp.Or(o.Workspace, "default"), sensitive: true, module: l.loadModule}
	home, _ := os.UserHomeDir() // without a home directory, the tool rejects paths that start with ~
	run.files = &fileAccess{tree: t, run: run, home: slashPath(home)}
	run.variable = func(name string, declaration map[string]hcl.Expression) cty.Value {
		v, ok := o.Variables[name]
		if !ok {
			return cty.DynamicVal
		}
		if text, ok := v.(string); ok && !takesText(declaration) { // a plan may record a -var value as unparsed text
			if kind, _ := typeOf(declaration); kind != cty.DynamicPseudoType {
				return parseValue(text)
			}
		}
		return fromJSON(v)
	}
	newScope(&frame{run: run, d: root}).visitSites()
	watched.addMentions(run.files)
	for in := range run.files.inputs {
		in.Path, in.Position = hostPath(in.Path), relativeSource(root.path, in.Position)
		all = append(all, in.FileInput)
	}
	slices.SortFunc(all, func(a, b FileInput) int {
		return cmp.Or(cmp.Compare(a.Path, b.Path), cmp.Compare(a.Pattern, b.Pattern), cmp.Compare(a.Position, b.Position))
	})
	return slices.Compact(all), watched, l.err
}

// LocalModules returns the directories that the configuration in dir calls by relative
// path, directly or through other modules. They need not exist.
func LocalModules(dir, tool string) (dirs []string) {
	l := moduleLoader{tree: &tree{files: hostFS{}, verbatim: true}, options: InputOptions{Tool: tool}, loaded: map[string]*directory{}}
	for queue := []string{dir}; len(queue) > 0; queue = queue[1:] {
		d := l.loadDirectory(queue[0])
		if d == nil {
			continue
		}
		for _, call := range d.calls {
			if call.target != "" && !slices.Contains(dirs, call.target) {
				dirs, queue = append(dirs, call.target), append(queue, call.target)
			}
		}
	}
	return dirs
}

// A moduleLoader reads installed modules and keeps the first error.
type moduleLoader struct {
	tree    *tree
	options InputOptions
	loaded  map[string]*directory
	err     error
}

func (l *moduleLoader) loadModule(_ scope, key string, call *moduleCall) *directory {
	if dir := cmp.Or(l.options.Modules[key], call.target); dir != "" {
		return l.loadDirectory(dir)
	}
	return nil
}

func (l *moduleLoader) loadDirectory(dir string) *directory {
	if d := l.loaded[dir]; d != nil {
		return d
	}
	real, err := filepath.EvalSymlinks(dir)
	var entries []fs.DirEntry
	if err == nil {
		entries, err = os.ReadDir(real)
	}
	if err != nil {
		l.err = cmp.Or(l.err, readError(dir, err))
		return nil
	}
	d := newDirectory(path.Join(".", filepath.ToSlash(real)))
	d.loadAll(l.tree, openDir{}, tfconfig.Files(tfconfig.FileNames(entries), l.options.Tool), l.options.Tool, nil)
	if len(d.problems) > 0 && l.err == nil {
		l.err = d.problems[0]
	}
	for _, call := range d.calls {
		if text, _ := d.constantScope().evalText(call.source); strings.HasPrefix(text, ".") {
			call.target = filepath.Join(real, text)
		}
	}
	l.loaded[dir] = d
	return d
}

// fromJSON converts decoded JSON; anything else is unknown.
func fromJSON(v any) cty.Value {
	var out ctyjson.SimpleJSONValue
	if data, err := json.Marshal(v); err != nil || out.UnmarshalJSON(data) != nil {
		return cty.DynamicVal
	}
	return out.Value
}
