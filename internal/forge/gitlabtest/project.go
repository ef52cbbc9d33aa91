package gitlabtest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	gl "gitlab.com/gitlab-org/api/client-go/v3"

	"github.com/assize-iac/assize/internal/forge/gittest"
)

// A Project is a private project.
type Project struct {
	gl.Project
	gittest.Bare

	// ApprovalPolicy requires an approval until the pipeline ends, as a security policy of the Ultimate edition does.
	ApprovalPolicy bool
	// RequiredApprovals and ResetApprovals are approval settings of the Premium edition.
	RequiredApprovals int
	ResetApprovals    bool

	pipelineDelay time.Duration

	server     *Server
	hooks      []hook
	requests   []*mergeRequest      // by IID, from 1
	issueNotes map[int64][]*gl.Note // by IID
	issues     []*gl.Issue          // by IID, from 1
	pipelines  []*gl.Pipeline       // newest first
	pushes     []gl.ProjectEvent    // newest first
	statuses   []*gl.CommitStatus
	states     map[string]json.RawMessage
	locked     map[string]bool // whether each state is locked, by name
}

type hook struct {
	gl.ProjectHook
	token string
}

// Project creates an empty project.
func (s *Server) Project(path string) *Project {
	defer s.lock()()
	p := &Project{Bare: gittest.New(s.t), server: s, states: map[string]json.RawMessage{}, locked: map[string]bool{},
		Project: gl.Project{ID: s.newID(), PathWithNamespace: path, WebURL: s.URL + "/" + path, DefaultBranch: "main", Visibility: gl.PrivateVisibility, MergeMethod: gl.NoFastForwardMerge}}
	s.projects = append(s.projects, p)
	return p
}

func (s *Server) findProject(idOrPath string) *Project {
	for _, p := range s.projects {
		if fmt.Sprint(p.ID) == idOrPath || strings.EqualFold(p.PathWithNamespace, idOrPath) {
			return p
		}
	}
	return nil
}

// Protect turns "Pipelines must succeed" on. GitLab cannot require a check by name.
func (p *Project) Protect(...string) {
	defer p.server.lock()()
	p.OnlyAllowMergeIfPipelineSucceeds = true
}

// Commit pushes a commit as the user "author", and returns its ID.
func (p *Project) Commit(branch string, files map[string]string) string {
	defer p.server.lock()()
	return p.commitAs("author", branch, files)
}

func (p *Project) commitAs(login, branch string, files map[string]string) string {
	p.AddCommit(branch, p.server.newID(), files)
	p.refreshBranch(login, branch)
	return p.RunGit("rev-parse", branch)
}

func (p *Project) refreshBranch(login, branch string) {
	push := gl.ProjectEventPushData{Action: "created", RefType: "branch", Ref: branch, CommitTo: p.RunGit("rev-parse", "refs/heads/"+branch)}
	if i := slices.IndexFunc(p.pushes, func(e gl.ProjectEvent) bool { return e.PushData.Ref == branch }); i >= 0 {
		push.Action, push.CommitFrom = "pushed", p.pushes[i].PushData.CommitTo
	}
	p.pushes = slices.Insert(p.pushes, 0, gl.ProjectEvent{AuthorUsername: login, PushData: push})

	p.emitEvent("push", object{"ref": "refs/heads/" + branch})
	for _, m := range p.requests {
		if m.State == "opened" && m.SourceBranch == branch {
			p.addVersion(m)
			p.addNote(m, login, "added 1 commit\n\n<ul><li>"+m.SHA+"</li></ul>", true)
		}
	}
}

func (s *Server) serveGit(w http.ResponseWriter, r *http.Request) {
	name, service, isGit := strings.Cut(r.URL.Path[1:], ".git/")
	s.mu.Lock()
	p, u := s.findProject(name), s.authenticate(r)
	role := p.roleOf(u)
	s.mu.Unlock()

	switch {
	case !isGit:
		http.NotFound(w, r)
	case role < Reporter:
		w.Header().Set("WWW-Authenticate", `Basic realm="GitLab"`)
		http.Error(w, "HTTP Basic: Access denied.", http.StatusUnauthorized)
	case role < Developer:
		p.ServeGit(w, r, name, "")
	case service != "git-receive-pack":
		p.ServeGit(w, r, name, u.Username)
	default:
		defer s.lock()()
		p.receivePush(w, r, name, u.Username)
	}
}

func (p *Project) receivePush(w http.ResponseWriter, r *http.Request, name, login string) {
	before := p.RunGit("for-each-ref") + "\n"
	p.ServeGit(w, r, name, login)
	for line := range strings.Lines(p.RunGit("for-each-ref") + "\n") {
		_, ref, _ := strings.Cut(strings.TrimSpace(line), "\t")
		switch branch, isBranch := strings.CutPrefix(ref, "refs/heads/"); {
		case strings.Contains(before, line):
		case isBranch:
			p.refreshBranch(login, branch)
		case strings.HasPrefix(ref, "refs/tags/"):
			p.emitEvent("tag_push", object{"ref": ref})
		}
	}
}

// DisableHooks disables the webhooks, as GitLab does after 40 failures in a row.
func (p *Project) DisableHooks() {
	defer p.server.lock()()
	for i := range p.hooks {
		p.hooks[i].AlertStatus = "disabled"
	}
}

// testHook sends an event at once, even to a disabled webhook. Only a success enables it.
func (p *Project) testHook(id int64) any {
	i := slices.IndexFunc(p.hooks, func(h hook) bool { return h.ID == id })
	if i < 0 {
		return errNotFound
	}
	r, err := p.newDelivery(p.hooks[i], "push", object{"ref": "refs/heads/" + p.DefaultBranch})
	if err != nil {
		return failure{http.StatusUnprocessableEntity, err.Error()}
	}
	res, err := p.server.Webhooks.Do(r)
	if err != nil {
		return failure{http.StatusUnprocessableEntity, err.Error()}
	}
	defer res.Body.Close()
	if res.StatusCode >= http.StatusBadRequest {
		return failure{http.StatusUnprocessableEntity, res.Status}
	}
	p.hooks[i].AlertStatus = "executable"
	return object{"message": "201 Created"}
}

func (s *Server) addProjectRoutes() {
	s.handle("GET /projects/{project}/events", Reporter, func(c *call) any { return selectPage(c, c.project.pushes) })
	s.handle("GET /projects", 0, func(c *call) any {
		var found []gl.Project
		for _, p := range s.projects {
			if int64(p.roleOf(c.user)) >= max(c.number("min_access_level"), 1) {
				found = append(found, p.Project)
			}
		}
		return selectPage(c, found)
	})
	s.handle("GET /projects/{project}", Reporter, func(c *call) any { return c.project.Project })
	s.handle("GET /projects/{project}/hooks", Maintainer, func(c *call) any { return selectPage(c, c.project.hooks) })
	s.handle("POST /projects/{project}/hooks", Maintainer, func(c *call) any {
		h := hook{token: c.param("token")}
		if err := json.Unmarshal(c.body, &h); err != nil {
			return failure{http.StatusBadRequest, err.Error()}
		}
		h.ID = s.newID()
		c.project.hooks = append(c.project.hooks, h)
		return h
	})
	s.handle("PUT /projects/{project}/hooks/{hook}", Maintainer, func(c *call) any {
		i := slices.IndexFunc(c.project.hooks, func(h hook) bool { return h.ID == c.number("hook") })
		if i < 0 {
			return errNotFound
		}
		h := &c.project.hooks[i]
		h.URL, h.token = c.param("url"), c.param("token") // a new URL resets the token
		return *h
	})
	s.handle("POST /projects/{project}/hooks/{hook}/test/push_events", Maintainer, func(c *call) any { return c.project.testHook(c.number("hook")) })
	s.handle("GET /projects/{project}/repository/files/{file}", Reporter, func(c *call) any {
		blob, err := c.project.TryGit(nil, "rev-parse", "--verify", c.param("ref")+":"+c.param("file"))
		if err != nil {
			return errNotFound
		}
		return gl.File{FilePath: c.param("file"), BlobID: blob}
	})
	s.handle("POST /projects/{project}/repository/commits", Developer, func(c *call) any {
		var in struct{ Actions []map[string]string }
		if err := json.Unmarshal(c.body, &in); err != nil {
			return failure{http.StatusBadRequest, err.Error()}
		}
		files := map[string]string{}
		for _, a := range in.Actions {
			files[a["file_path"]] = a["content"]
		}
		return gl.Commit{ID: c.project.commitAs(c.user.Username, c.param("branch"), files)}
	})
	s.handle("DELETE /projects/{project}/repository/branches/{branch}", Developer, func(c *call) any {
		if _, err := c.project.TryGit(nil, "branch", "-D", c.param("branch")); err != nil {
			return errNotFound
		}
		return nil
	})
}
