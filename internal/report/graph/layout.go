package graph

import (
	"cmp"
	"math"
	"slices"
)

// Heights in pixels, including the space around a node or lane.
const nodePitch, lanePitch = 60, 8

// sweeps is the number of times that the layout passes over the columns and back. Further sweeps change the result
// little.
const sweeps = 4

// A slot is a node, or a lane: a gap in a column through which longer edges pass.
type slot struct {
	y, height float64    // y is the slot's vertical centre
	links     [2][]*slot // the slots that edges connect this slot to, in the previous and the next column
}

// layOut is a layered (Sugiyama) layout. It returns each node's track: its own y, then
// that of its lane in each following column. All edges from a node share its lanes,
// which keeps a widely used module from filling the picture. It sorts the columns by y.
//
// The libraries take about a second for 500 stacks. go-graphviz also loads WebAssembly during
// package initialisation, which would delay every command; go-graph-layout logs to standard error.
func layOut(columns []pageColumn, count int, arrows []arrow) [][]int {
	layers, tracks, column := make([][]*slot, len(columns)), make([][]*slot, count), make([]int, count)
	extend := func(i, c int, height float64) *slot {
		s := &slot{height: height}
		layers[c], tracks[i] = append(layers[c], s), append(tracks[i], s)
		return s
	}
	for c := range columns {
		for _, i := range columns[c].Nodes {
			column[i] = c
			extend(i, c, nodePitch)
		}
	}
	for _, a := range arrows {
		span := column[a.from] - column[a.to]
		for n := len(tracks[a.to]); n < span; n++ {
			lane := extend(a.to, column[a.to]+n, lanePitch)
			connectSlots(tracks[a.to][n-1], lane)
		}
		if span > 0 {
			connectSlots(tracks[a.to][span-1], tracks[a.from][0])
		}
	}
	positionSlots(layers)
	ys := make([][]int, count)
	for i, track := range tracks {
		for _, s := range track {
			ys[i] = append(ys[i], int(s.y))
		}
	}
	for _, c := range columns {
		slices.SortFunc(c.Nodes, func(a, b int) int { return ys[a][0] - ys[b][0] })
	}
	return ys
}

// positionSlots sets the vertical position of every node and edge lane in the drawing. Its last sweep goes backwards
// from the column with the most slots, which spreads the earlier columns to that column's height.
func positionSlots(layers [][]*slot) {
	sweep := func(from, side int) {
		for c := from; c >= 0 && c < len(layers); c += 1 - 2*side {
			alignSlots(layers[c], side)
			separateSlots(layers[c])
		}
	}
	for range sweeps {
		sweep(0, 0)
		sweep(len(layers)-1, 1)
	}
	fullest := 0
	for c, layer := range layers {
		if len(layer) > len(layers[fullest]) {
			fullest = c
		}
	}
	sweep(0, 0)
	sweep(fullest-1, 1)
}

func connectSlots(left, right *slot) {
	left.links[1], right.links[0] = append(left.links[1], right), append(right.links[0], left)
}

// alignSlots moves each slot to the mean of its neighbours on one side, which reduces crossings.
func alignSlots(layer []*slot, side int) {
	for _, s := range layer {
		if len(s.links[side]) > 0 {
			sum, weight := 0.0, 0.0
			for _, other := range s.links[side] {
				// Weigh each neighbour by the inverse of its degree, so that a node with many edges does not pull
				// everything to itself.
				degree := float64(len(other.links[1-side]))
				sum, weight = sum+other.y/degree, weight+1/degree
			}
			s.y = sum / weight
		}
	}
	slices.SortStableFunc(layer, func(a, b *slot) int { return cmp.Compare(a.y, b.y) })
}

// separateSlots removes overlaps with the least movement, by merging colliding slots into
// blocks that move together (pool adjacent violators).
func separateSlots(layer []*slot) {
	type block struct{ sum, n float64 } // sum/n is how far the block of slots is shifted from its place in a tightly packed column
	var blocks []block
	top := 0.0
	for _, s := range layer {
		packed := top + s.height/2
		b := block{s.y - packed, 1}
		s.y, top = packed, top+s.height
		for last := len(blocks) - 1; last >= 0 && blocks[last].sum/blocks[last].n > b.sum/b.n; last-- {
			b, blocks = block{b.sum + blocks[last].sum, b.n + blocks[last].n}, blocks[:last]
		}
		blocks = append(blocks, b)
	}
	for _, b := range blocks {
		for _, s := range layer[:int(b.n)] {
			s.y += math.Round(b.sum / b.n)
		}
		layer = layer[int(b.n):]
	}
}
