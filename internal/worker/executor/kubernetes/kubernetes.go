// Package kubernetes executes each attempt as a Kubernetes Job (docs/operations/kubernetes.md). It
// uses the REST client directly, because the typed clients link in every API group.
package kubernetes

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/retry"
	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/executor"
)

// DefaultStartTimeout leaves a cluster autoscaler time to add a node.
const DefaultStartTimeout = 10 * time.Minute

const requestTimeout = 45 * time.Second

// Options configure a Backend.
type Options struct {
	Namespace    string
	Image        string
	PodTemplate  string // path of a PodTemplateSpec in YAML or JSON, or ""
	Kubeconfig   string // path; "" searches as kubectl does
	StartTimeout time.Duration
	Memory       int64 // the pod's memory limit in bytes, unless the template sets one
	Disk         int64 // the pod's ephemeral storage limit in bytes, unless the template sets one
}

// A Backend implements [executor.Backend] in one namespace.
type Backend struct {
	options  Options
	template corev1.PodTemplateSpec
	client   *rest.RESTClient
}

// New validates the options without contacting the cluster.
func New(o Options) (b *Backend, err error) {
	if len(validation.IsDNS1123Label(o.Namespace)) > 0 {
		return nil, problem.New(api.Invalid, "invalid --kubernetes-namespace %q: must name a namespace", o.Namespace).
			WithHint("create one that is used only for runs: kubectl create namespace assize-runs")
	}
	if o.StartTimeout < time.Second || o.StartTimeout > 24*time.Hour {
		return nil, problem.New(api.Invalid, "invalid --kubernetes-start-timeout %s: must be 1s to 24h", o.StartTimeout)
	}
	b = &Backend{options: o}
	if b.template, err = loadTemplate(o); err != nil {
		return nil, err
	}
	if b.client, err = connectCluster(o.Kubeconfig); err != nil {
		return nil, problem.New(api.Invalid, "cannot load the Kubernetes credentials: %w", err).
			WithHint("set --kubeconfig, or run in a pod with a service account token")
	}
	return b, nil
}

func connectCluster(kubeconfig string) (*rest.RESTClient, error) {
	rules := clientcmd.NewDefaultClientConfigLoadingRules()
	rules.ExplicitPath = kubeconfig
	config, err := clientcmd.NewNonInteractiveDeferredLoadingClientConfig(rules, &clientcmd.ConfigOverrides{}).ClientConfig()
	if err != nil {
		return nil, err
	}
	scheme := runtime.NewScheme()
	metav1.AddToGroupVersion(scheme, corev1.SchemeGroupVersion) // lets the client decode the API server's errors
	config.GroupVersion, config.NegotiatedSerializer = &corev1.SchemeGroupVersion, serializer.NewCodecFactory(scheme).WithoutConversion()
	config.UserAgent, config.WarningHandler = "assize", rest.NoWarnings{}
	// Turn off the client's rate limit: the API server throttles requests itself, and the default of 5 requests per
	// second would delay the start of runs.
	config.QPS = -1
	return rest.RESTClientFor(config)
}

func (b *Backend) newRequest(verb, resource string) *rest.Request {
	group := "/api/v1"
	if resource == "jobs" {
		group = "/apis/batch/v1"
	}
	return b.client.Verb(verb).AbsPath(group).NamespaceIfScoped(b.options.Namespace, resource != "namespaces").Resource(resource)
}

func (b *Backend) podsRequest(verb string, s executor.Sandbox) *rest.Request {
	return b.newRequest(verb, "pods").Param("labelSelector", attemptLabel+"="+s.Attempt)
}

// callAPI exchanges JSON documents; in and out may be nil.
func callAPI(ctx context.Context, r *rest.Request, in, out any) error {
	if in != nil {
		body, err := json.Marshal(in)
		if err != nil {
			return err
		}
		r.SetHeader("Content-Type", "application/json").Body(body)
	}
	result := r.Timeout(requestTimeout).Do(ctx)
	// Ignore Raw's error, because result.Error also includes the server's message.
	body, _ := result.Raw()
	if err := result.Error(); err != nil || out == nil {
		return err
	}
	return json.Unmarshal(body, out)
}

func ignoreError(expected func(error) bool, err error) error {
	if expected(err) {
		return nil
	}
	return err
}

// Host implements [executor.Backend]. The name includes the namespace's UID, which tells apart
// namespaces of the same name in different clusters.
func (b *Backend) Host(ctx context.Context) (string, error) {
	var namespace metav1.PartialObjectMetadata
	if err := callAPI(ctx, b.newRequest("GET", "namespaces").Name(b.options.Namespace), nil, &namespace); err != nil {
		return "", classifyError("read the namespace", err)
	}
	return fmt.Sprintf("kubernetes/%s/%s", namespace.Name, namespace.UID), nil
}

// Create creates the Job, then the Secret that its pod waits for. In this order the Job
// can own the Secret, and a Job from a delayed request never starts.
func (b *Backend) Create(ctx context.Context, s executor.Sandbox, boot attempt.Bootstrap, _ func(string) error) error {
	boot.StopReason = "the pod was evicted or deleted; if this recurs, ask the operator to check the nodes"
	document, err := json.Marshal(boot)
	if err != nil {
		return err
	}
	var job metav1.PartialObjectMetadata
	err = retryRequest(ctx, "create the Job", func() error {
		// Do not cancel the request with ctx. A canceled request could create the Job after Delete has looked for it.
		err := callAPI(context.WithoutCancel(ctx), b.newRequest("POST", "jobs"), b.buildJob(s), &job)
		if apierrors.IsAlreadyExists(err) {
			return callAPI(ctx, b.newRequest("GET", "jobs").Name(objectName(s)), nil, &job)
		}
		return err
	})
	if err != nil {
		return err
	}
	secret := corev1.Secret{ObjectMeta: objectMetadata(s), Immutable: new(true), Data: map[string][]byte{bootstrapKey: document}}
	secret.OwnerReferences = []metav1.OwnerReference{{APIVersion: "batch/v1", Kind: "Job", Name: job.Name, UID: job.UID}}
	return retryRequest(ctx, "create the Job's Secret", func() error {
		return ignoreError(apierrors.IsAlreadyExists, callAPI(ctx, b.newRequest("POST", "secrets"), secret, nil))
	})
}

// retryRequest repeats an idempotent request through about half a minute of temporary errors.
func retryRequest(ctx context.Context, action string, do func() error) error {
	return retry.Schedule{First: 250 * time.Millisecond, Longest: 16 * time.Second, Tries: 8}.Run(ctx, func() (bool, error) {
		err := classifyError(action, do())
		return problem.Code(err) == api.Unavailable, err
	})
}

// classifyError separates refusals, which need an operator, from temporary errors.
func classifyError(action string, err error) error {
	switch {
	case err == nil:
		return nil
	case apierrors.IsInvalid(err), apierrors.IsBadRequest(err), apierrors.IsNotFound(err),
		apierrors.IsForbidden(err) && !containsAny(err.Error(), "exceeded quota", "status unknown for quota"):
		return problem.New(api.Invalid, "Kubernetes refused to %s: %s", action, messageExcerpt(err.Error())).
			WithHint("ask the operator to check the namespace, its Role and the pod template")
	}
	return problem.New(api.Unavailable, "cannot %s in Kubernetes: %w", action, err)
}

// Delete waits until the Job and its pods are gone.
func (b *Backend) Delete(ctx context.Context, s executor.Sandbox) error {
	remove := func(resource string) error {
		r := b.newRequest("DELETE", resource).Name(objectName(s))
		return ignoreError(apierrors.IsNotFound, callAPI(ctx, r, metav1.DeleteOptions{PropagationPolicy: new(metav1.DeletePropagationBackground)}, nil))
	}
	// Delete the Secret first, because no pod can start without it. Delete the pods before the Job, because the garbage
	// collector would give them their full grace period.
	for _, step := range []func() error{
		func() error { return remove("secrets") },
		func() error { return b.killPods(ctx, s) },
		func() error { return remove("jobs") },
	} {
		if err := step(); err != nil {
			return classifyError("delete the Job", err)
		}
	}
	err := wait.PollUntilContextTimeout(ctx, 500*time.Millisecond, time.Minute, true, func(ctx context.Context) (bool, error) {
		job, pods, err := b.inspectJob(ctx, s)
		return err == nil && job == nil && len(pods.Items) == 0, err
	})
	return classifyError("confirm the deletion of "+objectName(s), err)
}

// killPods deletes the pods with the shortest grace period for which the API server still
// waits for the kubelet. With 0, a pod would disappear while its processes run.
func (b *Backend) killPods(ctx context.Context, s executor.Sandbox) error {
	return callAPI(ctx, b.podsRequest("DELETE", s), metav1.NewDeleteOptions(1), nil)
}

// inspectJob returns a nil Job if there is none. It reads the Job last, so that the Job's
// status accounts for pods that are gone.
func (b *Backend) inspectJob(ctx context.Context, s executor.Sandbox) (job *batchv1.Job, pods corev1.PodList, err error) {
	err = callAPI(ctx, b.podsRequest("GET", s), nil, &pods)
	if err == nil {
		err = ignoreError(apierrors.IsNotFound, callAPI(ctx, b.newRequest("GET", "jobs").Name(objectName(s)), nil, &job))
	}
	return job, pods, err
}
