//go:build integration

package pool_test

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/cueengine"
	"github.com/assize-iac/assize/internal/policy/pool"
	"github.com/assize-iac/assize/internal/policy/regoengine"
)

func TestSessionLimitsArePerPlan(t *testing.T) {
	t.Parallel()
	limits := small
	limits.CPU = 2 * time.Second
	s := policy.Open([]policy.Engine{pool.New(bomb{}, limits)}, bombSource("obey"))
	defer s.Close()
	for range 4 {
		if v := s.Evaluate(planNamed(t, "a second")); v.Outcome != api.Passed {
			t.Errorf("%s: %s", v.Outcome, v.Error)
		}
	}
}

// TestSessionEqualsSeparateChildren also covers an unusable policy.
func TestSessionEqualsSeparateChildren(t *testing.T) {
	t.Parallel()
	var plans []*plan.Plan
	for _, path := range []string{"cue/create.json", "cue/delete.json", "lesson/plan.json", "lesson/plan-clean.json"} {
		raw, err := os.ReadFile(filepath.Join("..", "..", "..", "testdata", path))
		if err != nil {
			t.Fatal(err)
		}
		p, err := plan.Decode(raw)
		if err != nil {
			t.Fatal(err)
		}
		plans = append(plans, p)
	}
	for _, free := range []policy.Engine{cueengine.New(), regoengine.New()} {
		confined := []policy.Engine{pool.New(free, small)}
		for _, text := range sameTexts[free.Language()] {
			src := bombOf(free.Language(), text)
			inChild, here := policy.Open(confined, src), policy.Open([]policy.Engine{free}, src)
			for _, p := range plans {
				want := policy.Evaluate(confined, src, p)
				for _, s := range []*policy.Session{inChild, here} {
					if diff := cmp.Diff(want, s.Evaluate(p)); diff != "" {
						t.Errorf("%q (-alone +session):\n%s", text, diff)
					}
				}
			}
			inChild.Close()
			here.Close()
		}
	}
}
