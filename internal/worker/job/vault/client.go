package vault

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/assize-iac/assize/internal/support/retry"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

const (
	responseMax = 1 << 20 // bytes
	tries       = 3
	retryPause  = 500 * time.Millisecond
)

// A client calls the three routes of Vault that a run needs.
type client struct {
	server attempt.VaultServer
	http   *http.Client
}

// newClient returns a client that trusts the server's own CA if it has one, as Vault's clients do, and otherwise the PEM text roots.
func newClient(server attempt.VaultServer, roots []byte) *client {
	if server.CA != "" {
		roots = []byte(server.CA)
	}
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.DisableKeepAlives = true // requests are minutes apart
	if len(roots) > 0 {
		pool := x509.NewCertPool()
		pool.AppendCertsFromPEM(roots)
		transport.TLSClientConfig = &tls.Config{RootCAs: pool}
	}
	return &client{server: server, http: &http.Client{Transport: transport, Timeout: server.Timeout, CheckRedirect: checkRedirect}}
}

// checkRedirect follows one redirect, with which a standby node names the active one, unless it would send a token in clear.
func checkRedirect(next *http.Request, earlier []*http.Request) error {
	if len(earlier) > 1 {
		return errors.New("it redirects more than once")
	}
	if earlier[0].URL.Scheme == "https" && next.URL.Scheme != "https" {
		return errors.New("it redirects from HTTPS to HTTP")
	}
	return nil
}

// A lease is Vault's answer to a login or a renewal.
type lease struct {
	Token     string `json:"client_token"`
	Type      string `json:"token_type"`
	Seconds   int    `json:"lease_duration"` // 0 if the token never expires
	Renewable bool   `json:"renewable"`
}

// A ResponseError is an error response of Vault.
type ResponseError struct {
	Status   int
	Messages []string
}

func (e *ResponseError) Error() string {
	if len(e.Messages) == 0 {
		return fmt.Sprintf("HTTP status %d", e.Status)
	}
	return fmt.Sprintf("%.400s", strings.Join(strings.Fields(strings.Join(e.Messages, "; ")), " "))
}

// IsRefusal reports whether Vault has decided against a request, so that repeating it cannot help.
func IsRefusal(err error) bool {
	response, ok := errors.AsType[*ResponseError](err)
	if !ok {
		return false
	}
	// 412 comes from a replica that has not caught up yet.
	return response.Status < 500 && response.Status != http.StatusTooManyRequests && response.Status != http.StatusPreconditionFailed
}

// postWithRetry is [client.post], repeated a few times after a failure that may pass.
func (c *client) postWithRetry(ctx context.Context, route, token string, body map[string]string) (lease, error) {
	for try := 1; ; try++ {
		answer, err := c.post(ctx, route, token, body)
		if err == nil || IsRefusal(err) || try == tries {
			return answer, err
		}
		if !retry.Sleep(ctx, retryPause) {
			return answer, err
		}
	}
}

// post calls a route below /v1/auth. The lease is empty if the answer has none.
func (c *client) post(ctx context.Context, route, token string, body map[string]string) (lease, error) {
	var content []byte
	if body != nil {
		content, _ = json.Marshal(body) // a map of strings always encodes
	}
	address := strings.TrimRight(c.server.Address, "/") + "/v1/auth/" + route
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, address, bytes.NewReader(content))
	if err != nil {
		return lease{}, err
	}
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("X-Vault-Request", "true") // a Vault proxy can require it
	if token != "" {
		request.Header.Set("X-Vault-Token", token)
	}
	if c.server.Namespace != "" {
		request.Header.Set("X-Vault-Namespace", c.server.Namespace)
	}

	response, err := c.http.Do(request)
	if err != nil {
		return lease{}, err
	}
	defer response.Body.Close()
	var answer struct {
		Auth   lease    `json:"auth"`
		Errors []string `json:"errors"`
	}
	err = json.NewDecoder(io.LimitReader(response.Body, responseMax)).Decode(&answer)
	switch {
	case response.StatusCode == http.StatusNoContent:
		return lease{}, nil
	case response.StatusCode != http.StatusOK:
		return lease{}, &ResponseError{Status: response.StatusCode, Messages: answer.Errors}
	case err != nil:
		return lease{}, errors.New("the answer is not JSON of Vault's API")
	}
	return answer.Auth, nil
}
