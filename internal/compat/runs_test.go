//go:build integration

package compat

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/forge/githubtest"
	"github.com/assize-iac/assize/internal/server/postgres/postgrestest"
)

// TestRunData covers remote runs, dependency bundles, policy sets, evidence, agents, credential profiles,
// a connected repository, and a backup of them all.
func TestRunData(t *testing.T) { eachRelease(t, recordRuns, verifyRuns, firstRelease) }

// nowhere is a closed loopback port, for services that these tests must not reach.
const nowhere = "http://127.0.0.1:1"

// Runs are unconfined so that toolWrapper finds the pinned tool.
var executorFlags = []string{"--unconfined-runs", "--tool-mirror", nowhere}

// startRunServer turns off everything that would change the fixture as it ages.
func (s *session) startRunServer(database string, flags ...string) (stop func()) {
	s.wrapTool()
	flags = append(flags, "--run-retention", "0", "--rollout-retention", "0", "--workload-key-rotation", "0",
		"--aws-sts-url", nowhere, "--azure-login-url", nowhere, "--gcp-sts-url", nowhere, "--gcp-iam-url", nowhere)
	return s.startServer(database, append(flags, executorFlags...)...)
}

// startWithForge starts a run server that polls github and receives its webhooks.
func (s *session) startWithForge(database string, github *githubtest.Server, flags ...string) (stop func()) {
	stop = s.startRunServer(database, append(flags, "--poll-interval", "3s", "--allow-network", github.Host)...)
	github.SendWebhooks(s.http, s.url)
	return stop
}

func (s *session) startAgent() (stop func()) {
	cmd := s.newCommand(binary, append([]string{"agent", "--name", "worker", "--data", s.t.TempDir()}, executorFlags...)...)
	cmd.Env = append([]string{"ASSIZE_AGENT_TOKEN=" + s.readToken("agent-token")}, s.env...)
	var log strings.Builder
	cmd.Stderr = &log
	must(s.t, cmd.Start())
	return s.stopFunc(cmd, &log)
}

// startRun queues a run of one configuration file, and writes its ID to the file NAME.run.
func (s *session) startRun(name, stack, configuration, flags string) {
	s.writeFile("main.tf", configuration)
	s.exec(0, "tar", "czf", "configuration.tar.gz", "main.tf")
	s.writeFile(name+".run", firstID(s.t, s.runAssize("run start "+stack+" --archive configuration.tar.gz --detach --json "+flags)))
}

func (s *session) run(name string) string { return s.readFile(name + ".run") }

// awaitStatus repeats a command until its JSON object or list of them has the status.
func (s *session) awaitStatus(line, status string) {
	s.t.Helper()
	s.waitUntil("status "+status+" from assize "+line, func() (any, bool) {
		out := s.runAssize(line + " --json")
		for _, document := range decodeAll(s.t, out) {
			for _, item := range asList(document) {
				if objectAt(item)["status"] == status {
					return out, true
				} else if objectAt(item)["final"] == true {
					s.t.Fatalf("assize %s: want status %s:\n%s", line, status, out)
				}
			}
		}
		return out, false
	})
}

func (s *session) awaitRun(name, status string) {
	s.t.Helper()
	s.awaitStatus("run show "+s.run(name), status)
}

func resourceWith(input string) string {
	return `resource "terraform_data" "r" { input = "` + input + "\" }\n"
}

const releasedCommit = "0123456789abcdef0123456789abcdef01234567"

func recordRuns(t *testing.T, release string) {
	s, database, github := newSession(t), postgrestest.Empty(t), githubtest.Start(t)
	stop := s.startRunServer(database, "--allow-network", github.Host, "--poll-interval", "1s")
	s.writeFile("rules.yaml", "- {id: no-bad, level: deny, type: terraform_data, path: input, op: not_matches, value: bad, message: bad input}\n")
	s.writeFile("rego/p.rego", policyText)
	s.runAssize("policy publish base rules.yaml")
	s.runAssize("policy publish base rules.yaml rego")
	s.runAssize("policy attach base --everywhere --enforcement soft_mandatory")
	recordFinishedRuns(s)
	recordWaitingRun(s)
	recordAgent(s)
	recordRepository(s, github)
	s.runAssize("stack create cloud")
	s.runAssize("credential add prod --cloud aws --stack cloud --plan arn:aws:iam::123456789012:role/plan --apply arn:aws:iam::123456789012:role/apply")
	runValues(s).save(t, filepath.Join(release, "runs.txt"))
	stop()

	s.runAssize("server backup backup")
	s.packServer(database, filepath.Join(release, "runs.zip"))
}

// packServer archives a stopped server's database together with the session's directory.
func (s *session) packServer(database, archive string) {
	s.dumpDatabase(database)

	// A CA expires, and the rest is cache.
	entries, err := os.ReadDir(filepath.Join(s.dir, "data"))
	must(s.t, err)
	for _, entry := range entries {
		if entry.Name() != "artifacts" && entry.Name() != "admin-token" {
			must(s.t, os.RemoveAll(filepath.Join(s.dir, "data", entry.Name())))
		}
	}
	s.packDirectory(archive)
}

func recordFinishedRuns(s *session) {
	s.runAssize("stack create app")
	s.runAssize("stack set app --execution-mode remote --approvals 1")
	s.startRun("applied", "app", resourceWith("bad"), "--commit "+releasedCommit+" --repository-id acme/app")
	s.awaitRun("applied", "needs_override")
	s.runAssize("run override " + s.run("applied") + " --justification released")
	s.approveAs("reviewer", "run approve "+s.run("applied")+" -m approved")
	s.awaitRun("applied", "applied")
	s.writeFile("evidence.json", s.runAssize("run evidence "+s.run("applied")))
	s.writeFile("evidence.pub", s.runAssize("run public-key"))
	s.startRun("finished", "app", resourceWith("good"), "--plan-only")
	s.awaitRun("finished", "finished")
	s.startRun("failed", "app", "resource {", "")
	s.awaitRun("failed", "failed")
}

// recordWaitingRun leaves a run that needs approval. Its module's source disappears, so it can only be
// applied from its dependency bundle.
func recordWaitingRun(s *session) {
	s.writeFile("module/main.tf", "variable \"text\" {}\n"+resourceWith("module-${var.text}"))
	s.exec(0, "tar", "czf", "module.tar.gz", "-C", "module", "main.tf")
	modules := httptest.NewServer(http.FileServer(http.Dir(s.dir)))
	defer modules.Close()
	s.runAssize("stack create net")
	s.runAssize("stack set net --execution-mode remote --approvals 1")
	s.runAssize("variable set net stored s")
	s.runAssize("variable set net secret " + secretValue + " --sensitive")
	s.runAssize("variable set net TF_VAR_environment e --env")
	s.startRun("waiting", "net", `variable "stored" {}
variable "secret" { sensitive = true }
variable "environment" {}
module "m" {
  source = "`+modules.URL+`/module.tar.gz"
  text   = "${var.stored}-${var.environment}-${var.secret}"
}
`, "")
	s.awaitRun("waiting", "needs_approval")
}

// recordAgent leaves a run that an agent applied, and one that waits for an agent.
func recordAgent(s *session) {
	s.runAssize("stack create edge")
	s.runAssize("agent pool create datacenter --stacks edge")
	s.writeFile("agent-token", s.runAssize("agent token create datacenter"))
	s.runAssize("stack set edge --execution-mode agent --agent-pool datacenter")
	stop := s.startAgent()
	s.startRun("agent", "edge", resourceWith("one"), "--auto-apply")
	s.awaitRun("agent", "applied")
	stop()
	s.startRun("queued", "edge", resourceWith("two"), "--auto-apply")
}

// recordRepository leaves a connected repository with a planned pull request.
func recordRepository(s *session, github *githubtest.Server) {
	repository := github.Repository("acme/infra")
	repository.SetRole("ann", "write")
	repository.Commit("main", map[string]string{"assize.yaml": "tool: tofu\n", "dns/main.tf": localBackend + resourceWith("one")})
	s.connectRepository(github)
	repository.Commit("change", map[string]string{"dns/main.tf": localBackend + resourceWith("two")})
	repository.Open("ann", "change")
	s.awaitStatus("rollout list acme/infra", "planned")
}

func (s *session) connectRepository(github *githubtest.Server) {
	keys := s.t.TempDir()
	writeFile(s.t, filepath.Join(keys, "app.pem"), githubtest.PrivateKey())
	s.writeFile("webhook-secret", github.Forge("").WebhookSecret)
	s.runAssize(fmt.Sprint("forge add github --url ", github.URL, " --app-id ", githubtest.AppID, " --private-key-file ", keys, "/app.pem --webhook-secret-file webhook-secret"))
	s.runAssize("repo connect acme/infra")
}

var (
	loopbackHost = regexp.MustCompile(`127\.0\.0\.1:\d+`)
	// wording matches text that the running server composes, which a release may reword.
	wording = regexp.MustCompile(`^[^=]*(\.hint|\.next_step|\.verdict|\.setup|\.webhook_problem|\.webhook_hint|\.blockers\[\d+\]\.message) = "`)
)

// addServerValues records the values of a response, without ports and wording.
func (f facts) addServerValues(t *testing.T, name, text string) {
	if strings.Contains(text, secretValue) {
		t.Errorf("%s reveals a sensitive variable", name)
	}

	f.addValues(t, name, loopbackHost.ReplaceAllString(text, "HOST"))
	maps.DeleteFunc(f, func(fact string, _ bool) bool { return wording.MatchString(fact) })
}

func runValues(s *session) facts {
	f := facts{}
	add := func(name, text string) { f.addServerValues(s.t, name, text) }
	for _, line := range []string{
		"stack show net", "stack show edge", "variable list net", "policy list base", "policy attachments", "agent pool list", "credential show prod",
		"signing-key list", "forge list", "repo list", "rollout show acme/infra#1",
	} {
		add(line, s.runAssize(line+" --json"))
	}
	for _, name := range []string{"applied", "finished", "failed", "waiting", "agent"} {
		add(name+" run", s.runAssize("run show --json "+s.run(name)))
		add(name+" attempts", s.runAssize("run attempts --json "+s.run(name)))
		add(name+" log", s.adminRequest(200, "GET", "/v1/runs/"+s.run(name)+"/logs/plan", ""))
	}
	add("applied policy", s.adminRequest(200, "GET", "/v1/runs/"+s.run("applied")+"/policy", ""))
	var envelope struct{ Payload []byte }
	must(s.t, json.Unmarshal([]byte(s.runAssize("run evidence "+s.run("applied"))), &envelope))
	add("evidence", string(envelope.Payload))
	return f
}

func verifyRuns(t *testing.T, release string) {
	t.Run("upgraded", func(t *testing.T) {
		s, database := loadServer(t, filepath.Join(release, "runs.zip"))
		s.startRunServer(database)
		runValues(s).verify(t, filepath.Join(release, "runs.txt"))
		checkEvidence(s)
		checkExplorer(s)
		checkWebhookSecret(s)
		applyWaitingRun(s)
		s.startAgent()
		s.awaitRun("queued", "applied")
		s.expectOutput(0, "state pull edge", `"two"`)
		s.runAssize("server verify")
	})
	t.Run("restored from the release's backup", func(t *testing.T) {
		s, database := newSession(t), postgrestest.Empty(t)
		s.unpackDirectory(filepath.Join(release, "runs.zip"))
		must(t, os.RemoveAll(filepath.Join(s.dir, "data/artifacts")))
		s.setenv("DATABASE_URL="+database, "ASSIZE_ARTIFACTS=data/artifacts", "ASSIZE_ARTIFACT_KEY="+artifactKey)
		s.runAssize("server restore backup")
		s.startRunServer(database)
		s.runAssize("run resume")
		runValues(s).verify(t, filepath.Join(release, "runs.txt"))
		checkEvidence(s)
		checkExplorer(s)
		applyWaitingRun(s)
	})
}

// checkEvidence verifies the released export and a new one of the same run, both with the released key.
func checkEvidence(s *session) {
	s.writeFile("exported-again.json", s.runAssize("run evidence "+s.run("applied")))
	s.writeFile("app.tfstate", s.runAssize("state pull app"))
	for _, file := range []string{"evidence.json", "exported-again.json"} {
		s.expectOutput(0, "verify "+file+" --key evidence.pub --status applied --state app.tfstate --commit "+releasedCommit, "released")
	}
}

// applyWaitingRun approves the released plan, and verifies the new evidence with the released key.
func applyWaitingRun(s *session) {
	s.expectOutput(3, "run approve "+s.run("waiting"), "your own run") // the stored rule has the safe default
	s.approveAs("approver", "run approve "+s.run("waiting"))
	s.awaitRun("waiting", "applied")
	s.writeFile("net.tfstate", s.runAssize("state pull net"))
	if state := s.readFile("net.tfstate"); !strings.Contains(state, `"module-s-e-`+secretValue+`"`) {
		s.t.Errorf("the state lacks the planned value:\n%s", state)
	}
	s.writeFile("new-evidence.json", s.runAssize("run evidence "+s.run("waiting")))
	s.expectOutput(0, "verify new-evidence.json --key evidence.pub --status applied --state net.tfstate", "base")
}

// checkWebhookSecret sends a webhook as the connected forge. The forge itself is gone, and without
// --allow-network the server does not dial its address.
func checkWebhookSecret(s *session) {
	for secret, accepted := range map[string]bool{s.readFile("webhook-secret"): true, "another secret": false} {
		if status := s.sendPing(secret); (status < 300) != accepted {
			s.t.Errorf("webhook: got status %d, want accepted=%t", status, accepted)
		}
	}
}

// sendPing sends a webhook of acme/infra that is signed with a secret, and returns the status of the response.
func (s *session) sendPing(secret string) int {
	const body = `{"repository":{"id":4294967297,"full_name":"acme/infra"}}`
	mac := hmac.New(sha256.New, []byte(secret))
	mac.Write([]byte(body))
	req, err := http.NewRequestWithContext(s.t.Context(), "POST", s.url+"/webhooks/github", strings.NewReader(body))
	must(s.t, err)
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("X-GitHub-Event", "ping")
	req.Header.Set("X-GitHub-Delivery", "after-upgrade")
	req.Header.Set("X-GitHub-Hook-Installation-Target-ID", fmt.Sprint(githubtest.AppID))
	req.Header.Set("X-Hub-Signature-256", fmt.Sprintf("sha256=%x", mac.Sum(nil)))
	res, err := s.http.Do(req)
	must(s.t, err)
	res.Body.Close()
	return res.StatusCode
}
