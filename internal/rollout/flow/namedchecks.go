package flow

import (
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/support/problem"
)

// MayExpirePasses reports whether the rollout has named checks whose passing results a changed plan could invalidate.
func (st *State) MayExpirePasses() bool {
	r := st.Rollout
	return len(r.Checks) > 0 && !r.Stale && r.Kind != v1.RolloutDrift
}

// FindLaterPlan returns the ID of a stack's current run, if that run's plan is newer than the plan for which the stack's named checks
// passed. Otherwise it returns "". If the checks passed for the current plan, it also removes the warning that they have expired.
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

// ObserveExpiredPasses warns that a stack's plan has changed since its named checks passed, so that they must be reported again.
func (st *State) ObserveExpiredPasses(key string) {
	st.Rollout.Warn(problem.Notice{Code: rollout.PassesExpired, Subject: key, Stacks: []string{key},
		Message: "the plan of " + key + " has changed since its named checks passed; report them again"})
}
