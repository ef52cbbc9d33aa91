package kubernetes

import (
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/yaml"
)

func TestExit(t *testing.T) {
	const deleting = "metadata: {deletionTimestamp: 2026-01-01T00:00:00Z}\n"
	runner := func(state string) string {
		return "status: {startTime: 2026-01-01T00:00:00Z, containerStatuses: [{name: runner, state: {" + state + "}}]}"
	}
	unschedulable := `status: {conditions: [{type: PodScheduled, status: "False", reason: Unschedulable}]}`
	for _, test := range []struct {
		job, pod, warning string
		minutes           time.Duration
		want              string // "" keeps waiting
		permanent         bool
	}{
		{},
		{warning: "exceeded quota: pods", minutes: 9},
		{warning: "exceeded quota: pods", minutes: 11, want: "exceeded quota", permanent: true},
		{warning: "failed calling webhook"},
		{warning: "admission webhook denied the request:\n\x1bno", want: "request: no)", permanent: true},
		{job: "conditions: [{reason: PodFailurePolicy}]", want: "evicted"},
		{job: "uncountedTerminatedPods: {failed: [a]}", want: "deleted"},
		{job: "failed: 1", minutes: 67, want: "exceeded the time limit", permanent: true},
		{pod: unschedulable, minutes: 9},
		{pod: unschedulable, minutes: 11, want: "unschedulable", permanent: true},
		{pod: runner("waiting: {reason: ErrImagePull}")},
		{pod: runner("waiting: {reason: ImagePullBackOff}"), minutes: 2, want: "cannot pull", permanent: true},
		{pod: runner("waiting: {reason: InvalidImageName}"), want: "cannot pull", permanent: true},
		{pod: runner("waiting: {reason: ContainerCreating}"), minutes: 11, warning: "mount failed", want: "mount failed"},
		{pod: runner("waiting: {reason: CreateContainerConfigError}"), want: "cannot create", permanent: true},
		{pod: deleting + runner("running: {}"), job: "conditions: [{reason: PodFailurePolicy}]", minutes: 99},
		{pod: runner("terminated: {reason: OOMKilled, exitCode: 137}"), want: "out of memory", permanent: true},
		{pod: runner("terminated: {reason: Error, exitCode: 137}"), want: "possibly"},
		{pod: deleting + runner("terminated: {exitCode: 137}"), want: "deleted"},
		{pod: runner("terminated: {reason: StartError, exitCode: 128}"), want: "cannot start", permanent: true},
		{pod: runner("terminated: {exitCode: 1, message: unknown authority}"), want: "unknown authority"},
		{pod: "status: {phase: Failed, reason: Evicted, message: low on disk}", want: "evicted (low on disk)"},
		{pod: "status: {phase: Failed, reason: OutOfcpu}", want: "OutOfcpu"},
		{pod: "status: {phase: Failed, initContainerStatuses: [{name: a, state: {terminated: {exitCode: 3}}}]}", want: "init container a"},
	} {
		created := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
		o := observation{warning: test.warning, now: created.Add(test.minutes * time.Minute), deadline: created.Add(time.Hour), startTimeout: DefaultStartTimeout}
		if err := yaml.UnmarshalStrict([]byte("status: {"+test.job+"}"), &o.job); err != nil {
			t.Fatal(err)
		}
		if err := yaml.UnmarshalStrict([]byte(test.pod), &o.pod); err != nil {
			t.Fatal(err)
		}
		o.job.CreationTimestamp.Time = created
		if got := o.exitStatus(); !strings.Contains(got.Reason, test.want) || (got.Reason == "") != (test.want == "") || got.Permanent != test.permanent {
			t.Errorf("%+v: got %+v", test, got)
		}
	}
}
