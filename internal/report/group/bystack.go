package group

import (
	"fmt"
	"maps"
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
)

// separateMax is the number of different plans up to which each stack is shown in one place.
const separateMax = 8

// ByStack is [Rollout] for a comment, which names each stack once. Stacks share sections only if they have all their
// entries in common. In a rollout with many different plans, that would repeat a common change too often, so its
// stacks share every entry that they can.
func ByStack(r v1.Rollout) *Report {
	r.Cost = nil // the comment has the total below its headline
	r.Stacks = slices.Clone(r.Stacks)
	for i, s := range r.Stacks {
		if s.Status == api.StackApplied && s.Apply != nil && len(s.Apply.Outputs) == 0 {
			r.Stacks[i].Apply = nil // the stack's status says as much
		}
	}

	g, stacks := collect(r)
	for _, c := range g.Findings.entries {
		c.finding = c.finding.Shorten()
		c.Rows = []string{c.finding.Text}
	}
	g.separateCommonWarnings()
	parts := slices.DeleteFunc(g.Parts(), g.IsAppendix)
	if classes := classify(parts); len(classes) <= separateMax {
		for _, p := range parts {
			p.splitEntries(classes)
		}
	}
	g.arrange(stacks)
	return g
}

// IsAppendix reports whether a part of a report from [ByStack] belongs after the stacks. Most stacks have the same
// entries in such a part, and they say nothing about the change.
func (r *Report) IsAppendix(p *Part) bool { return p == &r.CommonWarnings || p == &r.PolicyNotes }

func (r *Report) separateCommonWarnings() {
	r.CommonWarnings = Part{Title: "Warnings of several stacks", Noun: r.Warnings.Noun}
	all := r.Warnings.entries
	r.Warnings.entries = nil
	for _, c := range all {
		part := &r.Warnings
		if len(c.stacks) > 1 {
			part = &r.CommonWarnings
		}
		part.entries = append(part.entries, c)
	}
}

// classify returns the indexes of the stacks that have entries, in groups whose entries are all the same.
func classify(parts []*Part) (classes [][]int) {
	contents := map[int][]byte{}
	for i, p := range parts {
		for j, c := range p.entries {
			for _, stack := range c.stacks {
				contents[stack] = fmt.Appendf(contents[stack], "\n%d %d", i, j)
			}
			for _, r := range c.Resources {
				for _, stack := range c.byAddress[r.Address] {
					contents[stack] = fmt.Appendf(contents[stack], " %q", r.Address)
				}
			}
		}
		for stack, n := range p.unlisted {
			if n > 0 { // the entries that are not stored may differ from those of any other stack
				contents[stack] = fmt.Appendf(contents[stack], "\nstack %d", stack)
			}
		}
	}

	positions := map[string]int{}
	for _, stack := range slices.Sorted(maps.Keys(contents)) {
		position, known := positions[string(contents[stack])]
		if !known {
			position = len(classes)
			positions[string(contents[stack])] = position
			classes = append(classes, nil)
		}
		classes[position] = append(classes[position], stack)
	}
	return classes
}

// splitEntries replaces each entry with a copy for each class of stacks that has it.
func (p *Part) splitEntries(classes [][]int) {
	var split []*collected
	for _, c := range p.entries {
		for _, class := range classes {
			if slices.Contains(c.stacks, class[0]) {
				split = append(split, c.narrow(class))
			}
		}
	}
	p.entries = split
}

// narrow returns the entry as it occurs in stacks that have the same entries.
func (c *collected) narrow(class []int) *collected {
	own := &collected{Entry: c.Entry, stacks: class, byAddress: map[string][]int{}}
	own.Resources = nil
	for _, r := range c.Resources {
		if slices.Contains(c.byAddress[r.Address], class[0]) {
			own.Resources = append(own.Resources, r)
			own.byAddress[r.Address] = class
		}
	}
	own.Count = len(class) * max(1, len(own.Resources))
	return own
}
