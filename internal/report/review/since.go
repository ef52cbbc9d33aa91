package review

import (
	"cmp"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/compare"
)

// Since describes how a plan differs from an approved one, as added, dropped and changed items.
func Since(approved, current *plan.Plan, o Options) (items []Item) {
	b := builder{Options: o, plan: current}
	found := compare.Plans(approved, current)
	for _, c := range found.Changes {
		address := c.Addr
		if c.Deposed != "" {
			address += " (deposed object " + c.Deposed + ")"
		}
		it := b.difference(address, c.First, c.Second, slices.Concat(c.Facts, c.Attributes))
		if c.Part != "" {
			it.Kinds = append(it.Kinds, c.Part)
		}
		items = append(items, it)
	}
	for _, c := range found.Outputs {
		items = append(items, b.difference("output."+c.Name, c.First, c.Second, c.Values))
	}
	if len(found.Facts) > 0 {
		items = append(items, b.difference("modules and checks", "", "", found.Facts))
	}
	return items
}

func (b builder) difference(address, first, second string, values []api.ValueDifference) Item {
	it := Item{Address: b.address(address), Kinds: []string{"changed"}}
	if first != second {
		it.Notes = []string{"approved: " + cmp.Or(first, "no change"), "now: " + cmp.Or(second, "no change")}
		if first == "" {
			it.Kinds[0] = "added"
		} else if second == "" {
			it.Kinds[0] = "dropped"
		}
	}
	d := differ{builder: b}
	for _, v := range values {
		at := position{key: b.text(cmp.Or(v.Path, "value"))}
		if v.Side == "before" {
			at.key += " (in the state)"
		}
		old, next := comparedSide(v.First), comparedSide(v.Second)
		switch hidden := b.hides(old, next); {
		case !b.State:
			d.add(at, "change", Value{}, Value{"differs", "note"})
		case hidden || old.unknown == true:
			d.add(at, "change", format(old, hidden), format(next, hidden))
		default:
			d.value(at, old, next)
		}
	}
	it.Lines, it.Omitted = d.lines, d.omitted
	return it
}

// comparedSide turns the placeholders of package compare back into marks.
func comparedSide(v any) side {
	text := plan.Quote(v)
	return side{v, text == `{"$unknown":true}`, strings.Contains(text, `{"$sensitive":true}`), true}
}
