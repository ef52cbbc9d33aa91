//go:build e2e && linux

package clouds_test

import (
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/assize-iac/assize/tools/clouds"
)

// The two clusters share one etcd, and accept one token.
const (
	firstCluster  = "https://127.0.0.1:6443"
	secondCluster = "https://127.0.0.1:6444"
	clusterToken  = "admin-token"
)

// services are the servers of one test, which make e2e-clouds runs with only loopback.
type services struct {
	*clouds.Server
	t   *testing.T
	dir string
}

func startServices(t *testing.T) *services {
	s := &services{t: t, dir: t.TempDir()}
	var err error
	s.Server, err = clouds.Start(s.dir)
	s.check(err)
	t.Cleanup(func() { s.Close() })

	s.check(os.Mkdir(filepath.Join(s.dir, "bin"), 0o755))
	for name, program := range map[string]string{"assize": "assize", "tofu": "tofu", "terraform": "e2e/terraform-1.15", "terragrunt": "e2e/terragrunt-1.0"} {
		s.check(os.Symlink(s.installed(program), filepath.Join(s.dir, "bin", name)))
	}
	return s
}

func (s *services) check(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// installed returns the absolute path of a file in .bin.
func (s *services) installed(name string) string {
	path, err := filepath.Abs(filepath.Join("../../.bin", name))
	s.check(err)
	return path
}

// environ has nothing of the caller's environment but PATH.
func (s *services) environ() []string {
	return append(s.Env(), "HOME="+s.dir, "PATH="+filepath.Join(s.dir, "bin")+":"+os.Getenv("PATH"),
		"TF_CLI_CONFIG_FILE="+s.installed("e2e/cloud-providers/tofurc"), "CHECKPOINT_DISABLE=1", "TF_INPUT=0",
		"CONSUL_HTTP_ADDR="+consulAddress)
}

func (s *services) command(program string, args ...string) *exec.Cmd {
	cmd := exec.Command(program, args...)
	cmd.Dir, cmd.Env = s.dir, s.environ()
	return cmd
}

// run returns the output of a command that must succeed.
func (s *services) run(program string, args ...string) string {
	s.t.Helper()
	var stderr strings.Builder
	cmd := s.command(program, args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		s.t.Fatalf("%s: %v\n%s", cmd, err, &stderr)
	}
	return string(out)
}

// start runs an installed server until the test ends.
func (s *services) start(name string, args ...string) {
	cmd := s.command(s.installed(name), args...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	s.check(cmd.Start())
	s.t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
}

// request has curl repeat a request until its server is ready.
func (s *services) request(args ...string) string {
	s.t.Helper()
	return s.run("curl", append([]string{"-fsS", "--cacert", s.Certificate, "--retry", "120", "--retry-delay", "1", "--retry-all-errors"}, args...)...)
}

// writeFile returns the path of a new file.
func (s *services) writeFile(text string) string {
	path := filepath.Join(s.dir, rand.Text())
	s.check(os.WriteFile(path, []byte(text), 0o600))
	return path
}

// startClusters runs API servers without controllers or nodes.
func (s *services) startClusters(urls ...string) {
	s.start("e2e/kubernetes/etcd", "--data-dir", "etcd")
	tokens := s.writeFile(clusterToken + ",admin,1,system:masters\n")
	for _, url := range urls {
		s.start("e2e/kubernetes/kube-apiserver", s.APIServerFlags(url, tokens)...)
		s.request("-H", "Authorization: Bearer "+clusterToken, url+"/api/v1/namespaces/default")
	}
}

// writeKubeconfig returns a new file with new names in it, as a CI job's login makes one.
func (s *services) writeKubeconfig(server string) string {
	return s.writeFile(fmt.Sprintf(`apiVersion: v1
kind: Config
current-context: %[1]s
contexts: [{name: %[1]s, context: {cluster: %[1]s, user: %[1]s}}]
clusters: [{name: %[1]s, cluster: {server: %[2]q}}]
users: [{name: %[1]s, user: {token: %[3]s}}]
`, "job-"+rand.Text(), server, clusterToken))
}
