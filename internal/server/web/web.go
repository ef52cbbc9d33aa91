// Package web serves the browser UI: server-rendered pages, server-sent events and embedded
// assets. Handlers call control use cases, which enforce permissions. See docs/guides/web.md.
package web

import (
	"io/fs"
	"net/http"
	"slices"
	"sync"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Options configure the UI.
type Options struct {
	URL    string                     // the server's URL, as browsers see it
	OIDC   bool                       // /oauth/start can sign users in
	Failed func(*http.Request, error) // logs an error with its causes

	Version string // the version of Assize
	Manual  fs.FS  // the manual's pages; may be nil
}

type server struct {
	Options
	control     *control.Control
	reviews     reviewCache
	manualPages sync.Map   // manualpage.Page by name
	reviewing   sync.Mutex // held while the page of a review link loads its review
}

type handler func(*request) error

// A route requires a session unless it is public. A pattern with {org} also requires a role there.
type route struct {
	pattern string
	handle  handler
	form    handler // renders the page again when handle rejects its form; may be nil
	guest   handler // serves a guest where a user is refused; may be nil
	public  bool
	bodyMax int64 // the maximum size of the request body, in bytes; 0 means formMax
}

func getRoute(path string, h handler) route { return route{pattern: "GET " + path, handle: h} }

func postRoute(path string, h, form handler) route {
	return route{pattern: "POST " + path, handle: h, form: form}
}

func publicRoute(r route) route {
	r.public = true
	return r
}

func (s *server) allRoutes() []route {
	return slices.Concat(s.signInRoutes(), s.forgeSignInRoutes(), s.githubRoutes(), s.runRoutes(), s.pageRoutes(), s.manualRoutes(), s.reviewLinkRoutes())
}

// Register adds the UI's routes to mux.
func Register(mux *http.ServeMux, c *control.Control, o Options) {
	s := &server{Options: o, control: c}
	missing := func(*request) error { return notFound() }
	for _, rt := range append(s.allRoutes(), getRoute("/app/", missing), getRoute("/orgs/", missing)) {
		mux.HandleFunc(rt.pattern, func(w http.ResponseWriter, r *http.Request) { s.serveRoute(rt, w, r) })
	}
	mux.HandleFunc("GET /static/{version}/{name}", serveAsset)
}

func notFound() error {
	return problem.New(api.NotFound, "resource not found, or you do not have access")
}
