package hosted

import (
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/stack"
)

func TestStacksWithOneStateApplyInTurn(t *testing.T) {
	t.Parallel()
	r := &Rollout{}
	r.Rules.MaxParallel = 6
	for _, m := range [][2]string{{"dev", "shared"}, {"prod", "shared"}, {"other", "own"}} {
		r.Members = append(r.Members, &Member{RolloutStack: v1.RolloutStack{Key: m[0], Status: api.StackPlanned}, ScanFacts: ScanFacts{State: stack.State{Type: "s3", ID: m[1]}}})
		r.Selected = append(r.Selected, m[0])
	}
	for _, want := range []string{"dev other ", "", "prod "} {
		_, apply := r.NextApplies()
		got := ""
		for _, m := range apply {
			got, m.Status = got+m.Key+" ", api.StackApplying
		}
		if got != want {
			t.Fatalf("started %q, want %q", got, want)
		}
		if len(apply) == 0 {
			r.Members[0].Status = api.StackApplied
		}
	}
}

func TestApplyWaitsOnlyForDependencies(t *testing.T) {
	t.Parallel()
	r := &Rollout{}
	r.Rules.MaxParallel = 6
	for _, s := range []v1.RolloutStack{
		{Key: "fast", Status: api.StackPlanned},
		{Key: "slow", Status: api.StackPlanned},
		{Key: "app", Wave: 1, Status: api.StackPlanned, After: []string{"fast"}},
		{Key: "between", Wave: 1, Status: api.StackUnchanged, After: []string{"slow"}},
		{Key: "last", Wave: 2, Status: api.StackPlanned, After: []string{"app", "between"}},
	} {
		r.Members, r.Selected = append(r.Members, &Member{RolloutStack: s}), append(r.Selected, s.Key)
	}
	for _, step := range []struct{ applied, starts string }{{applied: "", starts: "fast slow "}, {applied: "fast", starts: "app "}, {applied: "app", starts: ""}, {applied: "slow", starts: "between "}, {applied: "between", starts: "last "}} {
		if m := r.Member(step.applied); m != nil {
			r.Applies++
			m.Status, m.AppliedAt = api.StackApplied, r.Applies
		}
		replan, apply := r.NextApplies()
		got := ""
		for _, m := range append(replan, apply...) {
			got, m.Status = got+m.Key+" ", api.StackApplying
		}
		if got != step.starts {
			t.Fatalf("after %q, started %q, want %q", step.applied, got, step.starts)
		}
	}
}

func TestOutdatedEmptyPlanIsNotCalledAChange(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{v1.RolloutPullRequest, v1.RolloutPush} {
		r := &Rollout{Applies: 1, Members: []*Member{
			{RolloutStack: v1.RolloutStack{Key: "net", Status: api.StackApplied}, History: History{AppliedAt: 1}},
			{RolloutStack: v1.RolloutStack{Key: "app", Status: api.StackUnchanged, After: []string{"net"}}},
		}}
		r.Kind, r.PullRequest = kind, &v1.PullRequest{}
		r.Settle()
		if r.Verdict != "1 stack must be planned again" || !strings.Contains(r.NextStep, "A dependency was applied") {
			t.Errorf("%s: got %q, %q", kind, r.Verdict, r.NextStep)
		}
	}
}
