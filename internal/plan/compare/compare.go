// Package compare decides whether a plan that was shown covers another (docs/reference/comparison.md), and
// lists the differences between two plans of one stack, without a sensitive value of either.
package compare

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/mark"
)

// A Result is a masked difference, and the unmasked changes behind it, from which package
// review builds a diff.
type Result struct {
	api.PlanDifference
	Plans       [2]*plan.Plan `json:"-"`
	ChangePairs []Pair        `json:"-"` // one for each of Changes
	OutputPairs []Pair        `json:"-"` // one for each of Outputs
}

// A Pair is one object's change in the first and the second plan. Either may be nil.
type Pair [2]*plan.Change

type changeDifference struct {
	api.ChangeDifference
	pair Pair
}

// Plans compares two plans as policies see them: changes with their before and after values,
// deferred changes, drift that an apply records, outputs, checks and modules. It ignores their
// inputs: variables, versions, times (docs/reference/report.md#compare-plans).
func Plans(first, second *plan.Plan) Result {
	c := comparison{first: first, second: second}
	changes := slices.Concat(
		c.compareChanges(c.first.Changes, c.second.Changes, ""),
		c.compareChanges(c.first.Deferred, c.second.Deferred, "deferred"),
		c.compareChanges(sortedInvocations(c.first), sortedInvocations(c.second), ""),
		c.compareChanges(c.first.Drifted, c.second.Drifted, "drift"),
	)
	r := c.newResult(changes)
	r.Facts = c.compareFacts()
	r.Outputs, r.OutputPairs = c.compareOutputs()
	r.Equal = len(r.Changes)+len(r.Outputs)+len(r.Facts) == 0
	return r
}

// newResult returns a result that lists the changes by address.
func (c comparison) newResult(changes []changeDifference) Result {
	slices.SortStableFunc(changes, func(a, b changeDifference) int {
		return cmp.Or(strings.Compare(a.Addr, b.Addr), strings.Compare(a.Deposed, b.Deposed))
	})
	r := Result{Plans: [2]*plan.Plan{c.first, c.second}}
	r.Changes = []api.ChangeDifference{}
	for _, d := range changes {
		r.Changes, r.ChangePairs = append(r.Changes, d.ChangeDifference), append(r.ChangePairs, d.pair)
	}
	return r
}

// sortedInvocations returns a plan's action invocations sorted by trigger, so that runs
// of one action pair up in whichever order Terraform lists them.
func sortedInvocations(p *plan.Plan) (out []plan.Change) {
	for _, in := range p.Invocations {
		out = append(out, in.Change)
	}
	slices.SortStableFunc(out, func(a, b plan.Change) int { return strings.Compare(a.Reason, b.Reason) })
	return out
}

type comparison struct {
	first, second *plan.Plan
	covering      bool // compare as [Uncovered] does: an unknown value may have become known, and reads are no changes
}

// An id identifies a change in a plan. Duplicates, which occur in drift, are numbered.
type id struct {
	address, deposed string
	n                int
}

func (a id) compare(b id) int {
	return cmp.Or(strings.Compare(a.address, b.address), strings.Compare(a.deposed, b.deposed), cmp.Compare(a.n, b.n))
}

// compareChanges pairs the changes of two plans.
func (c comparison) compareChanges(first, second []plan.Change, part string) (out []changeDifference) {
	pairs := map[id]Pair{}
	for i, all := range [][]plan.Change{first, second} {
		for j := range all {
			ch := &all[j]
			if c.isNoOp(ch) {
				continue
			}
			at := id{ch.Address, ch.Deposed, 0}
			for pairs[at][i] != nil {
				at.n++
			}
			pair := pairs[at]
			pair[i] = ch
			pairs[at] = pair
		}
	}
	for _, at := range slices.SortedFunc(maps.Keys(pairs), id.compare) {
		pair := pairs[at]
		d := c.describePair(at, pair, part)
		if d.First != d.Second || len(d.Facts)+len(d.Attributes) > 0 {
			out = append(out, changeDifference{d, pair})
		}
	}
	return out
}

// describePair returns the masked differences between one object's changes.
func (c comparison) describePair(at id, pair Pair, part string) api.ChangeDifference {
	d := api.ChangeDifference{
		Addr: c.redactAddress(at.address), Deposed: c.redactText(at.deposed), Part: part,
		Facts: []api.ValueDifference{}, Attributes: []api.ValueDifference{},
	}
	if pair[0] != nil {
		d.First = pair[0].Label()
	}
	if pair[1] != nil {
		d.Second = pair[1].Label()
	}
	if pair[0] != nil && pair[1] != nil {
		d.Facts = append(d.Facts, c.changeFacts(pair[0], pair[1])...)
		d.Attributes = append(d.Attributes, c.compareAttributes(pair[0], pair[1])...)
	}
	return d
}

// isNoOp reports whether a change is a no-op that neither moves nor imports.
func (c comparison) isNoOp(ch *plan.Change) bool {
	moved := ch.PreviousAddress != "" && ch.PreviousAddress != ch.Address
	return ch.Action == plan.NoOp && !moved && ch.Importing == nil || c.covering && ch.Action == plan.Read
}

// changeFacts compares the properties of two changes other than their values.
func (c comparison) changeFacts(a, b *plan.Change) (out []api.ValueDifference) {
	for _, f := range []struct {
		name          string
		first, second any
		sameValue     bool
	}{
		{"provider", c.redactText(a.Provider), c.redactText(b.Provider), a.Provider == b.Provider},
		{"reason", c.redactText(a.Reason), c.redactText(b.Reason), a.Reason == b.Reason},
		{"previous_addr", c.redactAddress(a.PreviousAddress), c.redactAddress(b.PreviousAddress), a.PreviousAddress == b.PreviousAddress},
		{"importing", c.displayValue(a.Importing, nil, nil), c.displayValue(b.Importing, nil, nil), reflect.DeepEqual(a.Importing, b.Importing)},
		{"replace_paths", c.redactTexts(c.first.ShownReplacePaths(a)), c.redactTexts(c.second.ShownReplacePaths(b)), slices.Equal(a.ReplacePaths, b.ReplacePaths)},
	} {
		if !f.sameValue {
			out = append(out, api.ValueDifference{Path: f.name, First: f.first, Second: f.second})
		}
	}
	return out
}

// compareAttributes compares the before and after values. A side that one action lacks is covered by
// comparing the actions.
func (c comparison) compareAttributes(a, b *plan.Change) (out []api.ValueDifference) {
	hide := []any{a.BeforeSensitive, a.AfterSensitive, b.BeforeSensitive, b.AfterSensitive}
	for _, s := range []struct {
		name string
		pair
	}{
		{"before", pair{wholeSide(a.Before, nil, a.BeforeSensitive), wholeSide(b.Before, nil, b.BeforeSensitive), hide}},
		{"after", pair{wholeSide(a.After, a.AfterUnknown, a.AfterSensitive), wholeSide(b.After, b.AfterUnknown, b.AfterSensitive), hide}},
	} {
		if s.first.exists != s.second.exists && a.Label() != b.Label() {
			continue
		}
		for _, d := range c.walkDifferences(nil, s.pair) {
			d.Side = s.name
			out = append(out, d)
		}
	}
	return out
}

// compareOutputs compares the root outputs that either plan changes. One mark in an
// output hides all of it: it is declared sensitive as a whole.
func (c comparison) compareOutputs() (out []api.OutputDifference, changes []Pair) {
	pairs := map[string][2]plan.Output{}
	for i, p := range []*plan.Plan{c.first, c.second} {
		for _, o := range p.Outputs {
			if o.Action != plan.NoOp {
				pair := pairs[o.Name]
				pair[i] = o
				pairs[o.Name] = pair
			}
		}
	}
	out = []api.OutputDifference{}
	for _, name := range slices.Sorted(maps.Keys(pairs)) {
		a, b := pairs[name][0], pairs[name][1]
		d := api.OutputDifference{Name: c.redactText(name), First: string(a.Action), Second: string(b.Action), Values: []api.ValueDifference{}}
		pair := Pair{outputChange(a), outputChange(b)}
		if pair[0] != nil && pair[1] != nil {
			d.Values = append(d.Values, c.compareAttributes(pair[0], pair[1])...)
			if was, is := pair[0].AfterSensitive, pair[1].AfterSensitive; len(d.Values) == 0 && was != is {
				d.Values = append(d.Values, api.ValueDifference{Path: "sensitive", Side: "after", First: was, Second: is})
			}
		}
		if d.First != d.Second || len(d.Values) > 0 {
			out, changes = append(out, d), append(changes, pair)
		}
	}
	return out, changes
}

// outputMode is the [plan.Change.Mode] of an output that is compared like a resource.
const outputMode = "output"

// outputChange converts an output to a change, so that it can be compared like a resource. It returns nil for the zero
// output.
func outputChange(o plan.Output) *plan.Change {
	if o.Action == "" {
		return nil
	}
	return &plan.Change{Address: "output." + o.Name, Mode: outputMode, Action: o.Action, Before: o.Before, After: o.After, AfterUnknown: o.AfterUnknown,
		BeforeSensitive: mark.Any(o.BeforeSensitive), AfterSensitive: mark.Any(o.AfterSensitive)}
}

// compareFacts compares the plan-level properties that policies see.
func (c comparison) compareFacts() []api.ValueDifference {
	first, second := planFacts(c.first), planFacts(c.second)
	out := []api.ValueDifference{}
	all := maps.Clone(first)
	maps.Copy(all, second)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		a, inFirst := first[name]
		b, inSecond := second[name]
		if a != b || inFirst != inSecond {
			kind, address, _ := strings.Cut(name, " ")
			path := strings.TrimSuffix(kind+" "+c.redactAddress(address), " ")
			out = append(out, api.ValueDifference{Path: path, First: c.orAbsent(a, inFirst), Second: c.orAbsent(b, inSecond)})
		}
	}
	return out
}

// planFacts returns a plan's properties by name.
func planFacts(p *plan.Plan) map[string]string {
	facts := map[string]string{}
	if p.Complete != nil {
		facts["complete"] = map[bool]string{true: "yes", false: "no"}[*p.Complete]
	}
	for _, ch := range p.Checks {
		facts["check "+ch.Address] = strings.Join(append([]string{ch.Status}, ch.Problems...), ": ")
	}
	for _, m := range p.Modules {
		facts["module "+m.Address] = strings.TrimSpace(m.Source + " " + m.Version)
	}
	return facts
}

func (c comparison) orAbsent(text string, there bool) any {
	if !there {
		return placeholder("absent")
	}
	return c.redactText(text)
}

// redactText redacts text with the secrets of both plans, since one's secret may be unmarked in the
// other.
func (c comparison) redactText(text string) string { return c.second.Redact(c.first.Redact(text)) }

func (c comparison) redactTexts(all []string) []string {
	out := []string{}
	for _, text := range all {
		out = append(out, c.redactText(text))
	}
	return out
}

// redactAddress masks the secrets of both plans in a resource address.
func (c comparison) redactAddress(text string) string {
	return c.second.RedactAddress(c.first.RedactAddress(text))
}

// hasSecret reports whether a secret of either plan is in v.
func (c comparison) hasSecret(v any) bool { return c.first.HasSecret(v) || c.second.HasSecret(v) }

// isWithheld reports whether the value is the null that early Terraform versions wrote for a secret.
// Two such values cannot be compared.
func isWithheld(p *plan.Plan, s side) bool {
	return p.FormatVersion == "0.1" && s.value == nil && mark.Any(s.sensitive)
}
