package web

import (
	"slices"
	"testing"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func TestTimelineNamesApproversAndRequester(t *testing.T) {
	x := &postgres.Run{}
	x.Rollout = &run.Membership{Reviewers: []string{"bob", "cat"}}
	x.Events = []run.Event{{Action: "apply_requested", By: identity.Principal{Name: "ann"}}}
	var got []string
	for _, step := range (&runView{Run: x}).History() {
		got = append(got, step.Action+" "+step.By.Name)
	}
	if want := []string{"approved bob, cat", "apply_requested ann"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
