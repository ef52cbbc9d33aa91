package stack

import (
	"cmp"
	"maps"
	"slices"

	"github.com/assize-iac/assize/api"
)

// modules are the modules of a graph. A module's number is its index among the sorted keys.
type modules struct {
	shapes  []api.StackModule
	byKey   map[string]int
	calls   [][]int // for each module, the modules that it calls
	callers [][]int // for each module, the modules that call it
	users   [][]int // for each module, the stacks that call it
}

// callModules adds the modules, and the edges to them, to the graph (docs/concepts/stacks.md#dependencies). A stack
// that others call as a module also counts as a module, with the module calls of all its instances.
func (b *builder) callModules(scanned []Module) {
	b.collectModules(scanned)
	m := &b.modules
	m.calls, m.callers, m.users = make([][]int, len(m.shapes)), make([][]int, len(m.shapes)), make([][]int, len(m.shapes))
	for _, sm := range scanned {
		b.fillModule(m.byKey[sm.Path], sm.Calls)
	}
	for i, s := range b.stacks {
		for _, to := range b.addModuleEdges(b.keys[i], s.Calls) {
			m.users[to] = append(m.users[to], i)
		}
		if as, called := m.byKey[s.Key.Path]; called && m.shapes[as].Kind == string(LocalModule) {
			b.fillModule(as, s.Calls)
		}
	}
	for i := range m.calls {
		m.calls[i] = sortedSet(m.calls[i])
		for _, to := range m.calls[i] {
			m.callers[to] = append(m.callers[to], i)
		}
	}
}

func (b *builder) fillModule(i int, calls []Call) {
	b.modules.calls[i] = append(b.modules.calls[i], b.addModuleEdges(b.modules.shapes[i].Key, calls)...)
}

// collectModules numbers every module that was scanned or is called. If two have the same key, the
// local one wins, since only it can change here.
func (b *builder) collectModules(scanned []Module) {
	found := map[string]api.StackModule{}
	add := func(m api.StackModule) {
		if old, ok := found[m.Key]; !ok || m.Kind == string(LocalModule) || old.Kind != string(LocalModule) && m.Kind < old.Kind {
			found[m.Key] = m
		}
	}
	addCalls := func(calls []Call) {
		for _, c := range calls {
			add(c.toModule())
		}
	}
	for _, m := range scanned {
		add(api.StackModule{Key: m.Path, Kind: string(LocalModule), Base: m.Path})
		addCalls(m.Calls)
	}
	for _, s := range b.stacks {
		addCalls(s.Calls)
	}
	b.modules.byKey = make(map[string]int, len(found))
	for i, key := range slices.Sorted(maps.Keys(found)) {
		b.modules.shapes = append(b.modules.shapes, found[key])
		b.modules.byKey[key] = i
	}
}

// toModule returns the called module. The version is part of its identity, so stacks with different
// versions use different modules.
func (c Call) toModule() api.StackModule {
	m := api.StackModule{Key: c.Key, Kind: string(c.Kind), Base: c.Key, Ref: c.Ref}
	if c.Kind == LocalModule {
		m.Ref = "" // a local module has only one version
	}
	if m.Ref != "" {
		m.Key += "@" + m.Ref
	}
	return m
}

// addModuleEdges adds an edge for each module that is called and returns the modules. If a module is
// called several times, the source that sorts first is used.
func (b *builder) addModuleEdges(from string, calls []Call) []int {
	sources := map[int]api.Edge{}
	for _, c := range calls {
		m := c.toModule()
		to := b.modules.byKey[m.Key]
		if old, ok := sources[to]; !ok || c.Source < old.Source {
			sources[to] = api.Edge{From: from, To: m.Key, Kind: api.UsesModule, Source: c.Source, Ref: m.Ref}
		}
	}
	to := slices.Sorted(maps.Keys(sources))
	for _, i := range to {
		b.edges = append(b.edges, sources[i])
	}
	return to
}

// sortedStates returns the known states, sorted and deduplicated.
func sortedStates(states []State) []State {
	out := slices.DeleteFunc(slices.Clone(states), func(s State) bool { return s == State{} })
	slices.SortFunc(out, func(a, b State) int { return cmp.Or(cmp.Compare(a.Type, b.Type), cmp.Compare(a.ID, b.ID)) })
	return slices.Compact(out)
}

func sortedSet(list []int) []int {
	slices.Sort(list)
	return slices.Compact(list)
}
