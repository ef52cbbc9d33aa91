package stack

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Graph is a dependency graph. [Build] creates it, and it is immutable and safe for concurrent
// use.
//
// Stacks and their dependencies are nodes, numbered from 0: first the stacks of this repository in
// the order of their keys, then the absent ones, then the environments. Modules are numbered separately. Every list of
// numbers is in ascending order, and so everything derived from the graph is the same whatever
// order it was scanned in.
type Graph struct {
	stacks      []Stack          // a stack's index is its node number
	keys        []string         // the key of each node, by node number
	byKey       map[string]int   // the node number of each stack key
	byPath      map[string][]int // the stacks of each directory
	needs       [][]need         // the dependencies of each node
	neededBy    [][]int          // the dependents of each node
	states      map[State][]int  // the stacks that keep their state at each address
	users       map[State][]int  // the stacks that are known to use each state
	initialised map[State][]int  // the stacks, by their [Stack.Initialised] state
	onGitLab    map[gitLabState][]int
	modules     modules

	// components are the graph's strongly connected components, each listed after those that it depends on.
	components [][]int
	cycles     map[int]string // for each node on a cycle, a description of that cycle

	// sequenced is the graph with the edges of the after settings added, and ordered also has those of the
	// environments. Each is nil if there are no such edges.
	sequenced, ordered *Graph

	follows  map[int][]int  // for each node, the stacks that its after setting names
	cycleAt  map[int]string // for each node on a cycle, the position of a setting that is part of the cycle
	dangling map[Key][]Reference

	stageNodes  map[int]int      // by its position, the node that stands for a whole environment
	byComponent map[string][]int // the promoted stacks of each component, by environment

	loose []looseRead
	// unordered lists, for each node, the stacks that probably read its state but get no edge, because the edge would
	// close a cycle.
	unordered map[int][]int
	// possible lists, for each node, the stacks that may read its state. A change to the node affects them, although
	// they have no edge.
	possible map[int][]int
	warnings []Warning

	shape api.Graph
}

// A need is one dependency edge to a node, without the details that are only displayed.
type need struct {
	to       int
	kind     api.EdgeKind
	probable bool
}

// Build creates the graph from scan results, which may be in any order (docs/concepts/stacks.md#stack-keys). It
// fails if two stacks share a key. For cycles, see [Graph.Blocked].
func Build(s Scanned) (Graph, error) {
	b, err := newBuilder(s)
	if err != nil {
		return Graph{}, err
	}
	b.callModules(s.Modules)
	b.shareStates()
	for i := range b.stacks {
		b.addDeclaredEdges(i)
		b.addReferences(i)
		b.addReadEdges(i)
	}
	b.addProbable()
	b.addStageNodes()
	b.connectEdges()
	b.arrangeComponents()
	b.buildOrder()
	b.describeGraph()
	return b.Graph, nil
}

// Shape returns the graph's API representation. It is shared and must not be modified.
func (g Graph) Shape() api.Graph { return g.shape }

// Stack returns the scan results for a stack of this repository.
func (g Graph) Stack(k Key) (Stack, bool) {
	i, ok := g.byKey[k.String()]
	if !ok || i >= len(g.stacks) {
		return Stack{}, false
	}
	return g.stacks[i], true
}

// In returns the keys of the stacks of exactly one directory, sorted: none, one,
// or one for each instance.
func (g Graph) In(dir string) []Key {
	var keys []Key
	for _, i := range g.byPath[dir] {
		keys = append(keys, g.stacks[i].Key)
	}
	return keys
}

// Find returns the stack that a user-supplied key names. A bare directory is ambiguous if it has
// several instances (docs/concepts/stacks.md#dependencies).
func (g Graph) Find(text string) (Stack, error) {
	k, err := ParseKey(text)
	if err != nil {
		return Stack{}, err
	}
	if strings.EqualFold(k.Repo, g.shape.Repo) {
		k.Repo = ""
	}
	if s, ok := g.Stack(k); ok {
		return s, nil
	}
	in := g.byPath[k.Path]
	switch {
	case k.Repo != "":
		return Stack{}, problem.New(api.NotFound, "stack %s belongs to another repository", k)
	case len(in) == 0:
		return Stack{}, problem.New(api.NotFound, "stack %s not found", k).WithHint("list the stacks with assize stacks")
	case len(in) == 1 && k.Instance == "":
		return g.stacks[in[0]], nil
	case len(in) == 1 && g.stacks[in[0]].Key.Instance == "":
		return Stack{}, problem.New(api.NotFound, "stack %s not found", k).
			WithHint("%s has no instances; to use its workspace, name only the path and set TF_WORKSPACE=%s", k.Path, k.Instance)
	}
	return Stack{}, problem.New(api.NotFound, "stack %s not found", k).
		WithHint("%s has %s", k.Path, g.formatNodes(in))
}

// Dependents returns every stack of this repository that depends on one of the
// keys, directly or through others, without the keys themselves, sorted.
func (g Graph) Dependents(keys ...Key) []Key {
	return g.reachableKeys(keys, func(i int) []int { return g.neededBy[i] })
}

// Dependencies returns every stack of this repository that one of the keys
// depends on, directly or through others, without the keys themselves, sorted.
func (g Graph) Dependencies(keys ...Key) []Key {
	return g.reachableKeys(keys, g.directDependencies)
}

// directDependencies returns the nodes that node i depends on directly.
func (g Graph) directDependencies(i int) []int {
	next := make([]int, len(g.needs[i]))
	for j, n := range g.needs[i] {
		next[j] = n.to
	}
	return next
}

func (g Graph) reachableKeys(keys []Key, next func(int) []int) []Key {
	var from []int
	start := make([]bool, len(g.keys))
	for _, k := range keys {
		if i, ok := g.byKey[k.String()]; ok {
			from, start[i] = append(from, i), true
		}
	}
	var out []Key
	for i, reached := range transitiveClosure(len(g.keys), from, next) {
		if reached && !start[i] && i < len(g.stacks) {
			out = append(out, g.stacks[i].Key)
		}
	}
	return out
}

// transitiveClosure marks from and everything reachable through next. It is iterative, since a chain may
// include every stack.
func transitiveClosure(n int, from []int, next func(int) []int) []bool {
	seen := make([]bool, n)
	work := slices.Clone(from)
	for _, i := range work {
		seen[i] = true
	}
	for len(work) > 0 {
		i := work[len(work)-1]
		work = work[:len(work)-1]
		for _, j := range next(i) {
			if !seen[j] {
				seen[j] = true
				work = append(work, j)
			}
		}
	}
	return seen
}

func (g Graph) nodeNames(nodes []int) []string {
	out := make([]string, len(nodes))
	for i, n := range nodes {
		out[i] = g.keys[n]
	}
	return out
}

// listMax is how many names a message holds: a directory may have hundreds of
// instances.
const listMax = 10

func (g Graph) formatNodes(nodes []int) string {
	if len(nodes) <= listMax {
		return strings.Join(g.nodeNames(nodes), ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(g.nodeNames(nodes[:listMax]), ", "), len(nodes)-listMax)
}

// A builder holds a graph under construction.
type builder struct {
	Graph
	listed   map[State][]int // the stacks, by their [Stack.Declared] state
	declared []int           // for each node, the last stack that declared a dependency on it, or none
	inferred []int           // for each node, the last stack that was found to read its state, or none
	edges    []api.Edge
	excluded map[string]string // why a Terragrunt unit is excluded, by directory

	positions map[[2]int]string // for each edge, the position of the setting that creates it
	matches   map[string][]int  // caches the stacks that each pattern selects
}

// none is the index that means no stack.
const none = -1

func newBuilder(s Scanned) (*builder, error) {
	b := &builder{listed: map[State][]int{}, excluded: s.Excluded, positions: map[[2]int]string{}, matches: map[string][]int{}}
	b.follows, b.cycleAt, b.dangling = map[int][]int{}, map[int]string{}, map[Key][]Reference{}
	b.warnings, b.cycles, b.unordered = slices.Clone(s.Notes), map[int]string{}, map[int][]int{}
	b.states = map[State][]int{}
	b.onGitLab = map[gitLabState][]int{}
	b.possible, b.users, b.initialised = map[int][]int{}, map[State][]int{}, map[State][]int{}
	for _, text := range s.Warnings {
		b.warnings = append(b.warnings, Warning{Text: text})
	}
	b.shape.Repo = s.Repo
	keys := make(map[string]int, len(s.Stacks)) // the index in s.Stacks of each key
	for i, st := range s.Stacks {
		key := st.Key.String()
		if j, twice := keys[key]; twice {
			other := s.Stacks[j].Position
			return nil, problem.New(api.Invalid, "duplicate stack key %s: %s and %s", key,
				min(other, st.Position), max(other, st.Position))
		}
		keys[key] = i
		b.keys = append(b.keys, key)
	}
	slices.Sort(b.keys)
	b.stacks = make([]Stack, len(b.keys))
	b.byKey = make(map[string]int, len(b.keys))
	b.byPath = make(map[string][]int, len(b.keys))
	b.needs = make([][]need, len(b.keys))
	b.declared = slices.Repeat([]int{none}, len(b.keys))
	b.inferred = slices.Repeat([]int{none}, len(b.keys))
	for i, key := range b.keys {
		st := s.Stacks[keys[key]]
		b.stacks[i], b.byKey[key] = st, i
		b.byPath[st.Key.Path] = append(b.byPath[st.Key.Path], i)
		b.indexState(i)
	}
	return b, nil
}

func (b *builder) addWarning(cause Cause, i int, format string, args ...any) {
	b.warnings = append(b.warnings, Warning{Cause: cause, Dir: b.stacks[i].Key.Path, Text: fmt.Sprintf(format, args...)})
}

// connectEdges sorts each node's dependencies and builds the reverse edges.
func (b *builder) connectEdges() {
	b.neededBy = make([][]int, len(b.keys))
	for i := range b.needs {
		slices.SortFunc(b.needs[i], func(x, y need) int {
			return cmp.Or(cmp.Compare(x.to, y.to), cmp.Compare(x.kind, y.kind))
		})
		for _, n := range b.needs[i] {
			b.neededBy[n.to] = append(b.neededBy[n.to], i)
		}
	}
}
