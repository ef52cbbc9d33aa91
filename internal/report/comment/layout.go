package comment

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/report/budget"
	"github.com/assize-iac/assize/internal/report/group"
	"github.com/assize-iac/assize/internal/report/page"
)

// A list of stacks or addresses within these limits is shown inline, instead of in a collapsed section.
const (
	inlineCount = 8
	inlineBytes = 1000
)

// A layout is a grouped report that records how many lines of each of its lists are shown.
type layout struct {
	*group.Report
	parts map[*group.Part][]*section

	risks, notes *budget.List
	plans        []*budget.List // the tool's own text, by stack

	// Only a pull request's comment, which goes stack by stack, has the following fields.
	blocks []*block
	others *budget.List // the status lines of the stacks that are in no block
}

type section struct {
	group.Section
	heading *budget.List
	stacks  *budget.List // the keys of the section's stacks; empty if the heading names them
	entries []*entry
}

type entry struct {
	group.Entry
	head      *budget.List // the headings of a change, or the first line of a message
	addresses *budget.List // the addresses of a change; empty if head names them
	rows      *budget.List

	// The following fields are set only for the entries of a [block].
	title   string   // of the entry's part, unless the entry's first line says what it is
	urgent  bool     // the entry is never folded
	summary []string // the rows that stay in sight when the others are folded
	form    form
}

func newLayout(g *group.Report) *layout {
	l := &layout{Report: g, parts: map[*group.Part][]*section{}, risks: &budget.List{Overhead: 20}, notes: &budget.List{}, others: &budget.List{}}
	for _, p := range g.Parts() {
		for _, s := range p.Sections {
			l.parts[p] = append(l.parts[p], newSection(s))
		}
	}
	return l
}

func newSection(from group.Section) *section {
	s := &section{Section: from, heading: &budget.List{Overhead: 60 + 2*len(from.Stacks[0].RunURL)}}
	for _, stack := range from.Stacks {
		s.heading.Lines = append(s.heading.Lines, page.Visible(stack.Key))
	}
	s.stacks = &budget.List{Needs: s.heading, Overhead: 60}
	if !fitsInline(s.heading.Lines) {
		s.stacks.Lines, s.heading.Lines = s.heading.Lines, []string{page.Plural(len(from.Stacks), "stack")}
	}
	for _, e := range from.Entries {
		s.entries = append(s.entries, newEntry(e, s.heading))
	}
	return s
}

func newEntry(from group.Entry, heading *budget.List) *entry {
	e := &entry{Entry: from, head: &budget.List{Whole: true, Heading: heading}}
	e.addresses, e.rows = &budget.List{Needs: e.head, Overhead: 80}, &budget.List{Needs: e.head, Lines: from.Rows}
	var addresses []string
	for _, r := range from.Resources {
		addresses = append(addresses, r.String())
	}
	switch {
	case len(addresses) == 0:
		first := min(1, len(from.Rows))
		e.head.Lines, e.rows.Lines = from.Rows[:first], from.Rows[first:]
	case fitsInline(addresses):
		for _, address := range addresses {
			e.head.Lines = append(e.head.Lines, e.Heading(address))
		}
	default:
		e.head.Lines, e.addresses.Lines = []string{e.Heading(page.Plural(e.Count, "resource") + ", each with this change")}, addresses
	}
	return e
}

func fitsInline(names []string) bool {
	return len(names) <= 1 || len(names) <= inlineCount && len(strings.Join(names, " ")) <= inlineBytes
}

func (s *section) listShown() []*entry {
	return slices.DeleteFunc(slices.Clone(s.entries), func(e *entry) bool { return e.head.Shown == 0 })
}

// countOmitted counts the section's entries and lines that are not shown.
func (s *section) countOmitted() (entries, lines int) {
	entries = s.Unlisted
	for _, e := range s.entries {
		if e.head.Shown == 0 {
			entries += e.Count
		} else {
			lines += e.hiddenRows()
		}
	}
	return entries, lines
}

func (e *entry) hiddenRows() int { return e.rows.Hidden() + e.RowsOmitted }

// visibleLines returns the shown rows of an entry, with a count of the others.
func (e *entry) visibleLines() []string {
	lines := slices.Concat(e.head.Visible(), e.rows.Visible())
	if n := e.hiddenRows(); n > 0 {
		lines = append(lines, "#   … "+page.Plural(n, "more line"))
	}
	return lines
}

// A topic holds the lists of entries that have the same priority.
type topic struct {
	heads []*budget.List
	names []*budget.List // long lists of stacks and addresses
	rows  []*budget.List
}

func (t topic) allLists() []*budget.List { return slices.Concat(t.heads, t.rows, t.names) }

// collectTopic collects the entries of parts; with a filter, only those that match.
func (l *layout) collectTopic(match func(*entry) bool, parts ...*group.Part) (t topic) {
	var bySection [][]*entry
	for _, p := range parts {
		for _, s := range l.parts[p] {
			entries := slices.DeleteFunc(slices.Clone(s.entries), func(e *entry) bool { return match != nil && !match(e) })
			if len(entries) > 0 {
				bySection, t.names = append(bySection, entries), append(t.names, s.stacks)
			}
		}
	}
	for _, e := range budget.Interleave(bySection) {
		t.heads, t.names, t.rows = append(t.heads, e.head), append(t.names, e.addresses), append(t.rows, e.rows)
	}
	return t
}

// spendingOrder returns the order in which space is spent (docs/reference/pull-request-comments.md#size-limit).
func (l *layout) spendingOrder() []budget.Step {
	const small, long = 2 << 10, 8 << 10
	creation := func(e *entry) bool { return group.RankOf(e.Kinds) == group.Creation }
	failed := func(e *entry) bool { return strings.HasPrefix(e.Rows[0], "-") }
	errors, partial := l.collectTopic(nil, &l.Errors), l.collectTopic(failed, &l.Results)
	destroys, since := l.collectTopic(nil, &l.Moves, &l.Destroys), l.collectTopic(nil, &l.Differences, &l.SinceApproval)
	findings, warnings := l.collectTopic(nil, &l.Checks, &l.Findings), l.collectTopic(nil, &l.Warnings, &l.CommonWarnings, &l.PolicyNotes)
	updates, creations := l.collectTopic(func(e *entry) bool { return !creation(e) }, &l.Changes, &l.Inherited, &l.Drift), l.collectTopic(creation, &l.Changes, &l.Inherited)
	results, notes, statuses := l.collectTopic(nil, &l.Results), []*budget.List{l.risks, l.notes}, l.listStatusLines()
	extras := l.collectTopic(nil, &l.Cost, &l.Hooks)
	return []budget.Step{
		// Each urgent topic gets a share of the comment's bytes before any topic may take the remaining space.
		{Lists: errors.allLists(), Percent: 35, Each: long},
		{Lists: partial.allLists(), Percent: 10, Each: small},
		{Lists: destroys.heads, Percent: 25},
		{Lists: since.allLists(), Percent: 10, Each: small},
		{Lists: findings.allLists(), Percent: 10, Each: small},
		{Lists: notes, Percent: 4},
		{Lists: statuses, Percent: 4},
		{Lists: errors.allLists(), Each: long},
		{Lists: slices.Concat(destroys.heads, destroys.names)},
		{Lists: slices.Concat(since.allLists(), findings.allLists(), partial.allLists()), Each: long},
		{Lists: destroys.rows, Percent: 25, Each: long},
		{Lists: results.allLists(), Percent: 10, Each: small},
		{Lists: extras.allLists(), Percent: 10, Each: long},
		{Lists: updates.heads, Percent: 40},
		{Lists: updates.rows, Percent: 40, Each: long},
		{Lists: warnings.allLists(), Percent: 4, Each: small},
		// The names of all changed resources and stacks get space before long diffs and the attributes of new resources
		// do.
		{Lists: slices.Concat(updates.heads, updates.names)},
		{Lists: slices.Concat(creations.heads, creations.names)},
		{Lists: destroys.rows, Each: long},
		{Lists: updates.rows, Each: long},
		{Lists: slices.Concat(notes, results.allLists(), warnings.allLists()), Each: long},
		{Lists: creations.rows, Percent: 25, Each: small},
		{Lists: errors.allLists()},
		{Lists: slices.Concat(destroys.rows, since.allLists(), findings.allLists())},
		{Lists: updates.rows},
		{Lists: slices.Concat(notes, statuses, results.allLists(), warnings.allLists(), extras.allLists())},
		{Lists: creations.rows},
		{Lists: l.plans},
	}
}

// fitWithin returns the fullest text of at most limit bytes that render makes of the layout. A budget only estimates
// the size of the markup, so fitWithin searches for the right budget by measuring the rendered text.
func (l *layout) fitWithin(limit int, render func() string) string {
	steps := l.spendingOrder()
	attempt := func(total int) string {
		budget.Spend(total, steps)
		return render()
	}
	low, high := 0, 4*limit
	if text := attempt(high); len(text) <= limit {
		return text
	}
	best := attempt(low)
	for high-low > limit/1000+1 {
		middle := (low + high) / 2
		if text := attempt(middle); len(text) <= limit {
			best, low = text, middle
		} else {
			high = middle
		}
	}
	return best
}

// describeOmission describes what a section or a part leaves out, or returns "".
func describeOmission(noun string, entries, lines int) string {
	var counts []string
	if entries > 0 {
		counts = append(counts, page.Plural(entries, noun))
	}
	if lines > 0 {
		counts = append(counts, page.Plural(lines, "line"))
	}
	return strings.Join(counts, " and ")
}

// hiddenSections describes the sections of a part of which nothing is shown, or returns "".
func (l *layout) hiddenSections(p *group.Part) string {
	total, stacks := 0, map[string]bool{}
	for _, s := range l.parts[p] {
		if s.heading.Shown > 0 {
			continue
		}
		entries, _ := s.countOmitted()
		total += entries
		for _, stack := range s.Stacks {
			stacks[stack.Key] = true
		}
	}
	if total == 0 {
		return ""
	}
	return page.Plural(total, p.Noun) + " in " + page.Plural(len(stacks), "stack")
}
