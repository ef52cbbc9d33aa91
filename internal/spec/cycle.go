package spec

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"cuelang.org/go/cue"
)

// A need is a dependency of one item, output or provider on another.
type need struct {
	of string // the dependency, as a key of compiler.needs
	by cue.Value
}

// addDependency records that the resource, output or provider being emitted depends on the object with the key of. by
// is the value that causes the dependency.
func (c *compiler) addDependency(of string, by cue.Value) {
	if c.needs == nil {
		c.needs = map[string][]need{}
	}
	c.needs[c.emitting] = append(c.needs[c.emitting], need{of, by})
}

// recordReference records the dependency created by a reference in a value.
func (c *compiler) recordReference(ref string, v cue.Value) {
	if item, _ := c.resolveAddress(ref); item != nil {
		c.addDependency(item.at, v)
	}
}

// ofProvider returns a provider's key in the dependency graph.
func ofProvider(p *provider) string { return "provider " + p.path }

// checkAcyclic rejects dependency cycles (docs/reference/spec.md#references). The tool would too, but
// without CUE paths or positions.
func (c *compiler) checkAcyclic() error {
	cycle := c.findCycle()
	if cycle == nil {
		return nil
	}
	var steps, positions []string
	for _, n := range cycle {
		steps = append(steps, fmt.Sprintf("%s depends on %s", visiblePath(n.by.Path()), c.specName(n.of)))
		if file, line := c.src.firstPosition(n.by); file != "" {
			positions = append(positions, fmt.Sprintf("%s:%d", file, line))
		}
	}
	return invalidError("%s", withPositions("evaluating "+c.src.Name+":\ncycle: "+strings.Join(steps, ", "), positions)).
		WithHint("break the cycle: replace one reference with a literal or with a value from outside the cycle")
}

// visiblePath trims a path to the part in the specification's source, dropping the definitions carried
// below a value.
func visiblePath(p cue.Path) string {
	all := p.Selectors()
	if i := slices.IndexFunc(all, cue.Selector.IsDefinition); i > 0 {
		all = all[:i]
	}
	return cue.MakePath(all...).String()
}

// specName returns the name that the specification uses for a node of the dependency graph.
func (c *compiler) specName(key string) string {
	if i := c.items[key]; i != nil {
		return i.path
	}
	return strings.TrimPrefix(key, "provider ")
}

// findCycle returns the shortest dependency cycle through the first node that is on a cycle, or nil.
func (c *compiler) findCycle() []need {
	done := map[string]bool{}
	for _, from := range slices.Sorted(maps.Keys(c.needs)) {
		if at := c.findRevisited(from, map[string]bool{}, done); at != "" {
			return c.shortestCycle(at)
		}
	}
	return nil
}

// findRevisited returns a node of the dependency graph that is on a cycle and is reachable from the node from, or "".
// done holds the nodes that are known to reach no cycle.
func (c *compiler) findRevisited(from string, on, done map[string]bool) string {
	switch {
	case on[from]:
		return from
	case done[from]:
		return ""
	}
	on[from] = true
	for _, n := range c.needs[from] {
		if at := c.findRevisited(n.of, on, done); at != "" {
			return at
		}
	}
	delete(on, from)
	done[from] = true
	return ""
}

// shortestCycle returns the shortest dependency cycle through a resource, output or provider.
func (c *compiler) shortestCycle(thing string) []need {
	type step struct {
		need
		before int // the index of the previous step in steps; -1 for the first step
	}
	var steps []step
	seen := map[string]bool{}
	reach := func(from string, before int) {
		for _, n := range c.needs[from] {
			if !seen[n.of] {
				seen[n.of] = true
				steps = append(steps, step{n, before})
			}
		}
	}
	reach(thing, -1)
	for i := 0; i < len(steps); i++ {
		if steps[i].of != thing {
			reach(steps[i].of, i)
			continue
		}
		var way []need
		for at := i; at >= 0; at = steps[at].before {
			way = append(way, steps[at].need)
		}
		slices.Reverse(way)
		return way
	}
	return nil
}
