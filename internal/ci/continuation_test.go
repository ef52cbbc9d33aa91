package ci

import (
	"maps"
	"slices"
	"testing"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout"
)

func TestKilledJobHoldsWhatMayBeCreated(t *testing.T) {
	m := Manifest{Rollout: v1.Rollout{Stacks: []v1.RolloutStack{
		{Key: "creates", Status: api.StackPlanned, Summary: &api.Summary{Create: 1}},
		{Key: "deferred", Status: api.StackDeferred},
		{Key: "updates", Status: api.StackPlanned, Summary: &api.Summary{Update: 1}},
		{Key: "untouched", Status: api.StackDeferred},
	}}}
	record := rollout.PipelineRecord{}.Edit([]string{"creates", "deferred", "updates"}, func(p *rollout.StackProgress) { p.Unended = true })
	if held := slices.Sorted(maps.Keys(findUnended(m, record))); !slices.Equal(held, []string{"creates", "deferred"}) {
		t.Errorf("the held stacks are %v", held)
	}
}
