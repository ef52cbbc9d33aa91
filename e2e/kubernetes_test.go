//go:build e2e && k8s

package e2e

import (
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge/githubtest"
	"github.com/assize-iac/assize/internal/worker/executor/executortest"
)

// TestKubernetes runs its cases concurrently, so the rolling restart can hit any of them.
func TestKubernetes(t *testing.T) {
	c := newCluster(t)
	var others sync.WaitGroup
	defer others.Wait()
	c.loseJob.Store(true)
	for name, test := range map[string]func(*cluster){
		"rollout": (*cluster).testRollout, "agent": (*cluster).testAgent, "failures": (*cluster).testFailures, "chart": (*cluster).testChart,
	} {
		c.spawnSubtest(&others, name, test)
	}
	x := c.target
	x.LoseCreate = func(*testing.T) func() bool { return func() bool { return !c.loseJob.Load() } }
	x.Kill = func(t *testing.T, a v1.Attempt) {
		if status := c.forSubtest(t).evictPod(a, "{}"); !strings.HasPrefix(status, "429") {
			t.Errorf("a drain must wait for an apply, but got %s", status)
		}
		c.forSubtest(t).signalAttempt(a, "SIGKILL")
	}
	x.Leftovers = func(t *testing.T) []string {
		return strings.Fields(c.forSubtest(t).kubectl("get jobs,pods,secrets -n assize-runs -o name"))
	}
	x.ShortenTimeout = func(*testing.T) {
		others.Wait()
		old := c.listReplicas()
		c.installRelease("assize", "server", "--set", "env.ASSIZE_RUN_TIMEOUT=8s,replicas=1")
		c.awaitReplicas(old)
	}
	executortest.Contract(t, x)
}

func (c *cluster) spawnSubtest(group *sync.WaitGroup, name string, test func(*cluster)) {
	group.Go(func() { c.t.Run(name, func(t *testing.T) { test(c.forSubtest(t)) }) })
}

func (c *cluster) expectEnd(r *executortest.Run, status string, want ...string) {
	c.t.Helper()
	r.Ends(status)
	c.t.Log(r.Error)
	for _, part := range want {
		if !strings.Contains(r.Error, part) {
			c.t.Errorf("the error lacks %q", part)
		}
	}
}

// waveStack reports its apply to the test, and waits for the reply.
const waveStack = `terraform {
  backend "local" {}
}
resource "terraform_data" "a" {
  provisioner "local-exec" {
    command = "bash -c 'exec 3<>/dev/tcp/%s; echo %d >&3; read <&3'"
  }
}`

// testRollout replaces both replicas during the first of three waves.
func (c *cluster) testRollout() {
	c.await("the contract's lost response", func() bool { return !c.loseJob.Load() })
	applies, restarted := make(chan int, 10), make(chan struct{})
	address := c.serve(func(conn net.Conn) {
		wave := -1
		_, _ = fmt.Fscanln(conn, &wave)
		applies <- wave
		<-restarted
		fmt.Fprintln(conn)
	})
	files := map[string]string{"wave1/.assize.yaml": "depends_on: [wave0]", "wave2/.assize.yaml": "depends_on: [wave1]"}
	for wave := range 3 {
		files[fmt.Sprintf("wave%d/main.tf", wave)] = fmt.Sprintf(waveStack, strings.Replace(address, ":", "/", 1), wave)
	}
	fake := githubtest.Start(c.t)
	c.startProxy(forgeAddress, filepath.Join(c.dir, "tls"), fake.URL)
	fake.URL = "https://" + forgeAddress
	repo := fake.Repository(repositoryName)
	repo.SetRole("author", "write")
	repo.Commit("main", map[string]string{"assize.yaml": "version: 1"})
	fake.Connect(c.target.Client, c.client, "https://"+c.host, "default", repositoryName, "")
	j := &journey{deployment: &c.deployment, repo: fakeRepository{repo}}
	head := repo.Commit("stacks", files)
	number := repo.Open("author", "stacks")
	j.expectCheck(head, "assize/plan", "success")
	repo.Comment(number, "author", "assize apply")
	j.expectText(func() string { return fmt.Sprint(len(applies)) }, "1")

	old := c.listReplicas()
	c.kubectl("rollout restart deploy/assize")
	c.awaitReplicas(old)
	if len(strings.Fields(old)) != 2 || len(applies) != 1 {
		c.t.Errorf("want two replicas and one apply so far, got %q and %d", old, len(applies))
	}
	close(restarted)
	j.expectCheck(head, "assize/apply", "success")
	var order []int
	for len(applies) > 0 {
		order = append(order, <-applies)
	}
	if !slices.Equal(order, []int{0, 1, 2}) {
		c.t.Errorf("applied the waves %v", order)
	}
}

func (c *cluster) testAgent() {
	c.kubectl("create secret generic agent --from-literal ASSIZE_AGENT_TOKEN=%s", c.usePool())
	c.installRelease("assize-agent", "agent")
	c.claimVolume("assize-agent-runs", "providers", installedPath(c.t, "../.bin/e2e/providers"))
	var cases sync.WaitGroup
	defer cases.Wait()
	c.spawnSubtest(&cases, "provider and image", func(c *cluster) {
		c.target.Start(c.t, c.readFile("testdata/kubernetes/main.tf")).Ends("applied")
	})
	c.spawnSubtest(&cases, "eviction", func(c *cluster) {
		r := c.target.Start(c.t, executortest.Hangs)
		c.t.Log(c.evictPod(r.Hanging(), "{}"))
		c.expectEnd(r, "failed", "evicted")
		if r.StateAfter == "" {
			c.t.Error("the state was not saved")
		}
	})
	c.spawnSubtest(&cases, "eviction without a result", func(c *cluster) {
		r := c.target.Start(c.t, executortest.Hangs)
		a := r.Hanging()
		c.signalAttempt(a, "SIGSTOP")
		c.t.Log(c.evictPod(a, `{"gracePeriodSeconds":1}`))
		c.expectEnd(r, "uncertain", "the pod was evicted")
		job := "-n assize-agent-runs job -l assize/attempt=" + a.ID
		c.kubectl("wait --for condition=Failed %s", job)
		if got := c.kubectl("get %s -o jsonpath={..status.failed},{..status.conditions[0].reason}", job); got != "1,PodFailurePolicy" {
			c.t.Errorf("want a preserved Job that records the eviction of its only pod, got %s", got)
		}
	})
}

// testFailures gives each case its own namespace, and an agent outside the cluster.
func (c *cluster) testFailures() {
	const gigabyte = `output "a" { value = sha1(join("", [for i in range(1000) : indent(1000000, "\n${i}")])) }`
	var cases sync.WaitGroup
	defer cases.Wait()
	for _, test := range []struct{ name, flags, pod, quota, cause, detail string }{
		{name: "out-of-memory", cause: "memory"},
		{name: "image-pull", flags: "--kubernetes-image localhost/missing:1 --kubernetes-start-timeout 30s", cause: "cannot pull the image localhost/missing:1"},
		{name: "unschedulable", flags: "--kubernetes-start-timeout 20s", pod: "nodeSelector: {pool: none}", cause: "unschedulable", detail: "0/1 nodes"},
		{name: "quota", flags: "--kubernetes-start-timeout 30s", quota: "pods=0", cause: "did not create the pod", detail: "exceeded quota"},
		{name: "admission", pod: "securityContext: {runAsNonRoot: false}", cause: "refused the pod", detail: "violates PodSecurity"},
	} {
		c.spawnSubtest(&cases, test.name, func(c *cluster) {
			c.kubectl("create namespace %s", test.name)
			c.kubectl("label namespace %s pod-security.kubernetes.io/enforce=restricted", test.name)
			if test.quota != "" {
				c.kubectl("create quota limit -n %s --hard %s", test.name, test.quota)
			}
			c.setenv("ASSIZE_AGENT_TOKEN="+c.usePool(), "ASSIZE_KUBERNETES_IMAGE=localhost/assize:dev")
			c.start(*assize, append([]string{"agent", "--data", c.t.TempDir(), "--executor", "kubernetes", "--kubernetes-namespace", test.name, "--run-memory", "256",
				"--tool-mirror", "https://" + c.host, "--kubernetes-pod-template", c.writeFile(test.name+".yaml", "spec: {"+test.pod+"}")}, strings.Fields(test.flags)...)...)
			r := c.target.Start(c.t, gigabyte)
			c.expectEnd(r, "failed", test.cause, test.detail)
			r.Await("cleanup", func() bool {
				return !slices.ContainsFunc(r.Attempts(), func(a v1.Attempt) bool { return a.Cleaned == nil })
			})
			if left := c.kubectl("get jobs,pods,secrets -n %s -o name", test.name); left != "" {
				c.t.Errorf("not deleted: %s", left)
			}
		})
	}
}

// testChart covers the Role's limits and the values that the installed releases do not use.
func (c *cluster) testChart() {
	const canI = "kubectl auth can-i --as system:serviceaccount:default:assize "
	template := "helm template other " + installedPath(c.t, chart) + " --set url=https://assize.example.test,existingSecret=s,server.artifacts.url=s3://b"
	for command, want := range map[string]string{
		canI + "get secrets":                "no\n",
		canI + "create jobs":                "no\n",
		canI + "get secrets -n assize-runs": "no\n",
		template:                            "set server.tlsSecret",
		template + ",replicaCount=3":        "replicaCount",
		template + ",server.tlsSecret=t,runs.namespace=default": "must differ",
	} {
		if out, err := c.newCommand(c.t.Context(), "/usr/bin/env", strings.Fields(command)...).CombinedOutput(); err == nil || !strings.Contains(string(out), want) {
			c.t.Errorf("%s: want a failure with %q, got %s", command, want, out)
		}
	}
	ingress := c.runProgram(strings.Fields(template + ",server.trustedProxies={10.0.0.0/8},server.ingress.enabled=true,runs.capacity=0,image.pullSecrets={a,b},nodeSelector.a=b")...)
	if out := c.kubectl("create --dry-run=server --warnings-as-errors -f %s", c.writeFile("ingress.yaml", ingress)); !strings.Contains(out, "ingress") || strings.Contains(out, "role") {
		c.t.Errorf("want an Ingress and no Role:\n%s", out)
	}
}
