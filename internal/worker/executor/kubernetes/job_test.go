package kubernetes

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func writeFile(t *testing.T, text string) string {
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestTemplateOverridesDefaults(t *testing.T) {
	const template = "\ufeff" + `---
metadata:
  labels: {team: a, assize/phase: plan}
spec:
  terminationGracePeriodSeconds: 5
  nodeSelector: {pool: runs}
  initContainers: [{name: proxy, image: proxy, restartPolicy: Always}]
  volumes: [{name: big, emptyDir: {}}]
  containers:
    - name: runner
      image: own
      resources: {requests: {memory: 8Gi}, limits: {cpu: 0.1}}
      volumeMounts: [{name: big, mountPath: /work}]
`
	pod, err := loadTemplate(Options{Image: "default", Memory: 1 << 30, Disk: 10 << 30, PodTemplate: writeFile(t, strings.ReplaceAll(template, "\n", "\r\n"))})
	if err != nil {
		t.Fatal(err)
	}
	pod = (&Backend{template: pod}).buildJob(applySandbox()).Spec.Template
	runner := pod.Spec.Containers[0]
	for name, ok := range map[string]bool{
		"labels":    pod.Labels["team"] == "a" && pod.Labels["assize/phase"] == "apply",
		"grace":     *pod.Spec.TerminationGracePeriodSeconds == 5,
		"nodes":     len(pod.Spec.NodeSelector) == 1,
		"sidecar":   !*pod.Spec.InitContainers[0].SecurityContext.AllowPrivilegeEscalation,
		"image":     runner.Image == "own",
		"resources": runner.Resources.Limits.Memory().String() == "8Gi" && runner.Resources.Requests.Cpu().IsZero(),
		"storage":   runner.Resources.Limits.StorageEphemeral().String() == "10Gi" && runner.Resources.Requests.StorageEphemeral().String() == "4Gi",
		"volumes":   len(runner.VolumeMounts) == 4 && len(pod.Spec.Volumes) == 4,
	} {
		if !ok {
			t.Errorf("wrong %s in %v", name, &pod)
		}
	}
}

func TestInvalidTemplates(t *testing.T) {
	for text, want := range map[string]string{
		"":                                   "requires --kubernetes-image",
		"spec: {nodeSelectors: {}}":          `unknown field "nodeSelectors"`,
		"spec: {}\nspec: {}":                 "already set",
		"spec: {}\n---\nmetadata: {}":        "more than one",
		"spec: {restartPolicy: OnFailure}":   "must be Never",
		"spec: {containers: [{name: main}]}": `unexpected container "main"`,
		`{"spec": {"containers": [{"name": "runner", "args": ["a"]}]}}`: "cannot be set",
		strings.Repeat("#", templateMax+1):                              "larger than 256 KiB",
	} {
		if _, err := loadTemplate(Options{PodTemplate: writeFile(t, text)}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.60q: got %v, want %s", text, err, want)
		}
	}
}
