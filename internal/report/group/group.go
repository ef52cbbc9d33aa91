// Package group merges the identical changes and messages of a rollout's stacks, for the
// pull request comment, job summaries, the rollout page and the terminal
// (docs/reference/pull-request-comments.md#grouping).
package group

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/report/review"
)

// A Report is the grouped content of a rollout.
type Report struct {
	Errors, Results, Moves, Destroys, Differences, SinceApproval, Checks, Findings, Cost, Hooks, Changes, Inherited, Drift, Warnings, PolicyNotes Part

	CommonWarnings Part // only [ByStack] fills it, with the warnings that several stacks have
}

// Parts returns the parts in display order.
func (r *Report) Parts() []*Part {
	return []*Part{&r.Errors, &r.Results, &r.Moves, &r.Destroys, &r.Differences, &r.SinceApproval, &r.Checks, &r.Findings, &r.Cost, &r.Hooks, &r.Changes, &r.Inherited, &r.Drift, &r.Warnings, &r.CommonWarnings, &r.PolicyNotes}
}

// IsProse reports whether a part of the report consists of sentences. They need wrapping, so they do not belong in a code
// block.
func (r *Report) IsProse(p *Part) bool { return p == &r.Findings || p == &r.PolicyNotes }

// A Part is one topic of a report, such as the errors or the destructive changes of all stacks.
type Part struct {
	Title    string
	Noun     string    // what one entry is called in a count, such as "finding"
	Sections []Section // sections that cover more stacks come first

	entries  []*collected
	byID     map[string]*collected
	unlisted map[int]int // by the index of a stack, the number of its entries that the rollout does not store
}

// A Section holds the entries of a [Part] that occur in exactly the same set of stacks. A stack can be in several sections.
type Section struct {
	Stacks   []*v1.RolloutStack
	Entries  []Entry
	Unlisted int  // in a section of one stack, the number of entries that the rollout does not store
	Further  bool // every stack of this section also appears in an earlier section of the same report part
}

// An Entry is a change or a message that every stack of its section has.
type Entry struct {
	v1.Diff              // the entry's diff; for a message, the diff has rows but no Kinds
	ID        string     // unique within the entry's [Part]
	Resources []Resource // empty for a message
	Count     int        // how often the change or message occurs in all stacks together

	finding report.FindingLine // set if the entry is a finding or a note of a policy
}

// A Resource is a resource address at which the change of an [Entry] occurs.
type Resource struct {
	Address string
	Stacks  []string // keys of the stacks with the change at this address; nil means all stacks of the section
}

// String returns the address, followed by the stacks that have the change unless all stacks of the section do.
func (r Resource) String() string {
	if r.Stacks == nil {
		return r.Address
	}
	return r.Address + " (in " + page.Visible(strings.Join(r.Stacks, ", ")) + ")"
}

// comparisons holds the words to display for a change that one plan has added, dropped or changed relative to another.
// They are worded so that a reader does not mistake them for planned actions.
var comparisons = map[string]string{"added": "newly planned", "dropped": "no longer planned", "changed": "now planned"}

// Op returns the character that starts the entry's heading in a diff.
func (e Entry) Op() string {
	kind := mainKind(e.Kinds)
	if comparisons[kind] != "" && len(e.Kinds) > 1 && kind != "dropped" {
		kind = e.Kinds[1] // the entry compares two plans, so use its second kind, which is the current plan's action
	}
	switch kind {
	case "dropped":
		return "#"
	case "create", "added":
		return "+"
	case "destroy", "replace", "check":
		return "-"
	}
	return "!"
}

// Heading returns the first row of the entry's diff, which names the kind of change and its subject, such as a resource
// address.
func (e Entry) Heading(subject string) string {
	if mainKind(e.Kinds) == "output" { // an output's name in subject already starts with "output.", so do not repeat the kind
		return "! " + subject
	}
	if slices.Contains(e.Kinds, review.Applied) {
		return "# " + review.Applied + ": " + subject
	}
	if words := comparisons[mainKind(e.Kinds)]; words != "" && len(e.Kinds) > 1 {
		return e.Op() + " " + words + ": " + strings.Join(e.Kinds[1:], ", ") + " " + subject
	}
	return e.Op() + " " + strings.Join(e.Kinds, ", ") + " " + subject
}

// collected is an [Entry] under construction, with the indexes of the stacks that have it, in ascending order.
type collected struct {
	Entry
	stacks    []int
	byAddress map[string][]int
}

// Rollout groups the changes and messages of a rollout's stacks.
func Rollout(r v1.Rollout) *Report {
	g, stacks := collect(r)
	g.arrange(stacks)
	return g
}

// collect gathers the entries of a rollout. It also returns the stacks that the entries refer to by index.
func collect(r v1.Rollout) (*Report, []v1.RolloutStack) {
	g := &Report{
		Errors:        Part{Title: "Errors", Noun: "diagnostic"},
		Results:       Part{Title: "Apply results", Noun: "result"},
		Moves:         Part{Title: "Moves between stacks", Noun: "move"},
		Destroys:      Part{Title: "Destroys and replacements", Noun: "destructive change"},
		Differences:   Part{Title: "Differences from the preview", Noun: "difference"},
		SinceApproval: Part{Title: "Changes since the last approval", Noun: "difference"},
		Checks:        Part{Title: "Failed checks", Noun: "failed check"},
		Findings:      Part{Title: "Policy findings", Noun: "finding"},
		Cost:          Part{Title: costTitle(r.Cost), Noun: "estimate"},
		Hooks:         Part{Title: "Notes from hooks", Noun: "note"},
		Changes:       Part{Title: "Changes", Noun: "change"},
		Inherited:     Part{Title: "Inherited changes", Noun: "inherited change"},
		Drift:         Part{Title: "Changed outside the tool", Noun: "change"},
		Warnings:      Part{Title: "Warnings", Noun: "warning"},
		PolicyNotes:   Part{Title: "Policy notes", Noun: "note"},
	}
	for i := range r.Stacks {
		s := &r.Stacks[i]
		g.addMessages(i, s)
		g.addMoves(i, s)
		stored, diffs := s.Review, r.Diffs
		if stored == nil {
			stored, diffs = namesOnly(s)
		}
		addChanges(i, stored.Changes, diffs, g.partForDiff)
		g.Differences.addComparison(i, s.Difference, stored.Difference, diffs)
		g.SinceApproval.addComparison(i, s.SinceApproval, stored.SinceApproval, diffs)
		if s.ApprovalNote != "" {
			g.SinceApproval.addMessage(i, messageRows("!", strings.SplitAfter(s.ApprovalNote, ". ")))
		}
	}
	stacks := slices.Clip(r.Stacks)
	for _, key := range r.Dropped {
		g.SinceApproval.addMessage(len(stacks), []string{"- No longer in the rollout: the approved changes will not be applied."})
		stacks = append(stacks, v1.RolloutStack{Key: key})
	}
	return g, g.addScanErrors(stacks, r)
}

func (r *Report) arrange(stacks []v1.RolloutStack) {
	for _, p := range r.Parts() {
		p.arrangeSections(stacks)
	}
	for i := range r.Findings.Sections {
		r.Findings.Sections[i].mergeFindings()
	}
}

// Shared reports whether two stacks have a change in common.
func (r *Report) Shared() bool {
	return slices.ContainsFunc(slices.Concat(r.Destroys.Sections, r.Changes.Sections, r.Inherited.Sections), func(s Section) bool { return len(s.Stacks) > 1 })
}

func (r *Report) partFor(kinds []string) *Part {
	switch RankOf(kinds) {
	case Destructive:
		return &r.Destroys
	case FailedCheck:
		return &r.Checks
	}
	if kind := mainKind(kinds); kind == "drift" || kind == "ignored" {
		return &r.Drift
	}
	return &r.Changes
}

func addChanges(stack int, list v1.ChangeList, diffs Diffs, partFor func(v1.Diff) *Part) {
	for _, use := range list.Listed {
		diff := diffs[use.Diff]
		c := partFor(diff).addDiff(stack, use.Diff, diff)
		c.Count += len(use.Addresses)
		for _, address := range use.Addresses {
			if c.byAddress[address] == nil {
				c.Resources = append(c.Resources, Resource{Address: address})
			}
			c.byAddress[address] = appendNew(c.byAddress[address], stack)
		}
	}
	for kind, n := range list.Omitted {
		partFor(v1.Diff{Kinds: []string{kind}}).addUnlisted(stack, n)
	}
}

// addComparison adds the differences between a stack's plan and a reviewed plan. An empty reason means that the plans do not
// differ. If no differences are listed, the reason itself is added.
func (p *Part) addComparison(stack int, reason string, list v1.ChangeList, diffs Diffs) {
	switch {
	case reason == "":
	case len(list.Listed)+len(list.Omitted) == 0:
		p.addMessage(stack, messageRows("!", page.Paragraphs(reason)))
	default:
		addChanges(stack, list, diffs, func(v1.Diff) *Part { return p })
	}
}

func (p *Part) addDiff(stack int, id string, diff v1.Diff) *collected {
	c := p.byID[id]
	if c == nil {
		if p.byID == nil {
			p.byID = map[string]*collected{}
		}
		c = &collected{Entry: Entry{Diff: diff, ID: id}, byAddress: map[string][]int{}}
		p.byID[id], p.entries = c, append(p.entries, c)
	}
	c.stacks = appendNew(c.stacks, stack)
	return c
}

func (p *Part) addUnlisted(stack, n int) {
	if p.unlisted == nil {
		p.unlisted = map[int]int{}
	}
	p.unlisted[stack] += n
}

func appendNew(stacks []int, stack int) []int {
	if len(stacks) > 0 && stacks[len(stacks)-1] == stack {
		return stacks
	}
	return append(stacks, stack)
}

// arrangeSections builds the sections from the collected entries.
func (p *Part) arrangeSections(all []v1.RolloutStack) {
	if len(p.entries)+len(p.unlisted) == 0 {
		return
	}

	var sets [][]int
	sections := map[string]*Section{}
	sectionOf := func(stacks []int) *Section {
		key := fmt.Sprint(stacks)
		if sections[key] == nil {
			sections[key], sets = &Section{}, append(sets, stacks)
		}
		return sections[key]
	}
	for _, c := range p.entries {
		for i, r := range c.Resources {
			if stacks := c.byAddress[r.Address]; len(stacks) < len(c.stacks) {
				for _, stack := range stacks {
					c.Resources[i].Stacks = append(c.Resources[i].Stacks, all[stack].Key)
				}
			}
		}
		s := sectionOf(c.stacks)
		s.Entries = append(s.Entries, c.Entry)
	}
	for stack, n := range p.unlisted {
		if n > 0 {
			sectionOf([]int{stack}).Unlisted = n
		}
	}
	slices.SortFunc(sets, func(a, b []int) int { return cmp.Or(len(b)-len(a), slices.Compare(a, b)) })
	seen := map[int]bool{}
	for _, stacks := range sets {
		s := sectionOf(stacks)
		s.Further = true
		for _, stack := range stacks {
			s.Stacks, s.Further = append(s.Stacks, &all[stack]), s.Further && seen[stack]
			seen[stack] = true
		}
		slices.SortStableFunc(s.Entries, func(a, b Entry) int {
			return cmp.Or(slices.Index(review.Kinds, mainKind(a.Kinds))-slices.Index(review.Kinds, mainKind(b.Kinds)), rankCause(a)-rankCause(b))
		})
		p.Sections = append(p.Sections, *s)
	}
	p.entries, p.byID, p.unlisted = nil, nil, nil
}

// namesOnly builds a review and diffs, with only addresses and actions, for a stack that an earlier release stored without
// diffs. Such changes are not merged with the changes of other stacks, because their values could differ.
func namesOnly(s *v1.RolloutStack) (*v1.StackReview, Diffs) {
	var list v1.ChangeList
	diffs, destructive := Diffs{}, 0
	for i, c := range s.Changes {
		id, kinds := shortDigest(fmt.Sprint(i, " ", s.Key)), []string{strings.Replace(c.Action, "delete", "destroy", 1)}
		diffs[id], list.Listed = v1.Diff{Kinds: kinds}, append(list.Listed, v1.DiffUse{Diff: id, Addresses: []string{page.Visible(c.Address)}})
		if RankOf(kinds) == Destructive {
			destructive++
		}
	}
	if n := s.Summary; n != nil {
		list.Omitted = map[string]int{"destroy": max(0, n.Destroy-destructive), "update": max(0, n.BlastRadius-n.Destroy-(len(s.Changes)-destructive))}
	}
	return &v1.StackReview{Changes: list}, diffs
}
