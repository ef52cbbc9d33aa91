package tfconfig

import (
	"slices"
	"strings"
)

// StateOutputs is the block name under which an [Influence] records that code reads the outputs of another state.
const StateOutputs = "state"

// An Influence collects the names of the blocks and arguments whose edits can change an effect, such as a provisioner's
// command. Unlike a [Feed], it also has the arguments that are not set, because a change may have removed them. The names
// omit the module, so they can be compared with the edits of a file in any module that uses that file.
type Influence struct {
	// Effects maps a block and an argument to the effect that they influence. If there are several effects, it holds the
	// effect that was added first. The argument * stands for all arguments.
	Effects map[string]map[string]string

	direct, own tracer
	effect      string
}

// NewInfluence returns an influence without effects.
func (g *Graph) NewInfluence() *Influence {
	in := &Influence{Effects: map[string]map[string]string{}}
	in.direct = tracer{graph: g, seen: map[*Declaration]bool{}, traced: true, influence: in}
	in.own = tracer{graph: g, seen: map[*Declaration]bool{}, traced: true, influence: in, skipsResources: true}
	return in
}

// IsTraced reports whether every module that the references lead through was found and could be parsed.
func (in *Influence) IsTraced() bool { return in.direct.traced && in.own.traced }

// AddArguments adds some arguments of a block, the code that feeds them, and the code that decides whether the block has instances.
func (in *Influence) AddArguments(effect, moduleKey, block string, arguments ...string) {
	in.effect = effect
	in.direct.addArguments(moduleKey, block, slices.Concat(arguments, []string{"count", "for_each"})...)
	for moduleKey != "" {
		moduleKey, block = FindCall(moduleKey)
		in.direct.addArguments(moduleKey, block, "count", "for_each", "providers")
	}
}

// AddReferences adds the code that feeds a declaration, without the declaration itself.
func (in *Influence) AddReferences(effect string, d *Declaration) {
	in.effect = effect
	for _, r := range d.References {
		in.direct.follow(d, r)
	}
}

// AddOwnFeed adds one argument of the resource at an address without instance keys, and its [Graph.OwnFeed].
func (in *Influence) AddOwnFeed(effect, address, argument string) {
	in.effect = effect
	moduleKey, block := splitAddress(address)
	if set, _ := in.own.graph.Arguments(address); slices.Contains(set, argument) {
		in.own.addArguments(moduleKey, block, argument)
	} else {
		in.note(block, argument)
	}
}

// note records that some arguments of a block influence the current effect. It does nothing if the influence is nil, as it
// is in a tracer that collects a [Feed].
func (in *Influence) note(block string, arguments ...string) {
	if in == nil {
		return
	}
	if in.Effects[block] == nil {
		in.Effects[block] = map[string]string{}
	}
	for _, argument := range arguments {
		if in.Effects[block][argument] == "" {
			in.Effects[block][argument] = in.effect
		}
	}
}

// noteCalls adds the calls that lead to a module, because another version of the module may have other code.
func (in *Influence) noteCalls(moduleKey string) {
	for in != nil && moduleKey != "" {
		var call string
		moduleKey, call = FindCall(moduleKey)
		in.note(call, "source", "version")
	}
}

// followAttribute adds the arguments of a resource from which a reference may get its value.
func (t *tracer) followAttribute(from *Declaration, r Reference) {
	block, _ := r.Target()
	attribute := t.graph.Attribute(from.Module, r)
	if r.Steps[0] == "self" {
		block, attribute = from.Block, ""
		if len(r.Steps) > 1 && r.Steps[1] != wildcard {
			attribute = r.Steps[1]
		}
	}
	set, exists := t.graph.Arguments(ModulePrefix(from.Module) + block)
	if !exists { // the reference names no block, as with path.module or the variable of a for expression
		return
	}

	isLabel := func(name string) bool { return strings.Contains(name, "tags") || strings.Contains(name, "labels") }
	t.addInstances(from.Module, block, r)
	switch {
	case attribute == "":
		t.addBlock(from.Module, block)
	case attribute == "id" || attribute == "arn":
	case isLabel(attribute):
		t.addArguments(from.Module, block, attribute, "tags", "labels")
	case slices.Contains(set, attribute):
		t.addArguments(from.Module, block, attribute)
	default: // the provider may compute the attribute from any argument
		t.addArguments(from.Module, block, append(slices.DeleteFunc(set, isLabel), attribute)...)
	}
}
