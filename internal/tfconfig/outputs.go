package tfconfig

import (
	"fmt"
	"slices"
	"strings"
)

// A StateRead identifies an instance of terraform_remote_state or tfe_outputs.
type StateRead struct {
	Module, Type, Name string
	Key                any // its count or for_each key; nil for none
}

// An alias is a name under which a module refers to a value.
type alias struct {
	module string
	steps  []string
}

// aliasesMax bounds the aliases followed per query, which may be cyclic.
const aliasesMax = 2000

// UsedOutputs returns the sorted names of the upstream outputs that are referred to. It follows locals,
// module inputs and outputs, and for expressions. After a use that it cannot follow, all is true.
func (g *Graph) UsedOutputs(read StateRead) (names []string, all bool) {
	start := []string{"data", read.Type, read.Name}
	if read.Key != nil {
		start = append(start, fmt.Sprint(read.Key))
	}
	var queue []alias
	for _, attribute := range []string{"outputs", "values", "nonsensitive_values"} {
		queue = append(queue, alias{read.Module, slices.Concat(start, []string{attribute})})
	}
	for i := 0; i < len(queue); i++ {
		used, passedOn, followed := g.followAlias(queue[i])
		if !followed || len(queue) > aliasesMax {
			return nil, true
		}
		names = append(names, used...)
		queue = append(queue, passedOn...)
	}
	slices.Sort(names)
	return slices.Compact(names), false
}

// followAlias returns the keys that a module selects from an object, and the further aliases of that object.
func (g *Graph) followAlias(object alias) (keys []string, passedOn []alias, followed bool) {
	m := g.modules[object.module]
	if m == nil {
		return nil, nil, true
	}
	for _, declarations := range m.blocks {
		for _, d := range declarations {
			for _, r := range d.References {
				if r.bare || d.IsOrdering() || !pathsOverlap(r.Steps, object.steps) {
					continue
				}
				if len(r.Steps) > len(object.steps) {
					keys = append(keys, r.Steps[len(object.steps)])
					continue
				}
				aliases := d.aliasesOf(r)
				if aliases == nil {
					return nil, nil, false
				}
				for _, a := range aliases {
					passedOn = append(passedOn, alias{a.module, slices.Concat(a.steps, object.steps[len(r.Steps):])})
				}
			}
		}
	}
	return keys, passedOn, m.invalidFile == "" && !slices.Contains(keys, wildcard)
}

// IsOrdering reports whether the declaration is a depends_on, which passes no value.
func (d *Declaration) IsOrdering() bool {
	return d.Argument == "depends_on" && !strings.HasPrefix(d.Block, "local.")
}

// aliasesOf returns the names under which a declaration passes on the value of a reference, or nil if it uses the value.
func (d *Declaration) aliasesOf(r Reference) []alias {
	kind, label, _ := strings.Cut(d.Block, ".")
	switch {
	case r.iterator != "":
		return []alias{{d.Module, []string{r.iterator}}}
	case !r.passed:
		return nil
	case kind == "local":
		return []alias{{d.Module, []string{"local", label}}}
	case kind == "module" && d.Argument != "count" && d.Argument != "for_each":
		return []alias{{ChildKey(d.Module, d.Block), []string{"var", d.Argument}}}
	case kind == "output" && d.Argument == "value" && d.Module != "":
		parent, call := FindCall(d.Module)
		name := strings.TrimPrefix(call, "module.")
		return []alias{{parent, []string{"module", name, label}}, {parent, []string{"module", name, wildcard, label}}}
	}
	return nil
}

// UsedOutputsOfBlocks is [Graph.UsedOutputs] for every instance of the blocks with these labels, in any module.
func (g *Graph) UsedOutputsOfBlocks(kind, label string) (names []string, all bool) {
	for module := range g.modules {
		for _, key := range []any{nil, wildcard} {
			used, usesAll := g.UsedOutputs(StateRead{Module: module, Type: kind, Name: label, Key: key})
			names = append(names, used...)
			all = all || usesAll
		}
	}
	// Without a key, the index in data.a.b[0].outputs is taken for the attribute, and that for an output.
	return slices.DeleteFunc(names, func(name string) bool { return name == "outputs" }), all
}

// pathsOverlap reports whether one path can be a prefix of the other.
func pathsOverlap(a, b []string) bool {
	for i := range min(len(a), len(b)) {
		if a[i] != b[i] && a[i] != wildcard && b[i] != wildcard {
			return false
		}
	}
	return true
}
