//go:build e2e && k8s

package e2e

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api/client"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/server/postgres/postgrestest"
	"github.com/assize-iac/assize/internal/worker/executor/executortest"
)

// These exist only in the private network of tools/kubernetes-node.
const (
	nodeIP       = "192.0.2.1"
	serviceIP    = "198.51.100.10"
	forgeAddress = nodeIP + ":3000"
	chart        = "../deploy/helm/assize"
)

// A cluster is the node with the chart's server installed.
type cluster struct {
	deployment
	target  executortest.Target
	loseJob *atomic.Bool // drops the response to the server's next new Job
}

func newCluster(t *testing.T) *cluster {
	node := os.Getenv("NODE_DIR")
	if node == "" {
		t.Fatal("this test needs its own cluster; run make e2e-k8s")
	}
	c := &cluster{deployment: deployment{t: t, dir: t.TempDir(), env: os.Environ(), host: serviceIP}, loseJob: new(atomic.Bool)}
	c.runProgram("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=assize",
		"-addext", "subjectAltName=IP:"+serviceIP+",IP:"+nodeIP, "-keyout", "tls.key", "-out", "tls.crt")
	ca, apiKeys := filepath.Join(c.dir, "tls.crt"), filepath.Join(node, "certs/apiserver")
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(c.readFile(ca) + c.readFile(apiKeys+".crt")))
	c.client = &http.Client{Timeout: patience, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, ForceAttemptHTTP2: true}}
	c.startProxy(nodeIP+":6444", apiKeys, "https://"+nodeIP+":6443")
	t.Cleanup(func() {
		if t.Failed() {
			out, _ := c.newCommand(context.Background(), "/bin/sh", "-c", `kubectl get pods,jobs -A; kubectl events -A --types Warning | grep -v DNS | tail -30
				kubectl logs -l app.kubernetes.io/name=assize --tail -1 | grep -v INFO | tail -30`).CombinedOutput()
			t.Logf("%s", out)
		}
	})

	artifacts := filepath.Join(c.dir, "artifacts")
	c.check(os.Mkdir(artifacts, 0o700))
	c.check(os.Chown(artifacts, 65532, 65532))
	c.claimVolume("default", "artifacts", artifacts)
	c.kubectl("label namespace default pod-security.kubernetes.io/enforce=restricted")
	c.kubectl("create secret generic tls --from-file tls.crt,tls.key,ca.crt=tls.crt")
	c.kubectl("create secret generic server --from-literal DATABASE_URL=%s --from-literal ASSIZE_ARTIFACT_KEY=%s", c.emptyDatabaseURL(), c.run(*assize, "server", "keygen"))
	c.installRelease("assize", "server")
	c.kubectl("rollout status deploy/assize")

	c.token = userToken.FindString(c.kubectl("exec deploy/assize -- assize server admin-token"))
	var err error
	c.target.Client, err = client.New(client.Server{URL: "https://" + c.host, Token: c.token, CA: ca})
	c.check(err)
	c.setenv("ASSIZE_SERVER_URL=https://"+c.host, "ASSIZE_CA="+ca)
	c.awaitListener(c.host + ":443")
	return c
}

// forSubtest returns a copy for a subtest.
func (c cluster) forSubtest(t *testing.T) *cluster {
	c.t, c.env = t, slices.Clone(c.env)
	return &c
}

func (c *cluster) runProgram(args ...string) string {
	c.t.Helper()
	return strings.TrimSpace(c.run("/usr/bin/env", args...))
}

func (c *cluster) kubectl(format string, args ...any) string {
	c.t.Helper()
	return c.runProgram(strings.Fields("kubectl " + fmt.Sprintf(format, args...))...)
}

// installRelease installs or upgrades a release with the values in testdata/kubernetes.
func (c *cluster) installRelease(release, mode string, args ...string) {
	c.t.Helper()
	values := installedPath(c.t, "testdata/kubernetes")
	c.runProgram(append([]string{"helm", "upgrade", "--install", release, installedPath(c.t, chart), "-f", values + "/node.yaml", "-f", values + "/" + mode + ".yaml"}, args...)...)
}

// awaitReplicas waits until the server's old pods are gone.
func (c *cluster) awaitReplicas(old string) {
	c.t.Helper()
	c.kubectl("rollout status deploy/assize")
	c.kubectl("wait --for delete --timeout 2m %s", old)
}

func (c *cluster) listReplicas() string {
	return c.kubectl("get pods -l app.kubernetes.io/instance=assize -o name")
}

// claimVolume offers a directory as a volume, because restricted pods cannot use hostPath.
func (c *cluster) claimVolume(namespace, name, dir string) {
	c.kubectl("create --validate=false -n %s -f %s", namespace, c.writeFile(name+".yaml", fmt.Sprintf(`
apiVersion: v1
kind: PersistentVolume
metadata: {name: %s}
spec: {accessModes: [ReadWriteMany], capacity: {storage: 1Gi}, hostPath: {path: %q}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: %[1]s}
spec: {accessModes: [ReadWriteMany], resources: {requests: {storage: 1Gi}}, volumeName: %[1]s}
`, name, dir)))
}

func (c *cluster) listen(address string) net.Listener {
	listener, err := net.Listen("tcp", address)
	c.check(err)
	c.t.Cleanup(func() { listener.Close() })
	return listener
}

// serve handles connections from pods, and returns its address.
func (c *cluster) serve(handle func(net.Conn)) string {
	listener := c.listen(nodeIP + ":0")
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go func() {
				defer conn.Close()
				handle(conn)
			}()
		}
	}()
	return listener.Addr().String()
}

// emptyDatabaseURL returns the URL of an empty database that pods can reach.
func (c *cluster) emptyDatabaseURL() string {
	config, err := pgx.ParseConfig(postgrestest.Empty(c.t))
	c.check(err)
	address := c.serve(func(pod net.Conn) {
		if database, err := net.Dial("unix", config.Host+"/.s.PGSQL.5432"); err == nil {
			go func() {
				defer database.Close()
				_, _ = io.Copy(database, pod)
			}()
			_, _ = io.Copy(pod, database)
		}
	})
	return fmt.Sprintf("postgres://%s@%s/%s?sslmode=disable", config.User, address, config.Database)
}

// startProxy serves target over TLS with keys.crt and keys.key.
func (c *cluster) startProxy(address, keys, target string) {
	to, err := url.Parse(target)
	c.check(err)
	proxy := httputil.NewSingleHostReverseProxy(to)
	proxy.Transport = c.client.Transport
	proxy.ErrorHandler = func(http.ResponseWriter, *http.Request, error) { panic(http.ErrAbortHandler) }
	proxy.ModifyResponse = func(res *http.Response) error {
		if res.StatusCode == http.StatusCreated && strings.HasSuffix(res.Request.URL.Path, "/jobs") && c.loseJob.Swap(false) {
			return io.ErrUnexpectedEOF
		}
		return nil
	}
	go http.ServeTLS(c.listen(address), proxy, keys+".crt", keys+".key")
}

// usePool sends new runs to a new agent pool, and returns a token for it.
func (c *cluster) usePool() string {
	var pool v1.AgentPool
	var token v1.AgentToken
	c.target.Ask(c.t, v1.CreateAgentPool{Organisation: "default", Name: rand.Text(), AgentPoolScope: v1.AgentPoolScope{AllStacks: true}}, &pool)
	c.target.Ask(c.t, v1.CreateAgentToken{Pool: pool.ID}, &token)
	c.target.AgentPool = pool.ID
	return token.Token
}

func (c *cluster) podField(a v1.Attempt, path string) string {
	return c.kubectl("get pods -A -l assize/attempt=%s -o jsonpath={.items[0].%s}", a.ID, path)
}

// signalAttempt signals all processes of an attempt's container.
func (c *cluster) signalAttempt(a v1.Attempt, name string) {
	var id string
	c.await("the container's status", func() bool {
		id = strings.TrimPrefix(c.podField(a, "status.containerStatuses[0].containerID"), "containerd://")
		return id != ""
	})
	c.runProgram("ctr", "-n", "k8s.io", "task", "kill", "--all", "--signal", name, id)
}

// evictPod makes the request of kubectl drain, and returns the HTTP status.
func (c *cluster) evictPod(a v1.Attempt, options string) string {
	c.await("the pod's status", func() bool { return c.podField(a, "status.phase") == "Running" })
	name := c.podField(a, "metadata.name")
	req, err := http.NewRequest("POST", fmt.Sprintf("https://%s:6443/api/v1/namespaces/%s/pods/%s/eviction", nodeIP, c.podField(a, "metadata.namespace"), name),
		strings.NewReader(fmt.Sprintf(`{"apiVersion":"policy/v1","kind":"Eviction","metadata":{"name":%q},"deleteOptions":%s}`, name, options)))
	c.check(err)
	req.Header = http.Header{"Authorization": {"Bearer admin"}, "Content-Type": {"application/json"}}
	res, err := c.client.Do(req)
	c.check(err)
	defer res.Body.Close()
	return res.Status
}
