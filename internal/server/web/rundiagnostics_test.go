//go:build integration

package web

import (
	"html"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

func TestVerdictOfPartialApply(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.owner.submitForm(network+"/variables/save", "key", "password", "category", "terraform", "value", canary, "sensitive", "on")
	path := pathOfRun(f.planRun(f.stack, run.Request{AutoApply: new(true)}, deletePlan))
	a := f.claimAttempt()
	f.must(f.EndAttempt(t.Context(), a, attempt.Result{Outcome: run.OutcomeFailed, Error: "tofu apply ended with exit code 1", Report: diagnostic.Report{
		Omitted: 2, Timings: &api.Timings{Download: 0.25, Apply: 61.2},
		Diagnostics: []api.Diagnostic{{Severity: "warning", Summary: "Deprecated attribute"},
			{Severity: "error", Summary: markup, Detail: "wrong password " + canary, File: "main.tf", Line: 7, Address: "a.b"}},
		Apply: &api.ApplyResult{Failed: api.AddressList{Count: 1, Addresses: []string{"a.b"}}, NotStarted: api.AddressList{Count: 5, Addresses: []string{"a.c"}},
			Outputs: []api.OutputResult{{Name: "url", Value: `"db://` + canary + `"`}}}}}))
	f.owner.get(path).expectHas(200, "Error: "+html.EscapeString(markup), "main.tf:7, in a.b", "wrong password (sensitive)", "Warning: Deprecated attribute",
		"<dt>Download</dt><dd>250ms</dd>", "<dt>Apply</dt><dd>1m01s</dd>",
		"2 more errors and warnings", "0 done, 1 failed, 5 not started", "<code>a.c</code>", "4 more;", "url = &#34;db://(sensitive)").expectAbsent(canary, "<dt>Refresh</dt>")
}

func TestVerdictNamesFailedChecks(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	r := f.planRun(f.stack, run.Request{PlanOnly: true}, `{"format_version":"1.2","planned_values":{},"checks":[
		{"address":{"kind":"check","to_display":"check.health"},"status":"fail",
			"instances":[{"address":{"to_display":"check.health"},"status":"fail","problems":[{"message":"The site is down."}]}]}]}`)
	f.owner.get(pathOfRun(r)+"?tab=plan").expectHas(200, "Check failed:", "check.health</a> The site is down.")
}
