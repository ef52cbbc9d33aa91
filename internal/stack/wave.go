package stack

import "slices"

// Waves assigns each stack to the first wave after all its dependencies, whether direct or through
// stacks that are not among the keys (docs/concepts/stacks.md#waves). A key that is not a stack of
// the graph, or is blocked by a cycle, is in no wave. Within a wave, stacks are sorted by key.
func Waves(g Graph, keys []Key) [][]Key {
	in := g.markKeys(keys)
	var out [][]Key
	for _, wave := range g.groupByWave(g.waveNumbers(in), in) {
		keys := make([]Key, len(wave))
		for j, i := range wave {
			keys[j] = g.stacks[i].Key
		}
		out = append(out, keys)
	}
	return out
}

// markKeys returns a flag for each node of the graph, which is set if the node is a stack of this repository and is
// among keys.
func (g Graph) markKeys(keys []Key) []bool {
	in := make([]bool, len(g.keys))
	for _, k := range keys {
		if i, ok := g.byKey[k.String()]; ok && i < len(g.stacks) {
			in[i] = true
		}
	}
	return in
}

// AllWaves returns the keys of all stacks, grouped by wave; never nil.
func AllWaves(g Graph) [][]string {
	all := slices.Concat(slices.Repeat([]bool{true}, len(g.stacks)), make([]bool, len(g.keys)-len(g.stacks)))
	return g.waveKeys(g.waveNumbers(all), all)
}

// waveNumbers returns each node's actual or potential wave: the length of the longest path to it,
// counting only included stacks. A path through an excluded stack still orders the others, since
// its resources link them. The stacks of a cycle count as one.
func (g Graph) waveNumbers(in []bool) []int {
	g = g.Ordered()
	wave := make([]int, len(g.keys))
	after := make([]int, len(g.keys)) // the first wave for the node's dependents
	for _, component := range g.components {
		first, length := 0, 0
		for _, i := range component {
			for _, n := range g.needs[i] {
				first = max(first, after[n.to])
			}
			if in[i] {
				length = 1
			}
		}
		for _, i := range component {
			wave[i], after[i] = first, first+length
		}
	}
	return wave
}

// groupByWave groups the selected stacks by wave.
func (g Graph) groupByWave(wave []int, in []bool) [][]int {
	var out [][]int
	blocked := g.blockedNodes(in)
	for i, is := range in {
		if !is || blocked[i] != "" {
			continue
		}
		for len(out) <= wave[i] {
			out = append(out, nil)
		}
		out[wave[i]] = append(out[wave[i]], i)
	}
	return out
}

func (g Graph) waveKeys(wave []int, in []bool) [][]string {
	out := [][]string{}
	for _, layer := range g.groupByWave(wave, in) {
		out = append(out, g.nodeNames(layer))
	}
	return out
}
