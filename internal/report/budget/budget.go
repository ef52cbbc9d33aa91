// Package budget divides a number of bytes between lists of lines, by priority.
package budget

import "cmp"

// A List is a text of which the first lines are shown.
type List struct {
	Lines    []string
	Overhead int   // bytes that showing any line costs in addition
	Whole    bool  // show all lines or none
	Heading  *List // a list that is shown whole as soon as any line of this list is shown
	Needs    *List // another list that must be shown before this list can be

	Shown int // set by [Spend]
	used  int // bytes of the shown lines
}

// Visible returns the lines that are shown.
func (l *List) Visible() []string { return l.Lines[:l.Shown] }

// Hidden returns the number of lines that are not shown.
func (l *List) Hidden() int { return len(l.Lines) - l.Shown }

// A Step is one round of [Spend], which gives bytes to lists of equal priority. A list can be in several steps.
type Step struct {
	Lists   []*List
	Percent int // the share of the total bytes that the step may spend; 0 means all that is left
	Each    int // bytes up to which one list may grow; 0 means no limit
}

// firstRound is the number of bytes that each list of a step gets before any gets more.
const firstRound = 2048

// Spend sets how many lines of each list are shown, so that they take at most total bytes.
func Spend(total int, steps []Step) {
	for _, s := range steps {
		for _, l := range s.Lists {
			l.Shown, l.used = 0, 0
			if l.Heading != nil {
				l.Heading.Shown = 0
			}
		}
	}
	left := total
	for _, s := range steps {
		left -= s.spendRoom(min(left, total*cmp.Or(s.Percent, 100)/100), cmp.Or(s.Each, total))
	}
}

// spendRoom doubles the lists' allowance in each round, so that a huge one cannot crowd
// out the others.
func (s Step) spendRoom(room, each int) (spent int) {
	pending := s.Lists
	for allowance := firstRound; len(pending) > 0; allowance *= 2 {
		var unfinished []*List
		for _, l := range pending {
			if l.Hidden() == 0 || l.Needs != nil && l.Needs.Shown == 0 {
				continue
			}
			spent += l.growWithin(min(allowance, each), room-spent)
			if l.Hidden() > 0 && len(l.Lines[l.Shown]) < room-spent {
				unfinished = append(unfinished, l)
			}
		}
		pending = unfinished
		if allowance >= each {
			break
		}
	}
	return spent
}

// growWithin shows more lines of the list, until the shown lines would exceed allowance bytes. It returns the bytes
// that this adds to the output, which are at most room.
func (l *List) growWithin(allowance, room int) (cost int) {
	if l.Shown == 0 {
		cost = l.Overhead
	}
	if h := l.Heading; h != nil && h.Shown == 0 {
		cost += h.Overhead
		for _, line := range h.Lines {
			cost += len(line) + 1
		}
	}
	shown, used := l.Shown, l.used
	for _, line := range l.Lines[shown:] {
		size := len(line) + 1
		if used+size > allowance || cost+size > room {
			break
		}
		shown, used, cost = shown+1, used+size, cost+size
	}
	if shown == l.Shown || l.Whole && shown < len(l.Lines) {
		return 0
	}
	l.Shown, l.used = shown, used
	if h := l.Heading; h != nil {
		h.Shown = len(h.Lines)
	}
	return cost
}

// Interleave returns the first element of each group, then the second of each, and so on.
// In a [Step], that keeps a large group from crowding out the others.
func Interleave[T any](groups [][]T) (all []T) {
	for len(groups) > 0 {
		var rest [][]T
		for _, g := range groups {
			if len(g) > 0 {
				all, rest = append(all, g[0]), append(rest, g[1:])
			}
		}
		groups = rest
	}
	return all
}
