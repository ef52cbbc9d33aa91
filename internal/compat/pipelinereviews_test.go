//go:build integration

package compat

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
)

// TestPipelineReviews covers the record in a job's comment on a pull request. It must still allow
// the losses that it showed, and no other.
func TestPipelineReviews(t *testing.T) {
	eachRelease(t, recordReviews, verifyReviews, firstRelease, secondRelease, thirdRelease, fourthRelease)
}

// The stack that a reviewed change starts from, and the result of that change. It updates,
// replaces, destroys and creates one resource each.
const (
	stackBeforeReview = `resource "terraform_data" "destroyed" { input = "obsolete" }
resource "terraform_data" "replaced" { triggers_replace = "first" }
resource "terraform_data" "updated" { input = { size = "small", zone = "a" } }
`
	stackAfterReview = `resource "terraform_data" "created" { input = "new" }
resource "terraform_data" "replaced" { triggers_replace = "second" }
resource "terraform_data" "updated" { input = { size = "large", zone = "a" } }
`
)

// expectReviewedState requires that a state is that of [stackAfterReview].
func expectReviewedState(t *testing.T, state string) {
	t.Helper()
	for text, want := range map[string]bool{`"new"`: true, `"second"`: true, `"large"`: true, `"obsolete"`: false} {
		if strings.Contains(state, text) != want {
			t.Errorf("the state has %s: %t, want %t:\n%s", text, !want, want, state)
		}
	}
}

// A jobForge is the part of GitHub that a job uses. The fixtures of releases contain its exported fields.
type jobForge struct {
	mu    sync.Mutex
	Pulls []*jobPull
}

type jobPull struct {
	Head, Merge string // commits
	Comments    []string
}

func (f *jobForge) handler() http.Handler {
	type document = map[string]any
	self, mux := document{"login": "ci"}, http.NewServeMux()
	handle := func(pattern string, respond func(*http.Request, *jobPull) any) {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			f.mu.Lock()
			defer f.mu.Unlock()
			var p *jobPull
			if number, err := strconv.Atoi(r.PathValue("number")); err == nil {
				p = f.Pulls[number-1]
			}
			_ = json.NewEncoder(w).Encode(respond(r, p)) // the job reports a broken response
		})
	}

	handle("GET /user", func(*http.Request, *jobPull) any { return self })
	handle("GET /repos/acme/infra", func(*http.Request, *jobPull) any { return document{"private": true, "visibility": "private"} })
	handle("GET /repos/acme/infra/pulls/{number}", func(_ *http.Request, p *jobPull) any {
		return document{"head": document{"sha": p.Head}}
	})
	handle("GET /repos/acme/infra/issues/{number}/comments", func(_ *http.Request, p *jobPull) any {
		var comments []document
		for _, body := range p.Comments {
			comments = append(comments, document{"user": self, "body": body})
		}
		return comments
	})
	handle("POST /repos/acme/infra/issues/{number}/comments", func(r *http.Request, p *jobPull) any {
		var comment struct{ Body string }
		if json.NewDecoder(r.Body).Decode(&comment) == nil && p.Merge == "" { // later comments hold no record
			p.Comments = append(p.Comments, comment.Body)
		}
		return comment
	})
	handle("GET /repos/acme/infra/commits/{commit}/pulls", func(r *http.Request, _ *jobPull) any {
		for i, p := range f.Pulls {
			if p.Merge == r.PathValue("commit") {
				return []document{{"number": i + 1, "merged_at": "2026-01-01T00:00:00Z"}}
			}
		}
		return nil
	})
	return mux
}

// A reviewSession runs jobs that comment on a [jobForge].
type reviewSession struct {
	pipelineSession
	forge *jobForge
	flags []string
}

func newReviewSession(t *testing.T) reviewSession {
	s := reviewSession{pipelineSession: newPipelineSession(t), forge: &jobForge{}}
	server := httptest.NewServer(s.forge.handler())
	t.Cleanup(server.Close)
	s.setenv("ASSIZE_FORGE_TOKEN=token")
	s.flags = []string{"--forge=github", "--repository=acme/infra", "--api-url=" + server.URL}
	return s
}

func (s reviewSession) packWithForge(archive string) {
	forge, err := json.Marshal(s.forge)
	must(s.t, err)
	s.writeFile("forge.json", string(forge))
	s.packDirectory(archive)
}

func loadReviewSession(t *testing.T, archive string) reviewSession {
	s := newReviewSession(t)
	s.unpackDirectory(archive)
	must(t, json.Unmarshal([]byte(s.readFile("forge.json")), s.forge))
	return s
}

func (s reviewSession) plan(code int, pipeline string) {
	s.t.Helper()
	s.runJob(code, "plan", "main", pipeline, append(s.flags, "--require-review")...)
}

func (s reviewSession) apply(pipeline string) {
	s.t.Helper()
	s.runJob(0, "apply", "main", pipeline, s.flags...)
}

// open opens a pull request that gives a stack other resources, and runs its job.
func (s reviewSession) open(key, resources string) {
	s.git("checkout", "-b", key)
	s.commitStacks(map[string]string{key: resources})
	head := s.git("rev-parse", "HEAD")
	s.git("checkout", "main")

	s.forge.mu.Lock()
	s.forge.Pulls = append(s.forge.Pulls, &jobPull{Head: head})
	number := len(s.forge.Pulls)
	s.forge.mu.Unlock()
	s.runJob(0, "plan", head, "review", append(s.flags, fmt.Sprint("--pull-request=", number))...)
}

func (s reviewSession) merge(number int) {
	s.forge.mu.Lock()
	defer s.forge.mu.Unlock()
	p := s.forge.Pulls[number-1]
	s.git("merge", "--no-ff", "-m", "Merge a pull request", p.Head)
	p.Merge = s.git("rev-parse", "HEAD")
}

// recordReviews leaves a merged pull request for app with its plan file, and an open one for dns.
func recordReviews(t *testing.T, release string) {
	s := newReviewSession(t)
	s.createOrigin()
	s.commitStacks(map[string]string{"app": stackBeforeReview, "dns": stackBeforeReview})
	s.plan(0, "applied")
	s.apply("applied")

	s.open("app", stackAfterReview)
	s.open("dns", stackAfterReview)
	s.merge(1)
	s.plan(0, "planned")
	s.packWithForge(filepath.Join(release, "reviews.zip"))
}

func verifyReviews(t *testing.T, release string) {
	s := loadReviewSession(t, filepath.Join(release, "reviews.zip"))

	s.apply("planned")
	expectReviewedState(t, s.readFile("app.tfstate"))

	// The record names the object that it showed as destroyed, which is the first one of the state.
	s.merge(2)
	state := s.readFile("dns.tfstate")
	s.writeFile("dns.tfstate", strings.Replace(state, firstID(t, state), "another-object", 1))
	s.plan(3, "held")

	s.writeFile("dns.tfstate", state)
	s.plan(0, "next")
	s.apply("next")
	expectReviewedState(t, s.readFile("dns.tfstate"))
}
