package daemon

import "github.com/assize-iac/assize/internal/worker/executor/kubernetes"

func kubernetesSettings(o *kubernetes.Options) []Setting {
	return []Setting{
		{Flag: "kubernetes-namespace", Value: textValue{&o.Namespace, "NAME"}, Meaning: "namespace for the Jobs of runs; it should hold nothing else"},
		{Flag: "kubernetes-image", Value: textValue{&o.Image, "IMAGE"}, Meaning: "image of run pods, with this version of Assize"},
		{Flag: "kubernetes-pod-template", Value: textValue{&o.PodTemplate, "FILE"}, Meaning: "metadata and spec of run pods, in YAML or JSON"},
		{Flag: "kubernetes-start-timeout", Value: durationValue{&o.StartTimeout}, Meaning: "time that a pod may wait for quota, a node and its image"},
		{Flag: "kubeconfig", Value: textValue{&o.Kubeconfig, "FILE"}, Meaning: "credentials for Kubernetes", Default: "those of kubectl, or the pod's service account"},
	}
}

func (s *ExecutorSettings) kubernetesBackend() (*kubernetes.Backend, error) {
	o := s.Kubernetes
	o.Memory = int64(s.Memory) << 20
	o.Disk = int64(s.Host.Disk) << 20
	return kubernetes.New(o)
}
