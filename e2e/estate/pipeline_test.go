//go:build e2e

package estate

import (
	"encoding/json"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/internal/plan/estatetest"
	"github.com/assize-iac/assize/tools/localgitea"
)

const (
	planKey    = "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
	repository = "admin/shop"
	production = "live/prod/**"
)

type object = map[string]any

// A pipeline runs the jobs of assize ci as Gitea Actions would, each on a new runner.
type pipeline struct {
	author    *checkout
	gitea     *localgitea.Server
	origin    string
	variables []string // of every job
	branches  int
	recorded  bool // a job has applied production
}

// prodTasks go through pull requests.
func prodTasks() []task {
	return []task{
		{"ci-two-merges", mergeTwoChanges},
		{"ci-default-tag", mergeDefaultTag},
	}
}

// mergeTwoChanges reviews two changes of one stack at once. Every plan replaces the packaging helper, with a new trigger.
func mergeTwoChanges(t *testing.T, m *month) {
	p := m.pipeline
	p.recordMain(t)

	memory := change{
		edits:   []estatetest.Edit{estatetest.Replace(estatetest.ProdApp+"/main.tf", "= 128", "= 1536")},
		effects: []effect{{stack: estatetest.ProdApp, shown: []string{"1536"}, stored: `"memory_size":1536`}},
	}
	image := change{
		edits: []estatetest.Edit{
			estatetest.Append(estatetest.ProdApp+"/variables.tf", `variable "image_tag" { sensitive = false }`),
			estatetest.Replace(estatetest.ProdApp+"/main.tf", ":1.4.0", ":${var.image_tag}"),
		},
		effects: []effect{{stack: estatetest.ProdApp, shown: []string{"shop-prod-api:release-1.5.0"}, stored: "shop-prod-api:release-1.5.0"}},
	}
	first, _ := p.propose(t, production, memory)
	p.variables = append(p.variables, "TF_VAR_image_tag=release-1.5.0")
	second, _ := p.propose(t, production, image)

	p.merge(t, second, image)
	p.merge(t, first, memory)
}

func mergeDefaultTag(t *testing.T, m *month) {
	m.pipeline.recordMain(t)
	c := tagStacks(prodStacks())
	number, _ := m.pipeline.propose(t, production, c)
	m.pipeline.merge(t, number, c)
}

func startPipeline(t *testing.T, w *checkout) *pipeline {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	check(t, listener.Close())
	gitea, err := localgitea.Start(installedPath(t, "e2e/gitea"), listener.Addr().String(), nil, localgitea.ReliableChecks)
	check(t, err)
	t.Cleanup(func() { gitea.Stop() })

	check(t, gitea.Call("admin", "POST /user/repos", object{"name": "shop", "default_branch": "main", "private": true}, nil))
	check(t, gitea.AddUser("assize"))
	check(t, gitea.Call("admin", "PUT /repos/"+repository+"/collaborators/assize", object{"permission": "write"}, nil))
	token, err := gitea.CreateBotToken("assize")
	check(t, err)

	dir := t.TempDir()
	p := &pipeline{
		author: &checkout{shell: shell{dir, w.env}, tool: shell{dir, w.tool.env}, cloud: w.cloud},
		gitea:  gitea,
		origin: strings.Replace(gitea.URL, "//", "//admin:"+gitea.Password+"@", 1) + "/" + repository + ".git",
		variables: []string{
			"CI=true", "GITHUB_ACTIONS=true", "GITEA_ACTIONS=true", "GITHUB_REPOSITORY=" + repository,
			"GITHUB_SERVER_URL=" + gitea.URL, "GITHUB_API_URL=" + gitea.URL + "/api/v1", "ASSIZE_FORGE_TOKEN=" + token,
		},
	}
	p.author.run(t, "git", "init")
	p.pushMain(t, w)
	return p
}

func (p *pipeline) pushMain(t *testing.T, w *checkout) {
	w.run(t, "git", "push", p.origin, "main")
}

// pullMain checks out the tip of main in the author's clone, and returns that commit.
func (p *pipeline) pullMain(t *testing.T) string {
	p.author.run(t, "git", "fetch", p.origin, "main")
	p.author.run(t, "git", "checkout", "--force", "--detach", "FETCH_HEAD")
	return p.readHead(t)
}

func (p *pipeline) readHead(t *testing.T) string {
	return strings.TrimSpace(p.author.run(t, "git", "rev-parse", "HEAD").stdout)
}

// recordMain runs the first pipeline, whose commits no pull request has shown.
func (p *pipeline) recordMain(t *testing.T) {
	if !p.recorded {
		p.recorded = true
		p.applyMain(t, "--require-review=false") // its plan replaces the packaging helper
	}
}

// propose opens a pull request, plans the selected stacks, and returns its number and the job's comment.
func (p *pipeline) propose(t *testing.T, selection string, c change) (int, string) {
	t.Helper()
	p.pullMain(t)
	estatetest.Apply(t, p.author.dir, c.edits...)
	p.author.commit(t, t.Name())
	p.branches++
	branch := fmt.Sprint("change-", p.branches)
	p.author.run(t, "git", "push", p.origin, "HEAD:refs/heads/"+branch)

	var pull object
	check(t, p.gitea.Call("admin", "POST /repos/"+repository+"/pulls", object{"title": t.Name(), "head": branch, "base": "main"}, &pull))
	number := int(pull["number"].(float64))

	job := p.newRunner(t, p.readHead(t), "pull_request", object{"number": number, "pull_request": pull})
	job.shell = job.with(fmt.Sprintf("GITHUB_REF=refs/pull/%d/head", number), "GITHUB_BASE_REF=main")
	job.assize(t, 0, "ci", "plan", "--affected", selection)

	comment := p.readComments(t, number)
	for _, e := range c.effects {
		expectShown(t, "the comment", comment, e.shown...)
	}
	return number, comment
}

func (p *pipeline) readComments(t *testing.T, number int) (text string) {
	t.Helper()
	var comments []struct{ Body string }
	check(t, p.gitea.Call("admin", fmt.Sprintf("GET /repos/%s/issues/%d/comments", repository, number), nil, &comments))
	for _, comment := range comments {
		text += comment.Body + "\n"
	}
	p.author.cloud.forbidCredentials(t, "the comment", text)
	return text
}

// merge merges a pull request, and requires one pipeline to apply it.
func (p *pipeline) merge(t *testing.T, number int, c change) {
	t.Helper()
	// Gitea refuses until it has checked for conflicts in the background.
	route := fmt.Sprintf("POST /repos/%s/pulls/%d/merge", repository, number)
	for deadline := time.Now().Add(2 * time.Minute); ; time.Sleep(time.Second) {
		err := p.gitea.Call("admin", route, object{"Do": "merge"}, nil)
		if err == nil {
			break
		}
		if time.Now().After(deadline) {
			t.Fatal(err)
		}
	}

	applied := false
	defer func() {
		if !applied { // the next task must start from a deployed and recorded commit
			deploy(t, p.author.tool.with(p.variables...), c.listStacks()...)
			p.recorded = false
		}
	}()
	p.applyMain(t)
	applied = true
	p.author.cloud.expectEffects(t, c.effects)
	forbidNeedlessMasks(t, "the comment", p.readComments(t, number))
}

// applyMain runs the plan job and the apply job of main.
func (p *pipeline) applyMain(t *testing.T, planFlags ...string) {
	t.Helper()
	commit := p.pullMain(t)
	planner, applier := p.newRunner(t, commit, "push", object{}), p.newRunner(t, commit, "push", object{})
	facts := []string{"GITHUB_REF=refs/heads/main", "GITHUB_REF_NAME=main", "ASSIZE_PLAN_KEY=" + planKey}
	planner.shell, applier.shell = planner.with(facts...), applier.with(facts...)

	planner.assize(t, 0, append([]string{"ci", "plan", "--affected", production}, planFlags...)...)
	check(t, os.CopyFS(filepath.Join(applier.dir, ".assize-ci"), os.DirFS(filepath.Join(planner.dir, ".assize-ci"))))
	r := applier.assize(t, 0, "ci", "apply", "--affected", production)
	forbidNeedlessMasks(t, r.command, r.output())
}

// newRunner returns a shallow clone of a commit, with the variables of a job. Runners share only a cache, as in the generated pipelines.
func (p *pipeline) newRunner(t *testing.T, commit, eventName string, event object) *checkout {
	event["repository"] = object{"default_branch": "main", "private": true}
	text, err := json.Marshal(event)
	check(t, err)
	eventFile := filepath.Join(t.TempDir(), "event.json")
	check(t, os.WriteFile(eventFile, text, 0o600))

	job := shell{t.TempDir(), p.author.env}.with(p.variables...)
	job = job.with("GITHUB_SHA="+commit, "GITHUB_EVENT_NAME="+eventName, "GITHUB_EVENT_PATH="+eventFile)
	job.run(t, "git", "init")
	job.run(t, "git", "remote", "add", "origin", p.origin)
	job.run(t, "git", "fetch", "--depth=1", "origin", commit)
	job.run(t, "git", "checkout", "FETCH_HEAD")
	return &checkout{shell: job, cloud: p.author.cloud}
}
