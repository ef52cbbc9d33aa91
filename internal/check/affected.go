package check

import (
	"bytes"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// IsCode reports whether a file is part of a module's configuration.
func IsCode(name string) bool {
	ext := path.Ext(strings.TrimSuffix(name, ".json"))
	return ext == ".tf" || ext == ".tofu"
}

// AffectedCode returns the code on which an edit can cause results, for [Subject.Changed].
// before and after hold all code of the edited modules, by path.
func AffectedCode(before, after map[string][]byte) map[string][]Lines {
	affected := map[string][]Lines{}
	was, now := readModules(before), readModules(after)
	for name, old := range before {
		text, exists := after[name]
		if !exists && hidesOtherCode(name) || bytes.Count(text, []byte(fileWideIgnore)) < bytes.Count(old, []byte(fileWideIgnore)) {
			affected[path.Dir(name)+"/"] = nil
		}
	}
	for name := range after {
		if _, existed := before[name]; !existed && hidesOtherCode(name) {
			affected[path.Dir(name)+"/"] = nil
		}
	}
	for dir, m := range now {
		if m.opaque || was[dir].opaque || m.lacksPartOf(was[dir]) {
			affected[dir+"/"] = nil
			continue
		}
		for name := range m.affectedSince(was[dir]) {
			if strings.HasPrefix(name, "module.") {
				affected[callKey(dir, name)] = nil
			}
			for _, p := range m.objects[name].positions {
				affected[p.file] = append(affected[p.file], p.lines)
			}
		}
	}
	return affected
}

// callKey returns the key in [Subject.Changed] of a module call in dir, such as module.net.
func callKey(dir, call string) string { return path.Join(dir, call) + "/" }

// hidesOtherCode reports whether a file's name can give it precedence over other files.
func hidesOtherCode(name string) bool {
	name = strings.TrimSuffix(name, ".json")
	return path.Ext(name) == ".tofu" || strings.HasSuffix(name, "override.tf")
}

// A module is the code of one directory.
type module struct {
	objects map[string]object // by the name in a reference, such as var.size
	opaque  bool              // a file is invalid, too large, or JSON of an unusual form
}

// An object is a local value, or all blocks of one name.
type object struct {
	text       string
	references []string
	providers  []string // see [listProviderUses]
	positions  []position
	source     string // of a module call
}

type position struct {
	file  string
	lines Lines
}

func readModules(files map[string][]byte) map[string]module {
	modules := map[string]module{}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		m := modules[path.Dir(name)]
		if m.objects == nil {
			m.objects = map[string]object{}
		}
		blocks, valid := parseBlocks(name, files[name])
		if path.Ext(name) == ".json" {
			valid = m.addJSON(name, files[name])
		}
		m.opaque = m.opaque || !valid
		for _, b := range blocks {
			m.addBlock(b, files[name])
		}
		modules[path.Dir(name)] = m
	}
	return modules
}

func (m module) addBlock(b *hclsyntax.Block, source []byte) {
	switch b.Type {
	case "locals":
		for name, a := range b.Body.Attributes {
			m.addObject("local."+name, a, source)
		}
	case "moved", "import", "removed":
		m.addStateBlock(b, source)
	case "resource":
		m.addObject(strings.Join(b.Labels, "."), b, source)
	case "variable":
		m.addObject("var."+strings.Join(b.Labels, "."), b, source)
	case "terraform":
		m.addObject(b.Type, b, source)
		for _, nested := range b.Body.Blocks {
			if nested.Type == "backend" || nested.Type == "cloud" { // it decides what the name means
				m.addObject("terraform.workspace", nested, source)
			}
		}
		for _, nested := range slices.Concat(b.Body.Blocks, hclsyntax.Blocks{b}) {
			for name, a := range nested.Body.Attributes { // resources depend on these without a reference
				m.addObject("terraform."+nested.Type+"."+name, a, source)
			}
		}
	default:
		name := b.Type + "." + strings.Join(b.Labels, ".")
		m.addObject(name, b, source)
		if a := b.Body.Attributes["source"]; a != nil && b.Type == "module" {
			o := m.objects[name]
			o.source = strings.Trim(string(a.Expr.Range().SliceBytes(source)), `"`)
			m.objects[name] = o
		}
	}
}

func (m module) addObject(name string, node hclsyntax.Node, source []byte) {
	o, r := m.objects[name], node.Range()
	o.text += string(r.SliceBytes(source))
	o.references = append(o.references, listReferences(node)...)
	o.providers = append(o.providers, listProviderUses(node, source)...)
	o.positions = append(o.positions, position{r.Filename, Lines{r.Start.Line, r.End.Line}})
	m.objects[name] = o
}

// listReferences returns the names of the objects that a block or attribute refers to.
func listReferences(node hclsyntax.Node) (names []string) {
	_ = hclsyntax.VisitAll(node, func(n hclsyntax.Node) hcl.Diagnostics {
		e, isReference := n.(*hclsyntax.ScopeTraversalExpr)
		if !isReference {
			return nil
		}
		steps, length := []string{e.Traversal.RootName()}, 2
		if steps[0] == "data" || steps[0] == "ephemeral" {
			length = 3
		}
		for _, step := range e.Traversal[1:min(length, len(e.Traversal))] {
			if attribute, ok := step.(hcl.TraverseAttr); ok {
				steps = append(steps, attribute.Name)
			}
		}
		if len(steps) == length { // not a keyword such as string
			names = append(names, strings.Join(steps, "."))
		}
		return nil
	})
	return names
}

func (m module) lacksPartOf(old module) bool {
	for name, o := range old.objects {
		if len(m.objects[name].positions) < len(o.positions) {
			return true
		}
	}
	return false
}

// affectedSince returns the names of the edited objects and of those related to them.
func (m module) affectedSince(old module) map[string]bool {
	var edited []string
	for name, o := range m.objects {
		if o.text != old.objects[name].text {
			edited = append(edited, name)
		}
	}
	references := m.collectReferences()
	affected := references.findRelated(edited, references.indexUsers(), old.collectReferences())
	for _, name := range m.listMaybeUnused(old) {
		affected[name] = true
	}
	return affected
}

// followReferences returns the names, and all that next leads to from them.
func followReferences(names []string, next func(string) []string) map[string]bool {
	reached := map[string]bool{}
	for queue := slices.Clone(names); len(queue) > 0; queue = queue[1:] {
		if !reached[queue[0]] {
			reached[queue[0]] = true
			queue = append(queue, next(queue[0])...)
		}
	}
	return reached
}
