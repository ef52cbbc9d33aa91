// Package client is a client for an Assize server's native API. It never includes the
// token in errors.
package client

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"iter"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/loopback"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Client sends requests to one server with one token.
type Client struct {
	base  *url.URL
	token func() string // a function, so that no %v shows the token
	http  *http.Client
}

// A Server holds a server's address and the settings that verify its identity.
type Server struct {
	URL   string // such as https://assize.example.com
	Token string
	CA    string // file with certificates to trust beside those of the system; "" for none
	Agent string // the User-Agent
}

// Address normalises a server's URL for storage and comparison: scheme, host and any non-default
// port. Plain HTTP is allowed only to the local machine, since it would expose the token.
func Address(text string) (string, error) {
	if !strings.Contains(text, "://") {
		text = "https://" + text
	}
	u, err := url.Parse(text)
	if err != nil || u.Host == "" || u.User != nil || u.RawQuery != "" || u.Fragment != "" || strings.Trim(u.Path, "/") != "" {
		return "", problem.New(api.Invalid, "invalid server URL").WithHint("use the form https://assize.example.com or https://localhost:8443")
	}
	host, port := strings.ToLower(u.Hostname()), u.Port()
	switch {
	case u.Scheme == "https" && port == "443", u.Scheme == "http" && port == "80":
		port = ""
	case u.Scheme == "http" && !loopback.Host(host), u.Scheme != "https" && u.Scheme != "http":
		return "", problem.New(api.Invalid, "refusing to send the token to %s without TLS", host).WithHint("use https://%s", u.Host)
	}
	if strings.Contains(host, ":") {
		host = "[" + host + "]"
	}
	if port != "" {
		host += ":" + port
	}
	return u.Scheme + "://" + host, nil
}

// New returns a client for s. It sends no request.
func New(s Server) (*Client, error) {
	address, err := Address(s.URL)
	if err != nil {
		return nil, err
	}
	base, err := url.Parse(address)
	if err != nil {
		return nil, err
	}
	transport := http.DefaultTransport.(*http.Transport).Clone()
	if transport.TLSClientConfig, err = tlsConfig(s.CA); err != nil {
		return nil, err
	}
	transport.HTTP2 = &http.HTTP2Config{SendPingTimeout: 15 * time.Second, PingTimeout: time.Minute} // detects a dead connection

	transport.ResponseHeaderTimeout = 2 * time.Minute // the server validates a large state before responding
	return &Client{base: base, token: func() string { return s.Token }, http: &http.Client{
		Transport: agent{name: s.Agent, next: transport},
		// Never follow redirects: the target may not be the server, and would receive the token.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}, nil
}

// tlsConfig returns a TLS configuration that trusts the system's certificates and those in file.
func tlsConfig(file string) (*tls.Config, error) {
	if file == "" {
		return &tls.Config{}, nil
	}
	pem, err := os.ReadFile(file)
	if err != nil {
		return nil, problem.New(api.Invalid, "cannot read the CA certificate file: %w", err).
			WithHint("set ASSIZE_CA to a file, such as ca.pem in the server's data directory")
	}
	pool, err := x509.SystemCertPool()
	if err != nil {
		pool = x509.NewCertPool()
	}
	if !pool.AppendCertsFromPEM(pem) {
		return nil, problem.New(api.Invalid, "%s contains no certificate", file).
			WithHint("set ASSIZE_CA to a PEM file, such as ca.pem in the server's data directory")
	}
	return &tls.Config{RootCAs: pool}, nil
}

// An agent is a transport that sets the User-Agent header.
type agent struct {
	name string
	next http.RoundTripper
}

func (a agent) RoundTrip(r *http.Request) (*http.Response, error) {
	if a.name != "" {
		r.Header.Set("User-Agent", a.name)
	}
	return a.next.RoundTrip(r)
}

// Address returns the server's address.
func (c *Client) Address() string { return c.base.String() }

// documentMax is the maximum size of a JSON response, in bytes.
const documentMax = 64 << 20

// Ask sends a request and decodes the response into out, which is nil if no body is expected.
func (c *Client) Ask(ctx context.Context, in httpbind.Request, out any) error {
	body, err := c.Open(ctx, in)
	if err != nil {
		return err
	}
	defer body.Close()
	data, err := io.ReadAll(io.LimitReader(body, documentMax))
	if err != nil {
		return c.unreachableError(err)
	}
	if out == nil {
		return nil
	}
	if err := json.Unmarshal(data, out); err != nil {
		return problem.New(api.Unavailable, "%s did not return an Assize API response", c.base.Host).WithHint("check the server URL")
	}
	return nil
}

// A Download is a raw response body. Read returns an error if the body is truncated, so that
// partial content is not mistaken for the whole.
type Download struct {
	io.ReadCloser
	Header http.Header
	Size   int64 // -1: not known
}

// Open sends a request and returns the raw response body, which the caller must close. After HTTP 429 it retries
// for a few seconds, unless the body is a stream.
func (c *Client) Open(ctx context.Context, in httpbind.Request) (Download, error) {
	sent, err := httpbind.Encode(in)
	if err != nil {
		return Download{}, err
	}
	r, err := http.NewRequestWithContext(ctx, sent.Method, c.base.String()+sent.Target, sent.Body)
	if err != nil {
		return Download{}, problem.New(api.Invalid, "invalid request: a name contains characters that are not allowed in a URL")
	}
	if size, ok := uploadSize(sent.Body); ok {
		r.ContentLength = size
	}
	for name, value := range sent.Header {
		r.Header.Set(name, value)
	}
	if sent.Type != "" {
		r.Header.Set("Content-Type", sent.Type)
	}
	if token := c.token(); token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}
	res, err := c.sendWithRetry(r)
	if err != nil {
		return Download{}, c.unreachableError(err)
	}
	if res.StatusCode >= 300 {
		defer res.Body.Close()
		return Download{}, c.responseError(res)
	}
	return Download{ReadCloser: res.Body, Header: res.Header, Size: res.ContentLength}, nil
}

// uploadSize returns the length of a file that is sent from its start, so that the server can reject it
// before the upload.
func uploadSize(body io.Reader) (int64, bool) {
	f, ok := body.(*os.File)
	if !ok {
		return 0, false
	}
	info, err := f.Stat()
	if err != nil || !info.Mode().IsRegular() {
		return 0, false
	}
	at, err := f.Seek(0, io.SeekCurrent)
	return info.Size() - at, err == nil
}

// responseError returns the error that the server reported. Responses from intermediaries, such as
// proxies, are not quoted.
func (c *Client) responseError(res *http.Response) error {
	var response v1.Error
	data, err := io.ReadAll(io.LimitReader(res.Body, 1<<20))
	if err == nil && json.Unmarshal(data, &response) == nil && response.Code != "" {
		return c.explainMissingRoute(&problem.Error{Code: response.Code, Message: response.Message, Hint: response.Hint, LockHolder: response.LockHolder})
	}
	code := api.Unavailable
	if res.StatusCode < 500 {
		code = api.Invalid
	}
	return problem.New(code, "%s returned HTTP %d without an Assize API response", c.base.Host, res.StatusCode).
		WithHint("check the server URL and any proxy in between")
}

// unreachableError returns the error for a connection that failed or broke.
func (c *Client) unreachableError(err error) error {
	if errors.Is(err, context.Canceled) {
		return problem.New(api.Limited, "interrupted while waiting for %s", c.base.Host)
	}
	var inner *url.Error
	if errors.As(err, &inner) {
		err = inner.Err // without the URL
	}
	p := problem.New(api.Unavailable, "%s cannot be reached: %w", c.base.Host, err)
	var unknown x509.UnknownAuthorityError
	if errors.As(err, &unknown) {
		return p.WithHint("to trust your own server's CA: export ASSIZE_CA=DIR/ca.pem, where DIR is its data directory")
	}
	return p.WithHint("check that the server is running, and the URL set by ASSIZE_SERVER_URL or `assize login`")
}

// All iterates over the items of a list, fetching pages on demand. of builds the request for one
// page. Iteration stops at the first error.
func All[T any](ctx context.Context, c *Client, of func(v1.Paging) httpbind.Request) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		paging := v1.Paging{Limit: 200}
		for {
			var page v1.Page[T]
			if err := c.Ask(ctx, of(paging), &page); err != nil {
				var none T
				yield(none, err)
				return
			}
			for _, item := range page.Items {
				if !yield(item, nil) {
					return
				}
			}
			if page.Next == "" {
				return
			}
			paging.Cursor = page.Next
		}
	}
}
