package cause

import (
	"reflect"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/compare"
	"github.com/assize-iac/assize/internal/plan/mark"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// compareEdit decides the cause of an edit from the base's plan. If that plan changes the same value, even to another
// one, the state differs from the base's code, and the edit overwrites that difference. The exception is a difference
// that the pull request's own apply has made.
func (f *finder) compareEdit(c change, e edit) verdict {
	base := f.baseChanges[c.Key()]
	if base == nil || !base.HasCause() || !f.baseEdits(base, c, e) {
		return own
	}
	isRevised := f.History.hasApplied(f.plan, c.Change) && !compare.HasSameResult(f.plan, c.Change, base, e.Path)
	if isRevised || f.History.UpstreamApplied && f.readsUpstream(c.Change, e.Path) {
		return own
	}
	return verdict{api.CauseInherited, f.History.findOrigin(f.plan, c.Change)}
}

// baseEdits reports whether a change of the base's plan concerns the value or the object of an edit.
func (f *finder) baseEdits(base *plan.Change, c change, e edit) bool {
	if len(e.Path) == 0 {
		return base.Action == c.Action
	}
	return slices.ContainsFunc(listEdits(f.Base, base), func(other edit) bool { return overlaps(other.Path, e.Path) })
}

// readsUpstream reports whether the code of an attribute uses the outputs of another stack.
func (f *finder) readsUpstream(c *plan.Change, at plan.Path) bool {
	if len(at) == 0 {
		return false
	}
	isUpstream := func(variable string) bool { return slices.Contains(f.History.UpstreamVariables, variable) }
	for argument, trace := range f.plan.Supplement.Blocks[c.BlockAddress()].Arguments {
		sources := f.plan.Supplement.Lookups[c.BlockAddress()][argument].Sources
		if feeds(argument, at[0].Key) && (slices.ContainsFunc(trace.Variables, isUpstream) || slices.ContainsFunc(sources, tfconfig.IsStateRead)) {
			return true
		}
	}
	return false
}

// listRecurring returns the helpers that change in every plan. A file is missing from each new runner. The triggers of
// any other helper are unknown in the base's plan, or differ between the two plans.
func (f *finder) listRecurring() map[string]bool {
	recurring := map[string]bool{}
	for _, c := range f.changes {
		base := f.baseChanges[c.Key()]
		if c.HelperTriggers() == nil || base == nil || !base.Has("create") || !c.Has("create") {
			continue
		}
		unknown, _ := base.AfterUnknown.(map[string]any)
		isVolatile := slices.ContainsFunc(c.HelperTriggers(), func(name string) bool {
			return mark.Any(unknown[name]) || !compare.HasSameResult(f.plan, c.Change, base, plan.Path{{Key: name}})
		})
		if isVolatile || c.IsLocalFile() {
			recurring[c.Key()] = true
		}
	}
	return recurring
}

// listInheritedOutputs returns the outputs to which both plans give the same new value. An unknown value follows a
// resource, whose cause counts instead.
func (f *finder) listInheritedOutputs() (names []string) {
	if f.History.UpstreamApplied {
		return nil
	}
	for _, o := range f.plan.Outputs {
		isSame := func(base plan.Output) bool {
			return base.Name == o.Name && base.Action == o.Action && !mark.Any(base.AfterUnknown) && reflect.DeepEqual(base.After, o.After)
		}
		if o.Action != plan.NoOp && !mark.Any(o.AfterUnknown) && slices.ContainsFunc(f.Base.Outputs, isSame) {
			names = append(names, o.Name)
		}
	}
	return names
}

func isEmpty(p *plan.Plan) bool {
	changesOutput := slices.ContainsFunc(p.Outputs, func(o plan.Output) bool { return o.Action != plan.NoOp })
	return p.CountCauses() == nil && !changesOutput && len(p.Invocations)+len(p.Deferred) == 0
}
