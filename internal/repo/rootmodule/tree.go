package rootmodule

import (
	"encoding/json"
	"iter"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/zclconf/go-cty/cty"

	"github.com/assize-iac/assize/internal/tfconfig"
)

// A moduleTree is a root module and the modules that it calls, which are read when a tracer first needs them.
// Unlike a [tfconfig.Graph], it keeps the expressions, and has only the files that one tool loads.
type moduleTree struct {
	root      *tracedModule
	tool      string
	installed map[string]string // the directories in which init has put the modules, by module key
	replaced  map[string][]byte // texts to read in place of files, by absolute path; nil is an empty file
}

// A tracedModule is one call of a module. A directory that is called twice has two tracedModules.
type tracedModule struct {
	dir     string
	key     string         // as in modules.json: "" for the root module, and "a.b" for module.a.module.b
	blocks  hcl.Blocks     // the top-level blocks that [tracedSchema] lists
	locals  hcl.Attributes // the local values, by name
	outputs hcl.Attributes // the value argument of each output, by the output's name

	parent    *tracedModule            // nil for the root module
	call      *hcl.Block               // the parent's module block that calls this module
	arguments hcl.Attributes           // the arguments of the parent's module block
	children  map[string]*tracedModule // the called modules that have been read so far, by the name of the call
}

// callDepthMax limits the depth of module calls that are followed, because local modules can call each other in a cycle.
const callDepthMax = 32

// tracedSchema lists the types of blocks through which the tracers follow references.
var tracedSchema = &hcl.BodySchema{Blocks: append(slices.Clip(clearSchema.Blocks),
	hcl.BlockHeaderSchema{Type: "terraform"},
	hcl.BlockHeaderSchema{Type: "provider", LabelNames: []string{"name"}},
	hcl.BlockHeaderSchema{Type: "ephemeral", LabelNames: []string{"type", "name"}},
)}

// readTree reads the root module in dir. dataDir is the tool's data directory, in which init lists the installed modules.
func readTree(dir, dataDir, tool string) *moduleTree {
	t := &moduleTree{tool: tool, installed: installedModules(dir, dataDir)}
	t.root = t.loadModule(dir)
	return t
}

// installedModules returns the directories of the modules that init has recorded for the root module in dir, by module key.
func installedModules(dir, dataDir string) map[string]string {
	var manifest struct{ Modules []struct{ Key, Dir string } }
	data, _ := readFile(filepath.Join(dataDir, "modules", "modules.json"))
	_ = json.Unmarshal(data, &manifest) // the manifest does not exist before init
	dirs := map[string]string{}
	for _, m := range manifest.Modules {
		dirs[m.Key] = m.Dir
		if !filepath.IsAbs(m.Dir) {
			dirs[m.Key] = filepath.Join(dir, m.Dir)
		}
	}
	return dirs
}

func (t *moduleTree) loadModule(dir string) *tracedModule {
	m := &tracedModule{
		dir:      dir,
		blocks:   matchBlocks(t.loadFiles(dir), tracedSchema),
		locals:   hcl.Attributes{},
		outputs:  hcl.Attributes{},
		children: map[string]*tracedModule{},
	}
	for _, block := range m.blocks {
		switch block.Type {
		case "locals":
			maps.Copy(m.locals, attributesOf(block.Body))
		case "output":
			m.outputs[block.Labels[0]] = attributesOf(block.Body)["value"]
		}
	}
	return m
}

func (t *moduleTree) loadFiles(dir string) (files []tfconfig.File) {
	byName := map[string]tfconfig.File{}
	for _, file := range loadFiles(dir, t.tool) {
		byName[file.Name] = file
	}
	for path, text := range t.replaced {
		if name := filepath.Base(path); filepath.Dir(path) == dir {
			byName[name] = tfconfig.File{Name: name, Text: text}
		}
	}
	for _, name := range tfconfig.Files(slices.Sorted(maps.Keys(byName)), t.tool) {
		files = append(files, byName[name])
	}
	return files
}

// childModule returns the module that the block module.NAME of m calls. It returns nil if m
// has no such block, or if the call is deeper than [callDepthMax].
func (t *moduleTree) childModule(m *tracedModule, name string) *tracedModule {
	call := m.findBlock("module", name)
	if known := m.children[name]; known != nil || call == nil || strings.Count(m.key, ".") > callDepthMax {
		return known
	}
	key := tfconfig.ChildKey(m.key, "module."+name)
	arguments := attributesOf(call.Body)
	child := t.loadModule(calledDir(m.dir, arguments, t.installed[key]))
	child.key = key
	child.parent = m
	child.call = call
	child.arguments = arguments
	m.children[name] = child
	return child
}

// calledDir returns the directory of the module that a module block with these arguments calls. A local source is relative to
// callerDir. For any other source, it returns the parameter installed, the directory that init has chosen.
func calledDir(callerDir string, arguments hcl.Attributes, installed string) string {
	if source := constantValue(arguments["source"], cty.String); !source.IsNull() && tfconfig.IsLocalSource(source.AsString()) {
		return filepath.Join(callerDir, source.AsString())
	}
	return installed
}

// allBlocks yields each top-level block with its module, starting with the root module. It visits at most [clearModulesMax] modules.
func (t *moduleTree) allBlocks() iter.Seq2[*tracedModule, *hcl.Block] {
	return func(yield func(*tracedModule, *hcl.Block) bool) {
		queue := []*tracedModule{t.root}
		for i := 0; i < len(queue) && i < clearModulesMax; i++ {
			m := queue[i]
			for _, block := range m.blocks {
				if !yield(m, block) {
					return
				}
				if block.Type != "module" {
					continue
				}
				if child := t.childModule(m, block.Labels[0]); child != nil {
					queue = append(queue, child)
				}
			}
		}
	}
}

// findBlock returns the module's first top-level block with this type and these labels, or nil.
func (m *tracedModule) findBlock(kind string, labels ...string) *hcl.Block {
	for _, block := range m.blocks {
		if block.Type == kind && slices.Equal(block.Labels, labels) {
			return block
		}
	}
	return nil
}
