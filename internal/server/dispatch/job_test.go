//go:build integration

package dispatch_test

import (
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/internal/identity/mint"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

func TestBinding(t *testing.T) {
	world := newWorld(t)
	world.openPullRequest("dns")
	other := world.next()
	otherJob := other.resolveJobs()[0]
	world.openPullRequest("net")
	w := world.next()
	job := w.resolveJobs()[0]
	claim, check := w.claimRequest(job, mint.RunToken()), attempt.Check{Run: job.Run, Name: "lint", Status: "fail", Summary: "too loud"}
	all := []httpbind.Request{claim, w.resolveRequest(), check, attempt.ShowRun{Run: job.Run}}
	const invalid = "invalid OIDC token"
	for _, c := range []struct {
		claim    string
		value    any
		want     string
		requests []httpbind.Request
	}{
		{"iss", "https://other.example.test", invalid, all},
		{"aud", "sts.amazonaws.com", invalid, all},
		{"exp", time.Now().Add(-time.Minute).Unix(), invalid, all},
		{"iat", time.Now().Add(-11 * time.Minute).Unix(), invalid, all},
		{"jti", "", invalid, all},
		{"run_id", "", invalid, all},
		{"repository_id", "7", "repository_id claim", all},
		{"repository", "acme/other", "workflow_ref claim", all},
		{"event_name", "pull_request_target", "event_name claim", all},
		{"ref", "refs/heads/feature", " ref claim", all},
		{"ref", "refs/tags/main", " ref claim", all},
		{"workflow_ref", "acme/infra/.github/workflows/ci.yml@refs/heads/main", " workflow_ref claim", all},
		{"run_id", "7", "run_id claim", all},
		{"run_id", strconv.FormatInt(other.ID, 10), "run_id claim", all},
		{"run_attempt", "2", "run_attempt claim", all},
		{"job_workflow_ref", "acme/infra/.github/workflows/assize-run.yml@refs/heads/feature", "job_workflow_ref claim", all[:2]},
		{"environment", "Production", "environment claim", all[:1]},
		{"environment", "", "environment claim", all[:1]},
		{"environment", "default", "cannot report checks", all[2:3]},
	} {
		for _, request := range c.requests {
			if err := w.callAPI(claims{"environment": "default", c.claim: c.value}, request, nil); err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("%T with %s=%v: got %v, want %q", request, c.claim, c.value, err, c.want)
			}
		}
	}
	valid := claims{"environment": "default"}
	token, second := w.Token(w.server.URL, valid), w.Token(w.server.URL, valid)
	unsigned := token[:strings.LastIndex(token, ".")]
	for _, bad := range []string{"", w.server.Token, unsigned + ".", unsigned + second[strings.LastIndex(second, "."):]} {
		w.expectError(w.newClient(bad).Ask(t.Context(), claim, nil), invalid)
	}
	w.expectError(w.callAPI(valid, w.claimRequest(otherJob, mint.RunToken()), nil), "run_id claim")
	w.expectError(w.callAPI(valid, attempt.Claim{Run: job.Run, Mode: "apply", Digest: claim.Digest}, nil), "in plan mode")

	var r attempt.JobRun
	w.must(w.newClient(token).Ask(t.Context(), claim, &r))
	if r.ShowLog {
		t.Error("the job may print its log despite plan_output: summary")
	}
	w.expectError(w.newClient(token).Ask(t.Context(), claim, nil), "already been used")
	w.must(w.callAPI(valid, claim, nil)) // as after a lost response
	w.expectError(w.callAPI(valid, w.claimRequest(job, mint.RunToken()), nil), "not waiting for this job")
	w.must(w.callAPI(nil, check, nil))
	w.awaitRollout("too loud")
}

func TestDuplicateDispatch(t *testing.T) {
	w := newWorld(t)
	w.RespondWith(http.StatusBadGateway, http.StatusNoContent)
	w.openPullRequest("net")
	first, second := w.next(), w.next()
	if first.resolveRequest() != second.resolveRequest() {
		t.Fatalf("got %v and %v, want one dispatch twice", first.Inputs, second.Inputs)
	}
	job := first.resolveJobs()[0]
	w.expectError(second.callAPI(nil, second.resolveRequest(), nil), "run_id claim")
	w.expectError(second.callAPI(claims{"environment": "default"}, second.claimRequest(job, mint.RunToken()), nil), "run_id claim")
	second.Complete("failure")
	first.runPlan(job)
	w.expectError(first.callAPI(claims{"environment": "default", "check_run_id": "2"}, first.claimRequest(job, mint.RunToken()), nil), "not waiting for this job")
	for _, secret := range []string{"", "of another job"} { // Enterprise Server sends no check_run_id
		claim := first.claimRequest(job, mint.RunToken())
		claim.Job = secret
		w.expectError(first.callAPI(claims{"environment": "default"}, claim, nil), "not waiting for this job")
	}
	first.runRender(job)
	w.awaitRollout(`"status":"planned","verdict"`)
	var r attempt.JobRun
	w.must(first.callAPI(nil, attempt.ShowRun{Run: job.Run}, &r))
	if !strings.Contains(r.Report, "```diff\n! update terraform_data.x") || !strings.Contains(r.Report, "plan_output: summary") {
		t.Errorf("job summary:\n%s", r.Report)
	}
}
