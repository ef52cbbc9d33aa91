package notify

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

func TestTriggersOfRun(t *testing.T) {
	drift := run.Request{Source: run.FromDrift, PlanOnly: true}
	saved := run.Request{Source: run.FromCLI, SavePlan: true}
	for _, c := range []struct {
		run           run.Remote
		history, want string
	}{
		{run.Remote{}, "created queued plan_queued planning checking needs_approval approved apply_queued applying applied commented",
			"run:created run:planning run:needs_attention run:applying run:completed"},
		{run.Remote{}, "applying uncertain", "run:applying run:errored"},
		{run.Remote{Drifted: 1}, "checking denied", "run:errored"},
		{run.Remote{Request: run.Request{PlanOnly: true}}, "created planning finished", ""},
		{run.Remote{Request: saved}, "created needs_override needs_approval discarded", "run:created"},
		{run.Remote{Request: saved, Stage: run.StageNeedsApproval, Approvals: []gate.Approval{{}}}, "approved discarded", "run:needs_attention run:errored"},
		{run.Remote{Request: saved, Stage: run.StageApplyQueued, Approvals: []gate.Approval{{}}}, "approved apply_queued", ""},
		{run.Remote{Request: drift}, "created planning finished", ""},
		{run.Remote{Request: drift, HasChanges: true}, "created planning finished", "assessment:drifted"},
		{run.Remote{Request: drift, Drifted: 1}, "created planning finished commented", "assessment:drifted"},
		{run.Remote{Request: drift}, "created planning failed", "assessment:failed"},
	} {
		var got []string
		for action := range strings.FieldsSeq(c.history) {
			if e, ok := FromRun(&c.run, run.Event{Action: action}); ok {
				got = append(got, string(e.Trigger))
			}
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %q, want %q", c.history, got, c.want)
		}
	}
}

func TestFailureInPayloads(t *testing.T) {
	report := diagnostic.Report{
		Diagnostics: []api.Diagnostic{{Severity: "error", Step: "apply", Summary: "creating <!here> private", File: "main.tf", Line: 2}, {Severity: "warning", Summary: "Deprecated"}},
		Apply:       &api.ApplyResult{NotStarted: api.AddressList{Count: 1, Addresses: []string{"a.b"}}, Outputs: []api.OutputResult{{Name: "url", Value: "1"}}}}
	for _, member := range []*run.Membership{nil, {ShowValues: true}, {}} {
		r := run.Remote{ID: "run_1", Stage: run.StageFailed, Error: "tofu apply ended with exit code 1", Report: report, Rollout: member}
		e, _ := FromRun(&r, run.Event{Action: "failed"})
		for _, kind := range []Destination{{Type: Slack}, {Type: "generic"}} {
			body, err := json.Marshal(Sender{}.buildPayload(kind, e))
			has := func(text string) bool { return strings.Contains(string(body), text) }
			if err != nil || has("private") != (member == nil || member.ShowValues) || !has("(main.tf:2)") || !has("a.b") || has("Deprecated") || has("url =") || has(`"outputs"`) ||
				kind.Type == Slack && has(`\u003c!here`) {
				t.Errorf("member %+v: got %s, %v", member, body, err)
			}
		}
		if len(r.Report.Apply.Outputs) != 1 {
			t.Error("the run's report was changed")
		}
	}
}
