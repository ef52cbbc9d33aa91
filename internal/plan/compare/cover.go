package compare

import (
	"maps"
	"reflect"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/mark"
)

// Uncovered returns what a plan changes beyond a reviewed one. It is the one comparison for approvals, for replans and
// for CI's records (docs/reference/comparison.md). Equal means that the review showed every change. Missing changes,
// unchanged and read-only attributes, drift, reads, modules and checks are ignored. Targeted plans, spent changes and
// moves between stacks are left to the caller.
//
// The first change of each pair is rebased on the current state, so that a diff of the pair shows
// only the uncovered attributes.
func Uncovered(reviewed, current *plan.Plan, inputs Inputs) Result {
	c := coverage{
		comparison:    comparison{first: reviewed, second: current, covering: true},
		inputs:        inputs,
		configuration: current.Configuration(),
	}
	r := c.newResult(slices.Concat(
		c.uncoveredChanges(reviewed.Changes, current.Changes, ""),
		c.uncoveredChanges(reviewed.Deferred, current.Deferred, "deferred"),
		c.uncoveredChanges(sortedInvocations(reviewed), sortedInvocations(current), ""),
	))
	r.Facts = []api.ValueDifference{}
	r.Outputs, r.OutputPairs = c.uncoveredOutputs()
	r.Equal = len(r.Changes)+len(r.Outputs) == 0
	return r
}

// A coverage compares a reviewed plan, the first, with the current one.
type coverage struct {
	comparison
	inputs        Inputs
	configuration plan.Configuration // of the current plan
}

// indexChanges groups changes by object. An action has one for each invocation.
func indexChanges(changes []plan.Change) map[id][]*plan.Change {
	index := map[id][]*plan.Change{}
	for i := range changes {
		at := objectID(&changes[i])
		index[at] = append(index[at], &changes[i])
	}
	return index
}

func objectID(ch *plan.Change) id { return id{address: ch.Address, deposed: ch.Deposed} }

// uncoveredChanges lets each reviewed change cover at most one current change.
func (c coverage) uncoveredChanges(reviewed, current []plan.Change, part string) (out []changeDifference) {
	unused := indexChanges(reviewed)
	var uncovered []*plan.Change
	for i := range current {
		now := &current[i]
		if c.isNoOp(now) {
			continue
		}
		at := objectID(now)
		found := slices.IndexFunc(unused[at], func(shown *plan.Change) bool { return c.coversChange(shown, now) })
		if found < 0 {
			uncovered = append(uncovered, now)
			continue
		}
		unused[at] = slices.Delete(unused[at], found, found+1)
	}
	for _, now := range uncovered {
		at := objectID(now)
		if shown := unused[at]; len(shown) > 0 && !c.isNoOp(shown[0]) {
			out = append(out, c.describeExcess(shown[0], now, part))
			continue
		}
		pair := Pair{nil, now}
		out = append(out, changeDifference{c.describePair(at, pair, part), pair})
	}
	return out
}

// describeExcess says how a change goes beyond the one that was shown for its object.
func (c coverage) describeExcess(shown, now *plan.Change, part string) changeDifference {
	isSameObject := c.isSameObject(shown, now)
	shown, now = c.narrowChanges(shown, now)
	pair := Pair{rebaseFacts(shown, now), now}
	if isSameObject {
		pair[0] = c.rebaseChange(shown, now)
	}
	d := c.describePair(objectID(now), pair, part)
	d.Facts = append(d.Facts, c.compareCode(shown, now)...)
	return changeDifference{d, pair}
}

func (c coverage) coversChange(shown, now *plan.Change) bool {
	if !c.isSameObject(shown, now) {
		return false
	}
	shown, now = c.narrowChanges(shown, now)
	if len(c.changeFacts(rebaseFacts(shown, now), now)) > 0 {
		return false
	}
	if now.Action == plan.NoOp { // a no-op has no values to compare, only a move or an import
		return true
	}
	return shown.Label() == now.Label() && c.coversValues(shown, now) && len(c.compareCode(shown, now)) == 0
}

// narrowChanges returns two changes of one object without the values that need no review: the read-only attributes, the
// triggers of a helper resource such as terraform_data, and the old values of attributes that the provider will fill
// in.
func (c coverage) narrowChanges(shown, now *plan.Change) (_, _ *plan.Change) {
	shown, now = c.second.Settable(shown), c.second.Settable(now)
	if c.isSameHelper(shown, now) {
		unreviewed := append(now.HelperTriggers(), "id")
		shown, now = shown.Without(unreviewed), now.Without(unreviewed)
		shown.ReplacePaths = now.ReplacePaths
	}

	before, _ := shown.Before.(map[string]any)
	if before == nil || !c.isSameID(shown, now) {
		return shown, now
	}
	before = maps.Clone(before)
	e := newEdits(shown, now)
	for _, step := range fieldSteps(e.now.after) {
		field := e.at(step)
		if field.shown.after.unknown == true && field.now.before.exists && c.isLeftToProvider(now, step.Key) {
			before[step.Key] = field.now.before.value
		}
	}
	narrowed := *shown
	narrowed.Before = before
	return &narrowed, now
}

// coversValues compares the values of two changes with the same action.
func (c coverage) coversValues(shown, now *plan.Change) bool {
	e := newEdits(shown, now)
	switch now.Action {
	case plan.Delete, plan.Forget:
		return true
	case plan.Create, plan.Invoke:
		return c.matches(e.shown.after, e.now.after)
	}
	return c.covers(e) && !c.revealsSecret(e)
}

// revealsSecret reports whether an attribute keeps its value but stops being sensitive, unlike in
// the reviewed plan.
func (c coverage) revealsSecret(e edits) bool {
	unmarks := func(e edit) bool { return e.before.isSensitive() && !e.after.isSensitive() }
	return slices.ContainsFunc(fieldSteps(e.now.after), func(step plan.Step) bool {
		field := e.at(step)
		return unmarks(field.now) && !unmarks(field.shown) && !c.changes(field.now)
	})
}

// rebaseFacts returns a copy of the reviewed change without the move, the import and the reasons for replacement that
// the current change no longer has.
func rebaseFacts(shown, now *plan.Change) *plan.Change {
	rebased := *shown
	if now.PreviousAddress == "" {
		rebased.PreviousAddress = ""
	}
	if now.Importing == nil {
		rebased.Importing = nil
	}
	if now.Action != plan.Replace && now.Action != plan.Invoke {
		rebased.Reason = now.Reason
	}
	isNew := func(path string) bool { return !slices.Contains(shown.ReplacePaths, path) }
	if !slices.ContainsFunc(now.ReplacePaths, isNew) {
		rebased.ReplacePaths = now.ReplacePaths
	}
	return &rebased
}

// isSameObject reports whether the object that the current change deletes or forgets is the object that the reviewer
// saw. It is true for a change that keeps its object.
func (c coverage) isSameObject(shown, now *plan.Change) bool {
	if !now.Has("delete") && !now.Has("forget") || c.isSameHelper(shown, now) {
		return true
	}
	if !c.isSameID(shown, now) {
		return false
	}
	if now.Has("create") && newEdit(now).before.at(plan.Step{Key: "id"}).value != nil {
		return true // a replacement keeps edits made since the review, or shows their loss as a change
	}

	// Compare the ARNs too: an ID can be a name, which another object may have taken since the review.
	arn := plan.Step{Key: "arn"}
	if !c.isIdentical(newEdit(shown).before.at(arn), newEdit(now).before.at(arn)) {
		return false
	}
	// Compare the other settable attributes too. An edit since the review may have put the object to a new use, or
	// turned off its final snapshot.
	was := newEdit(c.second.Settable(shown)).before
	is := newEdit(c.second.Settable(now)).before
	block := c.second.Supplement.Blocks[now.BlockAddress()]
	return !slices.ContainsFunc(fieldSteps(was, is), func(step plan.Step) bool {
		isExempt := plan.IsLabelAttribute(step.Key) || block.Ignores(step.Key)
		return !isExempt && !c.isIdentical(was.at(step), is.at(step))
	})
}

func (c coverage) isSameID(shown, now *plan.Change) bool {
	if shown.Identity != nil && now.Identity != nil && !reflect.DeepEqual(shown.Identity, now.Identity) {
		return false
	}
	identifier := plan.Step{Key: "id"}
	return c.isIdentical(newEdit(shown).before.at(identifier), newEdit(now).before.at(identifier))
}

// rebaseChange returns a copy of the reviewed change (shown) that differs from the current change (now) only where the
// review does not cover the current change.
func (c coverage) rebaseChange(shown, now *plan.Change) *plan.Change {
	rebased := rebaseFacts(shown, now)
	hasBothSides := shown.Before != nil && shown.After != nil && now.Before != nil && now.After != nil
	if !hasBothSides {
		return rebased
	}
	after := c.rebaseValue(newEdits(shown, now))
	rebased.Before, rebased.BeforeSensitive = now.Before, now.BeforeSensitive
	rebased.After, rebased.AfterUnknown, rebased.AfterSensitive = after.value, after.unknown, after.sensitive
	return rebased
}

func (c coverage) uncoveredOutputs() (out []api.OutputDifference, pairs []Pair) {
	reviewed := map[string]plan.Output{}
	for _, o := range c.first.Outputs {
		if o.Action != plan.NoOp {
			reviewed[o.Name] = o
		}
	}
	out = []api.OutputDifference{}
	for _, now := range c.second.Outputs {
		shown := reviewed[now.Name]
		if now.Action == plan.NoOp || c.coversOutput(shown, now) {
			continue
		}
		d := api.OutputDifference{Name: c.redactText(now.Name), First: string(shown.Action), Second: string(now.Action), Values: []api.ValueDifference{}}
		pair := Pair{outputChange(shown), outputChange(now)}
		if pair[0] != nil {
			d.Values = append(d.Values, c.compareCode(pair[0], pair[1])...)
			pair[0] = c.rebaseChange(pair[0], pair[1])
			pair[0].AfterSensitive = mark.Any(pair[0].AfterSensitive) // an output is marked as a whole
			d.Values = append(d.Values, c.compareAttributes(pair[0], pair[1])...)
		}
		out = append(out, d)
		pairs = append(pairs, pair)
	}
	return out, pairs
}

func (c coverage) coversOutput(shown, now plan.Output) bool {
	wasSecret := mark.Any(shown.AfterSensitive) && !shown.Public
	isSecret := mark.Any(now.AfterSensitive) && !now.Public
	if shown.Action != now.Action || wasSecret != isSecret {
		return false
	}
	was, is := outputChange(shown), outputChange(now)
	return c.coversValues(was, is) && len(c.compareCode(was, is)) == 0
}
