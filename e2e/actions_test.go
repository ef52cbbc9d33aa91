//go:build e2e

package e2e

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api/client"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/githubtest"
	"github.com/assize-iac/assize/internal/server/postgres/postgrestest"
)

// TestActions takes a pull request through the documented workflows under act.
func TestActions(t *testing.T) {
	t.Parallel()
	a := startActions(t)
	a.repository.Commit("change", map[string]string{"net/main.tf": actionsNet, "app/main.tf": actionsApp})
	number := a.repository.Open("ann", "change")
	a.runWorkflow("plan 1", "random_string.x will be created", "has-changes=true")
	a.check(os.Symlink(installedPath(t, *assize), filepath.Join(a.dir, "bin/assize"))) // later jobs skip the download
	a.runWorkflow("plan 2", "terraform_data.x will be created")
	a.awaitOutput(`(?s)"status": "planned",\s+"verdict".*"name": "lint"`, "rollout", "show", "acme/infra#1", "--json")

	a.repository.Comment(number, "ann", "assize apply")
	a.runWorkflow("apply 1", "net as net-role", "Run status: applied")
	a.runWorkflow("apply 2", "terraform_data.x will be created")
	a.runWorkflow("apply 2", "app as apply-role for 7800", "Run status: applied")
	a.awaitOutput(`"status": "applied",\s+"verdict"`, "rollout", "show", "acme/infra#1", "--json")
	a.awaitOutput("1 stack is queued", "unlock", "app", "--repository", "acme/infra")
	graph := func() string { return a.callAsAdmin("GET", "/v1/repositories/"+a.id+"/graph", "") }
	a.await("the unlock", func() bool { return strings.Count(graph(), `"locked_by":1`) == 1 })

	a.check(a.repository.Merge(number, "ann"))
	commit := a.repository.Commit("main", map[string]string{"app": "", "net/main.tf": strings.Replace(actionsNet, "= 8", "= 9", 1)})
	a.await("the merge", func() bool { return strings.Contains(graph(), commit) && !strings.Contains(graph(), `"locked_by":1`) })
	a.runWorkflow("plan 1", "has-changes=true") // of the direct push
	a.run(*assize, "rollout", "drift", "acme/infra")
	a.runWorkflow("drift 1", "drifted=true")

	a.repository.Commit("denied", map[string]string{"net/main.tf": strings.Replace(actionsNet, "= 8", "= 2", 1)})
	number = a.repository.Open("ann", "denied") // issues have taken numbers too
	a.runWorkflow("plan 1", "Run status: denied", "exit status 5")
	a.awaitOutput("too short", "rollout", "show", fmt.Sprint("acme/infra#", number), "--json")
}

const (
	actionsNet = `terraform {
  backend "local" {}
}
resource "random_string" "x" {
  length = 8
  provisioner "local-exec" { command = "echo net as $ROLE with $CLOUD_SECRET" }
}
output "length" { value = random_string.x.length }
`
	actionsApp = `terraform {
  backend "local" {}
}
data "terraform_remote_state" "net" {
  backend = "local"
  config  = { path = "../net/terraform.tfstate" }
}
resource "terraform_data" "x" {
  input = data.terraform_remote_state.net.outputs.length
  provisioner "local-exec" { command = "echo app as $(cat ~/role)" }
}
`
	// loginAction stands in for the AWS action, with credentials in the environment and in a file.
	loginAction = `inputs: {role-to-assume: {}, role-session-name: {}, role-duration-seconds: {}, aws-region: {}}
runs:
  using: composite
  steps:
    - shell: bash
      run: |
        echo "ROLE=${{ inputs.role-to-assume }}" >>"$GITHUB_ENV"
        echo "${{ inputs.role-to-assume }} for ${{ inputs.role-duration-seconds }}" >~/role
`
	jobSecret = "not-for-any-log"
)

type actionsSite struct {
	*deployment
	actions    *githubtest.Actions
	repository *githubtest.Repository
	id         string   // of the repository
	jobEnv     []string // without an API token
}

func startActions(t *testing.T) *actionsSite {
	gh := githubtest.Start(t)
	a := &actionsSite{deployment: &deployment{t: t, dir: t.TempDir()}, actions: gh.EnableActions(), repository: gh.Repository("acme/infra")}
	ca, bin := filepath.Join(a.dir, "data/ca.pem"), filepath.Join(a.dir, "bin")
	a.check(os.Mkdir(bin, 0o755))
	a.check(os.Symlink(installedPath(t, tofu.path), filepath.Join(bin, "tofu")))
	a.jobEnv = []string{"PATH=" + bin + ":/usr/bin:/bin", "HOME=" + t.TempDir(), "ASSIZE_CA=" + ca, "ASSIZE_TOOL_MIRROR=" + gh.URL,
		"TF_CLI_CONFIG_FILE=" + installedPath(t, "../.bin/e2e/providers/tofurc"), "CLOUD_SECRET=" + jobSecret, hostVariable + "=on",
		"ACTIONS_ID_TOKEN_REQUEST_TOKEN=" + githubtest.RequestToken, "ACT_DISABLE_VERSION_CHECK=1", "DOCKER_HOST=unix://" + a.dir + "/none"}
	a.setenv("PATH="+os.Getenv("PATH"), "HOME="+a.dir)
	a.installWorkflows()

	a.host = strings.Replace(a.freeAddress(), "127.0.0.1", "localhost", 1)
	a.setenv("DATABASE_URL="+postgrestest.URL(t), "ASSIZE_ARTIFACTS="+t.TempDir(), "ASSIZE_ARTIFACT_KEY="+a.run(*assize, "server", "keygen"))
	a.start(*assize, "server", "--data", "data", "--listen", a.host, "--allow-network", gh.Host, "--tool-mirror", gh.URL, "--provider-mirror", t.TempDir())
	a.awaitListener(a.host)
	roots, url := x509.NewCertPool(), "https://"+a.host
	roots.AppendCertsFromPEM([]byte(a.readFile(ca)))
	a.client = &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}}
	a.token = strings.TrimSpace(a.readFile(filepath.Join(a.dir, "data/admin-token")))
	a.setenv("ASSIZE_SERVER_URL="+url, "ASSIZE_API_KEY="+a.token, "ASSIZE_CA="+ca)
	api, err := client.New(client.Server{URL: url, Token: a.token, CA: ca})
	a.check(err)
	a.repository.SetRole("ann", "write")
	a.id = gh.Connect(api, a.client, url, "default", "acme/infra", forge.Actions).ID
	return a
}

// installWorkflows follows the manual, including its named check, and lints the result.
func (a *actionsSite) installWorkflows() {
	files := map[string]string{"assize.yaml": "environments: {net/: network, app/: apps}\npolicies: [{path: rules.yaml}]\n",
		"rules.yaml": "- {id: length, level: deny, type: random_string, path: length, op: gte, value: 8, message: too short}\n"}
	names, err := fs.Glob(os.DirFS("../actions"), "*/*.yml")
	a.check(err)
	for _, name := range names {
		files[strings.Replace(".github/assize/"+name, "assize/workflows", "workflows", 1)] = a.readFile("../actions/" + name)
	}
	files[".github/workflows/assize-dispatch.yml"] += regexp.MustCompile("(?s)```yaml(.*?)```").FindStringSubmatch(a.readFile("../docs/operations/github-actions.md"))[1]
	a.repository.Commit("main", files)
	a.run("/bin/sh", "-c", `git clone -q "$0" checkout && cd checkout && "$1"`, a.repository.Dir, installedPath(a.t, "../.bin/e2e/actionlint"))
	// act ignores a job's environment, so pass it to the fake's issuer.
	for name, text := range files {
		a.writeFile("checkout/"+name, strings.ReplaceAll(text, "\n    environment: ", "\n    env:\n      ACTIONS_ID_TOKEN_REQUEST_TOKEN: "+githubtest.RequestToken))
	}
	a.writeFile("login/action.yml", loginAction)
}

// runWorkflow runs the next dispatched workflow, given as "MODE WAVE". It must print all the
// wanted texts, and succeed unless the last one is an exit status.
func (a *actionsSite) runWorkflow(dispatch string, want ...string) {
	a.t.Helper()
	a.await(dispatch, func() bool { return len(a.actions.Started) > 0 })
	r := <-a.actions.Started
	if got := fmt.Sprint(r.Inputs["mode"], " ", r.Inputs["wave"]); got != dispatch {
		a.t.Fatalf("dispatched %s, want %s", got, dispatch)
	}
	args := strings.Fields(`workflow_dispatch -W .github/workflows/assize-dispatch.yml -P ubuntu-latest=-self-hosted -s GITHUB_TOKEN=dummy
		--container-daemon-socket - --action-offline-mode --no-cache-server --var ASSIZE_PLAN_ROLE=plan-role --var ASSIZE_APPLY_ROLE=apply-role
		--var ASSIZE_APPLY_ROLE_SECONDS=7800
		--var ASSIZE_APPLY_ROLE_MAP={"net/":"net-role"} --var ASSIZE_SERVER_URL=https://` + a.host)
	args = append(args, "--local-repository", "aws-actions/configure-aws-credentials@v5="+filepath.Join(a.dir, "login"))
	for name, value := range r.Inputs {
		args = append(args, "--input", fmt.Sprint(name, "=", value))
	}
	cmd := a.newCommand(a.t.Context(), "../.bin/e2e/act", args...)
	cmd.Dir, cmd.Env = filepath.Join(a.dir, "checkout"), append(a.jobEnv, "ACTIONS_ID_TOKEN_REQUEST_URL="+r.TokenURL)
	out, err := cmd.CombinedOutput()
	out = regexp.MustCompile("\x1b\\[[0-9;]*m").ReplaceAll(out, nil)
	r.Complete(map[bool]string{true: "success", false: "failure"}[err == nil])
	if strings.Contains(string(out), "provider host") {
		a.t.Errorf("%s did not use the provider host:\n%s", dispatch, out)
	}
	for _, text := range want {
		if (err != nil) != strings.HasPrefix(want[len(want)-1], "exit status") || !strings.Contains(string(out), text) || strings.Contains(string(out), jobSecret) {
			a.t.Fatalf("%s: want %q and no secret, got %v:\n%s", dispatch, text, err, out)
		}
	}
}

func (a *actionsSite) awaitOutput(pattern string, args ...string) {
	a.t.Helper()
	a.await(pattern, func() bool { return regexp.MustCompile(pattern).MatchString(a.run(*assize, args...)) })
}
