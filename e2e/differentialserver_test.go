//go:build e2e

package e2e

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api/client"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge/githubtest"
	"github.com/assize-iac/assize/internal/server/daemon/daemontest"
	"github.com/assize-iac/assize/internal/server/postgres/postgrestest"
)

// A differentialServer executes the runs of all configurations for one version of a tool.
type differentialServer struct {
	*deployment
	tool     tool
	api      *client.Client
	toolEnv  []string // has no access to the server
	loginEnv []string
	forges   map[string]*githubtest.Server // by configuration, so that they share no rate limit
}

func startDifferentialServer(t *testing.T, tool tool, configurations []*configuration) *differentialServer {
	s := &differentialServer{deployment: &deployment{t: t, dir: t.TempDir()}, tool: tool, forges: map[string]*githubtest.Server{}}
	// The other product is installed too, so that running the wrong one shows in the state.
	other := terraform
	if tool == terraform {
		other = tofu
	}
	s.check(os.Symlink(installedPath(t, tool.path), filepath.Join(s.dir, tool.name)))
	s.check(os.Symlink(installedPath(t, other.path), filepath.Join(s.dir, other.name)))
	s.toolEnv = []string{"PATH=" + s.dir + ":" + os.Getenv("PATH"), "CHECKPOINT_DISABLE=1", "GOGC=400",
		"TF_CLI_CONFIG_FILE=" + installedPath(t, "../.bin/e2e/providers/tofurc")}

	data := filepath.Join(s.dir, "server")
	s.host, s.env = s.freeAddress(), slices.Clone(s.toolEnv)
	t.Cleanup(func() { s.check(daemontest.DeleteSandboxes(data)) })
	s.setenv("HOME="+s.dir, "DATABASE_URL="+postgrestest.Empty(t), "ASSIZE_ARTIFACTS="+t.TempDir(), "ASSIZE_ARTIFACT_KEY="+s.run(*assize, "server", "keygen"))
	var forgeHosts []string
	for _, c := range configurations {
		s.forges[c.name] = githubtest.Start(t)
		forgeHosts = append(forgeHosts, s.forges[c.name].Host)
	}
	s.start(*assize, "server", "--data", data, "--listen", s.host, "--allow-network", strings.Join(forgeHosts, ","), "--default-execution-mode", "remote",
		"--tool-mirror", "https://"+s.host, "--provider-mirror", s.mergeMirrors())
	s.awaitListener(s.host)

	ca, roots := filepath.Join(data, "ca.pem"), x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(s.readFile(ca)))
	s.client = &http.Client{Timeout: patience, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}}
	s.token = strings.TrimSpace(s.readFile(filepath.Join(data, "admin-token")))
	s.loginEnv = []string{"ASSIZE_SERVER_URL=https://" + s.host, "ASSIZE_API_KEY=" + s.token, "SSL_CERT_FILE=" + ca, "TF_TOKEN_" + s.host + "=" + s.token}
	var err error
	s.api, err = client.New(client.Server{URL: "https://" + s.host, Token: s.token, CA: ca})
	s.check(err)
	return s
}

// A serverStack is the stack on the server that a checkout plans.
type serverStack struct {
	*checkout
	name string
}

// setVariables stores input and environment variables until the returned function is called.
func (s serverStack) setVariables(inputs, env map[string]string) (remove func()) {
	for name, value := range inputs {
		isHCL := strings.HasPrefix(value, "[") || strings.HasPrefix(value, "{")
		s.run(*assize, "variable", "set", "--sensitive=false", fmt.Sprint("--hcl=", isHCL), "--", s.name, name, value)
	}
	for name, value := range env {
		s.run(*assize, "variable", "set", "--sensitive=false", "--env", "--", s.name, name, value)
	}
	return func() {
		for name := range inputs {
			s.run(*assize, "variable", "delete", s.name, name)
		}
		for name := range env {
			s.run(*assize, "variable", "delete", "--env", s.name, name)
		}
	}
}

// readRun fills in the plan of a run, and adds its logs to the output if it failed or has providers.
func (s serverStack) readRun(r *result, id string) {
	var run v1.Run
	s.check(s.server.api.Ask(s.t.Context(), v1.ShowRun{Run: id}, &run))
	if run.Error != "" || s.hosted || s.config.HostOnly {
		r.output += run.Error + "\n"
		s.executeProgram(r, nil, *assize, "run", "logs", id)
	}
	if run.Summary == nil {
		r.planExit = 1
		return
	}
	if run.HasChanges {
		r.planExit = 2
	}
	r.plan = []byte(s.callAsAdmin("GET", "/api/v2/runs/"+strings.Replace(id, "_", "-", 1)+"/plan/json-output", ""))
}

func (s serverStack) state() []byte {
	status, body := s.request("GET", "https://"+s.host+"/state/default/"+s.name, s.token, "")
	if status == http.StatusNotFound {
		return nil
	}
	if status/100 != 2 {
		s.t.Fatalf("cannot read the state: %d %s", status, body)
	}
	return []byte(body)
}
