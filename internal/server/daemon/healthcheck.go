package daemon

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

const healthcheckTimeout = 15 * time.Second // longer than /readyz waits for the database

// CheckHealth requests a monitoring path from the server that runs with these settings, and requires status 200.
func CheckHealth(ctx context.Context, settings Settings, path string) error {
	if err := settings.checkAddress(); err != nil {
		return err
	}
	target := url.URL{Scheme: "https", Host: settings.Listen, Path: path}
	if isUnspecified(settings.Listen) {
		_, port, _ := net.SplitHostPort(settings.Listen)
		target.Host = net.JoinHostPort("127.0.0.1", port)
	}
	if settings.InsecureHTTP {
		target.Scheme = "http"
	}
	ctx, cancel := context.WithTimeout(ctx, healthcheckTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, target.String(), nil)
	if err != nil {
		return problem.New(api.Invalid, "invalid --listen %q: must be HOST:PORT", settings.Listen)
	}
	// Skip TLS verification: the server's certificate names the public host, not this address, and the request carries
	// no credentials. A bare transport uses no proxy and follows no redirect.
	transport := http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true}
	res, err := transport.RoundTrip(req)
	if err != nil {
		return problem.New(api.Unavailable, "cannot reach %s: %w", &target, err).
			WithHint("check that the server is running, and use its --listen and --insecure-http settings")
	}
	defer res.Body.Close()
	if res.StatusCode == http.StatusOK {
		return nil
	}
	body, _ := io.ReadAll(io.LimitReader(res.Body, 200)) // ignore read errors, since the body only explains the status
	hint := "see the server's log"
	if settings.InsecureHTTP && res.StatusCode == http.StatusBadRequest {
		hint = "if the server uses TLS, remove --insecure-http"
	}
	return problem.New(api.Unavailable, "%s returned status %d: %#q", &target, res.StatusCode, strings.TrimSpace(string(body))).WithHint("%s", hint)
}
