package hosted

import (
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
)

// promotedRollout returns a rollout with two environments, in each of which app depends on net, and dns stands alone.
func promotedRollout() *Rollout {
	r := &Rollout{Baseline: Baseline{Rules: Rules{MaxParallel: 1}}}
	for i, environment := range []string{"dev/", "prod/"} {
		for _, name := range []string{"net", "app", "dns"} {
			m := &Member{RolloutStack: v1.RolloutStack{Key: environment + name, Status: api.StackPlanned, EnvironmentOrder: i + 1}}
			if name == "app" {
				m.After = []string{environment + "net"}
			}
			if i > 0 {
				m.Follows = []string{"dev/" + name}
			}
			r.Members = append(r.Members, m)
		}
	}
	return r
}

func TestFailureHoldsOnlyCounterpartsAndDependents(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, fails string
		status      api.StackStatus // of the stack that fails; failed by default
		given       func(*Rollout)
		applied     string
	}{
		{name: "a stack without dependents", fails: "dev/app", applied: "dev/net dev/dns prod/net prod/dns"},
		{name: "a dependency", fails: "dev/net", applied: "dev/dns prod/dns"},
		{name: "the last environment", fails: "prod/net", applied: "dev/net dev/app dev/dns prod/dns"},
		{name: "an interrupted apply", fails: "dev/net", status: v1.StackUncertain, applied: "dev/dns prod/dns"},
		{name: "a denied replan", fails: "dev/app", status: api.StackRefused, applied: "dev/net dev/dns prod/net prod/dns"},
		{name: "a cancelled run", fails: "dev/net", given: func(r *Rollout) { r.Member("dev/net").Canceled = true }},
		{name: "no list of environments", fails: "dev/net", applied: "dev/dns prod/dns", given: func(r *Rollout) {
			for _, m := range r.Members {
				m.EnvironmentOrder = 0
			}
		}},
		{name: "a skipped counterpart in between", fails: "dev/net", applied: "dev/dns", given: func(r *Rollout) {
			r.Member("prod/net").Skip = &v1.StackSkip{}
			r.Member("prod/dns").Follows = []string{"prod/net"}
		}},
		{name: "a former reader", fails: "dev/app", applied: "dev/net prod/net", given: func(r *Rollout) {
			r.Member("dev/app").FormerDependencies = []string{"dev/dns"}
			r.Member("dev/dns").Summary = &api.Summary{Destroy: 1}
		}},
		{name: "one side of a move", fails: "dev/app", applied: "dev/net prod/net", given: func(r *Rollout) {
			moves := []api.StateMove{{Source: "dev/app", Destination: "dev/dns"}}
			r.Member("dev/app").Moves = moves
			r.Member("dev/dns").Moves = moves
		}},
	} {
		r := promotedRollout()
		if c.given != nil {
			c.given(r)
		}
		if c.status == "" {
			c.status = api.StackFailed
		}
		r.StartApply(r.Members.ApplicableKeys(), "ann", "")
		r.TrackApply(OpenApply{Selected: r.Selected})

		var applied []string
		for ; r.Selected != nil; r.Settle() {
			if refusals := r.StackRefusals(); len(refusals) > 0 {
				t.Fatalf("%s: the gate refuses %q: %v", c.name, r.Selected, refusals)
			}
			for _, m := range slices.Concat(r.NextApplies()) {
				if m.Key == c.fails {
					m.Status = c.status
					continue
				}
				m.Status = api.StackApplied
				applied = append(applied, m.Key)
			}
		}
		if got := strings.Join(applied, " "); got != c.applied || r.Status != v1.RolloutFailed {
			t.Errorf("%s: applied %q and ended as %s, want %q and a failure", c.name, got, r.Status, c.applied)
		}
		if !slices.Equal(r.OpenApply.Selected, r.Members.ApplicableKeys()) {
			t.Errorf("%s: the closing comment covers only %q", c.name, r.OpenApply.Selected)
		}
	}
}
