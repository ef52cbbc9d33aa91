package origin

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/go-retryablehttp"
	"golang.org/x/time/rate"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A server speaks the protocol of Terraform Cloud.
type server struct {
	host  string
	base  *url.URL      // of the API, set by discover
	token func() string // a function, so that no %v shows the token
	http  *retryablehttp.Client

	modules *url.URL      // the base URL of the module registry, set by discover
	pace    *rate.Limiter // keeps concurrent requests within the rate limit that the server announces
}

func newServer(host, token string) *server {
	return &server{host: host, token: func() string { return token }, http: newRetryingClient(), pace: rate.NewLimiter(rate.Inf, 1)}
}

// newRetryingClient returns a client that retries network and server errors. sendWithRetry handles rate limits.
func newRetryingClient() *retryablehttp.Client {
	c := retryablehttp.NewClient()
	c.Logger, c.RetryMax, c.ErrorHandler = nil, 5, retryablehttp.PassthroughErrorHandler
	c.CheckRetry = func(ctx context.Context, res *http.Response, err error) (bool, error) {
		if err == nil && res.StatusCode == http.StatusTooManyRequests {
			return false, nil
		}
		return retryablehttp.DefaultRetryPolicy(ctx, res, err)
	}
	c.HTTPClient.Timeout = 0 // a state may be large, and is read as a stream
	c.HTTPClient.CheckRedirect = func(r *http.Request, via []*http.Request) error {
		if r.URL.Scheme != "https" || len(via) > 5 {
			return errors.New("redirect not allowed")
		}
		return nil // net/http drops the token from a redirect to another host
	}
	c.HTTPClient.Transport.(*http.Transport).ResponseHeaderTimeout = time.Minute
	return c
}

// discoverAPI finds the API through Terraform's service discovery. A host without a discovery
// document is assumed to use the usual path.
func (s *server) discoverAPI(ctx context.Context) error {
	s.base = &url.URL{Scheme: "https", Host: s.host, Path: "/api/v2/"}
	s.modules = &url.URL{Scheme: "https", Host: s.host, Path: "/api/registry/v1/modules/"}
	res, err := s.openURL(ctx, "/.well-known/terraform.json")
	if problem.Code(err) == api.NotFound {
		return nil
	}
	if err != nil {
		return err
	}
	var services map[string]any
	if err := s.decodeResponse(res, &services); err != nil {
		return err
	}
	if address, ok := services["modules.v1"].(string); ok {
		if modules, err := res.Request.URL.Parse(address); err == nil {
			s.modules = modules
		}
	}
	for _, id := range []string{"tfe.v2", "tfe.v2.1", "tfe.v2.2", "state.v2"} {
		address, ok := services[id].(string)
		if base, err := res.Request.URL.Parse(address); ok && err == nil && base.Scheme == "https" {
			s.base = base.JoinPath("/")
			return nil
		}
	}
	return problem.New(api.Unavailable, "%s does not advertise the tfe.v2 service over HTTPS", s.host).
		WithHint("use the hostname from the configuration's cloud or backend block")
}

// getJSON reads a JSON document.
func (s *server) getJSON(ctx context.Context, address string, doc any) error {
	res, err := s.openURL(ctx, address)
	if err != nil {
		return err
	}
	return s.decodeResponse(res, doc)
}

func (s *server) decodeResponse(res *http.Response, doc any) error {
	defer res.Body.Close()
	if err := json.NewDecoder(io.LimitReader(res.Body, 32<<20)).Decode(doc); err != nil {
		return s.malformedError()
	}
	return nil
}

func (s *server) malformedError() error {
	return problem.New(api.Unavailable, "%s did not return a Terraform Cloud API response", s.host).WithHint("is it the right host?")
}

// openURL gets an address, and requires the status 200.
func (s *server) openURL(ctx context.Context, address string) (*http.Response, error) {
	res, err := s.requestURL(ctx, http.MethodGet, address, nil)
	if err != nil {
		return nil, err
	}
	if res.StatusCode != http.StatusOK {
		res.Body.Close()
		return nil, s.responseError(res.StatusCode)
	}
	return res, nil
}

// requestURL calls an address, resolved against the API's base URL as in go-tfe. Unlike go-tfe, it
// sends the token only to the source and its API: download URLs on other hosts are signed.
func (s *server) requestURL(ctx context.Context, method, address string, body any) (*http.Response, error) {
	u, err := s.base.Parse(address)
	if err != nil || address == "" || u.Scheme != "https" || u.Host == "" {
		return nil, problem.New(api.Unavailable, "%s returned no usable HTTPS download URL", s.host)
	}
	r, err := retryablehttp.NewRequestWithContext(ctx, method, u.String(), body)
	if err != nil {
		return nil, s.unreachableError(err)
	}
	if sameHost(u.Host, s.host) || sameHost(u.Host, s.base.Host) {
		r.Header.Set("Authorization", "Bearer "+s.token())
	}
	if body != nil {
		r.Header.Set("Content-Type", "application/vnd.api+json")
	}
	res, err := s.sendWithRetry(r)
	if err != nil {
		return nil, s.unreachableError(err)
	}
	return res, nil
}

func sameHost(a, b string) bool {
	return strings.EqualFold(strings.TrimSuffix(a, ":443"), strings.TrimSuffix(b, ":443"))
}

// rateLimitMax is the longest that one request waits for a rate limit to end.
const rateLimitMax = 15 * time.Minute

// sendWithRetry repeats a request while the server returns 429. Such responses do not count towards the limit on
// retries after errors.
func (s *server) sendWithRetry(r *retryablehttp.Request) (*http.Response, error) {
	deadline := time.Now().Add(rateLimitMax)
	for attempt := 0; ; attempt++ {
		if err := s.pace.Wait(r.Context()); err != nil {
			return nil, err
		}
		res, err := s.http.Do(r)
		if err != nil {
			return res, err
		}
		s.observeRateLimit(res.Header)
		if res.StatusCode != http.StatusTooManyRequests {
			return res, nil
		}
		// DefaultBackoff reads Retry-After. HCP Terraform sends fractional seconds in X-RateLimit-Reset.
		wait := retryablehttp.DefaultBackoff(s.http.RetryWaitMin, s.http.RetryWaitMax, attempt, res)
		if reset, err := time.ParseDuration(res.Header.Get("X-RateLimit-Reset") + "s"); err == nil && reset < rateLimitMax {
			wait = max(wait, reset)
		}
		if wait > time.Until(deadline) {
			return res, nil
		}
		res.Body.Close()
		select {
		case <-r.Context().Done():
			return nil, r.Context().Err()
		case <-time.After(max(wait, s.http.RetryWaitMin)):
		}
	}
}

// observeRateLimit reads X-RateLimit-Limit, which HCP Terraform gives in requests per second.
func (s *server) observeRateLimit(h http.Header) {
	if limit, err := strconv.Atoi(h.Get("X-RateLimit-Limit")); err == nil && limit > 0 {
		s.pace.SetLimit(rate.Limit(limit) * 0.98) // leave a margin for network jitter
	}
}

func (s *server) unreachableError(err error) error {
	var inner *url.Error
	if errors.As(err, &inner) {
		err = inner.Err // unwrap the error, so that the message omits the request's URL
	}
	return problem.New(api.Unavailable, "%s cannot be reached: %w", s.host, err).
		WithHint("for a private CA, set SSL_CERT_FILE to its certificate file; on macOS, trust it in the keychain")
}

// responseError returns the error for an unsuccessful HTTP status. It does not quote the response's body.
func (s *server) responseError(status int) error {
	p := s.describeStatus(status)
	p.Cause = statusError(status)
	return p
}

func (s *server) describeStatus(status int) *problem.Error {
	switch status {
	case http.StatusUnauthorized, http.StatusForbidden:
		return problem.New(api.Unauthenticated, "%s does not accept the token", s.host).WithHint("set %s to a token with permission to read state", sourceToken)
	case http.StatusTooManyRequests:
		return problem.New(api.Limited, "the rate limit of %s lasts longer than %s", s.host, rateLimitMax).WithHint("try again later with --parallel 1")
	case http.StatusNotFound, http.StatusNoContent:
		return problem.New(api.NotFound, "organisation or workspace not found on %s, or the token does not have access", s.host).WithHint("tfe://%s/organisation/workspace", s.host)
	}
	return problem.New(api.Unavailable, "%s returned HTTP %d", s.host, status).WithHint("try again a little later")
}
