//go:build integration

package dispatch_test

import (
	"net/http"
	"testing"

	"github.com/assize-iac/assize/internal/identity/mint"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

func TestJobNeverStarts(t *testing.T) {
	w := newWorld(t)
	w.openPullRequest("net")
	w.next().Complete("startup_failure")
	w.awaitRollout("the workflow run ended (startup_failure)")

	w.openPullRequest("net")
	late := w.next()
	job := late.resolveJobs()[0]
	w.execSQL("UPDATE dispatches SET created_at = now() - interval '25 hours'")
	w.awaitRollout("no GitHub Actions job started within 24h")
	w.expectError(late.callAPI(claims{"environment": "default"}, late.claimRequest(job, mint.RunToken()), nil), "its status is failed")

	w.RespondWith(http.StatusNoContent)
	w.openPullRequest("net")
	w.next()
	w.execSQL("UPDATE dispatches SET created_at = now() - interval '31 minutes'")
	w.awaitRollout("no GitHub Actions job started within 30m")

	w.repository.Commit("main", map[string]string{workflowPath: ""})
	w.openPullRequest("net")
	w.awaitRollout("GitHub rejected the dispatch")
}

func TestJobVanishes(t *testing.T) {
	w := newWorld(t)
	w.openPullRequest("net")
	during := w.next()
	during.startAttempt(during.resolveJobs()[0])
	during.Complete("cancelled")
	w.awaitRollout("the workflow run ended (cancelled)")

	w.openPullRequest("net")
	lost := w.next()
	lost.startAttempt(lost.resolveJobs()[0])(attempt.ResultRoute, attempt.Result{Outcome: "uncertain"})
	between := w.next()
	between.runPlan(between.resolveJobs()[0])
	w.execSQL("UPDATE run_attempts SET created_at = now() - interval '2 minutes'")
	last := w.next()
	last.runRender(last.resolveJobs()[0])
	w.awaitRollout(`"status":"planned","verdict"`)
}

func TestApplyPerEnvironment(t *testing.T) {
	w := newWorld(t)
	w.openPullRequest("net", "dns")
	var plan workflow
	for planned := 0; planned < 2; {
		plan = w.next()
		for _, job := range plan.resolveJobs() {
			plan.runPlan(job)
			plan.runRender(job)
			planned++
		}
	}
	w.awaitRollout(`"status":"planned","verdict"`)
	w.repository.Comment(w.pull, "ann", "assize apply")
	var finish []func()
	for range 2 {
		apply := w.next()
		jobs := apply.resolveJobs()
		if len(jobs) != 1 || jobs[0].Environment != map[string]string{"net": "Production", "dns": "staging"}[jobs[0].Key] {
			t.Fatalf("got %v, want one stack in its environment", jobs)
		}
		w.expectError(apply.callAPI(claims{"environment": "default"}, apply.claimRequest(jobs[0], mint.RunToken()), nil), "environment claim")
		if plan.callAPI(claims{"environment": "default"}, plan.claimRequest(jobs[0], mint.RunToken()), nil) == nil {
			t.Fatal("a plan job claimed the apply")
		}
		send := apply.startAttempt(jobs[0])
		send(attempt.GrantRoute, struct{}{})
		if jobs[0].Key == "dns" {
			send(attempt.ResultRoute, attempt.Result{Outcome: "succeeded"})
		}
		finish = append(finish, func() { apply.Complete("timed_out") })
	}
	for _, complete := range finish {
		complete()
	}
	w.awaitRollout(`"status":"applied"`)
	w.awaitRollout("the result of the apply is unknown: the workflow run ended (timed_out)")
}
