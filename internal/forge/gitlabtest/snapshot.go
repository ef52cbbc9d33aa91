package gitlabtest

import (
	"bytes"
	"encoding/json"
	"net/http"
	"strings"

	gl "gitlab.com/gitlab-org/api/client-go/v3"

	"github.com/assize-iac/assize/internal/forge/gittest"
)

// A snapshot is the stored form of a fake. The fixtures of releases contain it, so fields may only be added.
type snapshot struct {
	LastID   int64
	Users    []savedUser
	Groups   map[string]map[string]gl.AccessLevelValue
	Projects []savedProject
}

type savedUser struct {
	User  gl.BasicUser
	Token string
}

type savedProject struct {
	Project   gl.Project
	Git       []byte // a stream for git fast-import
	Hooks     []savedHook
	Requests  []savedRequest
	Pipelines []*gl.Pipeline
	Statuses  []*gl.CommitStatus
}

type savedHook struct {
	Hook  gl.ProjectHook
	Token string
}

type savedRequest struct {
	Request   gl.MergeRequest
	Versions  []gl.MergeRequestDiffVersion
	Approvals []*gl.MergeRequestApproverUser
	Notes     []*gl.Note
}

// Snapshot returns the users, the groups, and each project's commits, hooks, merge requests and
// pipelines. It omits issues and states.
func (s *Server) Snapshot() []byte {
	defer s.lock()()

	saved := snapshot{LastID: s.lastID, Groups: s.groups}
	for _, u := range s.users {
		saved.Users = append(saved.Users, savedUser{User: u.BasicUser, Token: u.token})
	}
	for _, p := range s.projects {
		saved.Projects = append(saved.Projects, p.save())
	}

	data, err := json.Marshal(saved)
	if err != nil {
		s.t.Fatalf("cannot encode the snapshot: %v", err)
	}
	return data
}

func (p *Project) save() savedProject {
	saved := savedProject{Project: p.Project, Pipelines: p.pipelines, Statuses: p.statuses}
	saved.Git = []byte(p.RunGit("fast-export", "--all", "--use-done-feature") + "\n")
	for _, h := range p.hooks {
		saved.Hooks = append(saved.Hooks, savedHook{Hook: h.ProjectHook, Token: h.token})
	}
	for _, m := range p.requests {
		saved.Requests = append(saved.Requests, savedRequest{Request: m.MergeRequest, Versions: m.versions, Approvals: m.approvals, Notes: m.notes})
	}
	return saved
}

// Restore starts a fake from a [Server.Snapshot], on a new port. The projects are in their order of
// creation. They send no webhooks until [Server.RedirectWebhooks], because the recorded port may be in use.
func Restore(t gittest.T, data []byte) (*Server, []*Project) {
	var saved snapshot
	if err := json.Unmarshal(data, &saved); err != nil {
		t.Fatalf("invalid snapshot: %v", err)
	}

	s := Start(t)
	for _, p := range saved.Projects {
		s.Project(p.Project.PathWithNamespace).restore(p)
	}

	defer s.lock()()
	s.lastID = saved.LastID
	s.groups = saved.Groups
	for _, u := range saved.Users {
		s.users[u.User.Username] = &user{BasicUser: u.User, token: u.Token}
	}
	return s, s.projects
}

func (p *Project) restore(saved savedProject) {
	if _, err := p.TryGit(bytes.NewReader(saved.Git), "fast-import", "--quiet"); err != nil {
		p.server.t.Fatalf("%v", err)
	}

	p.Project = saved.Project
	p.pipelines = saved.Pipelines
	p.statuses = saved.Statuses
	for _, h := range saved.Hooks {
		h.Hook.URL = webhookPath(h.Hook.URL)
		p.hooks = append(p.hooks, hook{ProjectHook: h.Hook, token: h.Token})
	}
	for _, m := range saved.Requests {
		p.requests = append(p.requests, &mergeRequest{MergeRequest: m.Request, versions: m.Versions, approvals: m.Approvals, notes: m.Notes})
	}
}

// RedirectWebhooks directs the existing hooks to an Assize server.
func (s *Server) RedirectWebhooks(webhooks *http.Client, server string) {
	defer s.lock()()
	s.Webhooks = webhooks
	for _, p := range s.projects {
		for i, h := range p.hooks {
			p.hooks[i].URL = server + webhookPath(h.URL)
		}
	}
}

func webhookPath(url string) string {
	const prefix = "/webhooks/"
	_, connection, _ := strings.Cut(url, prefix)
	return prefix + connection
}

// CountNotesBy returns the number of a user's comments on a merge request.
func (p *Project) CountNotesBy(number int, login string) (count int) {
	defer p.server.lock()()
	for _, n := range p.requests[number-1].notes {
		if n.Author.Username == login && !n.System {
			count++
		}
	}
	return count
}
