package stack

import (
	"fmt"
	"maps"
	"path"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Reference names stacks in another stack's settings.
type Reference struct {
	Stack    string // the stack key or pattern, with templates rendered
	Position string `json:"-"` // file:line
}

// An Input gives a variable the value of another stack's output (docs/guides/inputs.md).
type Input struct {
	Reference
	Variable, Output string
	Optional         bool // without that output, the variable keeps its default
}

// Errorf returns an error at the input's position.
func (in Input) Errorf(code api.Code, format string, args ...any) *problem.Error {
	return problem.New(code, "%s: inputs.%s: %w", in.Position, in.Variable, fmt.Errorf(format, args...))
}

// PickInstance returns the index of the instance that the key k means when the stack from names it, or -1. A bare
// directory means the instance with the same name as from's, or the stack with exactly that key, or the directory's
// only stack.
func PickInstance(from, k Key, instances []string) int {
	at := slices.Index(instances, k.Instance)
	switch same := slices.Index(instances, from.Instance); {
	case k.Instance != "":
		return at
	case same >= 0:
		return same
	case len(instances) == 1:
		return 0
	}
	return at
}

// Resolve returns the stack of this repository that a key in the settings of from names.
func (g Graph) Resolve(from Key, text string) (Key, bool) {
	k, err := ParseKey(text)
	i, ok := g.resolveKey(from, k)
	if err != nil || !ok {
		return Key{}, false
	}
	return g.stacks[i].Key, true
}

// InputSources returns the sorted keys of the stacks whose outputs are inputs of k.
func (g Graph) InputSources(k Key) []string {
	s, _ := g.Stack(k)
	var keys []string
	for _, in := range s.OutputInputs {
		if source, ok := g.Resolve(k, in.Stack); ok {
			keys = append(keys, source.String())
		}
	}
	return sortedTexts(keys)
}

// Sequenced returns the graph with an edge for each entry of the stacks' after settings. Those edges only order the stacks.
func (g Graph) Sequenced() Graph {
	if g.sequenced == nil {
		g.ordered = nil
		return g
	}
	return *g.sequenced
}

// Ordered is [Graph.Sequenced] with the order of environments added.
func (g Graph) Ordered() Graph {
	if g.ordered == nil {
		return g
	}
	return *g.ordered
}

// Follows returns the stacks that the after setting of k names.
func (g Graph) Follows(k Key) []string {
	i, ok := g.byKey[k.String()]
	if !ok {
		return nil
	}
	return g.nodeNames(g.follows[i])
}

// Dangling returns the references of a stack that name no stack.
func (g Graph) Dangling(k Key) []Reference { return g.dangling[k] }

// CheckDeclaredCycles returns an error if inputs or after close a cycle between the selected stacks.
func (g Graph) CheckDeclaredCycles(keys []Key) error {
	g = g.Ordered()
	blocked := g.Blocked(keys...)
	for _, k := range keys {
		if i := g.byKey[k.String()]; blocked[k] != nil && g.cycleAt[i] != "" {
			return problem.New(api.Invalid, "%s: %s", g.cycleAt[i], g.cycles[i]).WithHint("remove that entry, or another link of the cycle")
		}
	}
	return nil
}

// addReferences resolves the inputs and the after setting of stack i.
func (b *builder) addReferences(i int) {
	s := b.stacks[i]
	for _, in := range s.OutputInputs {
		if source, ok := b.Resolve(s.Key, in.Stack); ok {
			to := b.byKey[source.String()]
			b.addEdge(i, to, api.DependsOn)
			b.positions[[2]int{i, to}] = in.Position
		} else {
			b.addDangling(i, in.Reference)
		}
	}

	for _, ref := range s.After {
		found := b.findAll(s.Key, ref.Stack)
		if len(found) == 0 && b.excluded[ref.Stack] == "" {
			b.addDangling(i, ref)
		}
		for _, to := range found {
			// Skip the stack itself: a directory's after setting also applies to the instance that it names.
			if to != i {
				b.follows[i], b.positions[[2]int{i, to}] = append(b.follows[i], to), ref.Position
			}
		}
	}
}

func (b *builder) addDangling(i int, ref Reference) {
	k := b.stacks[i].Key
	b.dangling[k] = append(b.dangling[k], ref)
	b.addWarning(unknownDependency, i, "%s: %s names %s, which is not a stack in this repository", ref.Position, k, ref.Stack)
}

// findAll returns the stacks that text names in the settings of the stack from: one stack if text resolves to a key, or
// else every stack that text selects as a directory or glob.
func (b *builder) findAll(from Key, text string) []int {
	if k, ok := b.Resolve(from, text); ok {
		return []int{b.byKey[k.String()]}
	}
	found, known := b.matches[text]
	if known {
		return found
	}

	for i := range b.stacks {
		if Selects(path.Clean(text), b.keys[i]) {
			found = append(found, i)
		}
	}
	b.matches[text] = found
	return found
}

// buildOrder makes the result of [Graph.Ordered].
func (b *builder) buildOrder() {
	if len(b.follows) > 0 {
		b.sequenced = new(b.addOrder(b.follows, b.positions))
		b.warnings = b.sequenced.warnings
	}
	if len(b.follows)+len(b.stageNodes) > 0 {
		b.ordered = new(b.Sequenced().addStages(1))
	}
}

// addOrder returns a copy of the graph with further edges: from each node i to the nodes in follows[i].
func (g Graph) addOrder(follows map[int][]int, positions map[[2]int]string) Graph {
	o := builder{Graph: g, positions: positions}
	o.needs, o.cycles, o.cycleAt = slices.Clone(g.needs), maps.Clone(g.cycles), maps.Clone(g.cycleAt)
	o.warnings = slices.Clip(g.warnings)
	for i, earlier := range follows {
		o.needs[i] = slices.Clone(o.needs[i])
		for _, to := range earlier {
			o.needs[i] = append(o.needs[i], need{to: to})
		}
	}

	o.connectEdges()
	o.arrangeComponents()
	return o.Graph
}
