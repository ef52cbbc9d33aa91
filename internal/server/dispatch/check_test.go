//go:build integration

package dispatch_test

import (
	"encoding/json"
	"testing"

	"github.com/assize-iac/assize/internal/worker/attempt"
)

func TestOneJobRunsTheChecks(t *testing.T) {
	world := newWorld(t)
	world.repository.Commit("main", map[string]string{"assize.yaml": `checks:
  - {name: guard, command: 'true', stage: before_plan}
  - {name: lint, command: 'true'}
  - {name: silent, command: 'true'}
`})
	world.openPullRequest("net")
	w := world.next()
	job := w.resolveJobs()[0]
	report := func(result string) {
		send := w.startAttempt(job)
		send("PUT /runner/files/check", json.RawMessage(result))
		send(attempt.ResultRoute, attempt.Result{Outcome: "succeeded"})
	}
	const passed = `{"report": {"format": "exit-code"}}`
	report(passed)
	w.runPlan(job)
	w.runRender(job)
	report(passed)
	report(`{}`)
	w.awaitRollout("the check did not report")
}
