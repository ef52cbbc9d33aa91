package compare

import (
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/mark"
)

// Uncovered returns what a plan changes beyond a reviewed one. Equal means that the review showed
// every change: the same address, action and changed attributes, with the same new values unless
// those were unknown. Missing changes, unchanged attributes, drift, reads, modules and checks are
// ignored. Targeted plans, spent changes and moves between stacks are left to the caller.
//
// The first change of each pair is rebased on the current state, so that a diff of the pair shows
// only the uncovered attributes.
func Uncovered(reviewed, current *plan.Plan) Result {
	c := coverage{
		comparison: comparison{first: reviewed, second: current, replan: true},
		drifted:    indexChanges(current.Drifted),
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
	drifted map[id][]*plan.Change // of the current plan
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
		pair := Pair{nil, now}
		if shown := unused[at]; len(shown) > 0 && !c.isNoOp(shown[0]) {
			pair[0] = c.rebaseChange(shown[0], now)
		}
		out = append(out, changeDifference{c.describePair(at, pair, part), pair})
	}
	return out
}

func (c coverage) coversChange(shown, now *plan.Change) bool {
	if len(c.changeFacts(rebaseFacts(shown, now), now)) > 0 || !c.isSameObject(shown, now) {
		return false
	}
	if now.Action == plan.NoOp { // only the move or import is left
		return true
	}
	return shown.Label() == now.Label() && c.coversValues(shown, now)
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

// rebaseFacts returns a copy of shown without the move, import or causes that are no longer needed.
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

// isSameObject reports whether a change gives up the object that the reviewer agreed to lose.
// It is true for a change that keeps its object.
func (c coverage) isSameObject(shown, now *plan.Change) bool {
	if !now.Has("delete") && !now.Has("forget") {
		return true
	}
	was, is := newEdit(shown).before, newEdit(now).before
	identifier := plan.Step{Key: "id"}
	if !c.isIdentical(was.at(identifier), is.at(identifier)) {
		return false
	}
	if now.Has("create") && is.at(identifier).value != nil {
		return true // a replacement carries other edits over, or shows their loss as a change
	}
	// An edit may have put the object to a new use, or turned off its final snapshot.
	for _, step := range fieldSteps(was, is) {
		if step.Key == "tags" || step.Key == "tags_all" || c.hasDrifted(now, step) {
			continue
		}
		if !c.isIdentical(was.at(step), is.at(step)) {
			return false
		}
	}
	return true
}

func (c coverage) hasDrifted(ch *plan.Change, attribute plan.Step) bool {
	return slices.ContainsFunc(c.drifted[objectID(ch)], func(drift *plan.Change) bool {
		return c.changes(newEdit(drift).at(attribute))
	})
}

// rebaseChange returns a copy of shown that differs from now only where it does not cover it.
func (c coverage) rebaseChange(shown, now *plan.Change) *plan.Change {
	rebased := rebaseFacts(shown, now)
	hasBothSides := shown.Before != nil && shown.After != nil && now.Before != nil && now.After != nil
	if !hasBothSides || !c.isSameObject(shown, now) {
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
	return c.coversValues(outputChange(shown), outputChange(now))
}
