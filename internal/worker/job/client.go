package job

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity/mint"
	"github.com/assize-iac/assize/internal/support/executable"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/retry"
	"github.com/assize-iac/assize/internal/tofu/providerhost"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// A client calls the server, and retries until the sandbox is due to be killed.
type client struct {
	http      *http.Client
	url       *url.URL
	token     string
	toolToken string
	deadline  time.Time
	outages   atomic.Int64 // the number of heartbeats that failed with a temporary error
}

// A statusError is an error response.
type statusError struct {
	status int
	body   v1.Error
}

func (e *statusError) Error() string {
	return problem.Join(cmp.Or(e.body.Message, "the server responded with "+http.StatusText(e.status)), e.body.Hint)
}

func hasStatus(err error, status int) bool {
	e, ok := errors.AsType[*statusError](err)
	return ok && e.status == status
}

func newHTTPClient(roots *x509.CertPool) *http.Client {
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.TLSClientConfig = &tls.Config{RootCAs: roots}
	transport.ResponseHeaderTimeout = 5 * time.Minute
	transport.HTTP2 = &http.HTTP2Config{SendPingTimeout: 15 * time.Second}
	return &http.Client{Transport: transport}
}

// connectServer exchanges the bootstrap token for a session. It loads the system's root certificates only if the server's
// own authority is not enough, because parsing them takes a fifth of a runner's CPU time.
func connectServer(boot attempt.Bootstrap) (c *client, m attempt.Manifest, err error) {
	var roots *x509.CertPool // nil stands for the system's root certificates
	if boot.CA != "" {
		roots = x509.NewCertPool()
		roots.AppendCertsFromPEM([]byte(boot.CA))
	}
	c = &client{http: newHTTPClient(roots), token: boot.Token, deadline: time.Now().Add(5 * time.Minute)}
	if c.url, err = url.Parse(boot.Server); err != nil || c.url.Host == "" {
		return nil, m, errors.New("invalid server URL in the bootstrap document")
	}
	session, tool := mint.RunToken(), mint.RunToken()
	hello := attempt.Session{Protocol: attempt.Protocol, Revision: attempt.Revision, Version: executable.Build(), Digest: session.Digest(), ToolDigest: tool.Digest(),
		Extracts: providerhost.Supported && boot.ProviderHost != hostOff, GrantVariables: true}
	err = c.callAPI(attempt.SessionRoute, hello, &m)
	if roots != nil && errors.As(err, new(*tls.CertificateVerificationError)) {
		if system, errSystem := x509.SystemCertPool(); errSystem == nil {
			// Retry with both the system's root certificates and the CA from the executor, because an HTTPS proxy may
			// need one and the server the other.
			system.AppendCertsFromPEM([]byte(boot.CA))
			c.http = newHTTPClient(system)
			err = c.callAPI(attempt.SessionRoute, hello, &m)
		}
	}
	c.token, c.toolToken, c.deadline = session.Reveal(), tool.Reveal(), m.Deadline.Add(attempt.KillDelay)
	return c, m, err
}

// callAPI exchanges JSON documents; out may be nil.
func (c *client) callAPI(route string, in, out any) error {
	body, err := json.Marshal(in)
	if err != nil {
		return err
	}
	var response []byte
	err = c.doWithRetry(request{route: route, contentType: "application/json", body: newSection(body), receive: func(r io.Reader) (err error) {
		response, err = io.ReadAll(io.LimitReader(r, attempt.FileMax))
		return err
	}})
	if err != nil || out == nil {
		return err
	}
	return json.Unmarshal(response, out)
}

func newSection(data []byte) *io.SectionReader {
	return io.NewSectionReader(bytes.NewReader(data), 0, int64(len(data)))
}

type request struct {
	route       string
	name        string // the value for the wildcard in route, such as {name}
	token       string // if set, it is sent instead of the runner's session token
	contentType string
	header      http.Header
	body        *io.SectionReader
	receive     func(io.Reader) error // reads the response's body; called again if a response breaks off
}

func (c *client) doWithRetry(r request) error {
	ctx, cancel := context.WithDeadline(context.Background(), c.deadline)
	defer cancel()
	return retry.Schedule{First: 50 * time.Millisecond, Longest: time.Second}.Run(ctx, func() (bool, error) {
		temporary, err := c.tryRequest(ctx, r)
		if err != nil && temporary && r.route == attempt.HeartbeatRoute {
			c.outages.Add(1)
		}
		return temporary, err
	})
}

func (c *client) tryRequest(ctx context.Context, r request) (temporary bool, err error) {
	method, path, _ := strings.Cut(r.route, " ")
	path, _, _ = strings.Cut(path, "{")
	req, err := http.NewRequestWithContext(ctx, method, c.url.JoinPath(path+r.name).String(), nil)
	if err != nil {
		return false, err
	}
	if r.body != nil && r.body.Size() > 0 {
		req.Body, req.ContentLength = io.NopCloser(io.NewSectionReader(r.body.Outer())), r.body.Size()
		req.Header.Set("Content-Type", cmp.Or(r.contentType, "application/octet-stream"))
	}
	maps.Copy(req.Header, r.header)
	req.Header.Set("Authorization", "Bearer "+cmp.Or(r.token, c.token))
	res, err := c.http.Do(req)
	if err != nil {
		return !errors.As(err, new(*tls.CertificateVerificationError)), err
	}
	defer res.Body.Close()
	if status := res.StatusCode; status >= 300 {
		e := &statusError{status: status}
		// Ignore a decoding error, because a proxy's error response is not the server's JSON.
		_ = json.NewDecoder(io.LimitReader(res.Body, 64<<10)).Decode(&e.body)
		return status == http.StatusRequestTimeout || status == http.StatusTooManyRequests || status >= 500, e
	}
	body := &responseBody{Reader: res.Body}
	if r.receive != nil {
		err = r.receive(body)
	}
	return body.broken.Load(), err
}

// A responseBody records whether reading a response has failed. The client retries after a broken
// connection, but not after invalid content.
type responseBody struct {
	io.Reader
	broken atomic.Bool
}

func (b *responseBody) Read(p []byte) (int, error) {
	n, err := b.Reader.Read(p)
	if err != nil && err != io.EOF {
		b.broken.Store(true)
	}
	return n, err
}
