//go:build integration

package gitlab

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/internal/forge"
)

func (w *world) setApply(t *testing.T, state forge.CheckState) {
	t.Helper()
	w.restart(t)
	check(t, w.SetCheck(t.Context(), w.head, forge.Check{Name: "assize/apply", State: state, PullRequest: 1}))
}

// expectObstacles compares the reasons for which apply.require_mergeable would refuse.
func (w *world) expectObstacles(t *testing.T, want string) {
	t.Helper()
	status, err := w.MergeStatus(t.Context(), forge.PullRequest{Number: 1, Head: w.head})
	check(t, err)
	got := status.Unmet
	for _, c := range status.Checks {
		if c.Required && c.State != forge.Success && c.Name != "assize/apply" {
			got = append(got, fmt.Sprint(c.Name, ": ", c.State))
		}
	}
	if strings.Join(got, "; ") != want {
		t.Errorf("got the obstacles %q, want %q", got, want)
	}
}

func (w *world) expectMergeable(t *testing.T, want bool) {
	t.Helper()
	m, err := w.Client.(client).readMergeRequest(t.Context(), 1)
	check(t, err)
	if (m.DetailedMergeStatus == "mergeable") != want {
		t.Errorf("got %s, want mergeable: %t", m.DetailedMergeStatus, want)
	}
}

func TestStatusesNeverPassAPipeline(t *testing.T) {
	const failed, skipped, missing = "GitLab's pipeline: failure", "a pipeline that is not skipped", "GitLab's pipeline (not created yet): pending"
	config := map[string]string{".gitlab-ci.yml": "test: {script: make}"}
	mergeAnother := func(job string) func(*world) {
		return func(w *world) {
			w.project.Commit("other", map[string]string{"b": "1"})
			number := w.project.Open("author", "other")
			w.project.RunPipeline(number, map[string]string{job: "success"})
			check(t, w.project.Merge(number, "assize"))
		}
	}
	for name, tc := range map[string]struct {
		prepare  func(*world)
		obstacle string
	}{
		"invalid YAML": {func(w *world) { w.project.AddEmptyPipeline("topic", "failed", "unknown keys") }, failed},
		"over a limit": {func(w *world) { w.project.AddEmptyPipeline("topic", "failed", "") }, failed},
		"joined by an older release": {func(w *world) {
			w.project.AddEmptyPipeline("topic", "failed", "unknown keys")
			w.project.SetJob(w.head, "assize/apply", "pending")
		}, failed},
		"skipped":                  {func(w *world) { w.project.AddEmptyPipeline("topic", "skipped", "") }, skipped},
		"only manual jobs":         {func(w *world) { w.project.RunPipeline(1, map[string]string{"test": "manual"}) }, skipped},
		"not created yet":          {func(w *world) { w.head = w.project.Commit("topic", config) }, missing},
		"configured on the target": {func(w *world) { w.project.Commit("main", config) }, missing},
		"configured elsewhere":     {func(w *world) { w.project.CIConfigPath = "ci.yml@acme/templates" }, missing},
		"CI without a file":        {mergeAnother("jenkins"), missing},
		"only Assize so far":       {mergeAnother("assize/apply"), ""},
		"only Atlantis so far":     {mergeAnother("atlantis/plan"), ""},
		"no CI":                    {func(*world) {}, ""},
	} {
		for _, allowSkipped := range []bool{false, true} {
			t.Run(fmt.Sprint(name, "/", allowSkipped), func(t *testing.T) {
				w := newWorld(t)
				w.project.AllowMergeOnSkippedPipeline = allowSkipped
				tc.prepare(&w)
				want := tc.obstacle
				if allowSkipped && want == skipped {
					want = ""
				}

				w.expectObstacles(t, want)
				for _, state := range []forge.CheckState{forge.Success, forge.Pending, forge.Failure, forge.Success} {
					w.setApply(t, state)
					w.expectObstacles(t, want)
					w.expectMergeable(t, want == "" && state == forge.Success)
					if tc.obstacle != "" && w.project.PipelineState(w.head) == "success" {
						t.Errorf("the pipeline passed after %s", state)
					}
				}

				w.project.RunPipeline(1, map[string]string{"test": "success"})
				w.setApply(t, forge.Success)
				w.expectObstacles(t, "")
				w.expectMergeable(t, true)
			})
		}
	}
}

func TestBranchStatusKeepsThePipelinesResult(t *testing.T) {
	w := newWorld(t)
	for _, branch := range []string{"topic", ""} {
		for _, want := range []string{"failed", "skipped"} {
			w.project.AddEmptyPipeline("topic", want, "")
			check(t, w.SetCheck(t.Context(), w.head, forge.Check{Name: "assize/apply", State: forge.Success, Branch: branch}))
			if got := w.project.PipelineState(w.head); got != want {
				t.Errorf("branch %q: got %s, want %s", branch, got, want)
			}
		}
	}
}

func TestLaterJobDecides(t *testing.T) {
	w := newWorld(t)
	w.project.RunPipeline(1, map[string]string{"test": "created", "assize/apply": "running"})
	w.setApply(t, forge.Success)
	w.expectObstacles(t, "test: pending")
	for _, state := range []string{"skipped", "failed", "success"} {
		w.project.SetJob(w.head, "test", state)
		w.expectMergeable(t, state == "success")
	}
}

func TestPipelineEndsBeforeTheApply(t *testing.T) {
	w := newWorld(t)
	w.project.ApprovalPolicy = true
	w.project.RunPipeline(1, map[string]string{"test": "running", "cleanup": "skipped"})
	w.setApply(t, forge.Pending)
	w.project.SetJob(w.head, "test", "failed")
	if got := w.project.PipelineState(w.head); got != "failed" {
		t.Errorf("got %s after a failed job", got)
	}

	w.project.SetJob(w.head, "test", "success")
	w.expectObstacles(t, "")
	w.expectMergeable(t, false)
	status, err := w.MergeStatus(t.Context(), forge.PullRequest{Number: 1, Head: w.head})
	if !slices.Contains(status.Checks, forge.CheckResult{Name: "assize/apply", State: forge.Pending, Required: true}) {
		t.Errorf("got %v, %v; want a pending apply", status, err)
	}

	writes := w.fake.Writes()
	w.setApply(t, forge.Pending)
	if w.fake.Writes() != writes {
		t.Error("an unchanged status was added again")
	}
	w.setApply(t, forge.Success)
	w.expectMergeable(t, true)
}

func TestMergeChecksOfPaidEditions(t *testing.T) {
	w := newWorld(t)
	w.project.AddEmptyPipeline("topic", "created", "")
	w.project.SetJob(w.head, "test", "failed")
	w.project.RunPipeline(1, map[string]string{"scan": "success"})
	for status, want := range map[string]string{
		"":                  "",
		"approvals_syncing": "GitLab's merge checks: pending",
		"new_rule":          `GitLab's merge check "new_rule"`,
		allPipelinesRule:    "test: failure",
	} {
		w.project.Block(1, status)
		w.expectObstacles(t, want)
	}

	w.project.Block(1, allPipelinesRule)
	w.project.OnlyAllowMergeIfAllDiscussionsAreResolved = true
	w.expectObstacles(t, "resolved threads; test: failure")
}

func TestMergeBeforeThePipelineFollowsItsStatus(t *testing.T) {
	w := newWorld(t)
	w.project.Protect()
	w.setApply(t, forge.Pending)
	w.project.DelayPipelines(time.Hour)
	w.setApply(t, forge.Success)
	if err := w.Merge(t.Context(), 1, w.head, "merge"); !errors.Is(err, forge.ErrNotYetMergeable) {
		t.Errorf("got %v, want a refusal that may pass", err)
	}
}
