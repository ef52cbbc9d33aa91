//go:build e2e

package e2e

import (
	"context"
	"time"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge/githubtest"
)

// A pullRequestDriver pushes each step to one pull request and applies it there.
type pullRequestDriver struct {
	serverStack
	repository *githubtest.Repository
	id         string // of the repository on the server
	number     int
}

// connectCheckout pushes a checkout to the default branch of a new repository, which stays connected until the test ends.
func connectCheckout(w *checkout) *pullRequestDriver {
	fake, name := w.server.forges[w.config.name], "differential/"+w.uniqueName()
	d := &pullRequestDriver{serverStack: serverStack{checkout: w}, repository: fake.Repository(name)}
	d.repository.SetRole("author", "write")
	d.push("main")
	d.id = fake.Connect(d.server.api, d.client, "https://"+d.host, "default", name, "").ID
	d.t.Cleanup(func() { // or the server would keep polling it
		d.check(d.server.api.Ask(context.Background(), v1.DisconnectRepository{Repository: d.id, Force: true}, nil))
		d.check(d.server.api.Ask(context.Background(), v1.DeleteForge{Organisation: "default", Forge: fake.Forge("").Name}, nil))
	})
	return d
}

// newPullRequestDriver connects a repository whose default branch has the stack, still empty.
func newPullRequestDriver(w *checkout) *pullRequestDriver {
	w.setenv(w.server.loginEnv...)
	d := connectCheckout(w)
	d.poll("the scan of the default branch", func() bool {
		var graph v1.RepositoryGraph
		d.check(d.server.api.Ask(d.t.Context(), v1.ShowRepositoryGraph{Repository: d.id}, &graph))
		if len(graph.Stacks) == 1 {
			d.name = graph.Stacks[0].StackName
		}
		return d.name != ""
	})
	d.forceHost()
	return d
}

func (d *pullRequestDriver) push(branch string) string {
	commit := d.commit()
	d.git("push", "--quiet", d.repository.Dir, "HEAD:refs/heads/"+branch)
	return d.repository.Reset(branch, commit) // sends the webhooks
}

func (d *pullRequestDriver) poll(what string, done func() bool) {
	d.t.Helper()
	d.await(what, func() bool {
		time.Sleep(100 * time.Millisecond)
		return done()
	})
}

func (d *pullRequestDriver) planAndApply(s step) (r result) {
	defer d.setVariables(mergeMaps(s.Vars, s.StoredVars), nil)()
	defer func() { r.state = d.state() }()
	env := mergeMaps(s.Env)
	addArguments(env, "plan", s.Args) // a pull request has no command line
	d.writeSettings(s, env)
	if len(s.files) == 0 { // or the stack might not be affected
		d.writeInStack(backendFile, d.readFile(d.stackPath(backendFile))+"\n")
	}
	head := d.push("change")
	if d.number == 0 {
		d.number = d.repository.Open("author", "change")
	}
	planned := d.awaitCheck(head, "assize/plan")
	rollout := d.findRollout(head)
	if planned && rollout.Status != "applied" && len(rollout.Stacks) == 1 && rollout.Stacks[0].Status == "planned" {
		d.repository.Comment(d.number, "author", "assize apply")
		d.poll("the apply", func() bool {
			rollout = d.findRollout(head)
			return rollout.Status == "applied" || rollout.Status == "failed"
		})
	}
	for _, comment := range d.repository.Comments(d.number) {
		r.output += comment.Body + "\n"
	}
	if len(rollout.Stacks) == 1 && rollout.Stacks[0].Run != "" {
		d.readRun(&r, rollout.Stacks[0].Run)
	}
	// The check stays pending if the pull request's own settings have narrowed the plan.
	applied := len(rollout.Stacks) == 1 && rollout.Stacks[0].Status == "applied"
	if !planned {
		r.planExit = 1
	} else if !applied && !d.awaitCheck(head, "assize/apply") {
		r.applyExit = 1
	}
	return r
}

// awaitCheck reports whether a check of the commit passes.
func (d *pullRequestDriver) awaitCheck(commit, name string) bool {
	var state string
	d.poll("the check "+name, func() bool {
		state = d.repository.Check(commit, name).State
		return state != "" && state != "pending"
	})
	return state == "success"
}

func (d *pullRequestDriver) findRollout(commit string) (rollout v1.Rollout) {
	var page v1.Page[v1.Rollout]
	d.check(d.server.api.Ask(d.t.Context(), v1.ListRollouts{Repository: d.id, Commit: commit}, &page))
	if len(page.Items) == 0 {
		d.t.Fatalf("commit %s has no rollout", commit)
	}
	d.check(d.server.api.Ask(d.t.Context(), v1.ShowRollout{Rollout: page.Items[0].ID}, &rollout))
	return rollout
}
