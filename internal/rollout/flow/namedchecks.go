package flow

import (
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/rollout"
)

// MayExpirePasses reports whether the rollout's plans can end the passes of named checks.
func (st *State) MayExpirePasses() bool {
	r := st.Rollout
	return len(r.Checks) > 0 && !r.Stale && r.Kind != v1.RolloutDrift
}

// FindLaterPlan returns the run that has planned a stack since its checks passed, or "".
// A pass for the current plan withdraws the warning about expired ones.
func (st *State) FindLaterPlan(key, passedRun string) string {
	m := st.Rollout.Member(key)
	if m == nil || !m.HasPlan() {
		return ""
	}
	if m.Run == passedRun {
		st.Rollout.Retract(rollout.PassesExpired, key)
		return ""
	}
	return m.Run
}

// ObserveExpiredPasses asks for a stack's named checks again.
func (st *State) ObserveExpiredPasses(key string) {
	st.Rollout.Warn(problem.Notice{Code: rollout.PassesExpired, Subject: key, Stacks: []string{key},
		Message: "the plan of " + key + " has changed since its named checks passed; report them again"})
}
