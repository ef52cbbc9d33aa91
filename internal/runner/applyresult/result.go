// Package applyresult tells how far an apply got (docs/reference/runs.md#apply-results).
package applyresult

import (
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/mark"
	"github.com/assize-iac/assize/internal/state/statediff"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// Facts hold a plan, and the progress lines, errors and state that its apply has produced.
type Facts struct {
	Plan     *plan.Plan
	Progress *diagnostic.Progress
	State    *statediff.Contents // the state after the apply; nil if it was not read
	Failed   bool
	Blamed   map[string]bool // the addresses that errors name
}

type outcome int

const (
	notStarted outcome = iota
	failed
	done
)

// Result lists the changes that are done, have failed or were not started.
func (a Facts) Result() *api.ApplyResult {
	r := &api.ApplyResult{Complete: !a.Failed, Outputs: a.changedOutputs()}
	lists := map[outcome]*api.AddressList{notStarted: &r.NotStarted, failed: &r.Failed, done: &r.Done}
	deposed := map[string][]string{}
	for _, c := range a.Plan.Changes {
		if c.Deposed != "" {
			deposed[c.Address] = append(deposed[c.Address], c.Deposed)
		}
	}
	for i := range a.Plan.Changes {
		c := &a.Plan.Changes[i]
		o := done
		note := ""
		if a.Failed {
			o, note = a.outcomeOf(c, deposed[c.Address])
		}
		staysAsItIs := c.Action == plan.NoOp && c.Importing == nil && c.PreviousAddress == ""
		if o != failed && (c.Mode != "managed" || staysAsItIs) {
			continue
		}
		if c.Deposed != "" {
			note = " (deposed object " + c.Deposed + ")"
		}
		lists[o].Count++
		lists[o].Addresses = append(lists[o].Addresses, a.Plan.RedactAddress(c.Address)+note)
	}
	return r
}

// outcomeOf returns how far a failed apply got with a change, and a note if a replacement is
// half done. deposed lists the keys of the plan's deposed objects at the change's address.
func (a Facts) outcomeOf(c *plan.Change, deposed []string) (outcome, string) {
	operations := slices.DeleteFunc(slices.Clone(a.Progress.Of(c.Address)), func(o diagnostic.Operation) bool {
		// Creating before destroying deposes the old object under a new key.
		return o.Deposed != c.Deposed && (c.Deposed != "" || slices.Contains(deposed, o.Deposed))
	})
	completed := func(verb string) bool {
		return slices.ContainsFunc(operations, func(o diagnostic.Operation) bool { return o.Verb == verb && o.Done })
	}
	calls := slices.DeleteFunc(slices.Clone(c.Actions), func(verb string) bool { return verb == "no-op" || verb == "forget" })
	complete := !slices.ContainsFunc(calls, func(verb string) bool { return !completed(verb) })
	if len(calls) == 0 || a.Progress.Empty() {
		complete = a.stateShowsChange(c)
	}
	// An error can name a resource before or after its provider is called, as a failed condition
	// does. If the address has deposed objects, the error could be about any of these objects.
	silentlyIncomplete := a.Progress.Empty() && !complete
	blamed := a.Blamed[c.Address] && (len(deposed) == 0 || silentlyIncomplete)
	tainted := a.State != nil && a.State.IsTainted(c.Address) && slices.Contains(calls, "create")
	// When a tainted object is replaced, the taint in the state may belong to the old object instead of the new one.
	if tainted && c.Reason == "replace_because_tainted" {
		tainted = completed("delete") || a.State.HasOtherDeposed(c.Address, deposed)
	}
	switch {
	case complete && !blamed:
		return done, ""
	case complete && len(operations) > 0:
		return failed, string(diagnostic.StepComplete)
	case tainted && c.CreateBeforeDestroy():
		return failed, " (its replacement exists and is tainted; the old object is not destroyed)"
	case tainted && c.Action == plan.Replace:
		return failed, " (destroyed; its replacement exists and is tainted)"
	case tainted:
		return failed, " (it exists, and is tainted)"
	case !complete && c.Action == plan.Replace && completed("delete"):
		return failed, string(diagnostic.StepDestroyed)
	case !complete && c.Action == plan.Replace && completed("create"):
		return failed, string(diagnostic.StepCreated)
	case !complete && c.CreateBeforeDestroy() && len(operations) > 0:
		return failed, " (its replacement is not complete; the old object is not destroyed)"
	case blamed || len(operations) > 0:
		return failed, ""
	case c.Importing != nil && a.State != nil && a.State.Has(c.Address, ""):
		return notStarted, string(diagnostic.StepImported)
	}
	return notStarted, ""
}

// stateShowsChange reports whether the state after the apply has the result of a planned change. It is needed
// because the tools print no progress for moved and forgotten objects, and none at all with -concise.
func (a Facts) stateShowsChange(c *plan.Change) bool {
	switch {
	case a.State == nil:
		return false
	case c.Action == plan.NoOp:
		return a.State.Has(c.Address, c.Deposed)
	case c.Action == plan.Delete || c.Action == plan.Forget:
		return !a.State.Has(c.Address, c.Deposed)
	}
	return a.State.Matches(c.Address, c.After) && (c.Before == nil || !a.State.Matches(c.Address, c.Before))
}

// ChangedNothing reports whether a failed apply, whose result is r, certainly changed no
// resource. Missing progress lines do not prove that. Either the tool must have refused the
// plan, or the state must still have the values that the plan started from.
func (a Facts) ChangedNothing(r *api.ApplyResult, errs []api.Diagnostic) bool {
	if !a.Failed || !a.Progress.Empty() || r.Done.Count+r.Failed.Count > 0 {
		return false
	}
	if slices.ContainsFunc(errs, func(d api.Diagnostic) bool {
		return diagnostic.IsLockConflict(d) || d.Summary == "Saved plan is stale"
	}) {
		return true
	}
	if a.State == nil || len(a.Plan.Invocations)+len(r.Outputs) > 0 {
		return false
	}
	for i := range a.Plan.Changes {
		switch c := &a.Plan.Changes[i]; {
		case c.Mode != "managed" || c.Action == plan.NoOp: // completed moves and imports are already counted in r
		case c.Before == nil || c.Importing != nil || c.PreviousAddress != "":
			if a.State.Has(c.Address, c.Deposed) {
				return false
			}
		case !a.State.Matches(c.Address, c.Before):
			return false
		}
	}
	return true
}

// NeedsOutputs reports whether a successful apply has outputs that only the state knows.
func (a Facts) NeedsOutputs() bool {
	return slices.ContainsFunc(a.Plan.Outputs, func(o plan.Output) bool {
		return o.Action != plan.NoOp && mark.Any(o.AfterUnknown) && !mark.Any(o.AfterSensitive)
	})
}

// changedOutputs returns the root outputs that the apply changed.
func (a Facts) changedOutputs() (changed []api.OutputResult) {
	secrets := a.Plan.Secrets().With(a.State.Secrets()).ForIndex()
	for _, o := range a.Plan.Outputs {
		if o.Action == plan.NoOp || (a.Failed && a.State == nil) {
			continue
		}
		value := o.After
		mask := false
		if a.State != nil {
			value, mask = a.State.Output(o.Name)
			if (a.Failed || mark.Any(o.AfterUnknown)) && plan.Quote(value) == plan.Quote(o.Before) {
				continue
			}
		}
		text := plan.Quote(value)
		marked := mask || mark.Any(o.AfterSensitive)
		switch {
		case o.Action == plan.Delete:
			text = "(removed)"
		case !mask && o.Public && mark.Any(o.AfterSensitive): // the plan still treats the output's value as a secret
			text = "(no longer sensitive; see the stack's outputs)"
		case marked || a.Plan.HasSecret(value) || secrets.HoldsEncoded(text):
			text = "(sensitive)"
		case a.State == nil && mark.Any(o.AfterUnknown):
			text = "(unknown: the state could not be read)"
		}
		changed = append(changed, api.OutputResult{Name: o.Name, Value: text})
	}
	return changed
}
