package comment

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/budget"
	"github.com/assize-iac/assize/internal/report/group"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/state/statemove"
)

const (
	foldedStacks = 8  // the list of stacks without changes or messages is folded if it is longer than this
	linkedStacks = 50 // the status lines link to the runs if a rollout has at most this many stacks
)

// A block is all that a comment says about one stack, or about several stacks that have the same changes and messages.
type block struct {
	stacks   []*v1.RolloutStack
	sections []blockSection
	rank     int // blocks of a lower rank come first

	heading *budget.List // a line for each stack, or only their count
	names   *budget.List // a line for each stack, if the heading only counts them
	first   int          // the number of stacks that no earlier block has
}

type blockSection struct {
	*section
	part *group.Part
}

// diffOrder returns the parts of a block's diff. The first ones need no title, because their entries say what they are.
func (l *layout) diffOrder() (parts []*group.Part, untitled int) {
	parts = []*group.Part{&l.Errors, &l.Results, &l.Moves, &l.Destroys, &l.Checks, &l.Changes, &l.Warnings}
	untitled = len(parts)
	for _, p := range l.Parts() {
		if !l.IsProse(p) && !l.IsAppendix(p) && !slices.Contains(parts, p) {
			parts = append(parts, p)
		}
	}
	return parts, untitled
}

// newBlockLayout arranges a rollout by stack. The stacks with errors, findings and destroys come first, and otherwise
// the order is that of the apply.
func newBlockLayout(r v1.Rollout) *layout {
	l := newLayout(group.ByStack(r))
	l.collectBlocks()

	positions := map[string]int{}
	for i, s := range r.Stacks {
		positions[s.Key] = i
	}
	slices.SortStableFunc(l.blocks, func(a, b *block) int {
		return cmp.Or(a.rank-b.rank, positions[a.stacks[0].Key]-positions[b.stacks[0].Key], len(b.stacks)-len(a.stacks))
	})

	style := chooseStatusStyle(r)
	named := map[string]bool{}
	for _, b := range l.blocks {
		b.nameStacks(style, named)
	}
	for _, s := range r.Stacks {
		if !named[s.Key] {
			l.others.Lines = append(l.others.Lines, "- "+style.describe(s))
		}
	}
	return l
}

// collectBlocks puts the sections that have the same stacks into one block.
func (l *layout) collectBlocks() {
	leading := []*group.Part{&l.Errors, &l.Findings, &l.Destroys}
	urgent := []*group.Part{&l.Errors, &l.Results, &l.Moves, &l.Checks}
	parts, untitled := l.diffOrder()
	byStacks := map[string]*block{}
	for i, p := range append(parts, &l.Findings) {
		for _, s := range l.parts[p] {
			keys := fmt.Sprintf("%q", listKeys(s.Stacks))
			b := byStacks[keys]
			if b == nil {
				b = newBlock(s.Stacks, len(leading))
				byStacks[keys] = b
				l.blocks = append(l.blocks, b)
			}
			if rank := slices.Index(leading, p); rank >= 0 {
				b.rank = min(b.rank, rank)
			}
			b.addSection(p, s)
			for _, e := range s.entries {
				e.urgent = slices.Contains(urgent, p)
				e.summary = summarise(e)
				if i >= untitled {
					e.title = p.Title
				}
			}
		}
	}
}

func listKeys(stacks []*v1.RolloutStack) (keys []string) {
	for _, s := range stacks {
		keys = append(keys, s.Key)
	}
	return keys
}

func newBlock(stacks []*v1.RolloutStack, rank int) *block {
	heading := &budget.List{Whole: true, Overhead: 60 + len(stacks[0].RunURL)}
	return &block{stacks: stacks, rank: rank, heading: heading, names: &budget.List{Needs: heading, Overhead: 60}}
}

// addSection adds a section, which from then on shares the block's heading.
func (b *block) addSection(p *group.Part, s *section) {
	s.heading = b.heading
	s.stacks = b.names
	for _, e := range s.entries {
		e.head.Heading = b.heading
	}
	b.sections = append(b.sections, blockSection{s, p})
}

// nameStacks fills the block's heading. A stack gets its status unless it is among the named ones, to which it is added.
func (b *block) nameStacks(style statusStyle, named map[string]bool) {
	var lines []string
	for _, s := range b.stacks {
		if named[s.Key] {
			lines = append(lines, report.Code(s.Key))
			continue
		}
		named[s.Key] = true
		b.first++
		lines = append(lines, style.describe(*s))
	}
	b.heading.Lines = lines
	if !fitsInline(listKeys(b.stacks)) {
		b.names.Lines = lines
		b.heading.Lines = []string{page.Plural(len(lines), "stack")}
	}
}

func (b *block) isApplied() bool {
	return !slices.ContainsFunc(b.stacks, func(s *v1.RolloutStack) bool { return s.Status != api.StackApplied })
}

// listStatusLines returns the lists that name the stacks of a comment.
func (l *layout) listStatusLines() (lists []*budget.List) {
	for _, b := range l.blocks {
		lists = append(lists, b.heading, b.names)
	}
	return append(lists, l.others)
}

// A statusStyle says which parts the status lines of a rollout have.
type statusStyle struct{ links, counts, waves bool }

func chooseStatusStyle(r v1.Rollout) statusStyle {
	return statusStyle{
		links:  len(r.Stacks) <= linkedStacks,
		counts: len(r.Stacks) > 1 || report.HeadlineCounts(r) == "",
		waves:  slices.ContainsFunc(r.Stacks, func(s v1.RolloutStack) bool { return s.Wave > 0 }),
	}
}

// describe returns a stack's status line.
func (style statusStyle) describe(s v1.RolloutStack) string {
	name := "**" + report.Code(s.Key) + "**"
	if s.Status == "" { // a directory with errors, or a stack that the rollout no longer has
		return name
	}
	if s.EnvironmentOrder > 0 {
		name += " in " + report.Code(s.Environment)
	}
	status := report.StackStatusName(s)
	if s.RunURL != "" && style.links {
		status = "[" + status + "](" + s.RunURL + ")"
	}

	parts := []string{name, status}
	if s.SkipReason != "" {
		parts = append(parts, s.SkipReason)
	} else if s.Summary != nil && s.Status != api.StackUnchanged && style.counts {
		parts = append(parts, describeChanges(s))
	}
	if style.waves {
		parts = append(parts, fmt.Sprint("wave ", s.Wave+1))
	}
	return strings.Join(parts, " · ")
}

func describeChanges(s v1.RolloutStack) string {
	var own page.Totals
	own.Add(s.Summary, s.OutputChanges)
	own.AddCauses(s.Causes)
	return cmp.Or(strings.Trim(statemove.Tally(s.Moves, s.Key)+", "+own.Describe(s.Status == api.StackApplied), ", "), "no resource changes")
}

// writeStacks writes the blocks and the other stacks, and counts those that do not fit.
func (m *markdown) writeStacks() {
	hidden := m.others.Hidden()
	for _, b := range m.blocks {
		if b.heading.Shown > 0 {
			m.writeBlock(b)
		} else {
			hidden += b.first
		}
	}

	writeOthers := func() { m.writeParagraph("%s", strings.Join(m.others.Visible(), "\n")) }
	if m.others.Shown > foldedStacks {
		m.writeFold("Status of "+page.Plural(m.others.Shown, "stack"), writeOthers)
	} else if m.others.Shown > 0 {
		writeOthers()
	}

	if hidden > 0 {
		m.writeParagraph("Not shown: %s. See %s.", page.Plural(hidden, "stack"), m.elsewhere)
	}
	for _, p := range m.Parts() {
		if omitted := m.hiddenSections(p); omitted != "" && !m.IsAppendix(p) {
			m.writeParagraph("Not shown: %s. See %s.", omitted, m.elsewhere)
		}
	}
}

func (m *markdown) writeBlock(b *block) {
	m.writeBlockHeading(b)
	for _, s := range b.sections {
		if m.IsProse(s.part) {
			m.WriteString("\n")
			for _, e := range s.listShown() {
				m.writeFinding(e)
			}
		}
	}

	var open, folded []*entry
	unlisted := 0
	for _, e := range m.listDiffs(b) {
		if e.form != whole {
			folded = append(folded, e)
		}
		if e.form != hidden {
			open = append(open, e)
		} else if !b.isApplied() {
			unlisted += max(1, len(e.Resources))
		}
	}
	var last []string
	if unlisted > 0 {
		last = []string{fmt.Sprintf("# … and %d more", unlisted)}
	}
	m.writeDiffs(open, func(e *entry) form { return e.form }, last...)
	if len(folded) > 0 && !m.withoutFolds {
		m.writeFold("Whole diff", func() { m.writeDiffs(folded, wholeForm) })
	}
	for _, s := range b.sections {
		m.writeOmissions(s.part, s.section)
	}
}

// listDiffs returns the shown entries of a block's diff.
func (l *layout) listDiffs(b *block) (entries []*entry) {
	for _, s := range b.sections {
		if !l.IsProse(s.part) {
			entries = append(entries, s.listShown()...)
		}
	}
	return entries
}

func (m *markdown) writeBlockHeading(b *block) {
	in := "In"
	if b.first == 0 {
		in = "Also in"
	}
	switch n := len(b.stacks); {
	case len(b.names.Lines) > 0:
		m.writeFold(fmt.Sprintf("<b>%s each of %d stacks</b>", in, n), func() {
			if b.names.Shown > 0 {
				m.writeParagraph("- %s", strings.Join(b.names.Visible(), "\n- "))
			}
			m.writeRemainder(b.names, "stack name")
		})
	case b.first == 0 && n == 1:
		m.writeParagraph("**Also in** %s", b.heading.Lines[0])
	case b.first == 0:
		m.writeParagraph("**Also in each of %d stacks:** %s", n, strings.Join(b.heading.Lines, ", "))
	case n == 1:
		m.writeParagraph("%s", b.heading.Lines[0])
	default:
		m.writeParagraph("**In each of %d stacks:**\n\n- %s", n, strings.Join(b.heading.Lines, "\n- "))
	}
}
