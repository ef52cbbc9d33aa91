package comment

import (
	"slices"

	"github.com/assize-iac/assize/internal/report/group"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/report/review"
)

// This file decides which diffs of a comment are open (docs/reference/pull-request-comments.md#folded-diffs).

// Heights in lines of a code block, as measured on Gitea. With the headline, the next step and the commit, a screen is 900 pixels.
const (
	screenLines = 34
	blockLines  = 5 // a stack's status line, and the margins of its diff
	foldLines   = 2
)

const (
	shortRows = 4 // a diff of this many rows is never shortened, because its summary and its fold would be as long

	// The blocks share listedMax lines for the changes that destroy nothing, but each block may have listedMin.
	listedMax = 15
	listedMin = 5
)

// A form says how much of an entry is in sight. The block's fold has every entry that is not whole.
type form int

const (
	whole  form = iota
	short       // only the entry's heading and summary
	hidden      // nothing
)

func wholeForm(*entry) form { return whole }

func (e *entry) isDestroy() bool { return slices.Contains(e.Kinds, "destroy") }

func (e *entry) isLong() bool { return len(e.rows.Lines)+e.RowsOmitted > shortRows }

// summarise returns the rows that stand for a long entry.
func summarise(e *entry) []string {
	if len(e.Resources) == 0 || !e.isLong() {
		return nil
	}
	rows := review.Summary(e.Diff)
	if rest := len(e.Rows) + e.RowsOmitted - len(rows); rest > 0 && (e.isDestroy() || group.RankOf(e.Kinds) == group.Destructive) {
		rows = append(rows, "#   … "+page.Plural(rest, "more line"))
	}
	return rows
}

func (e *entry) shortLines() []string { return slices.Concat(e.head.Visible(), e.summary) }

// chooseForms gives each entry a line, and then opens as many diffs as fit a screen, the most important first. It
// opens neither the attributes of a destroyed object nor anything that has been applied.
func (l *layout) chooseForms() {
	type candidate struct {
		*entry
		block *block
	}
	var candidates []candidate
	room := screenLines
	folded := map[*block]int{}
	for _, b := range l.blocks {
		room -= blockLines
		for _, e := range l.shortenBlock(b) {
			if e.form != whole {
				folded[b]++
			}
			switch e.form {
			case whole:
				room -= len(e.visibleLines())
			case short:
				room -= len(e.shortLines())
			}
			if e.form == short && !e.isDestroy() {
				candidates = append(candidates, candidate{e, b})
			}
		}
	}
	room -= foldLines * len(folded)

	slices.SortStableFunc(candidates, func(a, b candidate) int { return int(group.RankOf(a.Kinds) - group.RankOf(b.Kinds)) })
	for _, c := range candidates {
		cost := len(c.visibleLines()) - len(c.shortLines())
		if folded[c.block] == 1 {
			cost -= foldLines
		}
		if cost <= max(room, 0) {
			c.form = whole
			folded[c.block]--
			room -= cost
		}
	}
}

// shortenBlock gives the entries of a block's diff their shortest forms, and returns those entries.
func (l *layout) shortenBlock(b *block) []*entry {
	entries := l.listDiffs(b)
	limit := max(listedMin, listedMax/len(l.blocks))
	listed := 0
	for _, e := range entries {
		destructive := group.RankOf(e.Kinds) == group.Destructive
		if !e.urgent && !destructive {
			listed++
		}
		switch {
		case e.urgent:
			e.form = whole
		case b.isApplied(), listed > limit && !destructive:
			e.form = hidden
		case e.isLong() && e.rows.Shown > 0:
			e.form = short
		default:
			e.form = whole
		}
	}
	return entries
}
