package compare

import (
	"maps"
	"reflect"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/mark"
)

// Inputs says what is known to be the same for two plans of a stack. The zero value knows nothing,
// so that only the plans' own traces count.
type Inputs struct {
	SameConfiguration bool // every configuration file is unchanged; used if a plan has no trace of its code
	SameFiles         bool // every other file that the stack reads, such as a template, is unchanged

	// MayDiffer names the variables that are meant to differ between the plans, such as a login. It may be nil.
	MayDiffer func(variable string) bool
}

// CodeSide is the [api.ValueDifference.Side] of an argument that differs in the code that feeds it. It has no values.
const CodeSide = "code"

// compareCode lists the arguments whose values the reviewed plan did not show, and whose code has changed since the
// review.
func (c coverage) compareCode(shown, now *plan.Change) (differences []api.ValueDifference) {
	for _, name := range c.listUnseenArguments(shown, now) {
		if !c.hasSameCode(now, name) {
			differences = append(differences, api.ValueDifference{Path: name, Side: CodeSide})
		}
	}
	return differences
}

// listUnseenArguments returns the arguments that take effect in a change although the shown plan has no value for them.
func (c coverage) listUnseenArguments(shown, now *plan.Change) (names []string) {
	if now.Action == plan.NoOp {
		return nil
	}
	e := newEdits(shown, now)
	switch {
	case now.Mode == outputMode:
		if mark.Any(shown.AfterUnknown) {
			return []string{"value"}
		}
		return nil
	case now.Action == plan.Invoke && mark.Any(shown.AfterUnknown):
		return []string{"config"}
	}

	for _, step := range fieldSteps(e.shown.after, e.now.after) {
		field := e.at(step)
		if step.Key != "id" && mark.Any(field.shown.after.unknown) && (now.Has("create") || c.changes(field.now)) {
			names = append(names, step.Key)
		}
	}
	if (now.Has("create") || now.Has("delete")) && c.configuration.HasProvisioners(now) {
		names = append(names, "provisioner", "connection")
	}
	return names
}

// hasSameCode reports whether an argument of a change's block is fed by the same code and variables in both plans.
func (c coverage) hasSameCode(ch *plan.Change, argument string) bool {
	shownBlock, shownIsTraced := c.first.Supplement.Blocks[ch.BlockAddress()]
	block, isTraced := c.second.Supplement.Blocks[ch.BlockAddress()]
	trace := block.Arguments[argument]
	if !isTraced {
		trace.Variables = slices.Collect(maps.Keys(c.first.Variables))
	}
	if slices.ContainsFunc(trace.Variables, c.hasOtherValue) {
		return false
	}
	if !shownIsTraced || !isTraced {
		return c.inputs.SameConfiguration && c.inputs.SameFiles
	}
	return trace.Digest == shownBlock.Arguments[argument].Digest && (!trace.ReadsFiles || c.inputs.SameFiles)
}

// hasOtherValue reports whether a variable's value differs from its value in the shown plan. A variable that the shown
// plan lacks does not differ, because a preview omits the variables that upstream outputs fill in.
func (c coverage) hasOtherValue(variable string) bool {
	shown, wasKnown := c.first.Variables[variable]
	mayDiffer := c.inputs.MayDiffer != nil && c.inputs.MayDiffer(variable)
	return wasKnown && !mayDiffer && !reflect.DeepEqual(shown, c.second.Variables[variable])
}

// isSameHelper reports whether both plans create or replace a helper resource, such as terraform_data, from the same
// code. Its triggers and its ID may then differ, as when they hold the time of the plan.
func (c coverage) isSameHelper(shown, now *plan.Change) bool {
	if now.HelperTriggers() == nil || !now.Has("create") || shown.Label() != now.Label() {
		return false
	}
	arguments := now.HelperTriggers()
	for _, p := range []*plan.Plan{c.first, c.second} {
		arguments = slices.AppendSeq(arguments, maps.Keys(p.Supplement.Blocks[now.BlockAddress()].Arguments))
	}
	return !slices.ContainsFunc(arguments, func(name string) bool { return !c.hasSameCode(now, name) })
}

// isLeftToProvider reports whether the block of a change is known not to set an attribute.
func (c coverage) isLeftToProvider(ch *plan.Change, attribute string) bool {
	block, isTraced := c.second.Supplement.Blocks[ch.BlockAddress()]
	_, isSet := block.Arguments[attribute]
	return attribute == "id" || isTraced && !isSet
}
