//go:build e2e && linux

package estate

import (
	"fmt"
	"io"
	"net"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"github.com/assize-iac/assize/internal/plan/estatetest"
	"github.com/assize-iac/assize/internal/server/postgres/cluster"
	"github.com/assize-iac/assize/tools/clouds"
)

const apiServer = "https://127.0.0.1:6443"

// A platform is a copy of the estate, with an empty cluster and database server for its platform.
type platform struct {
	shell       // in the copy's top directory
	certificate string
}

// startPlatform fails unless the network has only loopback.
func startPlatform(t *testing.T) platform {
	home := t.TempDir()
	cloud, err := clouds.Start(home)
	check(t, err)
	t.Cleanup(func() { cloud.Close() })
	authority, err := os.ReadFile(cloud.Certificate)
	check(t, err)
	check(t, os.Symlink(installedPath(t, "e2e/tofu-1.11"), filepath.Join(home, "tofu")))

	env := slices.Concat(cloud.Env(), estatetest.PlatformVariables(), []string{
		"HOME=" + home, "PATH=" + home + string(os.PathListSeparator) + os.Getenv("PATH"),
		"TF_CLI_CONFIG_FILE=" + installedPath(t, "e2e/platform-providers/tofurc"),
		"CHECKPOINT_DISABLE=1", "NO_COLOR=1", "GIT_CONFIG_NOSYSTEM=1", "TF_DISABLE_PLUGIN_TLS=1",
		"TF_VAR_endpoint=" + apiServer, "TF_VAR_ca_certificate=" + string(authority), "PGUSER=" + startPostgres(t),
	})
	p := platform{shell: shell{dir: estatetest.Checkout(t), env: env}, certificate: cloud.Certificate}

	servers := shell{dir: home, env: env}
	tokens := filepath.Join(home, "tokens")
	check(t, os.WriteFile(tokens, []byte(estatetest.AdminToken+",admin,1,system:masters\n"), 0o600))
	servers.start(t, "e2e/kubernetes/etcd", "--data-dir", "etcd")
	servers.start(t, "e2e/kubernetes/kube-apiserver", cloud.APIServerFlags(apiServer, tokens)...)
	p.request(t, "/api/v1/namespaces/default", "--retry", "120", "--retry-delay", "1", "--retry-all-errors")
	return p
}

// start runs an installed server until the test ends.
func (s shell) start(t *testing.T, name string, args ...string) {
	cmd := exec.Command(installedPath(t, name), args...)
	cmd.Dir = s.dir
	cmd.Env = s.env
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	check(t, cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
}

// startPostgres returns the name of the superuser. The provider cannot use the server's socket, so a relay serves the
// default port.
func startPostgres(t *testing.T) (user string) {
	programs, err := cluster.Find(installedPath(t, "postgres"))
	check(t, err)
	server, err := cluster.Scratch(t.Context(), programs)
	check(t, err)
	t.Cleanup(server.Stop)
	address, err := url.Parse(server.URL("postgres"))
	check(t, err)

	listener, err := net.Listen("tcp", "127.0.0.1:5432")
	check(t, err)
	t.Cleanup(func() { listener.Close() })
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			go relay(client, filepath.Join(address.Query().Get("host"), ".s.PGSQL.5432"))
		}
	}()
	return address.Query().Get("user")
}

// relay connects a client with a socket. The client reports any failure.
func relay(client net.Conn, socket string) {
	defer client.Close()
	server, err := net.Dial("unix", socket)
	if err != nil {
		return
	}
	go func() {
		defer server.Close()
		_, _ = io.Copy(server, client)
	}()
	_, _ = io.Copy(client, server)
}

// request calls the API server as its administrator, and returns the response.
func (p platform) request(t *testing.T, path string, flags ...string) string {
	t.Helper()
	curl := []string{"curl", "-fsS", "--cacert", p.certificate, "-H", "Authorization: Bearer " + estatetest.AdminToken, apiServer + path}
	return p.run(t, append(curl, flags...)...).stdout
}

const deployments = "/apis/apps/v1/namespaces/shop/deployments"

// patchWorker replaces a value of the worker's Deployment with a JSON value.
func (p platform) patchWorker(t *testing.T, path, value string) {
	patch := fmt.Sprintf(`[{"op": "replace", "path": %q, "value": %s}]`, path, value)
	p.request(t, deployments+"/worker", "-X", "PATCH", "-H", "Content-Type: application/json-patch+json", "-d", patch)
}

// scaleWorker changes the replicas that the worker ignores, as an autoscaler would.
func (p platform) scaleWorker(t *testing.T) { p.patchWorker(t, "/spec/replicas", "5") }

// hotfixWorker changes the worker's image, as a person would with kubectl.
func (p platform) hotfixWorker(t *testing.T) {
	p.patchWorker(t, "/spec/template/spec/containers/0/image", `"shop/worker:hotfix"`)
}
