// Package tfconfig loads the configuration of OpenTofu and Terraform modules. [Files] decides which files
// make a module, [Load] reads them, [Parse] parses a file, and [ParseLock] parses the dependency lock file.
//
// A [Graph] holds the references in a root module and in the modules that it calls. It tells which upstream
// outputs a configuration uses, and which code feeds an attribute.
//
// The package evaluates only literals and does no I/O of its own. Each caller has its own rule
// for invalid files and for references that cannot be followed.
package tfconfig

import (
	"maps"
	"slices"
	"strings"
)

// Sources holds configuration files by module key and file name. The root module's key is "",
// and that of module.a.module.b is "a.b", as in the tools' modules.json.
type Sources = map[string]map[string][]byte

// A Graph holds the declarations of a configuration. The zero value is empty. It is not safe for concurrent use.
type Graph struct {
	modules map[string]*module // by key
}

type module struct {
	blocks      map[string][]*Declaration // by [Declaration.Block], in the order of the files
	invalidFile string                    // the name of a file that cannot be parsed, or ""
}

// A Declaration is one argument or nested block of a top-level block, or one local value.
// A local value that is an object literal has a declaration for each key.
type Declaration struct {
	Module string // the key of the declaring module, as in [Sources]
	// Block is the name by which the module refers to the block: aws_vpc.main, data.aws_region.this,
	// module.vpc, var.name or local.tags. Other blocks are named by type and labels, as in output.id.
	Block string
	// Argument is the name of the argument, of the nested block, or of the key in a local value's object literal. For a
	// dynamic block it is the block's label. It is "" for a whole local value.
	Argument string

	File string // the file's base name
	Line int
	Text string // the source, from the argument's name to the end of its value

	References []Reference
	readsFiles bool          // the declaration calls a function that reads files, such as templatefile
	code       string        // the cached result of [Declaration.Code]
	ignored    []IgnoredPath // the entries of a lifecycle block's ignore_changes
}

// Name identifies the declaration in every version of a configuration, as in module.app.local.tags.
// Repeated nested blocks and overrides share a name.
func (d *Declaration) Name() string {
	name := ModulePrefix(d.Module) + d.Block
	if d.Argument != "" {
		name += "." + d.Argument
	}
	return name
}

// New parses a configuration into a graph. It does not merge override files: their declarations are added beside the
// declarations that they override.
func New(sources Sources) *Graph {
	g := &Graph{modules: map[string]*module{}}
	for key, files := range sources {
		m := &module{blocks: map[string][]*Declaration{}}
		for _, name := range slices.Sorted(maps.Keys(files)) {
			p := parser{module: m, key: key, file: name, text: files[name]}
			if !p.parseFile() {
				m.invalidFile = name
			}
		}
		g.modules[key] = m
	}
	return g
}

// InvalidFile returns the name of a file that cannot be parsed, or "".
func (g *Graph) InvalidFile() string {
	for _, key := range slices.Sorted(maps.Keys(g.modules)) {
		if name := g.modules[key].invalidFile; name != "" {
			return name
		}
	}
	return ""
}

// Blocks returns the sorted names of a module's blocks.
func (g *Graph) Blocks(moduleKey string) []string {
	m := g.modules[moduleKey]
	if m == nil {
		return nil
	}
	return slices.Sorted(maps.Keys(m.blocks))
}

// Declarations returns the declarations of a block, and whether the module has that block.
func (g *Graph) Declarations(moduleKey, block string) (_ []*Declaration, found bool) {
	m := g.modules[moduleKey]
	if m == nil {
		return nil, false
	}
	declarations, found := m.blocks[block]
	return declarations, found
}

// Arguments returns the sorted names of the arguments and nested blocks of the block at an address
// without instance keys. found is false if there is no such block, or if its module cannot be parsed.
func (g *Graph) Arguments(address string) (names []string, found bool) {
	moduleKey, block := splitAddress(address)
	declarations, found := g.Declarations(moduleKey, block)
	for _, d := range declarations {
		names = append(names, d.Argument)
	}
	slices.Sort(names)
	return slices.Compact(names), found && g.modules[moduleKey].invalidFile == ""
}

// isRepeated reports whether a block has count or for_each.
func (g *Graph) isRepeated(moduleKey, block string) bool {
	declarations, _ := g.Declarations(moduleKey, block)
	return slices.ContainsFunc(declarations, func(d *Declaration) bool { return d.Argument == "count" || d.Argument == "for_each" })
}

// splitAddress divides an address without instance keys into a module key and a block's name.
func splitAddress(address string) (moduleKey, block string) {
	words := strings.Split(address, ".")
	var calls []string
	for len(words) > 2 && words[0] == "module" {
		calls = append(calls, words[1])
		words = words[2:]
	}
	return strings.Join(calls, "."), strings.Join(words, ".")
}

// ModulePrefix returns the start of the addresses in a module: "module.a.module.b." for the key a.b, and "" for the root module.
func ModulePrefix(moduleKey string) string {
	if moduleKey == "" {
		return ""
	}
	return "module." + strings.ReplaceAll(moduleKey, ".", ".module.") + "."
}

// ChildKey returns the key of the module that a block, such as module.vpc, calls from the module with the key parent.
func ChildKey(parent, block string) string {
	return strings.TrimPrefix(parent+"."+strings.TrimPrefix(block, "module."), ".")
}

// FindCall returns the key of a module's parent, and the name of the parent's block that calls the module, such as module.vpc.
func FindCall(moduleKey string) (parent, block string) {
	dot := strings.LastIndexByte(moduleKey, '.')
	return moduleKey[:max(dot, 0)], "module." + moduleKey[dot+1:]
}
