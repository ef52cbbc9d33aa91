package origin

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// serveDocuments serves each path's document, in which HOST stands for the server's address.
func serveDocuments(t *testing.T, documents map[string]string) *server {
	host := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		doc, ok := documents[r.URL.Path]
		if !ok || r.Header.Get("Authorization") != "Bearer secret" {
			w.WriteHeader(http.StatusNotFound)
		}
		fmt.Fprint(w, strings.ReplaceAll(doc, "HOST", r.Host))
	}))
	t.Cleanup(host.Close)
	return connectDiscovered(t, host)
}

func TestDiscoveryAndDownloadURLs(t *testing.T) {
	t.Parallel()
	for service, download := range map[string]string{
		`"tfe.v2":"/remote/v2/"`:               "https://HOST/remote/v2/bytes",
		`"tfe.v2":"/remote/v2"`:                "bytes",
		`"tfe.v2.1":"https://HOST/remote/v2/"`: "/remote/v2/bytes?signature=a",
		`"state.v2":"../remote/v2/"`:           "//HOST/remote/v2/bytes",
	} {
		s := serveDocuments(t, map[string]string{
			"/.well-known/terraform.json":                    `{"login.v1":{},` + service + `}`,
			"/remote/v2/workspaces/ws/current-state-version": `{"data":{"attributes":{"hosted-state-download-url":"` + download + `"}}}`,
			"/remote/v2/bytes":                               "state",
		})
		body, err := s.downloadState(t.Context(), workspace{ID: "ws"})
		if err != nil {
			t.Fatalf("%s: %v", service, err)
		}
		if got, err := io.ReadAll(body); string(got) != "state" {
			t.Errorf("%s: %q, %v", service, got, err)
		}
		body.Close()
	}
}

func TestUnreadableStateIsNotAbsent(t *testing.T) {
	t.Parallel()
	const unlinked = `"relationships":{"current-state-version":{"data":null}}`
	for fields, absent := range map[string]bool{
		unlinked: true,
		`"attributes":{"permissions":{"can-read-state-versions":true}}`:              true,
		`"attributes":{"permissions":{"can-read-state-versions":false}},` + unlinked: false,
		`"attributes":{"resource-count":3},` + unlinked:                              false,
		`"relationships":{"current-state-version":{"data":{"id":"sv"}}}`:             false,
		`"attributes":{}`: false,
	} {
		s := serveDocuments(t, map[string]string{"/api/v2/organizations/o/workspaces/w": `{"data":{"id":"ws",` + fields + `}}`})
		states, err := s.workspaceState(t.Context(), "o", "w")
		if err != nil {
			t.Fatal(err)
		}
		if _, err := states[0].Open(t.Context()); err == nil || errors.Is(err, ErrNone) != absent {
			t.Errorf("%s: %v", fields, err)
		}
	}
}

func TestPagination(t *testing.T) {
	t.Parallel()
	for second, want := range map[string]int{`{"data":[{}],"links":{"next":null}}`: 2, `{"data":[{}],"links":{"next":"/two"}}`: 0, `{}`: 0} {
		s := serveDocuments(t, map[string]string{"/api/v2/organizations/o/workspaces": `{"data":[{}],"links":{"next":"/two"}}`, "/two": second})
		if states, err := s.organisationStates(t.Context(), "o"); len(states) != want || (err != nil) != (want == 0) {
			t.Errorf("%s: %d states, %v", second, len(states), err)
		}
	}
}

// limited is a transport that returns 429 until a given time.
type limited struct {
	until  time.Time
	header http.Header
	calls  int
}

func (l *limited) RoundTrip(*http.Request) (*http.Response, error) {
	l.calls++
	res := &http.Response{StatusCode: http.StatusOK, Header: l.header, Body: http.NoBody}
	if time.Now().Before(l.until) {
		res.StatusCode = http.StatusTooManyRequests
	}
	return res, nil
}

func TestRateLimit(t *testing.T) {
	for _, c := range []struct {
		lasts    time.Duration
		header   http.Header
		maxCalls int
	}{
		{time.Minute, http.Header{"X-Ratelimit-Reset": {"60.25"}}, 2},
		{time.Minute, http.Header{"Retry-After": {"60"}}, 2},
		{time.Minute, http.Header{"Retry-After": {"0"}}, 61},
		{5 * time.Minute, nil, 20},
		{time.Hour, nil, 40},
	} {
		synctest.Test(t, func(t *testing.T) {
			transport := &limited{until: time.Now().Add(c.lasts), header: c.header}
			s := newServer("localhost", "")
			s.base = &url.URL{Scheme: "https", Host: "localhost"}
			s.http.HTTPClient.Transport = transport
			if _, err := s.openURL(t.Context(), "/"); (err == nil) != (c.lasts < rateLimitMax) || transport.calls > c.maxCalls {
				t.Errorf("%+v: %v after %d calls", c, err, transport.calls)
			}
		})
	}
}
