// Package tfc serves the Terraform Cloud API (/api/v2 and service discovery) used by
// OpenTofu, Terraform and go-tfe. This API calls a stack a workspace. Authorization
// is left to the store.
package tfc

import (
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/manual"
)

// A route is one endpoint.
type route struct {
	pattern string // of http.ServeMux: a method and a path
	do      func(*request) (apiResponse, error)
	open    bool // needs no token: the path is secret, or the content is public
}

// Handler serves the whole protocol. It also passes each error to failed, including causes that are
// hidden from clients.
func Handler(c *control.Control, failed func(*http.Request, error)) http.Handler {
	mux := http.NewServeMux()
	for _, r := range allRoutes() {
		mux.Handle(r.pattern, handler{control: c, route: r, failed: failed})
	}
	nothing := route{do: func(*request) (apiResponse, error) { return apiResponse{}, notFoundError() }}
	mux.Handle("/api/v2/", handler{control: c, route: nothing, failed: failed})
	return withSessions(mux)
}

// A handler serves one route.
type handler struct {
	control *control.Control
	route   route
	failed  func(*http.Request, error)
}

func (h handler) ServeHTTP(w http.ResponseWriter, hr *http.Request) {
	w.Header().Set("TFP-API-Version", apiVersion)
	w.Header().Set("X-TFE-Version", tfeVersion)
	w.Header().Set("X-Terraform-Snapshot-Interval", snapshotSeconds)
	r := &request{Request: hr, control: h.control}
	a, err := h.handleRequest(r)
	if err == nil {
		r.writeWarnings(w.Header())
	}
	if err == nil && a.stream != nil {
		h.sendRaw(w, r, a.stream)
		return
	}
	if err == nil {
		err = a.writeResponse(w, r)
	}
	if err != nil {
		h.failed(hr, err)
		writeError(w, err, manual.Site(r.absoluteURL("")))
	}
}

// sendRaw streams a non-document response. After an error it aborts the connection, the only way to
// signal that the partial response is invalid.
func (h handler) sendRaw(w http.ResponseWriter, r *request, stream func(http.ResponseWriter) error) {
	if err := stream(w); err != nil {
		h.failed(r.Request, err)
		panic(http.ErrAbortHandler)
	}
}

// handleRequest authenticates first, so that no error reveals to an unauthenticated client what exists.
func (h handler) handleRequest(r *request) (apiResponse, error) {
	if !h.route.open {
		who, err := awaitDatabase(r, func() (identity.Principal, error) { return h.control.Authenticate(r.Context(), bearerToken(r.Request)) })
		if err != nil {
			return apiResponse{}, err
		}
		r.who = who
	}

	r.resolvePathIDs()
	if r.Method != http.MethodGet {
		return h.route.do(r)
	}
	return awaitDatabase(r, func() (apiResponse, error) { return h.route.do(r) })
}

// outageWait covers a database's failover, within the minute that proxies usually allow.
const outageWait = 50 * time.Second

// awaitDatabase repeats a read during a database outage, because tofu and terraform stop following a run at the first
// error.
func awaitDatabase[T any](r *request, read func() (T, error)) (T, error) {
	result, err := read()
	for end := time.Now().Add(outageWait); errors.Is(err, postgres.ErrUnreachable) && time.Now().Before(end); {
		select {
		case <-r.Context().Done():
			return result, err
		case <-time.After(time.Second):
			result, err = read()
		}
	}
	return result, err
}

// bearerToken returns the token of a request, "" without one.
func bearerToken(r *http.Request) string {
	scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	if !strings.EqualFold(scheme, "bearer") {
		return ""
	}
	return strings.TrimSpace(token)
}

// A request is an HTTP request with its principal.
type request struct {
	*http.Request
	control  *control.Control
	who      identity.Principal
	warnings []string
}

// view runs fn against one database snapshot.
func (r *request) view(fn func(*postgres.View) error) error {
	return r.control.View(r.Context(), fn)
}

// update runs fn in a transaction, possibly several times.
func (r *request) update(fn func(*postgres.Update) error) error {
	return r.control.Update(r.Context(), fn)
}

// organisationFromPath returns the organisation named in the path.
func (r *request) organisationFromPath(v *postgres.View) (postgres.Organisation, error) {
	return v.Organisation(r.Context(), r.who, r.PathValue("organisation"))
}

// memberOrganisation returns the organisation named in the path, if the caller has any role in it.
func (r *request) memberOrganisation(v *postgres.View) (postgres.Organisation, error) {
	return v.Home(r.Context(), r.who, r.PathValue("organisation"))
}
