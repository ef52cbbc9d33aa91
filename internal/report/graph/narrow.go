package graph

import (
	"slices"

	"github.com/assize-iac/assize/api"
)

// Narrow returns the part of the picture that has only the kept stacks, the modules that they use, and the edges between those.
func (p Picture) Narrow(keeps func(key string) bool) Picture {
	calls := map[string][]string{}
	for _, e := range p.Graph.Edges {
		if e.Kind == api.UsesModule {
			calls[e.From] = append(calls[e.From], e.To)
		}
	}
	p.Graph.Stacks = slices.DeleteFunc(slices.Clone(p.Graph.Stacks), func(s api.Stack) bool { return !keeps(s.Key) })

	var callers []string
	for _, s := range p.Graph.Stacks {
		callers = append(callers, s.Key)
	}
	used := map[string]bool{}
	for ; len(callers) > 0; callers = callers[1:] {
		for _, module := range calls[callers[0]] {
			if !used[module] {
				used[module] = true
				callers = append(callers, module)
			}
		}
	}
	p.Graph.Modules = slices.DeleteFunc(slices.Clone(p.Graph.Modules), func(m api.StackModule) bool { return !used[m.Key] })
	p.Graph.Edges = slices.DeleteFunc(slices.Clone(p.Graph.Edges), func(e api.Edge) bool {
		if e.Kind == api.UsesModule {
			return !keeps(e.From) && !used[e.From]
		}
		return !keeps(e.From) || !keeps(e.To)
	})

	var waves [][]string
	for _, wave := range p.Waves {
		if kept := slices.DeleteFunc(slices.Clone(wave), func(key string) bool { return !keeps(key) }); len(kept) > 0 {
			waves = append(waves, kept)
		}
	}
	p.Waves = waves
	return p
}
