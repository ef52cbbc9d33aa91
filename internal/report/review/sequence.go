package review

import (
	"math"
	"slices"

	"github.com/aymanbagabas/go-udiff/lcs"
)

// A match pairs an index in the old list with an index in the new list. An index of -1 means that the element was added or
// removed.
type match struct {
	old, next int
	moved     bool // the element has changed its position relative to the other matched elements
}

// commonSubsequence returns equal elements that are in the same order in both lists.
func commonSubsequence(old, next []string) (matches []match) {
	// The diff library gives up after 100 edits, so first remove the elements that only one list has.
	old, oldIndex := keepCommon(old, next)
	next, nextIndex := keepCommon(next, old)
	for _, m := range searchCommon(old, next, 8) {
		matches = append(matches, match{old: oldIndex[m.old], next: nextIndex[m.next]})
	}
	return matches
}

// keepCommon returns the elements of list that occur in other, and their indices.
func keepCommon(list, other []string) (kept []string, indices []int) {
	occurs := make(map[string]bool, len(other))
	for _, e := range other {
		occurs[e] = true
	}
	for i, e := range list {
		if occurs[e] {
			kept, indices = append(kept, e), append(indices, i)
		}
	}
	return kept, indices
}

// searchCommon returns a common subsequence of two lists. The diff library gives up on lists with many edits, so
// searchCommon searches the unmatched parts again, up to retries levels deep.
func searchCommon(old, next []string, retries int) (matches []match) {
	if len(old) == 0 || len(next) == 0 {
		return nil
	}
	i, j := 0, 0
	for _, edit := range lcs.DiffLines(old, next) {
		for ; i < edit.Start; i, j = i+1, j+1 {
			matches = append(matches, match{old: i, next: j})
		}
		if retries > 0 && edit.End-i < len(old) {
			for _, m := range searchCommon(old[i:edit.End], next[j:edit.ReplEnd], retries-1) {
				matches = append(matches, match{old: i + m.old, next: j + m.next})
			}
		}
		i, j = edit.End, edit.ReplEnd
	}
	for ; i < len(old); i, j = i+1, j+1 {
		matches = append(matches, match{old: i, next: j})
	}
	return matches
}

// interleaveMatches adds the removed and the added elements of two lists to their matches, in the order in which a diff
// shows them. The matches must be sorted by their new index. A removed element precedes the additions at its place.
func interleaveMatches(matches []match, oldCount, nextCount int) (all []match) {
	matched := make([]bool, oldCount)
	for _, m := range matches {
		matched[m.old] = true
	}
	i, j := 0, 0
	removeUpTo := func(end int) {
		for ; i < end; i++ {
			if !matched[i] {
				all = append(all, match{old: i, next: -1})
			}
		}
	}
	for _, m := range append(slices.Clip(matches), match{old: oldCount, next: nextCount}) {
		if !m.moved {
			removeUpTo(m.old)
		}
		for ; j < m.next; j++ {
			all = append(all, match{old: -1, next: j})
		}
		all, j = append(all, m), j+1
	}
	return all[:len(all)-1]
}

// markMoves marks as moved the fewest matches that explain the new order, and never a match for which isAnchor is true. The
// matches must be sorted by their new index, and the anchors among them must be in order.
func markMoves(matches []match, isAnchor func(match) bool) {
	start, low := 0, -1
	for end, m := range matches {
		if isAnchor(m) {
			markMovesBetween(matches[start:end], low, m.old)
			start, low = end+1, m.old
		}
	}
	markMovesBetween(matches[start:], low, math.MaxInt)
}

// markMovesBetween marks every match as moved, except for a longest subsequence whose old indices increase and lie between
// low and high.
func markMovesBetween(matches []match, low, high int) {
	var tails []int // for each length, the last match of the best increasing subsequence
	previous := make([]int, len(matches))
	for k, m := range matches {
		matches[k].moved = true
		if m.old < low || m.old > high {
			continue
		}
		length, _ := slices.BinarySearchFunc(tails, m.old, func(tail, old int) int { return matches[tail].old - old })
		previous[k] = -1
		if length > 0 {
			previous[k] = tails[length-1]
		}
		if length == len(tails) {
			tails = append(tails, k)
		}
		tails[length] = k
	}
	if len(tails) == 0 {
		return
	}
	for k := tails[len(tails)-1]; k >= 0; k = previous[k] {
		matches[k].moved = false
	}
}
