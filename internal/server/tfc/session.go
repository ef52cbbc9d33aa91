package tfc

import (
	"crypto/rand"
	"errors"
	"net/http"
	"strings"

	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/state"
	"github.com/assize-iac/assize/internal/support/problem"
)

// The cloud and remote backends send no lock ID. But each process runs service discovery
// once, so a unique API base path identifies it, through any proxy and on any replica
// (docs/reference/state.md#shared-tokens).
const (
	apiPath     = "/api/v2/"
	sessionPath = apiPath + "session/"
	sessionMax  = 64
)

// withSessions assigns sessions at discovery and strips them from API paths.
func withSessions(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		session, address := "", *r.URL
		if rest, ok := strings.CutPrefix(address.Path, sessionPath); ok {
			session, _, _ = strings.Cut(rest, "/")
			base := sessionPath + session + "/"
			address.Path, address.RawPath = strings.Replace(address.Path, base, apiPath, 1), strings.Replace(address.RawPath, base, apiPath, 1)
		} else if address.Path == "/.well-known/terraform.json" {
			w.Header().Set("Cache-Control", "no-store")
			if isTool(r.UserAgent()) {
				session = rand.Text()
			}
		}
		if session == "" || len(session) > sessionMax || strings.Trim(session, "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567") != "" {
			next.ServeHTTP(w, r)
			return
		}
		inner := r.WithContext(postgres.WithClientSession(r.Context(), session))
		inner.URL = &address
		defer func() { r.Pattern = inner.Pattern }() // for the request log and metrics
		next.ServeHTTP(w, inner)
	})
}

// isTool recognises the tofu and terraform commands. Other clients may lock in one process
// and write in another.
func isTool(userAgent string) bool {
	product, _, _ := strings.Cut(strings.TrimPrefix(userAgent, "HashiCorp "), "/")
	return (product == "OpenTofu" || product == "Terraform") && !strings.Contains(userAgent, "terraform-provider-")
}

// apiBase returns the API's path for this client, with a trailing slash.
func (r *request) apiBase() string {
	if session := postgres.ClientSession(r.Context()); session != "" {
		return sessionPath + session + "/"
	}
	return apiPath
}

const inlineMarker = " (param is missing or the value is empty: state)"

// requestInline makes tofu or terraform repeat a rejected state write with the state in the request body, so that the
// server can quarantine it. go-tfe does that when the error contains a certain phrase. A state too large for the body
// would get a misleading 413, so it stays only in the tool's errored.tfstate.
func (r *request) requestInline(stack string, rejection error) error {
	p, ok := errors.AsType[*problem.Error](rejection)
	if _, refused := errors.AsType[*state.Refused](rejection); !ok || !refused || r.Header.Get("Terraform-Version") == "" {
		return rejection
	}
	var current postgres.StateVersion
	_ = r.view(func(v *postgres.View) (err error) { // ignore the error: the stack may have no state yet
		current, err = v.CurrentState(r.Context(), r.who, stack)
		return err
	})
	if current.Size > control.InlineMax/2 {
		return rejection
	}
	marked := *p
	return inlineRequest{marked.AppendHint(inlineMarker)}
}

// An inlineRequest is a rejection after which the tool repeats its write.
type inlineRequest struct{ error }

func (e inlineRequest) Unwrap() error { return e.error }
