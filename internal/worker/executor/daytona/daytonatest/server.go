// Package daytonatest is a stateful fake of Daytona's control and toolbox APIs. Its
// sandboxes are directories in which commands really execute.
package daytonatest

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
)

type object = map[string]any

// A Server is a fake Daytona server. It has the regions with the IDs us and eu, and accepts Europe as the name of eu.
type Server struct {
	URL, Key string

	dir, origin string
	path        string
	mu          sync.Mutex
	sandboxes   []*Sandbox
	faults      map[string][]Fault
	traffic     []Exchange
}

// An Exchange is a request and its response.
type Exchange struct {
	Operation                string // the API operation's name in Daytona's client libraries
	Method, URL, ContentType string
	Request, Response        string
	Status                   int
}

// A Fault handles one request. Calling apply gives the request its normal effect.
type Fault func(w http.ResponseWriter, apply func())

// LoseResponse is a [Fault] that disconnects after the request has taken effect.
func LoseResponse(_ http.ResponseWriter, apply func()) {
	apply()
	panic(http.ErrAbortHandler)
}

// Respond returns a [Fault] that responds without any effect.
func Respond(status int, body string) Fault {
	return func(w http.ResponseWriter, _ func()) { http.Error(w, body, status) }
}

// Start starts a fake on a loopback port. Sandboxes find tools in the given directories.
func Start(t testing.TB, tools ...string) *Server {
	s, mux := &Server{Key: "dtn_" + rand.Text(), dir: t.TempDir(), faults: map[string][]Fault{}}, http.NewServeMux()
	mux.Handle("POST /api/sandbox", s.newHandler("createSandbox", s.createSandbox))
	mux.Handle("GET /api/sandbox", s.newHandler("listSandboxes", s.listSandboxes))
	mux.Handle("GET /api/sandbox/{id}", s.newHandler("getSandbox", s.getSandbox))
	mux.Handle("POST /api/sandbox/{id}/stop", s.newHandler("stopSandbox", s.stopSandbox))
	mux.Handle("DELETE /api/sandbox/{id}", s.newHandler("deleteSandbox", s.deleteSandbox))
	mux.Handle("POST /toolbox/{id}/files/upload", s.newHandler("uploadFile", s.uploadFile))
	mux.Handle("POST /toolbox/{id}/process/execute", s.newHandler("executeCommand", s.executeCommand))
	mux.Handle("POST /toolbox/{id}/process/session", s.newHandler("createSession", s.createSession))
	mux.Handle("GET /toolbox/{id}/process/session/{session}", s.newHandler("getSession", s.getSession))
	mux.Handle("POST /toolbox/{id}/process/session/{session}/exec", s.newHandler("sessionExecuteCommand", s.executeInSession))
	server := httptest.NewServer(mux)
	t.Cleanup(func() {
		s.Each((*Sandbox).Kill)
		server.Close()
	})
	s.origin, s.URL = server.URL, server.URL+"/api"
	s.path = strings.Join(append(tools, os.Getenv("PATH")), ":")
	return s
}

// Inject makes the next requests of an operation fail, one for each fault.
func (s *Server) Inject(operation string, faults ...Fault) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.faults[operation] = faults
}

// Traffic returns the requests that have taken effect. It leaves out the requests that an injected fault has blocked.
func (s *Server) Traffic() []Exchange {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.traffic)
}

// Each calls do for every sandbox that exists, under the fake's lock.
func (s *Server) Each(do func(*Sandbox)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, box := range s.sandboxes {
		if box.State != "destroyed" {
			do(box)
		}
	}
}

// Count returns the number of sandboxes that exist.
func (s *Server) Count() (n int) {
	s.Each(func(*Sandbox) { n++ })
	return n
}

type call struct {
	*http.Request
	box *Sandbox // the sandbox that the path names, or nil
	in  struct {
		Name, Target, Command, SessionID string
		Labels                           map[string]string
		CPU, Memory, Disk                int
		RunAsync                         bool
	}
}

func errorResponse(status int, message string) (int, any) {
	return status, object{"statusCode": status, "message": message}
}

func (s *Server) newHandler(operation string, do func(call) (int, any)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // a truncated body does not parse
		r.Body = io.NopCloser(bytes.NewReader(body))
		e := Exchange{Operation: operation, Method: r.Method, URL: r.URL.String(), ContentType: r.Header.Get("Content-Type"), Request: string(body)}
		apply := func() {
			var out any
			if e.Status, out = s.dispatchCall(call{Request: r}, do); out != nil {
				text, _ := json.Marshal(out) // plain data always encodes
				e.Response = string(text)
			}
			s.traffic = append(s.traffic, e)
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		if faults := s.faults[operation]; len(faults) > 0 {
			s.faults[operation] = faults[1:]
			faults[0](w, apply)
			return
		}
		apply()
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(e.Status)
		_, _ = io.WriteString(w, e.Response)
	}
}

func (s *Server) dispatchCall(c call, do func(call) (int, any)) (int, any) {
	id, toolbox := c.PathValue("id"), strings.HasPrefix(c.URL.Path, "/toolbox/")
	for _, box := range s.sandboxes {
		if box.State != "destroyed" && (box.ID == id || box.Name == id && !toolbox) {
			c.box = box
		}
	}
	switch {
	case c.Header.Get("Authorization") != "Bearer "+s.Key:
		return errorResponse(http.StatusUnauthorized, "Invalid credentials")
	case c.Header.Get("Content-Type") == "application/json" && json.NewDecoder(c.Body).Decode(&c.in) != nil:
		return errorResponse(http.StatusBadRequest, "Invalid JSON")
	case id != "" && c.box == nil:
		return errorResponse(http.StatusNotFound, "Sandbox not found")
	case toolbox && c.box.State != "started":
		return errorResponse(http.StatusBadRequest, "Sandbox is not started")
	}
	return do(c)
}
