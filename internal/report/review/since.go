package review

import (
	"cmp"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/compare"
)

var partNotes = map[string]string{"drift": "changed outside the configuration", "deferred": "deferred to another plan"}

// Since describes how a plan differs from an approved one, as added, dropped and changed items.
func Since(approved, current *plan.Plan, o Options) []Item {
	return Compare(compare.Plans(approved, current), "approved", "now", o)
}

// Compare describes the differences between two plans, which its notes call by the given names.
func Compare(found compare.Result, first, second string, o Options) (items []Item) {
	b := builder{Options: o, plans: found.Plans[:], blocks: found.Plans[1].Configuration()}.withFormerSecrets()
	add := func(address, firstAction, secondAction string, pair compare.Pair, facts []api.ValueDifference) *Item {
		it := Item{Address: address, Label: cmp.Or(secondAction, firstAction), Kinds: []string{"changed"}}
		if firstAction != secondAction {
			it.Notes = []string{first + ": " + cmp.Or(firstAction, "no change") + "; " + second + ": " + cmp.Or(secondAction, "no change")}
		}
		d := differ{builder: b}
		d.facts(facts)
		if c := pair[1]; c != nil {
			planned := *c
			if pair[0] != nil {
				planned.Before, planned.BeforeSensitive = pair[0].After, pair[0].AfterSensitive
			}
			d.builder = b.forChange(&planned)
		}
		switch {
		case firstAction == "" && secondAction != "":
			it.Kinds[0] = "added"
			d.resource(pair[1])
		case secondAction == "" && firstAction != "":
			it.Kinds[0] = "dropped"
		case pair[0] != nil:
			d.plannedValues(pair)
		}
		if it.Lines, it.Omitted = d.lines, d.omitted; len(it.Lines)+len(it.Notes) == 0 {
			it.Notes = []string{"sensitive values or their marks may differ"}
		}
		items = append(items, it)
		return &items[len(items)-1]
	}
	for i, c := range found.Changes {
		it := add(b.objectName(c.Addr, c.Deposed), c.First, c.Second, found.ChangePairs[i], c.Facts)
		if c.Part != "" {
			it.Kinds, it.Notes = append(it.Kinds, c.Part), append(it.Notes, partNotes[c.Part])
		}
		if c.Part == "drift" && !o.State {
			it.Lines, it.Omitted = nil, 0
		}
	}
	for i, c := range found.Outputs {
		pair := found.OutputPairs[i]
		add("output."+b.text(c.Name), c.First, c.Second, compare.Pair{asAttribute(pair[0]), asAttribute(pair[1])}, nil)
	}
	if len(found.Facts) > 0 {
		add("modules and checks", "", "", compare.Pair{}, found.Facts)
	}
	return items
}

// asAttribute turns an output's change into that of an object with the attribute "value".
func asAttribute(c *plan.Change) *plan.Change {
	if c == nil {
		return nil
	}
	wrap := func(v any) any { return map[string]any{"value": v} }
	return &plan.Change{Action: c.Action, Before: wrap(c.Before), After: wrap(c.After), AfterUnknown: wrap(c.AfterUnknown),
		BeforeSensitive: wrap(c.BeforeSensitive), AfterSensitive: wrap(c.AfterSensitive)}
}

// facts writes differences whose values package compare has already masked.
func (d *differ) facts(all []api.ValueDifference) {
	show := func(v any) Value {
		switch plan.Quote(v) {
		case `{"$absent":true}`:
			return note("none")
		case `{"$sensitive":true}`:
			return sensitiveValue
		}
		if d.secret(v) {
			return sensitiveValue
		}
		return literal(plan.Quote(v))
	}
	for _, v := range all {
		l := Line{Op: OpChange, Old: show(v.First), New: show(v.Second)}
		if l.Old.Text == l.New.Text {
			l.Note = "the value changes"
		}
		d.single(position{key: d.text(v.Path)}, l)
	}
}

// plannedValues writes how two plans differ in the values that they would give an object,
// and in the values that they found.
func (d *differ) plannedValues(pair compare.Pair) {
	var planned, found [2]side
	for i, c := range pair {
		marks := unionMarks(c.BeforeSensitive, c.AfterSensitive) // a mark on one side is meant for the attribute
		planned[i], found[i] = side{c.After, c.AfterUnknown, marks, true}, side{c.Before, nil, marks, true}
	}
	root := position{depth: -1}
	var members, fromState []member
	if pair[1].After != nil {
		members = d.fields(root, planned[0], planned[1])
	}
	// Neither plan changes such an attribute, so it differs only because the state does.
	members = slices.DeleteFunc(members, func(m member) bool {
		return m.difference == different && compareFields(found[0].field(m.name), m.before, false) == equal &&
			compareFields(found[1].field(m.name), m.after, false) == equal
	})
	if slices.ContainsFunc(members, func(m member) bool { return m.difference != equal }) {
		d.objectMembers(root, members)
	}
	if pair[0].Before != nil && pair[1].Before != nil {
		fromState = slices.DeleteFunc(d.fields(root, found[0], found[1]), func(m member) bool { return m.difference == equal })
	}
	for _, m := range fromState {
		if m.at.key += " (in the state)"; d.State {
			d.member(m, identifying)
		} else {
			d.add(m.at, Line{Op: OpChange, New: note("differs")})
		}
	}
}
