// Package githubtest is a stateful fake of GitHub Enterprise Server, with real Git
// repositories and one App. It enforces GitHub's documented authentication, permissions
// and limits. Tests act as people through its methods; the App uses HTTP.
package githubtest

import (
	"bytes"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/assize-iac/assize/internal/forge/gittest"
)

// T is the part of [testing.TB] that the fake needs.
type T = gittest.T

type object = map[string]any

// A Server is the fake.
type Server struct {
	URL, Host string
	Mux       *http.ServeMux

	t             T
	secret        string         // serves as both the webhook secret and the OAuth client secret
	restoredKey   *rsa.PublicKey // see [Restore]
	mu            sync.Mutex
	lastID        int64
	repositories  []*Repository
	installations map[string]int64 // by account
	tokens        map[string]token
	codes         map[string]object // of the manifest and OAuth flows
	teams         map[string][]string
	outage        bool
	unlimited     bool
	tokenLife     time.Duration
	permissions   object // the App's permissions
	visitor       object
	counts        Counts
	started       time.Time
	created       []time.Time // when content was created, for the secondary rate limit
	traffic       []Exchange
	hooks         hooks
}

// Counts are totals since the start. Reads exclude 304 responses, which cost no quota; Requests are all calls.
type Counts struct{ Reads, Writes, Fetches, Requests int }

// An Exchange is an API call, or a webhook with only Event and Request.
type Exchange struct {
	Route, Query, Event string
	Status              int
	Request, Response   []byte
}

// Start starts a fake on a loopback port.
func Start(t T) *Server {
	s := &Server{t: t, secret: rand.Text(), Mux: http.NewServeMux(), lastID: 1 << 32, installations: map[string]int64{}, tokens: map[string]token{},
		codes: map[string]object{}, teams: map[string][]string{}, hooks: hooks{copies: 1}, tokenLife: time.Hour, permissions: grantedPermissions()}
	s.started = time.Now()
	s.appRoutes()
	s.pullRoutes()
	s.checkRoutes()
	s.protectionRoutes()
	s.reviewerRoutes()
	s.autoMergeRoutes()
	s.browserRoutes()
	s.Mux.HandleFunc("POST /api/graphql", s.serveGraphQL)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s.mu.Lock()
		outage := s.outage
		s.mu.Unlock()
		if outage {
			http.Error(w, "<h1>Unicorn!</h1>", http.StatusServiceUnavailable)
		} else if strings.Contains(r.URL.Path, ".git/") {
			s.serveGit(w, r)
		} else {
			s.Mux.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(server.Close)
	s.URL, s.Host = server.URL, server.Listener.Addr().String()
	return s
}

func (s *Server) newID() int64 {
	s.lastID++
	return s.lastID
}

// DisableRateLimits makes the fake behave like a default Enterprise Server. It then counts no writes.
func (s *Server) DisableRateLimits() {
	defer s.lock()()
	s.unlimited = true
}

// SetOutage makes every request fail.
func (s *Server) SetOutage(on bool) {
	defer s.lock()()
	s.outage = on
}

// Counts returns the App's usage.
func (s *Server) Counts() Counts {
	defer s.lock()()
	return s.counts
}

// Traffic returns the successful API calls and the webhooks.
func (s *Server) Traffic() []Exchange {
	defer s.lock()()
	return slices.Clone(s.traffic)
}

// A Call is an authorized API request.
type Call struct {
	*http.Request
	Repository *Repository // if the route names one
	Body       map[string]any

	token  token
	header http.Header // of the response
}

func (c *Call) pathNumber(name string) int64 {
	n, _ := strconv.ParseInt(c.PathValue(name), 10, 64) // an invalid number gives 0, which is no object's ID
	return n
}

func stringField(o any, key string) string {
	fields, _ := o.(object)
	value, _ := fields[key].(string)
	return value
}

func errorResponse(status int, message string) (int, any) { return status, object{"message": message} }

func notFound() (int, any) { return errorResponse(http.StatusNotFound, "Not Found") }

// Handle adds an API route, spelled as in the OpenAPI description. needs is a permission
// such as "checks:write", "jwt" for the App itself, or "". do runs under the lock.
func (s *Server) Handle(route, needs string, do func(*Call) (status int, body any)) {
	s.Mux.HandleFunc(strings.Replace(route, " ", " /api/v3", 1), func(w http.ResponseWriter, r *http.Request) {
		request, err := io.ReadAll(r.Body)
		c := &Call{Request: r, header: w.Header()}
		if err != nil || len(request) > 0 && json.Unmarshal(request, &c.Body) != nil || r.Header.Get("X-GitHub-Api-Version") != "2022-11-28" {
			http.Error(w, `{"message":"Invalid JSON or API version"}`, http.StatusBadRequest)
			return
		}
		defer func() {
			if c.token.login != "" {
				s.lock()() // unlocking sends the webhooks that a user's API call has queued
			}
		}()
		s.mu.Lock()
		defer s.mu.Unlock()
		s.counts.Requests++
		status, body := s.authorizeCall(c, needs)
		if status == 0 {
			status, body = s.enforceRateLimit(c)
		}
		if status == 0 {
			status, body = do(c)
		}
		response := bytes.TrimPrefix(s.encodeJSON(body), []byte("null"))
		if r.Method == http.MethodGet && status == http.StatusOK {
			// As on GitHub, the ETag depends on the token.
			tagged := append([]byte(r.Header.Get("Authorization")), response...)
			w.Header().Set("ETag", fmt.Sprintf(`W/"%x"`, sha256.Sum256(tagged)))
			if r.Header.Get("If-None-Match") == w.Header().Get("ETag") {
				w.WriteHeader(http.StatusNotModified)
				return
			}
			s.counts.Reads++
		}
		if status < http.StatusMultipleChoices {
			s.traffic = append(s.traffic, Exchange{Route: route, Query: r.URL.RawQuery, Status: status, Request: request, Response: response})
		}
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
		_, _ = w.Write(response) // the client may be gone
	})
}

func (s *Server) encodeJSON(value any) []byte {
	out, err := json.Marshal(value)
	if err != nil {
		s.t.Fatalf("%v", err)
	}
	return out
}

// enforceRateLimit enforces the rate limits. The hourly ones never reset: no test lasts that long.
func (s *Server) enforceRateLimit(c *Call) (int, any) {
	if c.token.installation == 0 || s.unlimited {
		return 0, nil
	}
	left := 5000 - s.counts.Reads - s.counts.Writes
	c.header.Set("X-RateLimit-Limit", "5000")
	c.header.Set("X-RateLimit-Remaining", strconv.Itoa(left))
	c.header.Set("X-RateLimit-Reset", strconv.FormatInt(s.started.Add(time.Hour).Unix(), 10))
	if left == 0 {
		return errorResponse(http.StatusForbidden, "API rate limit exceeded")
	}
	if c.Method == http.MethodPost {
		if n := len(s.created); n >= 500 || n >= 80 && time.Since(s.created[n-80]) < time.Minute {
			c.header.Set("Retry-After", "60")
			return errorResponse(http.StatusForbidden, "You have exceeded a secondary rate limit")
		}
		s.created = append(s.created, time.Now())
	}
	if c.Method != http.MethodGet {
		s.counts.Writes++
	}
	return 0, nil
}

// requestedPage returns the requested page of a list.
func (c *Call) requestedPage(all []object) []object {
	query := c.URL.Query()
	size, err := strconv.Atoi(query.Get("per_page"))
	if err != nil {
		size = 30
	}
	number, _ := strconv.Atoi(query.Get("page"))
	size, number = min(size, 100), max(number, 1)
	if number*size < len(all) {
		query.Set("page", strconv.Itoa(number+1))
		c.header.Set("Link", fmt.Sprintf(`<http://%s%s?%s>; rel="next"`, c.Host, c.URL.Path, query.Encode()))
	}
	return append([]object{}, all[min((number-1)*size, len(all)):min(number*size, len(all))]...)
}

// formatTimestamp has GitHub's resolution of one second.
func formatTimestamp(t time.Time) string { return t.UTC().Format(time.RFC3339) }
