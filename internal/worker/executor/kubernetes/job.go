package kubernetes

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"slices"
	"strings"
	"time"

	yamlv3 "go.yaml.in/yaml/v3"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/yaml"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/executor"
)

const (
	attemptLabel    = "assize/attempt"
	runnerContainer = "runner"
	bootstrapVolume = "assize-bootstrap"
	bootstrapDir    = "/run/assize"
	bootstrapKey    = "bootstrap.json"
	templateMax     = 256 << 10
	storageRequest  = 4 << 30

	killDelay    = attempt.KillDelay // how long after the attempt's deadline the pod is killed
	applyGrace   = 10 * time.Minute  // the time for an evicted apply to finish its operations and save the state
	jobRetention = 7 * 24 * time.Hour
)

func objectName(s executor.Sandbox) string {
	return "assize-" + strings.ToLower(strings.ReplaceAll(s.Attempt, "_", "-"))
}

func objectMetadata(s executor.Sandbox) metav1.ObjectMeta {
	return metav1.ObjectMeta{Name: objectName(s), Labels: map[string]string{"app.kubernetes.io/managed-by": "assize",
		attemptLabel: s.Attempt, "assize/run": s.Run, "assize/organisation": s.Organisation, "assize/phase": string(s.Phase)}}
}

// buildJob returns a Job that starts at most one pod: only the server may retry a phase.
func (b *Backend) buildJob(s executor.Sandbox) batchv1.Job {
	meta, pod := objectMetadata(s), *b.template.DeepCopy()
	pod.Labels = labels.Merge(pod.Labels, meta.Labels)
	pod.Spec.Volumes = append(pod.Spec.Volumes, corev1.Volume{Name: bootstrapVolume,
		VolumeSource: corev1.VolumeSource{Secret: &corev1.SecretVolumeSource{SecretName: meta.Name}}})
	// Give a plan's pod a grace period, so that the plan can release its state lock if the pod is evicted.
	if s.Phase == run.PhasePlan {
		setDefault(&pod.Spec.TerminationGracePeriodSeconds, int64(killDelay.Seconds()))
	}
	if s.Phase == run.PhaseApply {
		setDefault(&pod.Spec.TerminationGracePeriodSeconds, int64(applyGrace.Seconds()))
		pod.Annotations = labels.Merge(labels.Set{"cluster-autoscaler.kubernetes.io/safe-to-evict": "false", "karpenter.sh/do-not-disrupt": "true"}, pod.Annotations)
	}
	return batchv1.Job{ObjectMeta: meta, Spec: batchv1.JobSpec{
		Template:     pod,
		BackoffLimit: new(int32(0)),
		// The failure policy records an eviction on the Job, which outlives the pod. The policy also implies
		// podReplacementPolicy: Failed, so a terminating pod is not replaced.
		PodFailurePolicy: &batchv1.PodFailurePolicy{Rules: []batchv1.PodFailurePolicyRule{{Action: batchv1.PodFailurePolicyActionFailJob,
			OnPodConditions: []batchv1.PodFailurePolicyOnPodConditionsPattern{{Type: corev1.DisruptionTarget, Status: corev1.ConditionTrue}}}}},
		// The deadline and the TTL take effect only if no executor is left to kill and delete the Job.
		ActiveDeadlineSeconds:   new(int64((max(0, time.Until(s.Deadline)) + killDelay + time.Minute).Seconds())),
		TTLSecondsAfterFinished: new(int32(jobRetention.Seconds())),
	}}
}

// loadTemplate returns the operator's pod template with the defaults filled in.
func loadTemplate(o Options) (pod corev1.PodTemplateSpec, err error) {
	if o.PodTemplate != "" {
		if err := readTemplate(o.PodTemplate, &pod); err != nil {
			return pod, problem.New(api.Invalid, "invalid --kubernetes-pod-template: %w", err).
				WithHint("the file holds a pod's metadata and spec; see docs/operations/kubernetes.md#pod-template")
		}
	}
	spec := &pod.Spec
	if len(spec.Containers) == 0 {
		spec.Containers = []corev1.Container{{Name: runnerContainer}}
	}
	runner := &spec.Containers[0]
	if runner.Image = cmp.Or(runner.Image, o.Image); runner.Image == "" {
		return pod, problem.New(api.Invalid, "--executor kubernetes requires --kubernetes-image").WithHint("use the Assize image of this version")
	}
	// As process 1, tini reaps the orphans of providers and provisioners.
	runner.Command = []string{"tini", "--", "assize", attempt.Argument, bootstrapDir + "/" + bootstrapKey}
	runner.WorkingDir = "/work"
	runner.TerminationMessagePolicy = cmp.Or(runner.TerminationMessagePolicy, corev1.TerminationMessageFallbackToLogsOnError)
	spec.RestartPolicy = corev1.RestartPolicyNever
	// By default, pods run on one architecture, because an apply reuses its plan's binaries.
	if spec.NodeSelector == nil && (spec.Affinity == nil || spec.Affinity.NodeAffinity == nil) {
		spec.NodeSelector = map[string]string{corev1.LabelOSStable: "linux", corev1.LabelArchStable: runtime.GOARCH}
	}
	addVolumes(spec, runner)
	setResources(&runner.Resources, o.Memory)
	setStorage(&runner.Resources, o.Disk)
	restrictPod(spec)
	return pod, nil
}

func readTemplate(path string, pod *corev1.PodTemplateSpec) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	text, err := io.ReadAll(io.LimitReader(file, templateMax+1))
	if len(text) > templateMax {
		return fmt.Errorf("%s is larger than %d KiB", path, templateMax>>10)
	}
	if err != nil {
		return err
	}
	if err := yaml.UnmarshalStrict(text, pod); err != nil {
		return err
	}
	documents, second := yamlv3.NewDecoder(bytes.NewReader(text)), any(nil)
	if documents.Decode(new(any)) == nil && documents.Decode(&second) == nil && second != nil {
		return fmt.Errorf("%s has more than one document", path)
	}
	for i, c := range pod.Spec.Containers {
		if i > 0 || c.Name != runnerContainer {
			return fmt.Errorf("unexpected container %q: name the only container runner, and list sidecars in initContainers with restartPolicy: Always", c.Name)
		}
		if c.Command != nil || c.Args != nil || c.WorkingDir != "" || c.RestartPolicy != nil {
			return errors.New("the runner's command, args, workingDir and restartPolicy cannot be set")
		}
	}
	if policy := pod.Spec.RestartPolicy; policy != "" && policy != corev1.RestartPolicyNever {
		return fmt.Errorf("restartPolicy is %s: must be Never", policy)
	}
	return nil
}

func addVolumes(spec *corev1.PodSpec, runner *corev1.Container) {
	for _, m := range []corev1.VolumeMount{
		{Name: "assize-work", MountPath: runner.WorkingDir}, {Name: "assize-tmp", MountPath: "/tmp"}, {Name: "assize-home", MountPath: "/var/lib/assize"},
	} {
		if !slices.ContainsFunc(runner.VolumeMounts, func(own corev1.VolumeMount) bool { return own.MountPath == m.MountPath }) {
			runner.VolumeMounts = append(runner.VolumeMounts, m)
			spec.Volumes = append(spec.Volumes, corev1.Volume{Name: m.Name, VolumeSource: corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}}})
		}
	}
	runner.VolumeMounts = append(runner.VolumeMounts, corev1.VolumeMount{Name: bootstrapVolume, MountPath: bootstrapDir, ReadOnly: true})
}

// setResources leaves the memory request equal to the limit, so that a node short of
// memory evicts other pods first.
func setResources(r *corev1.ResourceRequirements, memory int64) {
	if r.Limits == nil {
		r.Limits = corev1.ResourceList{}
	}
	if r.Requests == nil {
		r.Requests = corev1.ResourceList{}
	}
	if r.Limits.Memory().IsZero() {
		r.Limits[corev1.ResourceMemory] = *resource.NewQuantity(max(memory, r.Requests.Memory().Value()), resource.BinarySI)
	}
	if r.Limits.Cpu().IsZero() && r.Requests.Cpu().IsZero() {
		r.Requests[corev1.ResourceCPU] = resource.MustParse("250m")
	}
}

// setStorage requests space for the tool and a large provider: GKE Autopilot limits a pod to its
// request, which defaults to 1 GiB. Requesting the whole limit would waste other clusters' nodes.
func setStorage(r *corev1.ResourceRequirements, limit int64) {
	if r.Limits.StorageEphemeral().IsZero() && limit > 0 {
		r.Limits[corev1.ResourceEphemeralStorage] = *resource.NewQuantity(max(limit, r.Requests.StorageEphemeral().Value()), resource.BinarySI)
	}
	if limit := r.Limits.StorageEphemeral(); r.Requests.StorageEphemeral().IsZero() && !limit.IsZero() {
		r.Requests[corev1.ResourceEphemeralStorage] = *resource.NewQuantity(min(limit.Value(), storageRequest), resource.BinarySI)
	}
}

// restrictPod sets unset fields to meet the restricted Pod Security Standard.
func restrictPod(spec *corev1.PodSpec) {
	setDefault(&spec.AutomountServiceAccountToken, false)
	setDefault(&spec.EnableServiceLinks, false)
	setDefault(&spec.SecurityContext, corev1.PodSecurityContext{})
	setDefault(&spec.SecurityContext.RunAsNonRoot, true)
	setDefault(&spec.SecurityContext.SeccompProfile, corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault})
	for _, containers := range [][]corev1.Container{spec.InitContainers, spec.Containers} {
		for i := range containers {
			c := &containers[i]
			setDefault(&c.SecurityContext, corev1.SecurityContext{})
			setDefault(&c.SecurityContext.AllowPrivilegeEscalation, false)
			setDefault(&c.SecurityContext.ReadOnlyRootFilesystem, true)
			setDefault(&c.SecurityContext.Capabilities, corev1.Capabilities{Drop: []corev1.Capability{"ALL"}})
		}
	}
}

func setDefault[T any](field **T, value T) {
	if *field == nil {
		*field = &value
	}
}
