package hosted_test

import (
	"slices"
	"testing"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
)

func withLinkedStack(status api.StackStatus) *hosted.Rollout {
	return &hosted.Rollout{Rollout: v1.Rollout{Kind: v1.RolloutPullRequest, PullRequest: &v1.PullRequest{Number: 1}}, Baseline: hosted.Baseline{Rules: hosted.Rules{MaxParallel: 5, Replan: true}},
		Members: []*hosted.Member{
			{RolloutStack: v1.RolloutStack{Key: "net", Status: api.StackPlanned}, CurrentRun: hosted.CurrentRun{Replanned: true}},
			{RolloutStack: v1.RolloutStack{Key: "dns:prod", Status: status, Linked: true}},
		}}
}

func TestLinkedStacksAreNeverApplied(t *testing.T) {
	r := withLinkedStack(api.StackPlanned)
	r.Selected = r.Keys()
	replan, apply := r.NextApplies()
	if own := r.Members[:1]; len(replan) > 0 || !slices.Equal(apply, own) || !slices.Equal(r.Members.Lockable(r.Selected), own) {
		t.Errorf("replans %v, applies %v and locks %v", replan, apply, r.Members.Lockable(r.Selected))
	}
}

func TestFailedLinkedStackFailsOnlyTheChecks(t *testing.T) {
	r := withLinkedStack(api.StackRefused)
	r.Settle()
	if plan, apply := r.CheckStates(); plan != forge.Failure || apply != forge.Failure || len(r.StackRefusals()) > 0 {
		t.Errorf("got %s, %s and %v", plan, apply, r.StackRefusals())
	}
}

func TestMergeKeepsPlansBesideLinkedStacks(t *testing.T) {
	for _, merged := range []bool{false, true} {
		r, next := withLinkedStack(api.StackPlanned), withLinkedStack(api.StackPlanned)
		r.PullRequest.Merged, next.Members = merged, next.Members[:1]
		r.Stale = !r.Rebase(next)
		if r.Stale == merged {
			t.Errorf("merged %t: stale %t", merged, r.Stale)
		}
	}
}

func TestSoftFailureDeniesLinkedStack(t *testing.T) {
	r := withLinkedStack(v1.StackPlanning)
	x := &run.Remote{Stage: run.StageDenied, HasChanges: true, Policies: []run.Policy{{}},
		Composition: &api.Composition{Outcome: api.StandsSoftFailed, Results: []api.Result{{Outcome: api.Failed, Enforcement: api.SoftMandatory}}}}
	r.Observe(r.Members[1], x)
	r.Settle()
	if plan, apply := r.CheckStates(); plan != forge.Failure || apply != forge.Failure || r.Verdict != "Policy denies 1 stack" {
		t.Errorf("got %s, %s and %q", plan, apply, r.Verdict)
	}
}
