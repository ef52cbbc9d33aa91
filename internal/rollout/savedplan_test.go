package rollout

import (
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// The rollout has planned app as the run "own". Its saved plan may have replaced that one.
func TestSavedPlanMustDoTheRolloutsWork(t *testing.T) {
	t.Parallel()
	const (
		partial      = "its saved plan is targeted or refresh-only, so it cannot replace the rollout's plan"
		notDestroy   = "its saved plan is not a destroy plan, but the rollout is a destroy"
		isDestroy    = "its saved plan is a destroy plan, but the rollout is not a destroy"
		notCompared  = "its replan was interrupted before it was compared with the reviewed plan"
		unknownState = "its apply started (own), but the outcome is unknown; it may still be running"
	)
	withFlags := func(flags ...string) *api.Warrant {
		return &api.Warrant{Run: "later", Binding: api.Binding{Flags: flags}}
	}
	replan := func(run string) *api.Warrant { return &api.Warrant{Run: run, Binding: api.Binding{Mode: "apply"}} }
	g, _, app := chainGraph(t)
	for _, tc := range []struct {
		name    string
		destroy bool
		status  api.StackStatus
		saved   *api.Warrant
		want    string // the refusal, or "" if the saved plan is applied
	}{
		{name: "a complete plan", status: api.StackPlanned, saved: withFlags()},
		{name: "a plan with a replacement", status: api.StackPlanned, saved: withFlags("-replace=a.b")},
		{name: "a targeted plan", status: api.StackPlanned, saved: withFlags("-target=a.b"), want: partial},
		{name: "a plan with an exclusion", status: api.StackPlanned, saved: withFlags("-exclude=a.b"), want: partial},
		{name: "a refresh-only plan", status: api.StackPlanned, saved: withFlags("-refresh-only"), want: partial},
		{name: "a destroy in an ordinary rollout", status: api.StackPlanned, saved: withFlags("-destroy"), want: isDestroy},
		{name: "an ordinary plan in a destroy", destroy: true, status: api.StackPlanned, saved: withFlags(), want: notDestroy},
		{name: "a targeted destroy", destroy: true, status: api.StackPlanned, saved: withFlags("-destroy", "-target=a.b"), want: partial},
		{name: "no plan after a killed apply", status: api.StackApplying, want: unknownState},
		{name: "a new plan after a killed apply", status: api.StackApplying, saved: withFlags()},
		{name: "an ordinary plan after a killed destroy", destroy: true, status: api.StackApplying, saved: withFlags(), want: notDestroy},
		{name: "a new destroy after a killed one", destroy: true, status: api.StackApplying, saved: withFlags("-destroy")},
		{name: "a replan that the record has", status: api.StackRefused, saved: replan("own")},
		{name: "a replan that a kill kept out of the record", status: api.StackRefused, saved: replan("later"), want: notCompared},
		{name: "a new plan after that kill", status: api.StackRefused, saved: withFlags()},
	} {
		r := api.Rollout{Kind: api.RolloutPlan, Stacks: []api.StackResult{{Stack: "app", Status: tc.status, Run: "own"}}}
		if tc.destroy {
			r.Kind = api.RolloutDestroy
		}
		step, err := NextStep(g, &r, app, tc.saved, false)
		switch {
		case tc.want == "" && (step != ApplySaved || err != nil):
			t.Errorf("%s: got step %d and the error %v", tc.name, step, err)
		case tc.want != "" && (step != Skip || err == nil || err.Error() != tc.want || problem.Hint(err) == ""):
			t.Errorf("%s: got step %d and the error %v, want %q with a hint", tc.name, step, err, tc.want)
		}
	}
}
