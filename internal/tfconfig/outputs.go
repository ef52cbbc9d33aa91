package tfconfig

import (
	"fmt"
	"slices"
	"strings"
)

// A StateRead identifies an instance of terraform_remote_state or tfe_outputs.
type StateRead struct {
	Module, Type, Name string
	Key                any // the instance's count or for_each key; nil if the block has neither
}

// An alias is a name under which a module refers to a value.
type alias struct {
	module string
	steps  []string
}

// aliasesMax limits the aliases that one query follows, because aliases can form a cycle.
const aliasesMax = 2000

// UsedOutputs returns the sorted names of the upstream outputs that the configuration reads through one remote state data
// source. It follows locals, module inputs and outputs, and for expressions. If it cannot follow some use of the data source,
// all is true, and any output may be used.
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

// followAlias returns the keys that a module selects from the object behind an alias, and the further aliases to which the
// module passes the object. followed is false if the module may use the object in another way.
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

// aliasesOf returns the names under which a declaration passes on the unchanged value of a reference. It returns nil if the
// declaration uses the value in any other way.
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

// UsedOutputsOfBlocks is [Graph.UsedOutputs] for every instance of the data sources with this type and label, in any module.
func (g *Graph) UsedOutputsOfBlocks(kind, label string) (names []string, all bool) {
	isRepetition := func(d *Declaration) bool { return d.Argument == "count" || d.Argument == "for_each" }
	for key, m := range g.modules {
		read := StateRead{Module: key, Type: kind, Name: label}
		if slices.ContainsFunc(m.blocks["data."+kind+"."+label], isRepetition) {
			read.Key = wildcard
		}
		used, usesAll := g.UsedOutputs(read)
		names = append(names, used...)
		all = all || usesAll
	}
	return names, all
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
