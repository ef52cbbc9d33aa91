package review

import (
	"cmp"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/compare"
)

var partNotes = map[string]string{"drift": "changed outside the configuration", "deferred": "deferred to another plan"}

// Applied is an additional entry in [Item.Kinds] for a change that the newer plan lacks because the state already has it.
const Applied = "already applied"

var factNames = map[string]string{"previous_addr": "moved from", "importing": "imported from", "replace_paths": "replacement forced by"}

// Since describes how a plan differs from an approved one, as added, dropped and changed items. What a refresh has
// found is no planned change, so it counts only in a plan that does nothing else.
func Since(approved, current *plan.Plan, o Options) []Item {
	items := Compare(compare.Plans(approved.WithoutReadOnly(), current.WithoutReadOnly()), "approved", "now", o)
	if current.Flags.RefreshOnly {
		return items
	}
	return slices.DeleteFunc(items, func(it Item) bool { return slices.Contains(it.Kinds, "drift") })
}

// Compare describes the differences between two plans as items. Their notes refer to the plans by the names first and
// second.
func Compare(found compare.Result, first, second string, o Options) (items []Item) {
	b := builder{Options: o, plans: found.Plans[:], blocks: found.Plans[1].Configuration()}.withFormerSecrets()
	names, current := [2]string{first, second}, map[string]*plan.Change{}
	for i, c := range found.Plans[1].Changes {
		if c.Deposed == "" {
			current[c.Address] = &found.Plans[1].Changes[i]
		}
	}
	for i, c := range found.Plans[1].Changes {
		if c.PreviousAddress != "" && current[c.PreviousAddress] == nil { // the object has only moved, so it still exists
			current[c.PreviousAddress] = &found.Plans[1].Changes[i]
		}
	}
	for i, c := range found.Changes {
		pair := found.ChangePairs[i]
		it := b.differenceItem(b.objectName(c.Addr, c.Deposed), names, pair, c.Facts)
		if c.Part != "" {
			it.Kinds, it.Notes = append(it.Kinds, c.Part), append(it.Notes, partNotes[c.Part])
		} else if pair[1] == nil && found.IsApplied(pair[0], current[pair[0].Address]) {
			it.Kinds, it.Notes = append(it.Kinds, Applied), append(it.Notes, "the state has this change")
		}
		if c.Part == "drift" && !o.State {
			it.Lines, it.Omitted = nil, 0
		}
		items = append(items, it)
	}
	for i, c := range found.Outputs {
		pair := found.OutputPairs[i]
		facts := slices.DeleteFunc(slices.Clone(c.Values), func(v api.ValueDifference) bool { return v.Side != compare.CodeSide })
		if pair[0] != nil && pair[1] != nil && pair[0].AfterSensitive != pair[1].AfterSensitive {
			facts = append(facts, api.ValueDifference{Path: "sensitive", First: pair[0].AfterSensitive, Second: pair[1].AfterSensitive})
		}
		items = append(items, b.differenceItem("output."+b.safeText(c.Name), names, compare.Pair{asAttribute(pair[0]), asAttribute(pair[1])}, facts))
	}
	if len(found.Facts) > 0 {
		items = append(items, b.differenceItem("modules and checks", names, compare.Pair{}, found.Facts))
	}
	return items
}

// differenceItem describes how two plans differ for one object.
func (b builder) differenceItem(address string, names [2]string, pair compare.Pair, facts []api.ValueDifference) Item {
	first, second := actionName(pair[0]), actionName(pair[1])
	it := Item{Address: address, Label: cmp.Or(second, first), Kinds: []string{"changed"}}
	if first != second {
		it.Notes = []string{names[0] + ": " + cmp.Or(first, "no change") + "; " + names[1] + ": " + cmp.Or(second, "no change")}
	}
	d := differ{builder: b}
	d.writeDifferences(facts)
	if c := pair[1]; c != nil {
		planned := *c
		if pair[0] != nil {
			planned.Before, planned.BeforeSensitive = pair[0].After, pair[0].AfterSensitive
		}
		d.builder = b.forChange(&planned)
	}
	switch {
	case pair[0] == nil && pair[1] != nil:
		it.Kinds, it.Notes = append([]string{"added"}, kindsOf(pair[1])...), slices.Concat(it.Notes, b.originNotes(pair[1]), b.maskedLossNotes(pair[1]))
		d.writeResource(pair[1])
	case pair[0] != nil && pair[1] == nil:
		it.Kinds = append([]string{"dropped"}, kindsOf(pair[0])...)
	case pair[0] != nil:
		if first != second {
			it.Kinds = append(it.Kinds, kindsOf(pair[1])...)
		}
		d.plannedValues(pair)
	}
	it.Lines, it.Omitted = d.lines, d.omitted
	if len(it.Lines)+len(it.Notes) == 0 {
		it.Notes = []string{"sensitive values or their marks may differ"}
	}
	return it
}

// actionName returns the name of a change's action, or "" for nil. The tools call a mere move or import a no-op, so such a
// change is named by its kinds.
func actionName(c *plan.Change) string {
	switch {
	case c == nil:
		return ""
	case c.Action == plan.NoOp:
		return strings.Join(kindsOf(c), ", ")
	}
	return c.Label()
}

// asAttribute presents an output's change as the change of an object that has the single attribute "value".
func asAttribute(c *plan.Change) *plan.Change {
	if c == nil {
		return nil
	}
	wrap := func(v any) any { return map[string]any{"value": v} }
	return &plan.Change{Action: c.Action, Before: wrap(c.Before), After: wrap(c.After), AfterUnknown: wrap(c.AfterUnknown),
		BeforeSensitive: wrap(c.BeforeSensitive), AfterSensitive: wrap(c.AfterSensitive)}
}

// writeDifferences writes differences whose values package compare has already masked.
func (d *differ) writeDifferences(all []api.ValueDifference) {
	show := func(v any) Value {
		switch plan.Quote(v) {
		case `{"$absent":true}`:
			return noteValue("none")
		case `{"$sensitive":true}`:
			return sensitiveValue
		}
		if d.holdsSecret(v) || strings.Contains(plan.Quote(v), `{"$sensitive":true}`) {
			return sensitiveValue
		}
		return literalValue(plan.Quote(v))
	}
	for _, v := range all {
		if v.Side == compare.CodeSide {
			d.addLine(position{key: d.safeText(v.Path)}, Line{Op: OpChange, New: noteValue("the code behind it has changed"), Note: "no plan showed its value"})
			continue
		}
		if v.Path == "reason" {
			v.First, v.Second = describeReason(v.First), describeReason(v.Second)
		}
		l := Line{Op: OpChange, Old: show(v.First), New: show(v.Second)}
		if l.Old.Text == l.New.Text {
			l.Note = "the value changes"
		}
		d.writeLine(position{key: cmp.Or(factNames[v.Path], d.safeText(v.Path))}, l)
	}
}

func describeReason(code any) any {
	text, _ := code.(string)
	if reason, known := Reason(text); known {
		return reason
	}
	return code
}

// plannedValues writes how two plans differ for one object: in the values that they would give it, and in the values that
// they found in the state.
func (d *differ) plannedValues(pair compare.Pair) {
	var planned, found [2]side
	for i, c := range pair {
		marks := unionMarks(c.BeforeSensitive, c.AfterSensitive) // a sensitive mark on either side applies to the whole attribute
		planned[i], found[i] = side{c.After, c.AfterUnknown, marks, true}, side{c.Before, nil, marks, true}
	}
	root := position{depth: -1}
	var members, fromState []member
	if pair[1].After != nil {
		members = d.fieldMembers(root, planned[0], planned[1])
	}
	// Drop the attributes that neither plan changes. They differ only because the state differs, which is shown separately.
	members = slices.DeleteFunc(members, func(m member) bool {
		return m.difference == different && compareFields(found[0].fieldSide(m.name), m.before, false) == equal &&
			compareFields(found[1].fieldSide(m.name), m.after, false) == equal
	})
	if slices.ContainsFunc(members, func(m member) bool { return m.difference != equal }) {
		d.objectMembers(root, members)
	}
	if pair[0].Before != nil && pair[1].Before != nil {
		// A sensitive mark that only one plan has is not a difference in the state, so both sides get the same marks.
		marks := unionMarks(found[0].sensitive, found[1].sensitive)
		found[0].sensitive, found[1].sensitive = marks, marks
		fromState = slices.DeleteFunc(d.fieldMembers(root, found[0], found[1]), func(m member) bool { return m.difference == equal })
	}
	for _, m := range fromState {
		m.at.key += " (in the state)"
		if d.State {
			d.writeMember(m, identifying)
		} else {
			d.addLine(m.at, Line{Op: OpChange, New: noteValue("differs")})
		}
	}
}
