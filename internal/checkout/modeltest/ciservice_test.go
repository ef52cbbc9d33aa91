//go:build integration && unix

package modeltest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// A service is a forge with CI. The world's checkout is its repository, in the directory origin.
type service struct {
	*world
	forgeURL  string
	commits   []commit // of main
	pulls     []*pullRequest
	pipelines []*pipeline
	comments  []document // of all pull requests, by ID less one
	written   []string   // the texts that the last job has posted or edited

	extra        extraStack
	hasKilledJob bool // since the branch was last settled

	reviewed     []loss         // by any merged pull request
	lastReviewed []loss         // by the last one, if no commit has followed it
	changed      map[string]int // the newest commit that has changed each stack
	reached      map[string]int // the newest commit that each stack has ever matched
}

type commit struct {
	id     string
	stacks map[string]*config
}

type pullRequest struct {
	head, merge string // commits
	edits       []string
	losses      []loss
	comments    []document
}

func newService(w *world) *service {
	s := &service{world: w, changed: map[string]int{}, reached: map[string]int{}}
	s.policy, s.dir = "no-public", "runner"
	s.git("", "init", "--template=", "--initial-branch=main", "origin")
	must(os.Symlink(filepath.Join(w.root, "states"), filepath.Join(w.root, "origin", "states")))
	s.commits = []commit{s.commitEdits(w.stacks, nil)}
	return s
}

func (s *service) git(dir string, args ...string) string {
	cmd := exec.Command("git", append([]string{"-c", "user.name=test", "-c", "user.email=test@example.com"}, args...)...)
	cmd.Dir = filepath.Join(s.root, dir)
	out, err := cmd.CombinedOutput()
	if err != nil {
		panic(fmt.Sprintf("git %v: %v\n%s", args, err, out))
	}
	return strings.TrimSpace(string(out))
}

func (s *service) tip() int { return len(s.commits) - 1 }

func (s *service) note(format string, args ...any) {
	s.history = append(s.history, fmt.Sprintf(format, args...))
}

func (s *service) commitEdits(base map[string]*config, edits []string) commit {
	s.stacks = map[string]*config{}
	for key, c := range base {
		s.stacks[key] = c.clone()
	}
	for _, edit := range edits {
		words := strings.Fields(edit)
		s.edit(words[0], words[1], words[2:])
	}

	origin := world{root: filepath.Join(s.root, "origin"), stacks: s.stacks, policy: s.policy, files: map[string]string{}}
	origin.writeCheckout()
	s.writeExtra(&origin)
	origin.updateFile("assize.yaml", rootSettings+environmentSettings)
	s.git("origin", "add", "--all")
	s.git("origin", "commit", "--allow-empty", "-m", fmt.Sprint("Step ", len(s.history)))
	return commit{id: s.git("origin", "rev-parse", "HEAD"), stacks: s.stacks}
}

func (s *service) push(edits []string) {
	s.note("commit %d: %q", len(s.commits), edits)
	s.commits = append(s.commits, s.commitEdits(s.commits[s.tip()].stacks, edits))
	s.lastReviewed = nil
	s.noteReached()
}

// open opens a pull request, and runs its jobs.
func (s *service) open(edits []string) *pullRequest {
	number := strconv.Itoa(len(s.pulls) + 1)
	s.note("pull request %s: %q", number, edits)
	s.git("origin", "checkout", "-b", "topic"+number)
	head := s.commitEdits(s.commits[s.tip()].stacks, edits)
	s.git("origin", "checkout", "main")

	p := &pullRequest{head: head.id, edits: edits}
	s.pulls = append(s.pulls, p)
	for _, environment := range environments {
		c := s.runJob(head, environment, "plan", "--pull-request", number)
		p.losses = append(p.losses, lossesShownBy(c)...)
	}
	return p
}

// merge repeats the edits on today's main, where they can mean something else.
func (s *service) merge(p *pullRequest) {
	if p.merge != "" {
		return
	}
	s.note("merge:")
	s.push(p.edits)
	p.merge = s.commits[s.tip()].id
	s.reviewed, s.lastReviewed = append(s.reviewed, p.losses...), p.losses
}

// runJob runs assize ci on a runner that is then discarded.
func (s *service) runJob(at commit, environment string, args ...string) *command {
	s.git("", "clone", "--template=", "--no-checkout", "origin", s.dir)
	defer os.RemoveAll(filepath.Join(s.root, s.dir))
	s.git(s.dir, "checkout", at.id)
	must(os.Setenv("ASSIZE_PLAN_KEY", strings.Repeat("test", 8))) // the job unsets both
	must(os.Setenv("ASSIZE_FORGE_TOKEN", "token"))

	s.stacks = at.stacks
	s.written = nil
	c := s.parseCommand([]string{strings.Replace(args[0], "report", "plan", 1), environment + "/**"})
	defer s.includeExtra(c)()
	s.running = c
	common := []string{"--environment", environment, "--branch=main", "--forge=github", "--repository=a/b", "--api-url=" + s.forgeURL}
	c.output, c.exit = s.execute(slices.Concat([]string{"ci"}, args, common))
	fmt.Fprintf(&s.transcript, "%s\n%sexit %d\n\n", s.history[len(s.history)-1], c.output, c.exit)
	return c
}

// forgeHandler serves the part of GitHub's API that a job uses.
func (s *service) forgeHandler() http.Handler {
	self, mux := document{"login": "ci"}, http.NewServeMux()
	handle := func(pattern string, respond func(*http.Request, *pullRequest) any) {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			var p *pullRequest
			if number, err := strconv.Atoi(r.PathValue("number")); err == nil {
				p = s.pulls[number-1]
			}
			must(json.NewEncoder(w).Encode(respond(r, p)))
		})
	}
	handle("GET /user", func(*http.Request, *pullRequest) any { return self })
	handle("GET /repos/a/b", func(*http.Request, *pullRequest) any { return document{"private": true} })
	handle("GET /repos/a/b/pulls/{number}", func(_ *http.Request, p *pullRequest) any { return document{"head": document{"sha": p.head}} })
	handle("GET /repos/a/b/issues/{number}/comments", func(_ *http.Request, p *pullRequest) any { return p.comments })
	handle("POST /repos/a/b/issues/{number}/comments", func(r *http.Request, p *pullRequest) any {
		comment := document{"id": len(s.comments) + 1, "user": self}
		must(json.NewDecoder(r.Body).Decode(&comment))
		p.comments = append(p.comments, comment)
		s.comments = append(s.comments, comment)
		s.written = append(s.written, textOf(comment))
		return comment
	})
	handle("PATCH /repos/a/b/issues/comments/{id}", func(r *http.Request, _ *pullRequest) any {
		var edit document
		must(json.NewDecoder(r.Body).Decode(&edit))
		id, err := strconv.Atoi(r.PathValue("id"))
		must(err)
		s.editComment(id-1, edit)
		return edit
	})
	handle("GET /repos/a/b/commits/{commit}/pulls", func(r *http.Request, _ *pullRequest) any {
		for i, p := range s.pulls {
			if p.merge == r.PathValue("commit") {
				return []document{{"number": i + 1, "merged_at": "2026-01-01T00:00:00Z"}}
			}
		}
		return nil
	})
	return mux
}
