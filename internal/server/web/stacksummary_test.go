//go:build integration

package web

import (
	"testing"

	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func TestStuckRunInOverviewAndSummary(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	ahead := f.planForReview()
	f.owner.get(acme).expectHas(200, "No run is stuck")

	f.owner.submitForm(network+"/start", "message", "Behind")
	f.owner.get(acme).expectHas(200, "Stack network is locked by "+ahead.ID, "assize run discard")
	f.owner.get(network).expectHas(200, "Last apply", "Stack network is locked by "+ahead.ID, "owners <small>(owner)")
}

func TestGroupRuns(t *testing.T) {
	newRun := func(repository string, pullRequest int) *postgres.Run {
		x := &postgres.Run{PullRequestTitle: "Change"}
		x.Request.Repository, x.Rollout = repository, &run.Membership{PullRequest: pullRequest}
		return x
	}
	groups := groupRuns([]*postgres.Run{newRun("a", 1), newRun("b", 1), newRun("a", 2), newRun("a", 1)})
	if len(groups) != 3 || len(groups[0].Rows) != 2 || groups[0].Title != "#1 Change" || groups[1].Title != "" {
		t.Errorf("got %d groups, first %+v", len(groups), groups[0])
	}
}
