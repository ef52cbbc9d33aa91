package forgehttp

import (
	"context"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"
)

// A WriteGuard sends a request that may change a forge only if Check returns nil.
type WriteGuard struct {
	Next  http.RoundTripper
	URL   string // of the forge
	Check func(context.Context) error
}

// RoundTrip implements [http.RoundTripper].
func (g WriteGuard) RoundTrip(r *http.Request) (*http.Response, error) {
	if !g.onlyReads(r) {
		if err := g.Check(r.Context()); err != nil {
			if r.Body != nil {
				_ = r.Body.Close()
			}
			return nil, err
		}
	}
	return g.Next.RoundTrip(r)
}

// readingPosts matches the POST requests that change nothing: requests for tokens, and GraphQL queries. Assize sends no
// GraphQL mutation.
var readingPosts = []string{
	"/login/oauth/access_token", "/oauth/token",
	"/app/installations/*/access_tokens", "/api/v3/app/installations/*/access_tokens",
	"/graphql", "/api/graphql",
}

func (g WriteGuard) onlyReads(r *http.Request) bool {
	if r.Method != http.MethodPost {
		return r.Method == http.MethodGet || r.Method == http.MethodHead
	}

	base, err := url.Parse(g.URL)
	return err == nil && slices.ContainsFunc(readingPosts, func(pattern string) bool {
		matched, _ := path.Match(pattern, strings.TrimPrefix(r.URL.Path, base.Path)) // the patterns are valid
		return matched
	})
}
