// Package migratetest serves an organisation as HCP Terraform's API documentation describes
// it: in pages, with rate limits and signed download URLs, and without sensitive values.
package migratetest

import (
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// Token is the only token that a Source accepts.
const Token = "source-owner-token"

// Options configure a Source's size and limits.
type Options struct {
	Workspaces int // the number of generic workspaces, besides those that cover each feature
	PageSize   int // the largest page size that the server allows; 0 means 100
	RateLimit  int // requests per second; 0 is unlimited
	// Intercept may handle a request itself, and then returns true.
	Intercept func(http.ResponseWriter, *http.Request) bool
}

// A Source serves the organisation acme on loopback.
type Source struct {
	Options
	server *httptest.Server

	mu       sync.Mutex
	lists    map[string][]object // the API's collections, by path and filters
	single   map[string]object   // the API's single resources, by path
	included map[string][]object // the resources that a response includes, by path and include parameter
	blobs    map[string][]byte   // downloadable files, by the API path that redirects to them
	writes   []string
	requests int
	window   time.Time
	inWindow int
}

type object = map[string]any

// Start starts a source. Close it.
func Start(o Options) *Source {
	s := &Source{Options: o, lists: map[string][]object{}, single: map[string]object{}, included: map[string][]object{}, blobs: map[string][]byte{}}
	s.server = httptest.NewUnstartedServer(s)
	s.server.EnableHTTP2 = true
	s.server.StartTLS()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.addOrganisation()
	return s
}

// Close stops the source.
func (s *Source) Close() { s.server.Close() }

// Address returns the argument of assize migrate.
func (s *Source) Address() string { return "tfe://" + s.server.Listener.Addr().String() + "/acme" }

// Certificate returns the PEM text that a client must trust.
func (s *Source) Certificate() []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.server.Certificate().Raw})
}

// Writes returns the requests that were not GET.
func (s *Source) Writes() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.writes)
}

// Requests counts the API requests, including those that were refused.
func (s *Source) Requests() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.requests
}

// Throttle writes the response to a request over the rate limit.
func Throttle(w http.ResponseWriter) {
	w.Header().Set("X-RateLimit-Reset", "0.05")
	writeError(w, http.StatusTooManyRequests)
}

func writeError(w http.ResponseWriter, status int) {
	w.WriteHeader(status)
	fmt.Fprintf(w, `{"errors":[{"status":"%d","title":%q}]}`, status, http.StatusText(status))
}

const blobPrefix = "/v1/object"

func (s *Source) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if s.Intercept != nil && s.Intercept(w, r) {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if path, ok := strings.CutPrefix(r.URL.Path, blobPrefix); ok && s.blobs[path] != nil {
		_, _ = w.Write(s.blobs[path])
		return
	}
	if r.URL.Path == "/.well-known/terraform.json" {
		fmt.Fprint(w, `{"modules.v1":"/api/registry/v1/modules/","tfe.v2":"/api/v2/"}`)
		return
	}
	w.Header().Set("TFP-AppName", "HCP Terraform")
	switch {
	case r.Header.Get("Authorization") != "Bearer "+Token:
		writeError(w, http.StatusUnauthorized)
	case s.overLimit(w.Header()):
		Throttle(w)
	case r.Method != http.MethodGet:
		s.writes = append(s.writes, r.Method+" "+r.URL.Path)
		s.handleLock(w, r)
	default:
		s.handleGet(w, r)
	}
}

func (s *Source) overLimit(h http.Header) bool {
	s.requests++
	if s.RateLimit == 0 {
		return false
	}
	h.Set("X-RateLimit-Limit", strconv.Itoa(s.RateLimit))
	if time.Since(s.window) >= time.Second {
		s.window, s.inWindow = time.Now(), 0
	}
	s.inWindow++
	return s.inWindow > s.RateLimit
}

func (s *Source) handleLock(w http.ResponseWriter, r *http.Request) {
	path, isLock := strings.CutSuffix(strings.TrimPrefix(r.URL.Path, "/api/v2/"), "/actions/lock")
	var body struct{ Reason string }
	if !isLock || s.single[path] == nil || json.NewDecoder(r.Body).Decode(&body) != nil {
		writeError(w, http.StatusNotFound)
		return
	}
	attributes := s.single[path]["attributes"].(object)
	if attributes["locked"] == true {
		writeError(w, http.StatusConflict)
		return
	}
	attributes["locked"], attributes["locked-reason"] = true, body.Reason
	_ = json.NewEncoder(w).Encode(object{"data": s.single[path]})
}

func (s *Source) handleGet(w http.ResponseWriter, r *http.Request) {
	path, query := strings.TrimPrefix(r.URL.Path, "/api/v2/"), r.URL.Query()
	key := path
	for _, filter := range []string{"[workspace][id]", "[project][id]", "[workspace][name]", "[run-trigger][type]"} {
		if value := query.Get("filter" + filter); value != "" {
			key += " " + value
		}
	}
	all, isList := s.lists[key]
	switch {
	case s.blobs[r.URL.Path] != nil && strings.HasPrefix(r.URL.Path, "/api/registry/"):
		w.Header().Set("X-Terraform-Get", s.server.URL+blobPrefix+r.URL.Path)
		w.WriteHeader(http.StatusNoContent)
	case s.blobs[r.URL.Path] != nil:
		http.Redirect(w, r, s.server.URL+blobPrefix+r.URL.Path, http.StatusFound)
	case s.single[path] != nil:
		_ = json.NewEncoder(w).Encode(object{"data": s.single[path]})
	case !isList:
		writeError(w, http.StatusNotFound)
	// The list of a workspace's variables is not paginated.
	case strings.HasPrefix(path, "workspaces/") && strings.HasSuffix(path, "/vars"):
		_ = json.NewEncoder(w).Encode(object{"data": append([]object{}, all...)})
	default:
		number, _ := strconv.Atoi(query.Get("page[number]"))
		size, _ := strconv.Atoi(query.Get("page[size]"))
		_ = json.NewEncoder(w).Encode(s.buildPage(all, max(number, 1), size, s.included[path+" "+query.Get("include")]))
	}
}

func (s *Source) buildPage(all []object, number, size int, related []object) object {
	if size == 0 {
		size = 20
	}
	size = min(size, 100)
	if s.PageSize > 0 {
		size = min(size, s.PageSize)
	}
	from, to := min((number-1)*size, len(all)), min(number*size, len(all))
	pagination := object{"current-page": number, "next-page": nil, "total-count": len(all)}
	if to < len(all) {
		pagination["next-page"] = number + 1
	}
	relations, _ := json.Marshal(all[from:to])
	included := slices.DeleteFunc(slices.Clone(related), func(o object) bool { return !strings.Contains(string(relations), strconv.Quote(o["id"].(string))) })
	return object{"data": append([]object{}, all[from:to]...), "included": included, "meta": object{"pagination": pagination}}
}
