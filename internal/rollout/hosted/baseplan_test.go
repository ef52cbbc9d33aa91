package hosted

import (
	"testing"

	"github.com/assize-iac/assize/internal/run"
)

func TestBasePlanIsRepeatedOnlyIfTheServerEndedIt(t *testing.T) {
	abandoned := &run.Remote{}
	abandoned.Abandoned = "the server has crashed"
	for x, want := range map[*run.Remote]BasePlan{
		abandoned: {Attempts: 1},
		{}:        {Run: "run_1", Attempts: 1, Failed: true},
	} {
		m := &Member{}
		m.BasePlan = BasePlan{Run: "run_1", Running: true, Attempts: 1}
		if m.ObserveBasePlan(x); m.BasePlan != want {
			t.Errorf("%q: got %+v, want %+v", x.Abandoned, m.BasePlan, want)
		}
	}
}
