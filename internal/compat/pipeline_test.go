//go:build integration

package compat

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestPipelineData covers CI's record of applied commits, and the plan file that a plan job passes on.
func TestPipelineData(t *testing.T) {
	eachRelease(t, recordPipeline, verifyPipeline, firstRelease, secondRelease, thirdRelease)
}

// A pipelineSession holds the repository origin, the states, and the output directory of each pipeline.
type pipelineSession struct{ *session }

func newPipelineSession(t *testing.T) pipelineSession {
	s := newSession(t)
	s.wrapTool()
	s.setenv("ASSIZE_PLAN_KEY="+strings.Repeat("test", 8), "GIT_CONFIG_NOSYSTEM=1")
	s.setenv("GIT_AUTHOR_NAME=tester", "GIT_AUTHOR_EMAIL=tester@example.com", "GIT_COMMITTER_NAME=tester", "GIT_COMMITTER_EMAIL=tester@example.com")
	return pipelineSession{s}
}

// git runs a command in origin, and returns its output.
func (s pipelineSession) git(args ...string) string {
	s.t.Helper()
	out, _ := s.exec(0, "git", append([]string{"-C", "origin"}, args...)...)
	return strings.TrimSpace(out)
}

func (s pipelineSession) createOrigin() {
	s.exec(0, "git", "init", "--template=", "--initial-branch=main", "origin")
	s.writeFile("origin/assize.yaml", "tool: tofu\n")
}

// commitStacks commits one stack for each key. Their states are outside the clone, so they outlast a job.
func (s pipelineSession) commitStacks(resources map[string]string) {
	for key, text := range resources {
		backend := fmt.Sprintf("terraform {\n  backend \"local\" { path = \"../../%s.tfstate\" }\n}\n", key)
		s.writeFile("origin/"+key+"/main.tf", backend+text)
	}
	s.git("add", ".")
	s.git("commit", "-m", "Change the stacks")
}

func (s pipelineSession) commitInputs(inputs map[string]string) {
	resources := map[string]string{}
	for key, input := range inputs {
		resources[key] = resourceWith(input)
	}
	s.commitStacks(resources)
}

// runJob runs assize ci in a fresh clone of a revision, and returns the stacks that have a saved plan afterwards.
func (s pipelineSession) runJob(code int, verb, revision, pipeline string, args ...string) (planned []string) {
	s.t.Helper()
	planned, _ = s.runLoggedJob(code, verb, revision, pipeline, args...)
	return planned
}

// runLoggedJob is [pipelineSession.runJob], and also returns the job's log.
func (s pipelineSession) runLoggedJob(code int, verb, revision, pipeline string, args ...string) (planned []string, log string) {
	s.t.Helper()
	s.exec(0, "git", "clone", "origin", "job")
	job := *s.session
	job.dir = filepath.Join(s.dir, "job")
	job.exec(0, "git", "checkout", "--detach", revision)
	stdout, stderr := job.exec(code, binary, append([]string{"ci", verb, "--branch", "main", "--out", "../" + pipeline}, args...)...)

	for _, key := range []string{"app", "dns", "net"} {
		if _, err := os.Stat(filepath.Join(job.dir, key, ".assize/plan.tfplan")); err == nil {
			planned = append(planned, key)
		}
	}
	must(s.t, os.RemoveAll(job.dir))
	return planned, stdout + stderr
}

// recordPipeline leaves three pipelines: one applied, one that failed after net, and one that is only planned.
// The last reverts net, so only the record shows that net needs an apply.
func recordPipeline(t *testing.T, release string) {
	s := newPipelineSession(t)
	s.createOrigin()
	s.writeFile("origin/app/.assize.yaml", "after: [net]\n")
	s.writeScript("origin/.assize/hooks/pre-apply.sh", "! grep -q failing main.tf")
	s.commitInputs(map[string]string{"app": "one", "dns": "one", "net": "one"})
	s.runJob(0, "plan", "main", "applied")
	s.runJob(0, "apply", "main", "applied")

	s.commitInputs(map[string]string{"app": "failing", "net": "two"})
	s.runJob(0, "plan", "main", "failed")
	s.runJob(1, "apply", "main", "failed")

	s.commitInputs(map[string]string{"app": "three", "net": "one"})
	s.runJob(0, "plan", "main", "planned")
	s.packDirectory(filepath.Join(release, "pipeline.zip"))
}

func verifyPipeline(t *testing.T, release string) {
	s := newPipelineSession(t)
	s.unpackDirectory(filepath.Join(release, "pipeline.zip"))

	// The record refuses an older pipeline. A second attempt of the failed apply skips net, and fails in app again.
	s.runJob(3, "plan", "main~2", "older")
	before := s.readFile("net.tfstate")
	applied := "planned"
	if !refusesPlans(release) {
		s.runJob(1, "apply", "main~1", "failed")
	} else if _, log := s.runLoggedJob(3, "apply", "main", "planned"); strings.Contains(log, "run the plan job of this pipeline again") {
		applied = "replanned"
	} else {
		t.Fatalf("the refusal does not say to plan again:\n%s", log)
	}
	s.expectFile("net.tfstate", before)
	if got := s.runJob(0, "plan", "main", "replanned"); !slices.Equal(got, []string{"app", "net"}) {
		t.Errorf("planned %q, want the changed stack app and the reverted stack net", got)
	}

	s.runJob(0, "apply", "main", applied)
	s.expectFile("net.tfstate", `"one"`)
	s.expectFile("app.tfstate", `"three"`)

	s.commitInputs(map[string]string{"dns": "four"})
	if got := s.runJob(0, "plan", "main", "next"); !slices.Equal(got, []string{"dns"}) {
		t.Errorf("planned %q, want only the changed stack dns", got)
	}
}
