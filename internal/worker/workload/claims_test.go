package workload

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/run"
)

func TestPhaseOf(t *testing.T) {
	saved, planOnly := run.Request{SavePlan: true, Commit: "c"}, run.Request{PlanOnly: true, Commit: "c"}
	for want, runs := range map[Phase][]run.Remote{
		Speculative: {{Request: planOnly}, {Request: saved, Rollout: &run.Membership{Mode: "plan", Released: true}}, {Rollout: &run.Membership{Mode: "unknown"}}},
		Plan: {{Stage: run.StageApplyQueued}, {Request: run.Request{PlanOnly: true}},
			{Request: saved, Rollout: &run.Membership{Mode: "apply"}}, {Request: planOnly, Rollout: &run.Membership{Mode: "drift"}}},
		Apply: {{Request: saved, Rollout: &run.Membership{Mode: "plan"}, Granted: &gate.Review{}}},
	} {
		for i, r := range runs {
			if got := PhaseOf(&r); got != want {
				t.Errorf("%s run %d: got %s", want, i, got)
			}
		}
	}
}

func TestClaims(t *testing.T) {
	const full = "organization:acme:project:Default Project:workspace:net"
	h := Holder{Names: Path{"acme", "Default Project", "net"}, IDs: Path{"org_1", "prj_1", "stk_1"}, Run: "run_1", Phase: Apply}
	want := object{"aud": "aws.workload.identity", "sub": full + ":run_phase:apply", "assize_run": "run_1",
		"terraform_organization_id": "org_1", "terraform_organization_name": "acme", "terraform_project_id": "prj_1", "terraform_project_name": "Default Project",
		"terraform_workspace_id": "stk_1", "terraform_workspace_name": "net", "terraform_full_workspace": full, "terraform_run_id": "run-1", "terraform_run_phase": "apply"}
	if diff := cmp.Diff(want, Source{Cloud: AWS}.Claims(h)); diff != "" {
		t.Error(diff)
	}
	h.Phase = Speculative
	if got := fmt.Sprint(Source{Cloud: AWS}.Claims(h)); strings.Contains(got, "terraform_") || strings.Contains(got, "sub:organization") {
		t.Errorf("a trust policy for HCP Terraform could match %s", got)
	}
}
