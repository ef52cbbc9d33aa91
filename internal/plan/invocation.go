package plan

import (
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan/planjson"
	"github.com/assize-iac/assize/internal/support/problem"
)

// An Invocation is one run of a Terraform action. It is a Change whose After is
// the action's configuration, so that it can be masked and compared like one.
// Its address repeats when several resources or events trigger the action.
type Invocation struct {
	Change
	Trigger string // address of the triggering resource; "" for -invoke
	Event   string // such as AfterCreate; "" for -invoke
}

func decodeInvocations(all []planjson.Invocation) (out []Invocation, err error) {
	for _, e := range all {
		if e.Address == "" || e.Type == "" { // a rule that selects by address or type would miss it
			return nil, problem.New(api.Invalid, "the plan is malformed: an action invocation has no address or no type").WithHint(planjson.Hint)
		}
		c := Change{
			Address: e.Address, Type: e.Type, Name: e.Name, Provider: e.ProviderName, Action: Invoke, Reason: "requested with -invoke",
			After: e.Config, AfterUnknown: e.Unknown, AfterSensitive: e.Sensitive,
		}
		if e.Trigger.Resource != "" {
			c.Reason = "triggered by " + e.Trigger.Event + " of " + e.Trigger.Resource
		}
		if err := c.wellShaped(); err != nil {
			return nil, err
		}
		out = append(out, Invocation{c, e.Trigger.Resource, e.Trigger.Event})
	}
	return out, nil
}

// InvokedAddresses returns the sorted, distinct, redacted addresses of the plan's
// action invocations, or nil, for [api.PlanCheck].
func (p *Plan) InvokedAddresses() *[]string {
	if len(p.Invocations) == 0 {
		return nil
	}
	var out []string
	for i := range p.Invocations {
		out = append(out, p.RedactAddress(p.Invocations[i].Address))
	}
	slices.Sort(out)
	return new(slices.Compact(out))
}

func (p *Plan) invocationEntries(see view) (out []api.Invocation) {
	for _, in := range p.Invocations {
		out = append(out, api.Invocation{
			Addr: in.Address, Type: in.Type, Name: in.Name, Provider: in.Provider, Trigger: in.Trigger, Event: in.Event,
			Config: see(mergeUnknown(in.After, in.AfterUnknown), in.AfterSensitive),
		})
	}
	return out
}
