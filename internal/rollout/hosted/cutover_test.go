package hosted

import (
	"slices"
	"testing"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout"
)

func TestCutover(t *testing.T) {
	t.Parallel()
	tests := []struct {
		name    string
		edit    func(r *Rollout, blue, dns *Member)
		starts  []string
		refused bool
	}{
		{name: "the reader goes first", edit: func(*Rollout, *Member, *Member) {}, starts: []string{"dns"}},
		{name: "the reader is applied", edit: func(_ *Rollout, _, dns *Member) { dns.Status = api.StackApplied }, starts: []string{"blue"}},
		{name: "the reader has no changes", edit: func(_ *Rollout, _, dns *Member) { dns.Status = api.StackUnchanged }, starts: []string{"blue"}},
		{name: "the reader is being applied", edit: func(_ *Rollout, _, dns *Member) { dns.Status = api.StackApplying }},
		{name: "the reader has failed", edit: func(_ *Rollout, _, dns *Member) { dns.Status = api.StackFailed }},
		{name: "no losses", edit: func(_ *Rollout, blue, _ *Member) { blue.Summary.Destroy = 0 }, starts: []string{"blue", "dns"}},
		{
			name:   "only an output is removed",
			edit:   func(_ *Rollout, blue, _ *Member) { blue.Summary.Destroy, blue.Ties.RemovesOutputs = 0, true },
			starts: []string{"dns"},
		},
		{name: "the reader still follows it", edit: func(_ *Rollout, _, dns *Member) { dns.Follows = []string{"blue"} }, starts: []string{"blue"}},
		{name: "only the reader is selected", edit: func(r *Rollout, _, _ *Member) { r.Selected = []string{"dns"} }, starts: []string{"dns"}},
		{name: "the reader is not selected", edit: func(r *Rollout, _, _ *Member) { r.Selected = []string{"blue"} }, refused: true},
		{name: "the reader is skipped", edit: func(_ *Rollout, _, dns *Member) { dns.Skip = &v1.StackSkip{} }, refused: true},
		{name: "both are skipped", edit: func(_ *Rollout, blue, dns *Member) { blue.Skip, dns.Skip = &v1.StackSkip{}, &v1.StackSkip{} }},
		{
			name: "the reader is pending on the base branch",
			edit: func(r *Rollout, blue, _ *Member) {
				r.Members, r.PendingCutovers = Members{blue}, map[string][]string{"dns": {"blue"}}
			},
			refused: true,
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			blue := &Member{RolloutStack: v1.RolloutStack{Key: "blue", Status: api.StackPlanned, Summary: &api.Summary{Destroy: 1}}}
			dns := &Member{RolloutStack: v1.RolloutStack{Key: "dns", Status: api.StackPlanned}, ScanFacts: ScanFacts{FormerDependencies: []string{"blue"}}}
			r := &Rollout{Members: Members{blue, dns}, Selected: []string{"blue", "dns"}, Baseline: Baseline{Rules: Rules{MaxParallel: 2}}}
			tt.edit(r, blue, dns)

			if _, apply := r.NextApplies(); !slices.Equal(Members(apply).Keys(), tt.starts) {
				t.Errorf("started %q, want %q", Members(apply).Keys(), tt.starts)
			}
			refusals := r.ViolationRefusals(r.Selected)
			if refused := len(refusals) > 0; refused != tt.refused || refused && refusals[0].Code != rollout.FormerReader {
				t.Errorf("got the refusals %+v, want one: %t", refusals, tt.refused)
			}
		})
	}
}
