package stack

import (
	"cmp"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
)

// addDeclaredEdges adds the edges that stack i declares (docs/concepts/stacks.md#dependencies).
func (b *builder) addDeclaredEdges(i int) {
	from := b.stacks[i]
	for _, dir := range from.MayDependOn {
		for _, to := range b.byPath[dir] {
			b.possible[to] = append(b.possible[to], i)
		}
	}
	for _, text := range from.DependsOn {
		k, err := ParseKey(text)
		if err == nil && k.Repo != "" && strings.EqualFold(k.Repo, b.shape.Repo) {
			k.Repo = ""
		}
		switch to, ok := b.resolveKey(from.Key, k); {
		case err != nil:
			b.addWarning(unknownDependency, i, "%s depends on %q, which is not a valid stack key", b.keys[i], text)
			b.addEdge(i, b.absentNode(Key{Path: text}), api.DependsOn)
		case k.Repo != "":
			b.addEdge(i, b.absentNode(k), api.DependsOn)
		case ok:
			b.addEdge(i, to, api.DependsOn)
		case b.excluded[k.String()] != "":
			b.addWarning(excludedDependency, i, "%s depends on %s, which is not run: %s", b.keys[i], k, b.excluded[k.String()])
			b.addEdge(i, b.absentNode(k), api.DependsOn)
		default:
			b.addWarning(unknownDependency, i, "%s depends on %s, %s", b.keys[i], k, b.whyNot(k))
			b.addEdge(i, b.absentNode(k), api.DependsOn)
		}
	}
}

// resolveKey returns the stack of this repository that the key k means when the stack from names it as a dependency.
func (g Graph) resolveKey(from, k Key) (int, bool) {
	in := g.byPath[k.Path]
	instances := make([]string, len(in))
	for j, i := range in {
		instances[j] = g.stacks[i].Key.Instance
	}

	at := PickInstance(from, k, instances)
	if k.Repo != "" || at < 0 {
		return none, false
	}
	return in[at], true
}

func (b *builder) whyNot(k Key) string {
	in := b.byPath[k.Path]
	if len(in) == 0 {
		return "which is not a stack in this repository"
	}
	if k.Instance == "" {
		return "which has several instances and none of the same name: " + b.formatNodes(in)
	}
	return "which is not one of its instances: " + b.formatNodes(in)
}

// absentNode returns the node of a stack outside this graph. It has no details and is never scheduled.
func (b *builder) absentNode(k Key) int {
	key := k.String()
	if i, ok := b.byKey[key]; ok {
		return i
	}
	i := len(b.keys)
	b.keys = append(b.keys, key)
	b.byKey[key] = i
	b.needs = append(b.needs, nil)
	b.declared = append(b.declared, none)
	b.inferred = append(b.inferred, none)
	b.shape.Stacks = append(b.shape.Stacks, api.Stack{
		Key: key, Repo: k.Repo, Path: k.Path, Instance: k.Instance, External: k.Repo != "", Unknown: k.Repo == "",
		Excluded: b.excluded[key] != "",
	})
	return i
}

// addEdge adds an edge and reports whether it is new.
func (b *builder) addEdge(from, to int, kind api.EdgeKind) bool {
	last := b.declared
	if kind == api.ReadsState {
		last = b.inferred
	}
	if last[to] == from {
		return false
	}
	last[to] = from
	b.needs[from] = append(b.needs[from], need{to: to, kind: kind})
	if kind == api.DependsOn {
		b.edges = append(b.edges, api.Edge{From: b.keys[from], To: b.keys[to], Kind: kind})
	}
	return true
}

// shareStates warns of stacks that would overwrite each other's state
// (docs/concepts/stacks.md#dependencies).
func (b *builder) shareStates() {
	for state, in := range b.users {
		if len(in) > 1 {
			for _, i := range in {
				b.addWarning(sharedState, i, "several stacks share the state %s %s: %s", state.Type, state.ID, b.formatNodes(in))
			}
		}
	}
}

// addReadEdges adds the edges that follow from what stack i reads (docs/concepts/stacks.md#dependencies).
func (b *builder) addReadEdges(i int) {
	ignored := b.ignoredStacks(i)
	for _, r := range b.stacks[i].PartialReads {
		b.loose = append(b.loose, looseRead{from: i, patterns: addressesOf(r.Patterns...), fallback: r.Fallback, block: r.Block, through: r.Through})
	}
	for _, state := range sortedStates(b.stacks[i].Reads) {
		owners, through := b.findReadOwners(state), b.stacks[i].Through[state]
		if len(owners) == 0 {
			b.loose = append(b.loose, looseRead{from: i, patterns: addressesOf(state), state: state, through: through})
		}
		for _, to := range owners {
			switch {
			case to == i:
				b.addWarning(ownState, i, "%s reads its own state; this adds no dependency", b.keys[i])
			case b.declared[to] == i: // a declared edge takes precedence
			case slices.Contains(ignored, to):
				for _, end := range []int{i, to} {
					b.addWarning(ignoredRead, end, "%s reads the state of %s, but ignore_inferred removes that dependency", b.keys[i], b.keys[to])
				}
			case b.addEdge(i, to, api.ReadsState):
				b.edges = append(b.edges, api.Edge{From: b.keys[i], To: b.keys[to], Kind: api.ReadsState,
					Inferred: true, State: cmp.Or(b.stacks[to].Declared, state).toRef(), Through: through})
			}
		}
	}
}

// ignoredStacks returns the stacks whose inferred edges stack i ignores. An entry that names none
// suppresses nothing.
func (g Graph) ignoredStacks(i int) []int {
	var out []int
	for _, text := range g.stacks[i].Ignore {
		k, err := ParseKey(text)
		if err != nil {
			continue
		}
		if strings.EqualFold(k.Repo, g.shape.Repo) {
			k.Repo = ""
		}
		if to, ok := g.resolveKey(g.stacks[i].Key, k); ok {
			out = append(out, to)
		}
	}
	return out
}

func (s State) toRef() *api.StateRef {
	if s == (State{}) {
		return nil
	}
	return &api.StateRef{Type: s.Type, ID: s.ID}
}
