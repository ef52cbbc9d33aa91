package main

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/tools/localgitea"
)

const (
	bumpedStacks   = 3
	bumpRepository = "assize/infra"
)

// measureBumps counts what it takes to apply and merge n pull requests that are open at once.
func measureBumps(dir, bin string, n, _ int) (string, error) {
	text := fmt.Sprintf("\n### %d bumps on %d stacks\n\n| | `apply.mode` | approvals | branch updates | plans |\n|---|---|---:|---:|---:|\n", n, bumpedStacks)
	workloads := []struct {
		name      string
		addsQueue bool
	}{{"assize", false}, {"assize, each adding a queue and a policy with its ID", true}}
	for _, w := range workloads {
		for _, mode := range []string{"before_merge", "on_merge"} {
			t := &bumpTeam{mode: mode, addsQueue: w.addsQueue}
			if err := t.work(dir, bin, n); err != nil {
				return "", fmt.Errorf("%s, %s: %w", w.name, mode, err)
			}
			row := fmt.Sprintf("| %s | `%s` | %d | %d | %d |\n", w.name, mode, t.approvals, t.updates, t.plans.ofPulls+t.plans.ofBranch)
			fmt.Fprint(os.Stderr, row) // each takes minutes
			text += row
		}
	}
	return text, nil
}

// queueCode has a policy whose text is unknown until the queue exists.
const queueCode = `
resource "terraform_data" "queue%[1]d" { input = "queue-%[1]d" }
resource "terraform_data" "policy%[1]d" {
  input = jsonencode({ Action = local.actions, Resource = terraform_data.queue%[1]d.id })
}
`

// A bumpTeam does only what Assize asks for, and lets it finish before each step. After an error it does nothing.
type bumpTeam struct {
	mode      string
	addsQueue bool

	server watchedServer
	gitea  *localgitea.Server
	id     string // of the connected repository
	err    error

	approvals, updates int
	plans              planCounts
}

func (t *bumpTeam) work(dir, bin string, n int) error {
	free, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	defer free.Close()
	address := free.Addr().String()

	return withWatchedServer(dir, bin, address, func(s watchedServer) error {
		ca, err := os.ReadFile(s.authorityFile())
		if err := cmp.Or(err, free.Close()); err != nil {
			return err
		}
		if t.gitea, err = localgitea.Start(filepath.Join(bin, "e2e", "gitea"), address, ca, localgitea.PromptChecks); err != nil {
			return err
		}
		defer t.gitea.Stop()
		t.server = s
		t.connectRepository()
		t.bumpVersions(n)
		return t.err
	})
}

func (t *bumpTeam) connectRepository() {
	for _, login := range []string{"assize", "author", "reviewer"} {
		t.err = cmp.Or(t.err, t.gitea.AddUser(login))
	}
	t.err = cmp.Or(t.err, t.gitea.Call("assize", "POST /user/repos", map[string]any{"name": "infra", "default_branch": "main", "auto_init": true, "private": true}, nil))
	for _, login := range []string{"author", "reviewer"} {
		t.call("assize", "PUT /collaborators/"+login, map[string]any{"permission": "write"}, nil)
	}
	t.commit("main", map[string]string{"assize.yaml": "tool: tofu\napply: {require_approvals: 1, mode: " + t.mode + "}\n"})

	token, err := t.gitea.CreateBotToken("assize")
	errForge := t.server.api.Ask(context.Background(), v1.SaveForge{Organisation: organisation, Name: "gitea", Kind: "gitea", URL: t.gitea.URL, Token: token}, &v1.Forge{})
	var connected v1.Repository
	errConnect := t.server.api.Ask(context.Background(), v1.ConnectRepository{Organisation: organisation, Name: bumpRepository}, &connected)
	t.id = connected.ID
	t.err = cmp.Or(t.err, err, errForge, errConnect)
}

func (t *bumpTeam) bumpVersions(n int) {
	name := func(i int) string { return fmt.Sprintf("s%d/service%d.tf", i%bumpedStacks, i) }
	code := func(i, version int) string {
		return fmt.Sprintf(`resource "terraform_data" "service%d" { input = %d }`, i, version)
	}
	files := map[string]string{}
	for i := range n {
		files[fmt.Sprintf("s%d/main.tf", i%bumpedStacks)] = localBackend + "\nlocals { actions = [\"sqs:SendMessage\"] }\n"
		files[name(i)] = code(i, 1)
	}
	t.finish(t.open("create", files))

	t.approvals = 0
	start := time.Now()
	var pulls []int
	for i := range n {
		bumped := code(i, 2)
		if t.addsQueue {
			bumped += fmt.Sprintf(queueCode, i)
		}
		pulls = append(pulls, t.open(fmt.Sprint("bump", i), map[string]string{name(i): bumped}))
	}
	t.err = cmp.Or(t.err, t.server.awaitQuiet())
	for _, number := range pulls {
		t.approve(number)
	}
	for _, number := range pulls {
		t.finish(number)
	}
	if t.err == nil {
		t.plans, t.err = t.server.countPlans(start)
	}
}

// finish takes a pull request's next steps until it is applied and merged.
func (t *bumpTeam) finish(number int) {
	const stepsMax = 40
	var last v1.Rollout
	for step := 0; t.err == nil; step++ {
		r := t.readRollout(number)
		asks := func(hint string) bool {
			return slices.ContainsFunc(r.Blockers, func(b api.Refusal) bool { return strings.Contains(b.Hint, hint) })
		}
		applied := r.Status == v1.RolloutApplied
		switch {
		case applied && r.PullRequest.Merged:
			return
		case step == stepsMax:
			t.err = cmp.Or(t.err, fmt.Errorf("#%d does not finish: %s %v", number, r.Verdict, r.Blockers))
		case applied || (len(r.Blockers) == 0 && strings.Contains(r.NextStep, "merge to apply")):
			t.merge(number)
		case r.ID == last.ID && r.Verdict == last.Verdict: // the last step's webhook is late
		case asks("merge or rebase"):
			t.updates++
			t.call("author", fmt.Sprintf("POST /pulls/%d/update", number), nil, nil)
		case asks("request a review"):
			t.approve(number)

		case r.Status == v1.RolloutPlanned:
			t.call("author", fmt.Sprintf("POST /issues/%d/comments", number), map[string]any{"body": "assize apply"}, nil)
		}
		last = r
	}
}

// readRollout returns a pull request's newest one, or the zero value.
func (t *bumpTeam) readRollout(number int) v1.Rollout {
	t.err = cmp.Or(t.err, t.server.awaitQuiet())
	var page v1.Page[v1.Rollout]
	t.err = cmp.Or(t.err, t.server.api.Ask(context.Background(), v1.ListRollouts{Repository: t.id, PullRequest: number}, &page))
	if len(page.Items) == 0 {
		return v1.Rollout{}
	}
	return page.Items[0]
}

// merge does nothing while Gitea is checking for conflicts.
func (t *bumpTeam) merge(number int) {
	var pull struct{ Mergeable, Merged bool }
	t.call("author", fmt.Sprintf("GET /pulls/%d", number), nil, &pull)
	if pull.Mergeable && !pull.Merged {
		t.call("author", fmt.Sprintf("POST /pulls/%d/merge", number), map[string]any{"Do": "merge"}, nil)
	}
}

func (t *bumpTeam) approve(number int) {
	t.approvals++
	t.call("reviewer", fmt.Sprintf("POST /pulls/%d/reviews", number), map[string]any{"event": "APPROVED"}, nil)
}

func (t *bumpTeam) open(branch string, files map[string]string) int {
	t.commit(branch, files)
	var opened struct{ Number int }
	t.call("author", "POST /pulls", map[string]any{"title": branch, "head": branch, "base": "main"}, &opened)
	return opened.Number
}

func (t *bumpTeam) commit(branch string, files map[string]string) {
	var changes []map[string]any
	for name, content := range files {
		changes = append(changes, map[string]any{"operation": "upload", "path": name, "content": []byte(content)})
	}
	t.call("author", "POST /contents", map[string]any{"branch": "main", "new_branch": branch, "files": changes}, nil)
}

// call makes a request below the repository.
func (t *bumpTeam) call(login, route string, in, out any) {
	if t.err == nil {
		t.err = t.gitea.Call(login, strings.Replace(route, " ", " /repos/"+bumpRepository, 1), in, out)
	}
}
