package rollout

import (
	"testing"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/stack"
)

func TestStacksWithOneStateApplyInTurn(t *testing.T) {
	t.Parallel()
	r := &Remote{}
	r.Rules.MaxParallel = 6
	for _, m := range [][2]string{{"dev", "shared"}, {"prod", "shared"}, {"other", "own"}} {
		r.Members = append(r.Members, &Member{RolloutStack: v1.RolloutStack{Key: m[0], Status: api.StackPlanned}, State: stack.State{Type: "s3", ID: m[1]}})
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
