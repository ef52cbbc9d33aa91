// Package httpapi serves the native /v1 API, its generated OpenAPI document and the
// http state backend. Authorization is left to the store.
package httpapi

import (
	"context"
	"net/http"
	"reflect"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/support/httpbind"
)

// A server serves the API from a Control.
type server struct {
	control *control.Control
}

// allEndpoints returns all API endpoints.
func (s *server) allEndpoints() []endpoint {
	return slices.Concat(
		s.organisationEndpoints(),
		s.memberEndpoints(),
		s.grantEndpoints(),
		s.stackEndpoints(),
		s.stateEndpoints(),
		s.lockEndpoints(),
		s.quarantineEndpoints(), s.survivingStateEndpoints(),
		s.deletedStackEndpoints(),
		s.tokenEndpoints(),
		s.auditEndpoints(),
		s.explorerEndpoints(),
		s.runEndpoints(),
		s.agentPools(),
		s.variableEndpoints(),
		s.variableSets(),
		s.sharingEndpoints(),
		s.sshKeys(),
		s.notificationEndpoints(),
		s.registryEndpoints(),
		s.forgeEndpoints(),
		s.rolloutEndpoints(),
		s.evidenceEndpoints(),
		s.runSettings(),
		s.takeoverEndpoints(),
		s.migrationEndpoints(),
		s.linkEndpoints(),
		s.policySets(),
		s.credentialEndpoints(),
		s.issuerKeys(),
	)
}

// An endpoint is one API operation.
type endpoint struct {
	route   string // of http.ServeMux: a method and a path
	summary string // one sentence
	needs   identity.Permission
	in, out reflect.Type
	status  int    // of a successful response
	media   string // of a stream
	do      func(ctx context.Context, who identity.Principal, from httpbind.Source) (any, error)
}

// newEndpoint returns the endpoint for requests of type In. do returns the whole response: a
// document, a [stream] or [nothing].
func newEndpoint[In httpbind.Request, Out any](summary string, needs identity.Permission, do func(context.Context, identity.Principal, In) (Out, error)) endpoint {
	var request In
	e := endpoint{route: request.Route(), summary: summary, needs: needs, status: http.StatusOK,
		in: reflect.TypeFor[In](), out: reflect.TypeFor[Out]()}
	switch e.out {
	case reflect.TypeFor[nothing]():
		e.status = http.StatusNoContent
	case reflect.TypeFor[stream]():
		e.media = "application/octet-stream"
	}
	e.do = func(ctx context.Context, who identity.Principal, from httpbind.Source) (any, error) {
		var in In
		if err := httpbind.Decode(from, &in); err != nil {
			return nil, err
		}
		return do(ctx, who, in)
	}
	return e
}

// newCreateEndpoint returns an endpoint that creates a resource.
func newCreateEndpoint[In httpbind.Request, Out any](summary string, needs identity.Permission, do func(context.Context, identity.Principal, In) (Out, error)) endpoint {
	e := newEndpoint(summary, needs, do)
	e.status = http.StatusCreated
	return e
}

// withMediaType returns e with another media type for its stream.
func (e endpoint) withMediaType(media string) endpoint {
	e.media = media
	return e
}

// Handler serves /v1/, /state/ and /openapi.yaml. It also passes each error to failed, including
// causes that are hidden from clients.
func Handler(c *control.Control, failed func(*http.Request, error)) http.Handler {
	s := &server{control: c}
	mux := http.NewServeMux()
	for _, e := range s.allEndpoints() {
		mux.Handle(e.route, handler{server: s, endpoint: e, failed: failed})
	}
	fallback := endpoint{do: func(context.Context, identity.Principal, httpbind.Source) (any, error) { return nil, notFoundError() }}
	mux.Handle("/v1/", handler{server: s, endpoint: fallback, failed: failed})
	mux.HandleFunc("GET /openapi.yaml", serveOpenAPI)
	s.serveIssuer(mux, failed)
	for method, do := range s.backendAction() {
		mux.Handle(method+" /state/{organisation}/{stack}", backend{server: s, do: do, failed: failed})
	}
	for route, do := range s.runnerRoutes() {
		mux.Handle(route, s.runnerHandler(do, failed))
	}
	s.agentRoutes(mux, failed)
	return mux
}

// A handler serves one endpoint.
type handler struct {
	*server
	endpoint
	failed func(*http.Request, error)
}

func (h handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	out, err := h.handleRequest(r)
	if s, ok := out.(stream); ok && err == nil {
		h.sendStream(w, r, s)
		return
	}
	if err == nil {
		err = writeDocument(w, h.status, out)
	}
	if err != nil {
		h.failed(r, err)
		writeError(w, err)
	}
}

// handleRequest authenticates first, so that no error reveals to an unauthenticated client what exists.
func (h handler) handleRequest(r *http.Request) (any, error) {
	who, err := h.control.Authenticate(r.Context(), bearerToken(r))
	if err != nil {
		return nil, err
	}
	return h.do(r.Context(), who, httpbind.Source{Path: r.PathValue, Query: r.URL.RawQuery, Header: r.Header, Body: r.Body, ResolveID: h.control.StoredID})
}

// bearerToken returns the token of a request, "" without one.
func bearerToken(r *http.Request) string {
	scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	if !strings.EqualFold(scheme, "bearer") {
		return ""
	}
	return strings.TrimSpace(token)
}
