// Package gitlabtest is a stateful fake of GitLab's Free edition, with real Git repositories. It has the
// behaviour that is easy to get wrong: approvals outlast pushes, statuses belong to pipelines, and
// notes run quick actions. Its responses have the types of GitLab's own client.
package gitlabtest

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"time"

	gl "gitlab.com/gitlab-org/api/client-go/v3"

	"github.com/assize-iac/assize/internal/forge/gittest"
)

type object = map[string]any

// A Server is the fake. Tests act as people through its methods.
type Server struct {
	URL, Host string
	Webhooks  *http.Client // the client that sends webhooks; set it before the first webhook is due

	t        gittest.T
	mux      *http.ServeMux
	mu       sync.Mutex
	lastID   int64
	lastTime time.Time
	users    map[string]*user
	groups   map[string]map[string]gl.AccessLevelValue // direct members, by the path of a group or project
	projects []*Project
	outbox   []*http.Request
	writes   int
	actions  []string
	limits   []Limit
	requests map[string][]Request // by login
}

// Start starts a fake on a loopback port.
func Start(t gittest.T) *Server {
	s := &Server{t: t, Webhooks: http.DefaultClient, mux: http.NewServeMux(), users: map[string]*user{}, groups: map[string]map[string]gl.AccessLevelValue{}}
	s.limits = defaultLimits()
	s.requests = map[string][]Request{}
	s.addUserRoutes()
	s.addSignInRoutes()
	s.addProjectRoutes()
	s.addMergeRequestRoutes()
	s.addNoteRoutes()
	s.addIssueRoutes()
	s.addIssueNoteRoutes()
	s.addPipelineRoutes()
	s.addStateRoutes()
	s.mux.HandleFunc("/", s.serveGit)

	server := httptest.NewServer(http.HandlerFunc(s.serveWithinLimits))
	t.Cleanup(server.Close)
	s.URL, s.Host = server.URL, server.Listener.Addr().String()
	return s
}

// lock returns the function that unlocks the server, and then sends the webhooks that are due.
func (s *Server) lock() func() {
	s.mu.Lock()
	return func() {
		due := s.outbox
		s.outbox = nil
		s.mu.Unlock()
		for _, r := range due {
			if res, err := s.Webhooks.Do(r); err == nil { // a failed webhook is not retried
				res.Body.Close()
			}
		}
	}
}

func (s *Server) newID() int64 {
	s.lastID++
	return s.lastID
}

// now returns the time in milliseconds, as GitLab does, and never the same time twice.
func (s *Server) now() *time.Time {
	s.lastTime = time.UnixMilli(max(time.Now().UnixMilli(), s.lastTime.UnixMilli()+1)).UTC()
	return new(s.lastTime)
}

// Writes returns the number of API requests that were not reads.
func (s *Server) Writes() int {
	defer s.lock()()
	return s.writes
}

// A call is an authorized API request.
type call struct {
	*http.Request
	user    *user
	project *Project // if the route names one
	body    []byte
	header  http.Header // of the response
}

// A failure is an error response.
type failure struct {
	status  int
	message string
}

func (f failure) Error() string { return fmt.Sprint(f.status, " ", f.message) }

var (
	errNotFound  = failure{http.StatusNotFound, "404 Not found"}
	errForbidden = failure{http.StatusForbidden, "403 Forbidden"}
)

// handle adds an API route that needs a role in its project. do runs under the lock, and returns a document or a failure.
func (s *Server) handle(route string, needs gl.AccessLevelValue, do func(*call) any) {
	s.mux.HandleFunc(strings.Replace(route, " ", " /api/v4", 1), func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // a partly read body is not valid JSON
		defer s.lock()()
		if r.Method != http.MethodGet {
			s.writes++
		}

		var response any
		switch c := (&call{r, s.authenticate(r), s.findProject(r.PathValue("project")), body, w.Header()}); {
		case c.user == nil:
			response = failure{http.StatusUnauthorized, "401 Unauthorized"}
		case len(body) > 0 && !json.Valid(body):
			response = failure{http.StatusBadRequest, "400 Bad request"}
		case needs > 0 && c.project.roleOf(c.user) == 0:
			response = errNotFound
		case c.project.roleOf(c.user) < needs:
			response = errForbidden
		default:
			response = do(c)
		}

		writeResponse(w, r, response)
	})
}

// writeResponse derives the ETag from the body alone, so it does not change with the number of pages.
func writeResponse(w http.ResponseWriter, r *http.Request, response any) {
	status := http.StatusOK
	if f, ok := response.(failure); ok {
		status, response = f.status, object{"message": f.message}
	}
	body, _ := json.Marshal(response) // it has only plain values

	if r.Method == http.MethodGet && status == http.StatusOK {
		tag := fmt.Sprintf(`W/"%x"`, sha256.Sum256(body))
		w.Header().Set("ETag", tag)
		if r.Header.Get("If-None-Match") == tag {
			w.WriteHeader(http.StatusNotModified)
			return
		}
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_, _ = w.Write(body) // the client may be gone
}

// param returns a parameter of the path, the query or the body, as text.
func (c *call) param(name string) string {
	var fields map[string]json.RawMessage
	_ = json.Unmarshal(c.body, &fields) // there may be no body
	text := string(fields[name])
	_ = json.Unmarshal(fields[name], &text) // other types stay as they are written
	return cmp.Or(c.PathValue(name), c.URL.Query().Get(name), text)
}

func (c *call) number(name string) int64 {
	n, _ := strconv.ParseInt(c.param(name), 10, 64) // an invalid number gives 0, which is no object's ID
	return n
}

func selectPage[T any](c *call, all []T) []T {
	size, page := int(min(cmp.Or(c.number("per_page"), 20), 100)), int(max(c.number("page"), 1))
	c.header.Set("X-Page", strconv.Itoa(page))
	c.header.Set("X-Total", strconv.Itoa(len(all)))
	if page*size < len(all) {
		c.header.Set("X-Next-Page", strconv.Itoa(page+1))
	}
	return append([]T{}, all[min((page-1)*size, len(all)):min(page*size, len(all))]...)
}

// emitEvent queues an event for the enabled hooks that subscribe to its kind.
func (p *Project) emitEvent(kind string, event object) {
	for _, h := range p.hooks {
		subscribed := map[string]bool{"push": h.PushEvents, "tag_push": h.TagPushEvents, "merge_request": h.MergeRequestsEvents, "note": h.NoteEvents, "pipeline": h.PipelineEvents}
		if r, err := p.newDelivery(h, kind, event); err == nil && subscribed[kind] && h.AlertStatus != "disabled" {
			p.server.outbox = append(p.server.outbox, r)
		}
	}
}

func (p *Project) newDelivery(h hook, kind string, event object) (*http.Request, error) {
	event["object_kind"], event["project"] = kind, object{"id": p.ID, "default_branch": p.DefaultBranch}
	body, _ := json.Marshal(event) // it has only plain values
	r, err := http.NewRequest(http.MethodPost, h.URL, bytes.NewReader(body))
	if err == nil {
		r.Header = http.Header{"Content-Type": {"application/json"}, "X-Gitlab-Token": {h.token}, "Idempotency-Key": {rand.Text()}}
	}
	return r, err
}
