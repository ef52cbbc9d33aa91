package httpapi

import (
	"context"
	"maps"
	"net/http"
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/workload"
)

// The public documents of the workload identity issuer.
const (
	DiscoveryPath = "/.well-known/openid-configuration"
	KeySetPath    = "/.well-known/jwks"
)

func (s *server) issuerKeys() []endpoint {
	show := func(ctx context.Context, _ identity.Principal, _ v1.ShowIssuerKeys) (v1.IssuerKeys, error) {
		return s.control.IssuerKeys(ctx)
	}
	return []endpoint{
		newEndpoint("List the keys that sign workload identity tokens", "", show),
		newEndpoint("Rotate the key that signs workload identity tokens", identity.SiteAdmin, s.control.RotateIssuerKey),
	}
}

// serveIssuer adds the routes that clouds and runners call.
func (s *server) serveIssuer(mux *http.ServeMux, failed func(*http.Request, error)) {
	mux.Handle(attempt.CredentialsRoute, s.runnerHandler(withBody(s.issueCredentials), failed))
	publish := func(path string, document func(context.Context) (any, error)) {
		mux.HandleFunc("GET "+path, func(w http.ResponseWriter, r *http.Request) {
			doc, err := document(r.Context())
			if err == nil {
				err = writeDocument(w, http.StatusOK, doc)
			}
			if err != nil {
				failed(r, err)
				writeError(w, err)
			}
		})
	}
	publish(KeySetPath, func(ctx context.Context) (any, error) { return s.control.KeySet(ctx) })
	publish(DiscoveryPath, func(context.Context) (any, error) {
		claims := slices.Sorted(maps.Keys(workload.Profile{}.Source().Claims(workload.Holder{})))
		return map[string]any{
			"issuer": s.control.Issuer(), "jwks_uri": s.control.Issuer() + KeySetPath,
			"response_types_supported": []string{"id_token"}, "subject_types_supported": []string{"public"},
			"id_token_signing_alg_values_supported": []string{"RS256"}, "scopes_supported": []string{"openid"},
			"claims_supported": append(claims, "iss", "jti", "iat", "nbf", "exp"),
		}, nil
	})
}

// issueCredentials keeps Vault's credentials from a runner of an earlier release, which would give their token to the stack's code.
func (s *server) issueCredentials(ctx context.Context, r runnerCall, in attempt.CredentialsRequest) (any, error) {
	credentials, err := s.control.IssueCredentials(ctx, r.attempt)
	if !in.Vault && slices.ContainsFunc(credentials, func(c attempt.Credential) bool { return c.Vault != nil }) {
		return nil, problem.New(api.Refused, "this runner is too old to log in to Vault").WithHint("upgrade the agent or the workflow to the server's version")
	}
	return credentials, err
}
