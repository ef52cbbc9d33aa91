// Package review is the diff model behind every view of a plan: the terminal, comments, job summaries and web pages. Its
// results contain no sensitive value and no control character, and count whatever they leave out (docs/concepts/review.md).
package review

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/codeedit"
	"github.com/assize-iac/assize/internal/plan/mark"
	"github.com/assize-iac/assize/internal/report/page"
)

// Kinds lists the kinds of items in display order, the most dangerous first.
var Kinds = []string{"destroy", "replace", "forget", "update", "create", "import", "move", "action", "read", "deferred", "unchanged", "drift", "ignored", "check", "output"}

// An Item is a resource change, action, drifted resource, failed check or output.
type Item struct {
	Address  string
	Label    string   // the resource's action, as [plan.Change.Label] words it
	Kinds    []string // values of [Kinds], the main kind first; an update can also be a move or an import
	Notes    []string
	Cause    *api.Cause // of a resource's change, with masked paths; Notes and Lines say what it inherits
	ForcedBy []string   // attributes that force a replacement
	Lines    []Line
	Omitted  int           // the number of lines that exceed the limit, and so are not in Lines
	Findings []api.Finding // the findings that are attached to none of the Lines
	// MasksCopy says that the item masks a secret which the plan does not mark as sensitive. The tool's own plan text would
	// show that secret.
	MasksCopy bool
	// MasksAddress says that a part of the resource's Address is masked, so several objects may have the same Address.
	MasksAddress bool
	Flagged      int // the number of the item's findings, including those attached to lines

	position int // the change's place in the plan's Changes, counted from 1; 0 for other items
}

// FindChange returns the resource change of p that the item describes, or nil. The item must come from [Items] of that plan.
func (it Item) FindChange(p *plan.Plan) *plan.Change {
	if it.position == 0 {
		return nil
	}
	return &p.Changes[it.position-1]
}

// Kind returns the item's main kind.
func (it Item) Kind() string { return it.Kinds[0] }

// Contains reports whether the item's address, notes or lines contain a search word in any case. The word must be in lower
// case.
func (it Item) Contains(word string) bool {
	has := func(text string) bool { return strings.Contains(strings.ToLower(text), word) }
	return has(it.Address) || slices.ContainsFunc(it.Notes, has) ||
		slices.ContainsFunc(it.Lines, func(l Line) bool { return has(l.Key) || has(l.Old.Text) || has(l.New.Text) })
}

// Options control what a reviewer may see and the size of the view.
type Options struct {
	State     bool                // the reader may see the state, so also show values that the plan does not change
	Scrub     func(string) string // removes secrets that the plan does not know of; may be nil
	Folds     bool                // keep the lines that a diff collapses in [Line.Folded], so that a view can expand them
	Unlimited bool                // do not limit the lines of an item or the length of a value

	CodeDiffs []codeedit.Diff // edits of source code, to show below the attributes whose values are unknown
}

type builder struct {
	Options
	plan     *plan.Plan
	plans    []*plan.Plan                // every plan whose secrets must be masked
	blocks   plan.Configuration          // the configuration of the latest plan
	findings map[[2]string][]api.Finding // by address and deposed key
	replaced map[string][]string         // by resource address, the old values that a secret replaces
}

// Items returns an item for each change, action, drifted resource, failed check and changed output of a plan, in the order
// of [Kinds], with the changes that are [Item.IsApart] after the others. The findings of the verdicts are attached to the resources that they concern.
func Items(p *plan.Plan, verdicts []api.Verdict, o Options) []Item {
	b := builder{Options: o, plan: p, plans: []*plan.Plan{p}, blocks: p.Configuration(), findings: map[[2]string][]api.Finding{}}
	b = b.withFormerSecrets()
	for _, v := range verdicts {
		for _, f := range v.Findings {
			key := [2]string{f.Address, f.Deposed}
			b.findings[key] = append(b.findings[key], f)
		}
	}
	var items []Item
	for i := range p.Changes {
		c := &p.Changes[i]
		if kinds := kindsOf(c); len(kinds) > 0 {
			items = append(items, b.changeItem(c, kinds...))
			items[len(items)-1].position = i + 1
		} else if len(b.findingsOf(c)) > 0 {
			items = append(items, b.changeItem(c, "unchanged"))
		}
	}
	for i := range p.Invocations {
		items = append(items, b.changeItem(&p.Invocations[i].Change, "action"))
	}
	for i := range p.Deferred {
		items = append(items, b.changeItem(&p.Deferred[i], "deferred"))
	}
	items = slices.Concat(items, b.driftItems(), b.checkItems(), b.outputItems())
	numberMaskedAddresses(items)
	slices.SortStableFunc(items, func(a, b Item) int { return slices.Compare(a.rank(), b.rank()) })
	return items
}

// numberMaskedAddresses appends "(1 of 2)" and so on to addresses that are equal because their instance keys are masked.
// Views would otherwise merge those items into one.
func numberMaskedAddresses(items []Item) {
	alike := map[[2]string][]int{}
	for i, it := range items {
		key := [2]string{it.Address, it.Kind()}
		alike[key] = append(alike[key], i)
	}
	for _, indices := range alike {
		for n, i := range indices {
			if len(indices) > 1 && items[i].Kind() != "action" { // one action can be invoked several times
				items[i].Address += fmt.Sprintf(" (%d of %d)", n+1, len(indices))
			}
		}
	}
}

func kindsOf(c *plan.Change) (kinds []string) {
	switch c.Action {
	case plan.NoOp:
	case plan.Delete:
		kinds = []string{"destroy"}
	case plan.CreateForget, plan.ForgetCreate:
		kinds = []string{"forget", "create"}
	default:
		kinds = []string{string(c.Action)}
	}
	if c.Importing != nil {
		kinds = append(kinds, "import")
	}
	if c.PreviousAddress != "" && c.PreviousAddress != c.Address {
		kinds = append(kinds, "move")
	}
	return kinds
}

// objectName returns the masked address of an object. A deposed object gets its key appended, because it shares its address
// with the current object.
func (b builder) objectName(address, deposed string) string {
	if deposed == "" {
		return b.safeAddress(address)
	}
	return DeposedName(b.safeAddress(address), b.safeText(deposed))
}

// DeposedName returns the [Item.Address] of a deposed object.
func DeposedName(address, key string) string { return address + " (deposed object " + key + ")" }

func (b builder) findingsOf(c *plan.Change) []api.Finding {
	return b.findings[[2]string{b.plan.RedactAddress(c.Address), c.Deposed}]
}

func (b builder) changeItem(c *plan.Change, kinds ...string) Item {
	findings := b.findingsOf(c)
	it := Item{Address: b.objectName(c.Address, c.Deposed), Label: c.Label(), Kinds: kinds, Notes: b.changeNotes(c), Flagged: len(findings)}
	it.MasksAddress = b.masksAddress(c)
	it.Notes = append(it.Notes, b.maskedLossNotes(c)...)
	it.Cause = b.causeOf(c)
	if note := page.DescribeCause(it.Cause); note != "" {
		it.Notes = slices.Insert(it.Notes, 0, note)
	}
	for _, path := range b.plan.ShownReplacePaths(c) {
		it.ForcedBy = append(it.ForcedBy, cmp.Or(b.safeText(path), "the whole resource"))
	}
	d := differ{builder: b.forChange(c), wanted: slices.Clone(c.ReplacePaths)}
	for _, f := range findings {
		d.wanted = append(d.wanted, f.Path)
	}
	inherited := b.listMarkedEdits(c)
	for _, e := range inherited {
		d.wanted = append(d.wanted, e.Path)
	}
	if c.Action != plan.Forget { // a diff of a forgotten resource would show its attributes as deleted
		d.writeResource(c)
	}
	if c.Action == plan.Update && c.Importing == nil && !isEmpty(c.Before) && d.omitted == 0 && !slices.ContainsFunc(d.lines, func(l Line) bool { return l.Op != "" }) {
		it.Notes = append(it.Notes, "no value changes, so the update is of something that plans do not record, such as a type")
	}
	d.markInherited(inherited)
	for _, path := range c.ReplacePaths {
		if l := d.nearestLine(path); l != nil {
			l.Forces = true
		}
	}
	for _, f := range findings {
		if l := d.nearestLine(f.Path); l != nil {
			l.Findings = append(l.Findings, f)
		} else {
			it.Findings = append(it.Findings, f)
		}
	}
	it.Lines, it.Omitted, it.MasksCopy = b.withCodeDiffs(c, d.lines), d.omitted, d.masksCopy || b.holdsSecret(c.Importing)
	return it
}

func (b builder) changeNotes(c *plan.Change) (notes []string) {
	if c.Reason != "" {
		reason, _ := Reason(c.Reason)
		notes = append(notes, cmp.Or(reason, b.safeText(c.Reason)))
	}
	if c.Deposed != "" {
		notes = append(notes, "it is left over from a replacement that failed partway")
	}
	if c.CreateBeforeDestroy() {
		notes = append(notes, "the new object is created first")
	}
	if c.Has("forget") {
		notes = append(notes, "the object leaves the state but is not destroyed")
	}
	return append(notes, b.originNotes(c)...)
}

// originNotes say where a moved or imported object comes from.
func (b builder) originNotes(c *plan.Change) (notes []string) {
	if c.PreviousAddress != "" && c.PreviousAddress != c.Address {
		notes = append(notes, "moved from "+b.safeAddress(c.PreviousAddress))
	}
	if from := c.Importing; from != nil {
		object, _ := from.(map[string]any)
		if id, ok := object["id"]; ok {
			from = id
		}
		id := formatInline(side{value: from, unknown: object["unknown"], exists: true})
		if b.holdsSecret(from) {
			id = sensitiveValue
		}
		notes = append(notes, "imported from "+id.String())
	}
	return notes
}

func (b builder) driftItems() (items []Item) {
	outside := map[string]api.Drift{}
	for _, d := range b.plan.RecordedChanges() {
		outside[d.Address] = d
	}
	ignoredNotes := map[string][]string{}
	for _, d := range b.plan.IgnoredChanges() {
		ignoredNotes[d.Address] = []string{"ignored by ignore_changes: " + b.safeText(strings.Join(d.Attributes, ", "))}
	}
	for i := range b.plan.Drifted {
		c := &b.plan.Drifted[i]
		address := b.plan.RedactAddress(c.Address)
		found, ok := outside[address]
		if !ok {
			if notes := ignoredNotes[address]; notes != nil {
				items = append(items, Item{Address: b.safeAddress(c.Address), Label: c.Label(), Kinds: []string{"ignored"}, Notes: notes})
			}
			continue
		}
		d, what := differ{builder: b.forChange(c)}, "changed outside the configuration: "+b.safeText(strings.Join(found.Attributes, ", "))
		if c.Action == plan.Delete {
			what = "deleted outside the configuration"
		} else if b.State && (b.plan.Flags.RefreshOnly || len(b.plan.Changes) == 0) {
			d.writeResource(c)
		} else if b.State {
			// Collapse the values that changed outside the configuration. The tool hides them too, because
			// ignore_changes often covers a secret that is set outside Terraform.
			d.writeOmitted(position{}, Line{New: noteValue("values of " + page.Plural(len(found.Attributes), "attribute"))}, true, func(fold *differ) {
				fold.inFold = false
				fold.writeResource(c)
			})
		}
		notes := append([]string{what}, ignoredNotes[address]...)
		items = append(items, Item{Address: b.safeAddress(c.Address), Label: c.Label(), Kinds: []string{"drift"}, Notes: notes, Lines: d.lines, Omitted: d.omitted})
	}
	return items
}

func (b builder) checkItems() (items []Item) {
	for _, c := range b.plan.Checks {
		if c.Status == "fail" || c.Status == "error" {
			note := b.safeText(strings.TrimSuffix("the check did not pass: "+b.redactEncoded(strings.Join(c.Problems, "; ")), ": "))
			items = append(items, Item{Address: b.safeAddress(c.Address), Kinds: []string{"check"}, Notes: []string{note}})
		}
	}
	return items
}

func (b builder) outputItems() (items []Item) {
	for _, o := range b.plan.Outputs {
		if o.Action == plan.NoOp {
			continue
		}
		d := differ{builder: b.forChange(asAttribute(&plan.Change{Before: o.Before, After: o.After}))}
		// An output is declared sensitive as a whole, so a sensitive mark on any part covers the entire value.
		m := member{before: side{o.Before, nil, mark.Any(o.BeforeSensitive), o.Action != plan.Create},
			after: side{o.After, o.AfterUnknown, mark.Any(o.AfterSensitive), o.Action != plan.Delete}, difference: different}
		if o.Action == plan.Update && m.before.isSensitive() && m.after.isSensitive() {
			if o.Public {
				m.after.sensitive = false
			} else if compareSides(m.before, m.after, false) == equal {
				m.before.sensitive = false // the value is equal, so the update can only be that the output becomes sensitive
			}
		}
		at := position{key: "value"}
		if m.after.isSensitive() && o.AfterUnknown == true {
			at.note = "sensitive"
		}
		d.writeValue(at, m.operation(), m.before, m.after)
		items = append(items, Item{Address: "output." + b.safeText(o.Name), Label: string(o.Action), Kinds: []string{"output"}, Lines: d.lines, Omitted: d.omitted, MasksCopy: d.masksCopy})
	}
	return items
}

// MasksCopies reports whether the tool's own plan text would show a secret that the items mask.
func MasksCopies(items []Item) bool {
	return slices.ContainsFunc(items, func(it Item) bool { return it.MasksCopy })
}
