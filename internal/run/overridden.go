package run

import (
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
)

// OverriddenPolicies returns the policies whose soft failures are waived at the given time. Once the apply is granted,
// it uses the time of the grant instead.
func (r *Remote) OverriddenPolicies(now Conditions, at time.Time) (policies []string) {
	if len(r.Overrides) == 0 {
		return nil
	}
	for _, o := range gate.Waived(r.Facts(now, at)) {
		policies = append(policies, o.Policy)
	}
	return policies
}

// InheritOverrides takes over the overrides of an earlier run, whose plan has the same changes and was never applied.
func (r *Remote) InheritOverrides(by Actor, now Conditions, earlier *Remote, verdicts []api.Verdict) {
	if r.Stage != StageNeedsOverride || len(r.Overrides) > 0 || earlier.Stage != StageDiscarded && !earlier.Stage.Reviewable() {
		return
	}
	carried, err := gate.CarryOverrides(earlier.Overrides, earlier.Warrant, r.Warrant, verdicts, by.At)
	if err != nil || len(carried.Overrides) == 0 { // none of the earlier overrides can be carried over, so the run still needs its own
		return
	}

	r.recordEvent("overridden", by, "kept from "+earlier.ID+", which has the same changes and findings")
	r.Overrides = carried.Overrides
	r.decideStage(by, now)
}
