package forgehttp

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestWriteGuard(t *testing.T) {
	for request, reads := range map[string]bool{
		"GET /api/v1/repos/a/b/pulls":                                true,
		"POST /login/oauth/access_token":                             true,
		"POST /app/installations/1/access_tokens":                    true,
		"POST /api/v3/app/installations/1/access_tokens":             true,
		"POST /api/graphql":                                          true,
		"POST /repos/a/b/issues/1/comments":                          false,
		"POST /repos/a/b/actions/workflows/w.yml/dispatches":         false,
		"POST /api/v1/repos/a/b/contents/graphql":                    false,
		"PUT /repos/a/b/pulls/1/merge":                               false,
		"PATCH /repos/a/b/check-runs/1":                              false,
		"DELETE /api/v1/repos/a/b/branches/login/oauth/access_token": false,
	} {
		for _, base := range []string{"http://localhost", "http://localhost/git"} {
			for _, refusal := range []error{nil, errors.New("paused")} {
				var sent bool
				g := WriteGuard{URL: base, Check: func(context.Context) error { return refusal },
					Next: handlerTransport(func(http.ResponseWriter, *http.Request) { sent = true })}

				method, path, _ := strings.Cut(request, " ")
				_, err := g.RoundTrip(httptest.NewRequest(method, base+path, nil))
				if want := reads || refusal == nil; sent != want || (err == nil) != want {
					t.Errorf("%s at %s with %v: sent %t, %v", request, base, refusal, sent, err)
				}
			}
		}
	}
}
