package githubtest

import (
	"net/http"
	"path"
	"strings"

	"github.com/assize-iac/assize/internal/forge/gittest"
)

// A Repository is a private repository whose default branch is main.
type Repository struct {
	ID   int64
	Name string
	gittest.Bare

	server   *Server
	roles    map[string]string
	public   bool
	issues   []*Issue // issues and pull requests, by number
	checks   []*Check
	activity []object // newest first
	required []string
	ruleset  []string
	lagging  bool

	reviewRules []object
	exemptsApp  bool
	signed      map[string]bool // the signed commits; nil unless the protection rule requires signatures
}

// Repository creates an empty repository and installs the App on its owner.
func (s *Server) Repository(name string) *Repository {
	defer s.lock()()
	r := &Repository{ID: s.newID(), Name: name, Bare: gittest.New(s.t), server: s, roles: map[string]string{}}
	if s.installations[path.Dir(name)] == 0 {
		s.installations[path.Dir(name)] = s.newID()
	}
	s.repositories = append(s.repositories, r)
	return r
}

func (s *Server) findRepository(name string) *Repository {
	for _, r := range s.repositories {
		if strings.EqualFold(r.Name, name) {
			return r
		}
	}
	return nil
}

func (r *Repository) document() object {
	return object{"id": r.ID, "full_name": r.Name, "default_branch": "main", "private": !r.public}
}

func (r *Repository) emitEvent(event string, payload object) {
	payload["repository"] = r.document()
	r.server.emitEvent(event, payload)
}

// Rename changes the repository's owner/name.
func (r *Repository) Rename(name string) {
	defer r.server.lock()()
	r.Name = name
	r.emitEvent("repository", object{"action": "renamed"})
}

// SetRole gives a user the role read, triage, write, maintain or admin.
func (r *Repository) SetRole(login, role string) {
	defer r.server.lock()()
	r.roles[login] = role
}

// Submodule returns the content for which [Repository.Commit] adds a submodule.
func Submodule(commit string) string { return gittest.SubmodulePrefix + commit }

// Commit pushes a commit and returns its ID. See [gittest.Bare.AddCommit].
func (r *Repository) Commit(branch string, files map[string]string) string {
	defer r.server.lock()()
	r.AddCommit(branch, r.server.newID(), files)
	return r.pushBranch(branch, branch)
}

// Reset force-pushes a revision to a branch and returns its commit.
func (r *Repository) Reset(branch, revision string) string {
	defer r.server.lock()()
	return r.pushBranch(branch, revision)
}

// Tip returns the commit of main.
func (r *Repository) Tip() string {
	defer r.server.lock()()
	return r.RunGit("rev-parse", "main")
}

// Update merges main into a branch and returns the commit.
func (r *Repository) Update(branch string) string { return r.MergeInto(branch, "main") }

// MergeInto merges another branch into a branch and returns the commit.
func (r *Repository) MergeInto(branch, from string) string {
	defer r.server.lock()()
	return r.pushBranch(branch, r.CreateMerge(branch, from))
}

func (r *Repository) pushBranch(branch, revision string) string {
	commit := r.RunGit("rev-parse", revision)
	r.RunGit("update-ref", "refs/heads/"+branch, commit)
	r.recordPush(branch, commit)
	r.emitEvent("push", object{"ref": "refs/heads/" + branch, "after": commit})
	for _, p := range r.issues {
		if p.Closed || p.branch == "" {
			continue
		}
		if branch == p.base {
			p.mergeable = nil
		} else if branch == p.branch {
			r.setHead(p, "synchronize")
		}
	}
	return commit
}

// serveGit serves fetches over smart HTTP.
func (s *Server) serveGit(w http.ResponseWriter, req *http.Request) {
	name, rest, _ := strings.Cut(req.URL.Path[1:], ".git/")
	_, secret, _ := req.BasicAuth()
	s.mu.Lock()
	r, t := s.findRepository(name), s.tokens[secret]
	allowed := t.coversRepository(r) && hasPermission(t.permissions, "contents", "read")
	if allowed && rest == "info/refs" {
		s.counts.Fetches++
	}
	s.mu.Unlock()
	if !allowed {
		http.Error(w, "Repository not found.", http.StatusNotFound)
		return
	}
	r.ServeGit(w, req, name, "")
}

// SetPublic lets every user read the repository.
func (r *Repository) SetPublic() {
	defer r.server.lock()()
	r.public = true
}
