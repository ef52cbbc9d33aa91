package run_test

import (
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/run"
)

func TestKeptRunNamesTheParentsOfItsNewArchive(t *testing.T) {
	for _, base := range []string{"new-base", ""} {
		r := checkedRun(t, run.Request{SavePlan: true}, gate.ApprovalRequirement{}, run.Policy{Enforcement: api.Advisory})
		r.Rollout = &run.Membership{ID: "first", MergedWith: "old-base"}
		kept := r.KeepFor(r.actor(""), r.now, run.Request{Commit: "head"}, run.Membership{ID: "second", MergedWith: base}, "archive")
		if !kept || r.Request.Commit != "head" || r.Rollout.MergedWith != base {
			t.Errorf("kept: %t, with %q and %q; want head and %q", kept, r.Request.Commit, r.Rollout.MergedWith, base)
		}
	}
}
