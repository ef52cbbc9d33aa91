package run

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// A PartialOperation says how far a failed apply got with its operation, by address.
type PartialOperation struct {
	Replaced []string `json:"replaced,omitempty"`
	Imported []string `json:"imported,omitempty"`
	Removed  []string `json:"removed,omitempty"`
	Unknown  []string `json:"unknown,omitempty"` // replacements that may be complete
}

// Deduct returns the operation o without the replacements, imports and state removals that the failed apply has
// completed.
func (p PartialOperation) Deduct(o api.Operation) api.Operation {
	o.Replace = slices.DeleteFunc(slices.Clone(o.Replace), func(address string) bool { return slices.Contains(p.Replaced, address) })
	o.Imports = slices.DeleteFunc(slices.Clone(o.Imports), func(i api.Import) bool { return slices.Contains(p.Imported, i.Address) })
	o.Remove = slices.DeleteFunc(slices.Clone(o.Remove), func(address string) bool { return slices.Contains(p.Removed, address) })
	return o
}

func (r *Remote) wasUncertain() bool {
	return r.Stage == StageUncertain || slices.ContainsFunc(r.Events, func(e Event) bool { return e.Action == string(StageUncertain) })
}

// ChangedNothing reports whether a granted apply has ended, and certainly without a change.
func (r *Remote) ChangedNothing() bool {
	return r.Report.Untouched && r.Stage.In(StageFailed, StageCanceled) && !r.wasUncertain() && r.After.ID == r.Before.ID
}

// PartialOperation returns how far a failed apply got with the run's replacements, imports and state removals. It
// returns nil unless the apply failed after it may have made changes.
func (r *Remote) PartialOperation() *PartialOperation {
	if r.Granted == nil || !r.Stage.In(StageFailed, StageCanceled, StageUncertain) || r.ChangedNothing() {
		return nil
	}
	a := r.Report.Apply
	// Count nothing as completed if the apply left no report or its result was uncertain, because the state may lack
	// changes that the tool reported as done.
	if a == nil || r.wasUncertain() {
		return &PartialOperation{Unknown: r.Request.Replace}
	}
	p := &PartialOperation{}
	steps := diagnostic.DecodeSteps(a)
	done := func(address string) bool {
		return slices.Contains(a.Done.Addresses, address) || steps[address] == diagnostic.StepComplete
	}
	for _, address := range r.Request.Replace {
		switch {
		// A half-finished replacement counts as done, because a plan without -replace finishes it.
		case a.Complete, done(address), steps[address] == diagnostic.StepCreated, steps[address] == diagnostic.StepDestroyed:
			p.Replaced = append(p.Replaced, address)
		case !slices.Contains(a.NotStarted.Addresses, address):
			p.Unknown = append(p.Unknown, address)
		}
	}
	for _, i := range r.Request.Imports {
		if done(i.Address) || steps[i.Address] == diagnostic.StepImported {
			p.Imported = append(p.Imported, i.Address)
		}
	}
	// Count a state removal as completed only if that is certain. Without an unfinished removal, the next plan would
	// destroy its objects, whereas repeating a completed removal does nothing.
	left := slices.Concat(a.Failed.Addresses, a.NotStarted.Addresses)
	if len(left) < a.Failed.Count+a.NotStarted.Count || len(r.Request.Targets)+len(r.Request.Exclude) > 0 {
		return p
	}
	for _, address := range r.Request.Remove {
		covered := func(entry string) bool {
			rest, found := strings.CutPrefix(entry, address)
			return found && (rest == "" || strings.ContainsAny(rest[:1], ".[ "))
		}
		if slices.ContainsFunc(a.Done.Addresses, covered) && !slices.ContainsFunc(left, covered) {
			p.Removed = append(p.Removed, address)
		}
	}
	return p
}
