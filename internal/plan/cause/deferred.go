package cause

import (
	"reflect"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/compare"
	"github.com/assize-iac/assize/internal/plan/mark"
)

// This file finds the updates that change nothing. If anything that a data source refers to is updated, the tool reads
// the source only during the apply, and shows each value that depends on it as unknown.

// A deferrals value decides which unknown attributes of a plan will keep their values.
type deferrals struct {
	*finder
	byBlock        map[string][]*plan.Change // the plan's changes and deferred reads, by address without instance keys
	reads, byBase  map[string]map[string]any // the data sources that the plan and the base's plan have read, by address
	changedTypes   map[string]bool
	checkedSources map[string]bool // the results of [deferrals.keepsSource]
}

// listDeferred returns the [plan.Causes.Deferred] of the plan.
func (f *finder) listDeferred() map[string][]string {
	if len(f.plan.Supplement.Lookups) == 0 || f.plan.Summary().Read == 0 {
		return nil
	}
	d := f.newDeferrals()
	found := map[string][]string{}
	for i := range f.plan.Changes {
		c := &f.plan.Changes[i]
		unknown, _ := c.AfterUnknown.(map[string]any)
		for attribute, lookup := range f.plan.Supplement.Lookups[c.BlockAddress()] {
			isOpen := c.Action == plan.Update && mark.Any(unknown[attribute]) && !f.overwritesDrift(c, plan.Path{{Key: attribute}})
			if isOpen && d.onlyAwaitsSources(lookup) && d.isConfirmed(c, attribute, lookup) {
				found[c.Key()] = append(found[c.Key()], attribute)
			}
		}
		slices.Sort(found[c.Key()])
	}
	return found
}

func (f *finder) newDeferrals() *deferrals {
	d := &deferrals{finder: f, byBlock: map[string][]*plan.Change{}, changedTypes: map[string]bool{}, checkedSources: map[string]bool{}}
	for i := range f.plan.Changes {
		if c := &f.plan.Changes[i]; c.Action != plan.NoOp {
			d.byBlock[c.BlockAddress()] = append(d.byBlock[c.BlockAddress()], c)
			d.changedTypes[c.Type] = d.changedTypes[c.Type] || c.Mode == "managed"
		}
	}
	if f.Base != nil {
		d.reads = f.plan.ReadDataSources()
		d.byBase = f.Base.ReadDataSources()
	}
	return d
}

// onlyAwaitsSources reports whether an argument depends on a deferred data source, and on no value that the plan changes.
func (d *deferrals) onlyAwaitsSources(lookup plan.Lookup) bool {
	var deferred []*plan.Change
	for _, source := range lookup.Sources {
		deferred = append(deferred, d.byBlock[source]...)
	}
	// A source that looks up objects of a type that the plan changes may read back the change.
	readsBack := func(source *plan.Change) bool {
		return d.changedTypes[source.Type] || d.changedTypes[strings.TrimSuffix(source.Type, "s")]
	}
	return len(deferred) > 0 && !slices.ContainsFunc(deferred, readsBack) && !slices.ContainsFunc(lookup.Uses, d.changesUsed)
}

// changesUsed reports whether the plan may change what a reference to a resource gives.
func (d *deferrals) changesUsed(u plan.Use) bool {
	return slices.ContainsFunc(d.byBlock[u.Block], func(c *plan.Change) bool {
		switch {
		case c.Action != plan.Update:
			return true
		case u.Attribute == "": // the inputs of a data source are compared by value, if they are known
			return !u.InSource || mark.Any(c.AfterUnknown)
		}
		at := plan.Path{{Key: u.Attribute}}
		return !compare.HasSameResult(d.plan, c, &plan.Change{After: c.Before}, at)
	})
}

// isConfirmed reports whether the base's plan computed an attribute from the same code and inputs, and left it alone.
// Without that plan, nothing speaks against it yet.
func (d *deferrals) isConfirmed(c *plan.Change, attribute string, lookup plan.Lookup) bool {
	if d.Base == nil {
		return true
	}
	base := d.baseChanges[c.Key()]
	if base == nil || base.Before == nil || base.Has("create") || base.Has("delete") {
		return false
	}
	hasOtherValue := func(variable string) bool {
		return !reflect.DeepEqual(d.plan.Variables[variable], d.Base.Variables[variable])
	}
	if lookup.Digest != d.Base.Supplement.Lookups[c.BlockAddress()][attribute].Digest || slices.ContainsFunc(lookup.Variables, hasOtherValue) {
		return false
	}
	// The result must be the value that this plan starts from, or the update would overwrite later drift.
	keepsValue := compare.HasSameResult(d.plan, base, &plan.Change{After: c.Before}, plan.Path{{Key: attribute}})
	return keepsValue && !slices.ContainsFunc(lookup.Sources, func(source string) bool { return !d.keepsSource(source) })
}

// keepsSource reports whether the base's plan has read the same instances of a data source: those that this plan defers
// with the same inputs, and the others with the same result.
func (d *deferrals) keepsSource(block string) bool {
	if keeps, checked := d.checkedSources[block]; checked {
		return keeps
	}
	inBlock := func(read map[string]map[string]any) map[string]map[string]any {
		found := map[string]map[string]any{}
		for address, values := range read {
			if (&plan.Change{Address: address}).BlockAddress() == block {
				found[address] = values
			}
		}
		return found
	}
	rest := inBlock(d.byBase)
	keeps := true
	for _, c := range d.byBlock[block] {
		values, wasRead := rest[c.Address]
		keeps = keeps && wasRead && hasInputs(values, c.After)
		delete(rest, c.Address)
	}
	d.checkedSources[block] = keeps && reflect.DeepEqual(rest, inBlock(d.reads))
	return d.checkedSources[block]
}

// hasInputs reports whether the result of a data source has the inputs of a deferred read. An input that is null there
// is not set, so that the result has its default, or is unknown because it comes from another deferred source.
func hasInputs(result, inputs any) bool {
	switch inputs := inputs.(type) {
	case nil:
		return true
	case map[string]any:
		object, _ := result.(map[string]any)
		for name, input := range inputs {
			if !hasInputs(object[name], input) {
				return false
			}
		}
		return true
	case []any:
		list, _ := result.([]any)
		return slices.EqualFunc(list, inputs, hasInputs)
	}
	return result == inputs
}
