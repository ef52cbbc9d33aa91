//go:build e2e

package e2e

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strings"
)

type object = map[string]any

const giteaRepository = "/repos/" + repositoryName

// A giteaServer is a real Gitea with the organisation teahouse. Its users are the owner
// admin, the writers author and reviewer, the reader reader and the bot assize.
type giteaServer struct {
	*deployment
	url, password, botToken string
}

const giteaConfig = `WORK_PATH=%s
[server]
HTTP_ADDR=127.0.0.1
HTTP_PORT=%s
ROOT_URL=%s
DISABLE_SSH=true
LFS_START_SERVER=true
OFFLINE_MODE=true
[database]
DB_TYPE=sqlite3
SQLITE_JOURNAL_MODE=WAL
SQLITE_TIMEOUT=20000
[security]
INSTALL_LOCK=true
PASSWORD_HASH_ALGO=pbkdf2$1$16
[service]
DISABLE_REGISTRATION=true
[queue]
TYPE=channel
[indexer]
ISSUE_INDEXER_TYPE=db
[webhook]
ALLOWED_HOST_LIST=loopback
[cron.update_checker]
ENABLED=false
[log]
LEVEL=warn
`

// startGitea starts a Gitea that trusts a certificate authority.
func startGitea(d *deployment, address, ca string) *giteaServer {
	g := &giteaServer{deployment: d, url: "http://" + address, password: rand.Text()[:12]}
	dir, err := os.MkdirTemp("", "assize-gitea") // t.TempDir is closed to other users
	d.check(err)
	d.t.Cleanup(func() { d.check(os.RemoveAll(dir)) })
	_, port, _ := strings.Cut(address, ":")
	home := &deployment{t: d.t, dir: dir}
	config := home.writeFile("app.ini", fmt.Sprintf(giteaConfig, dir, port, g.url))
	home.setenv("PATH="+os.Getenv("PATH"), "HOME="+dir, "SSL_CERT_FILE="+home.writeFile("ca.pem", d.readFile(ca)))
	command := []string{installedPath(d.t, "../.bin/e2e/gitea"), "-c", config}
	if os.Geteuid() == 0 { // Gitea does not run as root
		nobody, err := user.Lookup("nobody")
		d.check(err)
		home.run("/bin/sh", "-c", `cp "$0" gitea && chown -R nobody .`, command[0])
		command = []string{"setpriv", "--reuid", nobody.Uid, "--regid", nobody.Gid, "--clear-groups", filepath.Join(dir, "gitea"), "-c", config}
	}
	home.start("/usr/bin/env", append(command, "web")...)
	d.awaitListener(address)
	home.run("/usr/bin/env", append(command, "admin", "user", "create", "--admin", "--username", "admin", "--password", g.password,
		"--email", "admin@example.test", "--must-change-password=false")...)
	g.populateFixtures()
	return g
}

func (g *giteaServer) populateFixtures() {
	g.callApi("admin", "POST /orgs", object{"username": "teahouse"}, nil)
	g.callApi("admin", "POST /orgs/teahouse/repos", object{"name": "estate", "default_branch": "main", "private": true}, nil)
	for _, login := range []string{"author", "reviewer", "reader", "assize"} {
		g.callApi("admin", "POST /admin/users", object{"username": login, "password": g.password, "email": login + "@example.test", "must_change_password": false}, nil)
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
	var token struct{ SHA1 string }
	g.callApi("assize", "POST /users/assize/tokens", object{"name": "assize", "scopes": []string{"write:repository", "write:issue", "read:organization", "read:user"}}, &token)
	g.botToken = token.SHA1
}

func (g *giteaServer) tryRequest(login, route string, in, out any) error {
	method, path, _ := strings.Cut(route, " ")
	body, err := json.Marshal(in)
	g.check(err)
	req, err := http.NewRequest(method, g.url+"/api/v1"+path, bytes.NewReader(body))
	g.check(err)
	req.Header.Set("Content-Type", "application/json")
	req.SetBasicAuth(login, g.password)
	if method == "GET" {
		req.SetBasicAuth("assize", g.botToken) // hashing a password on every poll is slow
	}
	res, err := (&http.Client{Timeout: patience}).Do(req)
	g.check(err)
	defer res.Body.Close()
	body, err = io.ReadAll(res.Body)
	if res.StatusCode >= 300 {
		return fmt.Errorf("%s: %s %s", route, res.Status, body)
	}
	if out == nil {
		return err
	}
	if err != nil {
		return err
	}
	return json.Unmarshal(body, out)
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
	return g.listField(fmt.Sprintf("/issues/%d/comments", number), "body")
}

func (g *giteaServer) openIssues() string { return g.listField("/issues?type=issues", "title") }
