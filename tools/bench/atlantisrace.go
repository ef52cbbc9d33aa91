package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/assize-iac/assize/tools/localgitea"
	"github.com/assize-iac/assize/tools/moto"
)

const raceAuthor = "author"

// A race is one new server with a Gitea of its own. After an error, its methods do nothing.
type race struct {
	*awsBench
	contender

	forgeAddress string
	gitea        *localgitea.Server
	states       *httpBackend
	pid          int // of the server
	connect      func(repository string) error
	err          error
}

func startRace(a *awsBench, c contender) (_ *race, stop func(), err error) {
	r := &race{awsBench: a, contender: c, states: startHTTPBackend()}
	var stopServer func()
	stop = func() {
		if stopServer != nil {
			stopServer()
		}
		if r.gitea != nil {
			r.gitea.Stop()
		}
		r.states.Close()
		_ = os.RemoveAll(r.home()) // run removes the rest
	}
	r.forgeAddress, err = findFreeAddress()
	if err = errors.Join(err, os.Mkdir(r.home(), 0o755)); err == nil {
		stopServer, err = c.start(r)
	}
	if err != nil {
		stop()
		return nil, nil, err
	}
	return r, stop, nil
}

func (r *race) home() string { return filepath.Join(r.dir, r.name) }

// startForge returns the token of the server's account. ca is the authority of the server's certificate, if it has one.
func (r *race) startForge(ca []byte) (token string, err error) {
	if r.gitea, err = localgitea.Start(filepath.Join(r.bin, "e2e", "gitea"), r.forgeAddress, ca, localgitea.PromptChecks); err != nil {
		return "", err
	}
	if err := errors.Join(r.gitea.AddUser(raceAuthor), r.gitea.AddUser(r.name)); err != nil {
		return "", err
	}
	return r.gitea.CreateBotToken(r.name)
}

// measure returns the cost of work in the server's processes.
func (r *race) measure(work func()) cost {
	c, _ := measureTree([]int{r.aws.PID(), r.gitea.PID()}, 50*time.Millisecond, func() error {
		work()
		return nil
	})
	return c
}

// listRequests returns the server's requests to the forge so far.
func (r *race) listRequests() []string {
	routes, err := r.gitea.Requests(r.name)
	r.err = cmp.Or(r.err, err)
	return routes
}

// awaitIdle waits until the server has neither worked nor called the forge for a second.
func (r *race) awaitIdle() {
	for start := time.Now(); r.err == nil; {
		before := len(r.listRequests())
		c := r.measure(func() { time.Sleep(time.Second) })
		if c.cpu < 100*time.Millisecond && len(r.listRequests()) == before {
			return
		}
		if time.Since(start) > 5*time.Minute {
			r.err = errors.New("the server is still busy after five minutes")
		}
	}
}

// A racePull is the only pull request of a repository. Its first push opens it.
type racePull struct {
	*race
	repository string
	stacks     int
	head       string
}

func (r *race) newPull(name string, stacks int) *racePull {
	p := &racePull{race: r, repository: raceAuthor + "/" + name, stacks: stacks}
	settings := "tool: " + r.tool + "\nenv:\n"
	for _, entry := range moto.Env(r.aws.URL()) {
		key, value, _ := strings.Cut(entry, "=")
		settings += fmt.Sprintf("  %s: %q\n", key, value)
	}
	r.err = cmp.Or(r.err, r.gitea.Call(raceAuthor, "POST /user/repos", map[string]any{"name": name, "default_branch": "main", "auto_init": true, "private": true}, nil))
	p.call("PUT /collaborators/"+r.name, map[string]any{"permission": "admin"}, nil)
	p.commit("main", "main", map[string]string{"assize.yaml": settings})
	r.err = cmp.Or(r.err, r.connect(p.repository))
	r.awaitIdle()
	return p
}

// call makes a request of the author below the repository.
func (p *racePull) call(route string, in, out any) {
	if p.err == nil {
		p.err = p.gitea.Call(raceAuthor, strings.Replace(route, " ", " /repos/"+p.repository, 1), in, out)
	}
}

// commit returns the ID of a new commit on a branch. It deletes the files whose content is "".
func (p *racePull) commit(parent, branch string, files map[string]string) string {
	var changes []map[string]any
	for name, content := range files {
		change := map[string]any{"operation": "upload", "path": name, "content": []byte(content)}
		if content == "" {
			var file struct{ SHA string }
			p.call("GET /contents/"+name+"?ref="+parent, nil, &file)
			change = map[string]any{"operation": "delete", "path": name, "sha": file.SHA}
		}
		changes = append(changes, change)
	}
	var made struct{ Commit struct{ SHA string } }
	p.call("POST /contents", map[string]any{"branch": parent, "new_branch": branch, "files": changes}, &made)
	return made.Commit.SHA
}

func (p *racePull) push(files map[string]string, done commentTest) cost {
	if p.head != "" {
		return p.awaitComment(func() { p.head = p.commit("change", "change", files) }, done)
	}
	p.head = p.commit("main", "change", files)
	return p.awaitComment(func() {
		p.call("POST /pulls", map[string]any{"title": "Change", "head": "change", "base": "main"}, nil)
	}, done)
}

// awaitComment returns the time from an action to the comment with its result, and the CPU time until the server is idle again.
// It follows Gitea's log, because polling the comments would slow Gitea down.
func (p *racePull) awaitComment(act func(), done commentTest) cost {
	isWrite := func(route string) bool {
		return !strings.HasPrefix(route, "GET ") && strings.Contains(route, "/comments")
	}
	earlier := p.listComments()
	isResult := func(comment string) bool {
		return !slices.Contains(earlier, comment) && done(comment, p.head, p.stacks)
	}
	seen := len(p.listRequests())
	var wall time.Duration
	c := p.measure(func() {
		start := time.Now()
		for act(); p.err == nil; time.Sleep(20 * time.Millisecond) {
			routes := p.listRequests()
			wall = time.Since(start)
			if slices.ContainsFunc(routes[seen:], isWrite) && slices.ContainsFunc(p.listComments(), isResult) {
				break
			}
			seen = len(routes)
			if wall > racePatience {
				p.err = fmt.Errorf("%s has no result after %s: %.3000q", p.repository, racePatience, p.listComments())
			}
		}
		p.awaitIdle()
	})
	c.wall = wall
	return c
}

const racePatience = 3 * time.Minute

// listComments returns the repository's comments, each with its ID.
func (p *racePull) listComments() (texts []string) {
	var comments []struct {
		ID   int64
		Body string
	}
	p.call("GET /issues/comments", nil, &comments)
	for _, c := range comments {
		texts = append(texts, fmt.Sprintln(c.ID, c.Body))
	}
	return texts
}

const tinyStackText = `terraform {
  backend "http" {
    address        = %[1]q
    lock_address   = %[1]q
    unlock_address = %[1]q
  }
}
resource "terraform_data" "this" {
  %s
}
`

// tinyFiles returns the stacks, each with one resource that needs no provider.
func (p *racePull) tinyFiles(argument string) map[string]string {
	files := map[string]string{}
	for i := range p.stacks {
		files[fmt.Sprintf("s%d/main.tf", i)] = fmt.Sprintf(tinyStackText, fmt.Sprintf("%s/%s/s%d", p.states.URL, p.repository, i), argument)
	}
	return files
}

// An httpBackend keeps states in memory, and grants every lock.
type httpBackend struct {
	*httptest.Server
	states sync.Map // by path
}

func startHTTPBackend() *httpBackend {
	b := &httpBackend{}
	b.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.Method {
		case http.MethodGet:
			_, _ = io.WriteString(w, b.read(r.URL.Path))
		case http.MethodPost:
			state, _ := io.ReadAll(r.Body) // the final state is checked
			b.states.Store(r.URL.Path, string(state))
		}
	}))
	return b
}

// read returns a state, or "", which the tools take for no state.
func (b *httpBackend) read(path string) string {
	stored, _ := b.states.Load(path)
	state, _ := stored.(string)
	return state
}
