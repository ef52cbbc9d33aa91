//go:build e2e

package e2e

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/assize-iac/assize/internal/forge/gitlabtest"
	"github.com/assize-iac/assize/tools/moto"
)

// A pipelineSite runs what assize init --ci writes. The fake GitLab hosts the Git repository for both services.
type pipelineSite struct {
	*deployment
	aws       *moto.Server
	fake      *gitlabtest.Server
	project   *gitlabtest.Project
	submodule string            // the path of a private one, or ""
	config    string            // the generated file
	inputs    map[string]string // of a manual run

	// runJobs runs the pipeline in a clone, for a pull request or else for main.
	runJobs  func(clone string, number int) ([]byte, error)
	comments func() string
}

const planKey = "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

const gitHubFile, gitLabFile = ".github/workflows/assize.yml", ".gitlab-ci.yml"

// useAct runs the jobs with stand-ins for the actions of a workflow, which must be pinned.
func (s *pipelineSite) useAct(workflow string, args ...string) {
	api := s.startCommentAPI()
	args = append(args, "--env", "ACTIONS_ID_TOKEN_REQUEST_URL="+api+"/oidc", "--env", "ACTIONS_ID_TOKEN_REQUEST_TOKEN=job-token")
	args = append(args, strings.Fields(`-P ubuntu-latest=-self-hosted --container-daemon-socket - --action-offline-mode --no-cache-server
		-s GITHUB_TOKEN=job-token -s ASSIZE_PLAN_KEY=`+planKey+" --env GITHUB_REPOSITORY=acme/infra --env GITHUB_API_URL="+api)...)
	scripts := map[string]string{
		"actions/cache":             "true",
		"actions/upload-artifact":   `mkdir -p ~/${{ inputs.name }}; cp ${{ inputs.path }} ~/${{ inputs.name }} || true`,
		"actions/download-artifact": `mv ~/${{ inputs.name }} ${{ inputs.path }}`,
	}
	for _, use := range regexp.MustCompile(`uses: (\S+)@(\S+)`).FindAllStringSubmatch(workflow, -1) {
		name, commit := use[1], use[2]
		if len(commit) != 40 {
			s.t.Fatalf("%s is not pinned to a commit", name)
		}
		action := fmt.Sprintf("inputs: {name: {}, path: {}}\nruns: {using: composite, steps: [{shell: bash, run: %q}]}\n", cmp.Or(scripts[name], "false"))
		args = append(args, "--local-repository", name+"@"+commit+"="+filepath.Dir(s.writeFile(name+"/action.yml", action)))
	}

	s.runJobs = func(clone string, number int) ([]byte, error) {
		main := s.project.RunGit("rev-parse", "main")
		name, event := "push", object{"ref": "refs/heads/main", "after": main, "before": s.project.RunGit("rev-parse", "main^")}
		if number != 0 {
			name, event = "pull_request", object{"number": number, "pull_request": object{"number": number,
				"base": object{"ref": "main", "sha": main}, "head": object{"ref": "topic", "sha": s.project.RunGit("rev-parse", "topic")}}}
		}
		if s.inputs != nil {
			name, event["inputs"] = "workflow_dispatch", s.inputs
		}
		event["repository"] = object{"default_branch": "main", "private": true, "full_name": "acme/infra"}
		text, err := json.Marshal(event)
		s.check(err)
		return s.newCommand(s.t.Context(), "../.bin/e2e/act", append([]string{name, "-C", clone, "-e", s.writeFile("event.json", string(text))}, args...)...).CombinedOutput()
	}
}

// startCommentAPI serves the part of GitHub's API that a job uses.
func (s *pipelineSite) startCommentAPI() string {
	var mu sync.Mutex
	var written []object
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		switch path := r.URL.Path; {
		case path == "/user" || r.Header.Get("Authorization") != "Bearer job-token":
			w.WriteHeader(http.StatusForbidden)
		case r.Method != http.MethodGet:
			var sent struct{ Body string }
			_ = json.NewDecoder(r.Body).Decode(&sent) // the test finds what is missing
			if r.Method == http.MethodPost {
				written = append(written, object{"id": len(written) + 1, "body": sent.Body, "user": object{"login": "github-actions[bot]"}})
			} else if id, err := strconv.Atoi(filepath.Base(path)); err == nil {
				written[id-1]["body"] = sent.Body
			}
			fmt.Fprint(w, "{}")
		case strings.HasSuffix(path, "/approvals"): // act starts each job at once, as if it were approved
			fmt.Fprint(w, `[{"state": "approved", "user": {"type": "User"}, "environments": [{"name": "production"}, {"name": "prod"}, {"name": "staging"}, {"name": "shared"}]}]`)
		case strings.Contains(path, "/environments/"):
			fmt.Fprint(w, `{"protection_rules": [{"type": "required_reviewers"}], "deployment_branch_policy": {}}`)
		case path == "/oidc":
			fmt.Fprintf(w, `{"value":"token-for-%s"}`, r.URL.Query().Get("audience"))
		case strings.HasSuffix(path, "/comments"):
			_ = json.NewEncoder(w).Encode(written) // the job reports a failure
		case strings.HasSuffix(path, "/pulls/1"):
			fmt.Fprintf(w, `{"head":{"sha":%q}}`, s.project.RunGit("rev-parse", "topic"))
		case strings.HasSuffix(path, "/pulls") && s.project.RunGit("branch", "--list", "topic") != "":
			fmt.Fprint(w, `[{"number":1,"merged_at":"2026-01-01T00:00:00Z"}]`)
		default:
			fmt.Fprint(w, "[]")
		}
	}))
	s.t.Cleanup(server.Close)
	s.comments = func() string {
		mu.Lock()
		defer mu.Unlock()
		return fmt.Sprint(written)
	}
	return server.URL
}

func (s *pipelineSite) useGitLab(more ...string) {
	s.comments = func() string { return s.project.Conversation(1) }
	s.runJobs = func(clone string, number int) ([]byte, error) {
		s.run("/bin/sh", "-ec", `mkdir -p job-cache "$0"; ln -s ~/job-cache "$0/cache"`, clone+"/.gitlab-ci-local")

		args := append([]string{installedPath(s.t, "../.bin/e2e/gitlab-ci-local"), "--cwd", clone, "--shell-isolation", "--force-shell-executor"}, more...)
		variables := []string{"ASSIZE_PLAN_KEY=" + planKey, "ASSIZE_FORGE_TOKEN=" + s.fake.Token("ci"), "CI_API_V4_URL=" + s.fake.URL + "/api/v4"}
		if number != 0 {
			variables = append(variables[1:], "CI_PIPELINE_SOURCE=merge_request_event", fmt.Sprint("CI_MERGE_REQUEST_IID=", number),
				"CI_MERGE_REQUEST_TARGET_BRANCH_NAME=main", "CI_MERGE_REQUEST_DIFF_BASE_SHA="+s.project.RunGit("rev-parse", "main"))
		}
		for input, value := range s.inputs {
			args = append(args, "--input", input+"="+value)
		}
		for _, v := range variables {
			args = append(args, "--variable", v)
		}
		return s.newCommand(s.t.Context(), "../.bin/e2e/node-26/node", args...).CombinedOutput()
	}
	s.fake.AddMembers("acme", gitlabtest.Reporter, "job") // a job's own token cannot push
}

func newPipelineSite(t *testing.T) *pipelineSite {
	s := &pipelineSite{deployment: &deployment{t: t, dir: t.TempDir()}, fake: gitlabtest.Start(t)}
	var err error
	s.aws, err = moto.Start(installedPath(t, "../.bin/e2e/moto"))
	s.check(err)
	t.Cleanup(s.aws.Stop)
	s.check(s.aws.CreateBucket("states"))
	s.setenv(s.aws.Env()...)
	s.setenv("HOME="+s.dir, "TMPDIR="+t.TempDir(), "PATH="+s.dir+"/bin:/usr/bin:/bin:"+installedPath(t, "../.bin/e2e/node-26"), "HTTPS_PROXY=http://127.0.0.1:1",
		"ACT_DISABLE_VERSION_CHECK=1", "DOCKER_HOST=unix://"+s.dir+"/none")

	// The jobs install a release, which this curl takes from a directory.
	s.check(os.Chmod(s.writeFile("bin/curl", "#!/bin/sh\nfor a; do case $a in https://*) cp ~/release/\"${a##*/}\" . || exit;; esac; done\n"), 0o755))
	s.check(os.Chmod(s.writeFile("release/assize", "#!/bin/sh\nexec '"+installedPath(t, *assize)+"' \"$@\"\n"), 0o755))
	s.run("/bin/sh", "-ec", "cd release; for a in amd64 arm64; do tar czf assize_linux_$a.tar.gz assize; done; sha256sum *.gz >checksums.txt")
	s.check(os.Symlink(installedPath(t, tofu.path), s.dir+"/bin/tofu"))

	s.fake.AddMembers("acme", gitlabtest.Developer, "ci", "job")
	s.project = s.fake.Project("acme/cloud/infra")
	return s
}

func (s *pipelineSite) commitPipeline(file, config string) {
	s.config = config
	s.project.Commit("main", map[string]string{file: config})
}

func (s *pipelineSite) backendText(name string) string { return formatS3Backend(s.aws, name) }

// formatS3Backend returns the arguments of a backend that keeps the state with a name in moto's bucket "states".
func formatS3Backend(aws *moto.Server, name string) string {
	return fmt.Sprintf(`
    bucket         = "states"
    key            = %q
    region         = "us-east-1"
    use_lockfile   = true
    use_path_style = true
    endpoints      = { s3 = %[2]q, iam = %[2]q, sts = %[2]q }
`, name, aws.URL())
}

// stackText returns a stack whose apply fails while the file NAME-outage exists.
func (s *pipelineSite) stackText(name, value string) string {
	return fmt.Sprintf(`terraform {
  backend "s3" {%s}
}
resource "terraform_data" "a" {
  triggers_replace = %s
  provisioner "local-exec" { command = "test ! -e %s/%s-outage" }
}
output "value" { value = terraform_data.a.triggers_replace }
`, s.backendText(name), value, s.dir, name)
}

// cloneBranch returns a shallow clone, relative to the site.
func (s *pipelineSite) cloneBranch(branch string) string {
	dir, err := os.MkdirTemp(s.dir, "clone")
	s.check(err)
	s.run("/usr/bin/env", "git", "clone", "--depth=1", "--branch", branch, "http://job:"+s.fake.Token("job")+"@"+s.fake.Host+"/acme/cloud/infra.git", dir)
	if s.submodule != "" {
		s.run("/bin/sh", "-ec", checkOutSubmodule, dir, s.submodule, s.fake.Token("job"))
	}
	return filepath.Base(dir)
}

// checkOutSubmodule leaves the login only in the submodule's own configuration, as runners do.
// act copies the clone once for each checkout step, so its files must be writable.
const checkOutSubmodule = `cd "$0"
header="Authorization: Bearer $2"
git -c http.extraheader="$header" submodule update --init
git -C "$1" config http.extraheader "$header"
chmod -R u+w .`

func (s *pipelineSite) expectPipeline(branch string, number int, succeeds bool, want string) string {
	s.t.Helper()
	out, err := s.runJobs(s.cloneBranch(branch), number)
	if (err == nil) != succeeds || !strings.Contains(string(out), want) || strings.Contains(string(out), planKey) {
		s.t.Fatalf("want %q, no key and success %t, got %v:\n%s", want, succeeds, err, out)
	}
	return string(out)
}

func (s *pipelineSite) expectState(name, value string) {
	s.t.Helper()
	if state, err := s.aws.Object("states", name); !strings.Contains(state, value) || strings.Contains(state, "tainted") {
		s.t.Fatalf("want %q in the state of %s, got %v:\n%s", value, name, err, state)
	}
}
