//go:build e2e

package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"strings"

	"github.com/assize-iac/assize/tools/localgitea"
)

type object = map[string]any

const giteaRepository = "/repos/" + repositoryName

// A giteaServer is a real Gitea with the organisation teahouse. Its users are the owner
// admin, the writers author and reviewer, the reader reader and the bot assize.
type giteaServer struct {
	*deployment
	server                  *localgitea.Server
	url, password, botToken string
}

// startGitea starts a Gitea that trusts a certificate authority.
func startGitea(d *deployment, address, ca string) *giteaServer {
	server, err := localgitea.Start(installedPath(d.t, "../.bin/e2e/gitea"), address, []byte(d.readFile(ca)), localgitea.ReliableChecks)
	d.check(err)
	d.t.Cleanup(func() {
		if log := server.Stop(); d.t.Failed() {
			d.t.Logf("Gitea:\n%s", log)
		}
	})
	g := &giteaServer{deployment: d, server: server, url: server.URL, password: server.Password}
	g.populateFixtures()
	return g
}

func (g *giteaServer) populateFixtures() {
	g.callApi("admin", "POST /orgs", object{"username": "teahouse"}, nil)
	g.callApi("admin", "POST /orgs/teahouse/repos", object{"name": "estate", "default_branch": "main", "private": true}, nil)
	for _, login := range []string{"author", "reviewer", "reader", "assize"} {
		g.check(g.server.AddUser(login))
	}
	for _, team := range [][]string{{"shop", "write", "author", "reviewer", "assize"}, {"support", "read", "reader"}, {"bots", "admin", "assize"}} {
		var created struct{ ID int }
		settings := object{"name": team[0], "includes_all_repositories": true, "permission": "read",
			"units_map": object{"repo.code": team[1], "repo.pulls": team[1], "repo.issues": "read"}}
		if team[1] == "admin" {
			settings = object{"name": team[0], "includes_all_repositories": true, "permission": "admin"}
		}
		g.callApi("admin", "POST /orgs/teahouse/teams", settings, &created)
		for _, login := range team[2:] {
			g.callApi("admin", fmt.Sprintf("PUT /teams/%d/members/%s", created.ID, login), nil, nil)
		}
	}
	var err error
	g.botToken, err = g.server.CreateBotToken("assize")
	g.check(err)
}

func (g *giteaServer) tryRequest(login, route string, in, out any) error {
	if strings.HasPrefix(route, "GET ") {
		login = "assize"
	}
	return g.server.Call(login, route, in, out)
}

func (g *giteaServer) callApi(login, route string, in, out any) {
	g.t.Helper()
	g.check(g.tryRequest(login, route, in, out))
}

func (g *giteaServer) git(args ...string) string {
	program, err := exec.LookPath("git")
	g.check(err)
	return strings.TrimSpace(g.run(program, append([]string{"-C", "clone", "-c", "user.name=author", "-c", "user.email=author@example.test"}, args...)...))
}

func (g *giteaServer) remoteURL(login string) string {
	return strings.Replace(g.url, "//", "//"+login+":"+g.password+"@", 1) + "/" + repositoryName + ".git"
}

// Commit continues from the previous commit, on whichever branch that was.
func (g *giteaServer) Commit(branch string, files map[string]string) string {
	for name, content := range files {
		if path := g.writeFile("clone/"+name, content); strings.HasPrefix(content, "#!") {
			g.check(os.Chmod(path, 0o755))
		}
	}
	g.git("init")
	g.git("add", "-A")
	g.git("commit", "-m", "Update the estate")
	g.git("push", g.remoteURL("author"), "HEAD:refs/heads/"+branch)
	return g.git("rev-parse", "HEAD")
}

func (g *giteaServer) Protect(checks ...string) {
	g.callApi("admin", "POST "+giteaRepository+"/branch_protections",
		object{"rule_name": "main", "required_approvals": 1, "enable_status_check": true, "status_check_contexts": checks}, nil)
}

func (g *giteaServer) Open(author, branch string) int {
	var p struct{ Number int }
	g.callApi(author, "POST "+giteaRepository+"/pulls", object{"title": "Add a zone", "head": branch, "base": "main"}, &p)
	return p.Number
}

func (g *giteaServer) Comment(number int, by, body string) {
	g.callApi(by, fmt.Sprintf("POST %s/issues/%d/comments", giteaRepository, number), object{"body": body}, nil)
}

func (g *giteaServer) Review(number int, by, state string) {
	review := object{"event": state}
	if state == "CHANGES_REQUESTED" {
		review = object{"event": "REQUEST_CHANGES", "body": "Not yet"}
	}
	g.callApi(by, fmt.Sprintf("POST %s/pulls/%d/reviews", giteaRepository, number), review, nil)
}

func (g *giteaServer) Dismiss(number int, reviewer string) {
	var reviews []struct {
		ID   int
		User struct{ Login string }
	}
	path := fmt.Sprintf("%s/pulls/%d/reviews", giteaRepository, number)
	g.callApi("", "GET "+path, nil, &reviews)
	for _, r := range reviews {
		if r.User.Login == reviewer {
			g.callApi("admin", fmt.Sprintf("POST %s/%d/dismissals", path, r.ID), object{"message": "Please look again"}, nil)
		}
	}
}

func (g *giteaServer) Merge(number int, by string) error {
	path := fmt.Sprintf("%s/pulls/%d", giteaRepository, number)
	g.await("the conflict check", func() bool {
		var p struct{ Mergeable bool }
		g.callApi("", "GET "+path, nil, &p)
		return p.Mergeable
	})
	return g.tryRequest(by, "POST "+path+"/merge", object{"Do": "merge"}, nil)
}

func (g *giteaServer) checkState(commit, name string) string {
	var combined struct {
		Statuses []struct{ Context, Status string }
	}
	g.callApi("", "GET "+giteaRepository+"/commits/"+commit+"/status", nil, &combined)
	for _, s := range combined.Statuses {
		if s.Context == name {
			return s.Status
		}
	}
	return ""
}

func (g *giteaServer) listField(path, field string) (all string) {
	var items []object
	g.callApi("", "GET "+giteaRepository+path, nil, &items)
	for _, item := range items {
		all += fmt.Sprintln(item[field])
	}
	return all
}

func (g *giteaServer) conversation(number int) string {
	return withoutStates(g.listField(fmt.Sprintf("/issues/%d/comments", number), "body"))
}

func (g *giteaServer) openIssues() string { return g.listField("/issues?type=issues", "title") }
