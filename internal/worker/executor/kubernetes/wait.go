package kubernetes

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/assize-iac/assize/internal/support/retry"
	"github.com/assize-iac/assize/internal/worker/executor"
)

// pullTimeout covers the kubelet's first three tries to pull an image.
const pullTimeout = time.Minute

// Wait returns when the runner has stopped or its pod cannot start. A terminating pod
// counts as running, because an apply may still be saving its state.
func (b *Backend) Wait(ctx context.Context, s executor.Sandbox) (executor.Exit, error) {
	for {
		job, pods, err := b.inspectJob(ctx, s)
		if err != nil {
			return executor.Exit{}, classifyError("read the Job", err)
		}
		o := observation{job: job, pod: livePod(pods.Items), now: time.Now(), deadline: s.Deadline, startTimeout: b.options.StartTimeout}
		pause := 2 * time.Second
		switch left := time.Until(s.Deadline.Add(killDelay)); {
		case o.isRunning() && left > 0:
			pause = min(left, requestTimeout)
		case o.isRunning():
			err = classifyError("stop the pod", b.killPods(ctx, s))
		case job != nil && o.pod == nil:
			o.warning = b.lastWarning(ctx, job)
		case job != nil && o.isOverdue():
			o.warning = b.lastWarning(ctx, o.pod)
		}
		if exit := o.exitStatus(); exit.Reason != "" || err != nil {
			return exit, err
		}
		b.awaitChange(ctx, s, pods.ResourceVersion, pause)
	}
}

// livePod returns one of a Job's pods, preferably a pod that has not ended, or nil. Kubernetes does not rule out a second
// pod, although only one pod can use the bootstrap token.
func livePod(pods []corev1.Pod) *corev1.Pod {
	if len(pods) == 0 {
		return nil
	}
	return &pods[max(0, slices.IndexFunc(pods, func(p corev1.Pod) bool { return !hasEnded(&p) }))]
}

// awaitChange sleeps until a pod changes. If the watch fails, it degrades to polling.
func (b *Backend) awaitChange(ctx context.Context, s executor.Sandbox, version string, limit time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	pause := 2 * time.Second
	if stream, err := b.podsRequest("GET", s).Param("watch", "true").Param("resourceVersion", version).Stream(ctx); err == nil {
		defer stream.Close()
		if _, err := stream.Read(make([]byte, 1)); err == nil {
			pause = 200 * time.Millisecond // a pod has changed; wait only briefly, for the other changes of the same burst
		}
	}
	retry.Sleep(ctx, pause)
}

// lastWarning returns an object's latest warning event, if it can be read.
func (b *Backend) lastWarning(ctx context.Context, object metav1.Object) string {
	var events corev1.EventList
	r := b.newRequest("GET", "events").Param("fieldSelector", "type=Warning,involvedObject.uid="+string(object.GetUID()))
	if callAPI(ctx, r, nil, &events) != nil || len(events.Items) == 0 {
		return ""
	}
	return slices.MaxFunc(events.Items, func(a, b corev1.Event) int { return a.LastTimestamp.Compare(b.LastTimestamp.Time) }).Message
}

// An observation is the state of a sandbox. The Job and the pod may each be nil.
type observation struct {
	job           *batchv1.Job
	pod           *corev1.Pod
	warning       string
	now, deadline time.Time
	startTimeout  time.Duration
}

func hasEnded(pod *corev1.Pod) bool {
	return pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed || runnerState(pod).Terminated != nil
}

func runnerState(pod *corev1.Pod) corev1.ContainerState {
	for _, c := range pod.Status.ContainerStatuses {
		if c.Name == runnerContainer {
			return c.State
		}
	}
	return corev1.ContainerState{}
}

func (o observation) isRunning() bool {
	return o.pod != nil && !hasEnded(o.pod) && runnerState(o.pod).Running != nil
}

func (o observation) isOverdue() bool {
	return o.now.After(o.deadline) || o.now.Sub(o.job.CreationTimestamp.Time) > o.startTimeout
}

// exitStatus returns the zero Exit while the runner runs or may still start.
func (o observation) exitStatus() executor.Exit {
	switch {
	case o.isRunning():
		return executor.Exit{}
	case o.now.After(o.deadline.Add(killDelay)) && (o.pod == nil || o.pod.DeletionTimestamp != nil):
		return permanentExit("the pod exceeded the time limit", "", "split the stack or ask the operator to raise --run-timeout")
	case o.pod != nil && hasEnded(o.pod):
		return podExit(o.pod)
	case o.job == nil:
		return executor.Exit{Reason: "the Kubernetes Job was deleted or never created"}
	case o.pod == nil:
		return o.missingPod()
	}
	return o.pendingPod()
}

func podExit(pod *corev1.Pod) executor.Exit {
	disruption := findCondition(pod, corev1.DisruptionTarget, corev1.ConditionTrue)
	if pod.Status.Reason == "Evicted" && containsAny(pod.Status.Message, "ephemeral local storage usage exceeds", "exceeded its local ephemeral storage limit") {
		return permanentExit("the pod exceeded its disk limit", pod.Status.Message, "write fewer files, or ask the operator to raise the pod's ephemeral storage")
	}
	if disruption.Reason != "" || pod.Status.Reason == "Evicted" {
		return evictedExit(cmp.Or(pod.Status.Message, disruption.Message))
	}
	end := runnerState(pod).Terminated
	switch {
	case pod.DeletionTimestamp != nil:
		return executor.Exit{Reason: "the pod was deleted"}
	case end == nil || end.Reason == "ContainerStatusUnknown" || pod.Status.Reason != "":
		for _, c := range pod.Status.InitContainerStatuses {
			if end := c.State.Terminated; end != nil && end.ExitCode != 0 && pod.Status.Reason == "" {
				return explainExit(fmt.Sprintf("the init container %s exited with status %d", c.Name, end.ExitCode), end.Message, checkTemplate)
			}
		}
		return explainExit("the pod failed", pod.Status.Reason+" "+pod.Status.Message, "ask the operator to check node "+pod.Spec.NodeName)
	case end.Reason == "OOMKilled":
		return permanentExit("the pod ran out of memory", "", raiseMemory)
	case end.ExitCode == 137: // some runtimes do not report OOMKilled
		return explainExit("the runner was killed, possibly because the pod ran out of memory", "", raiseMemory)
	case end.Reason == "StartError" || end.ExitCode == 127:
		return permanentExit("the runner cannot start", end.Message, "ask the operator for an image based on Assize's")
	}
	return explainExit(fmt.Sprintf("the runner exited with status %d and sent no result", end.ExitCode), end.Message, "ask the operator to check that run pods can reach the server")
}

func (o observation) missingPod() executor.Exit {
	status := o.job.Status
	counted := cmp.Or(status.UncountedTerminatedPods, &batchv1.UncountedTerminatedPods{})
	switch {
	case slices.ContainsFunc(status.Conditions, func(c batchv1.JobCondition) bool { return c.Reason == batchv1.JobReasonPodFailurePolicy }):
		return evictedExit("")
	case int(status.Failed+status.Succeeded)+len(counted.Failed)+len(counted.Succeeded) > 0:
		return executor.Exit{Reason: "the pod was deleted"}
	case containsAny(o.warning, "violates PodSecurity", "denied the request", "denied request", "must specify", "usage per", "is invalid"):
		return permanentExit("Kubernetes refused the pod", o.warning, checkTemplate)
	case o.isOverdue():
		return permanentExit("Kubernetes did not create the pod within the time limit", o.warning, "ask the operator to check the namespace's quota and admission rules")
	}
	return executor.Exit{}
}

func (o observation) pendingPod() executor.Exit {
	status := o.pod.Status
	pulledLong := o.isOverdue() || status.StartTime != nil && o.now.Sub(status.StartTime.Time) > pullTimeout
	for _, c := range slices.Concat(status.InitContainerStatuses, status.ContainerStatuses) {
		switch w := c.State.Waiting; {
		case w == nil:
		case containsAny(w.Reason, "InvalidImageName", "ErrImageNeverPull"), pulledLong && strings.Contains(w.Reason, "ImagePull"):
			return permanentExit("cannot pull the image "+c.Image, w.Message, "ask the operator to check its name and imagePullSecrets")
		case w.Reason == "CreateContainerConfigError" && (o.isOverdue() || !strings.Contains(w.Message, "timed out")):
			return permanentExit("cannot create the container "+c.Name, w.Message, checkTemplate)
		}
	}
	if !o.isOverdue() {
		return executor.Exit{}
	}
	if c := findCondition(o.pod, corev1.PodScheduled, corev1.ConditionFalse); c.Reason != "" {
		return permanentExit("the pod is unschedulable", c.Message, "ask the operator to add nodes or change the pod template")
	}
	return explainExit("the pod did not start within the time limit", o.warning, checkTemplate)
}

func findCondition(pod *corev1.Pod, kind corev1.PodConditionType, status corev1.ConditionStatus) corev1.PodCondition {
	for _, c := range pod.Status.Conditions {
		if c.Type == kind && c.Status == status {
			return c
		}
	}
	return corev1.PodCondition{}
}

const (
	checkTemplate = "ask the operator to check the pod template"
	raiseMemory   = "split the stack or ask the operator to raise the memory limit"
)

func evictedExit(detail string) executor.Exit {
	return explainExit("the pod was evicted", detail, "if this recurs, ask the operator to check the nodes")
}

func explainExit(cause, detail, next string) executor.Exit {
	if detail = messageExcerpt(detail); detail != "" {
		cause += " (" + detail + ")"
	}
	return executor.Exit{Reason: cause + "; " + next}
}

func permanentExit(cause, detail, next string) executor.Exit {
	return executor.Exit{Reason: explainExit(cause, detail, next).Reason, Permanent: true}
}

// messageExcerpt shortens a message from the cluster to one printable line.
func messageExcerpt(text string) string {
	words := strings.FieldsFunc(text, func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) })
	return fmt.Sprintf("%.500s", strings.Join(words, " "))
}

func containsAny(text string, parts ...string) bool {
	return slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(text, part) })
}
