package github

import (
	"fmt"
	"testing"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/githubtest"
)

func TestJobsWithOneName(t *testing.T) {
	type job = githubtest.Job
	const both, replaced = "[success failure]", "[success]"
	failed := job{Workflow: 1, Event: "push", Run: 1}
	for name, tc := range map[string]struct {
		passed        job
		actions, want string
	}{
		"another workflow":           {job{Workflow: 2, Event: "push", Run: 2}, "read", both},
		"another event":              {job{Workflow: 1, Event: "workflow_dispatch", Run: 2}, "read", both},
		"another job of the run":     {failed, "read", both},
		"triggered again":            {job{Workflow: 1, Event: "push", Run: 2}, "read", replaced},
		"re-run":                     {job{Workflow: 1, Event: "push", Run: 1, Attempt: 1}, "read", replaced},
		"unknown workflow":           {job{Workflow: 1, Event: "push", Run: 2}, "", both},
		"re-run of unknown workflow": {job{Workflow: 1, Event: "push", Run: 1, Attempt: 1}, "", replaced},
	} {
		t.Run(name, func(t *testing.T) {
			fake, r, c := openPullRequest(t)
			fake.SetPermission("actions", tc.actions)
			_, _ = c.PullRequest(t.Context(), 1) // the first read lags
			pr, err := c.PullRequest(t.Context(), 1)
			if err != nil {
				t.Fatal(err)
			}
			r.ReportJob(failed, pr.Head, "test", "failure")
			r.ReportJob(tc.passed, pr.Head, "test", "success")

			status, err := c.MergeStatus(t.Context(), pr)
			var got []forge.CheckState
			for _, check := range status.Checks {
				got = append(got, check.State)
			}
			if err != nil || fmt.Sprint(got) != tc.want {
				t.Errorf("got %v, %v; want %s", got, err, tc.want)
			}
		})
	}
}
