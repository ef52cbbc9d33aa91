//go:build integration

package pool_test

import (
	"testing"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/pool"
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
