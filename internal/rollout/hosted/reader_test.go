package hosted

import (
	"slices"
	"testing"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/state/statemove"
)

func TestSpareReader(t *testing.T) {
	for _, tc := range []struct {
		name   string
		change func(r *Rollout, net, app *Member)
		want   bool
	}{
		{name: "before its plan", change: func(*Rollout, *Member, *Member) {}, want: true},
		{name: "after a plan without changes", change: func(_ *Rollout, _, app *Member) { app.Status = api.StackUnchanged }, want: true},
		{name: "its plan has changes", change: func(_ *Rollout, _, app *Member) { app.Status = api.StackPlanned }},
		{name: "nobody holds it", change: func(_ *Rollout, _, app *Member) { app.LockedBy = 0 }},
		{name: "it is edited", change: func(_ *Rollout, _, app *Member) { app.Reasons = append(app.Reasons, api.ReasonChanged) }},
		{name: "it has an operation", change: func(_ *Rollout, _, app *Member) { app.Operation = &api.Operation{} }},
		{name: "it has a move", change: func(_ *Rollout, _, app *Member) { app.Moved = []statemove.Entry{{}} }},
		{name: "its upstream is unknown", change: func(_ *Rollout, _, app *Member) { app.After = nil }},
		{name: "it depends on more than a state", change: func(_ *Rollout, _, app *Member) { app.Reads = nil }},
		{name: "an output changes", change: func(_ *Rollout, net, _ *Member) { net.NewOutputs = true }},
		{name: "the upstream has no plan", change: func(_ *Rollout, net, _ *Member) { net.Summary = nil }},
		{name: "an earlier apply may have changed an output", change: func(r *Rollout, _, _ *Member) { r.AppliedBefore = []string{"net"} }},
		{name: "the pull request is merged", change: func(r *Rollout, _, _ *Member) { r.PullRequest.Merged = true }},
		{name: "a branch must bring it up to date", change: func(r *Rollout, _, _ *Member) { r.Kind = v1.RolloutPush }},
	} {
		r := plannedRollout()
		net, app := r.Member("net"), r.Member("app")
		net.Summary, net.NewOutputs = &api.Summary{Update: 1}, false
		app.Status = v1.StackPending
		app.Reasons = []api.Reason{api.ReasonReadsState}
		app.Reads = []string{"net"}
		app.LockedBy = 7
		tc.change(r, net, app)
		if got := r.SpareReader(app); got != tc.want || app.Spared != tc.want {
			t.Errorf("%s: got %t", tc.name, got)
		}
		if !tc.want {
			continue
		}

		net.Status, net.AppliedAt = api.StackApplied, 1
		for _, net.NewOutputs = range []bool{false, true} {
			if slices.Contains(r.Unapplied(), "app") != net.NewOutputs || app.LockedBy != 0 {
				t.Errorf("%s: with new outputs %t, got the unapplied stacks %q", tc.name, net.NewOutputs, r.Unapplied())
			}
		}
	}
}
