// Package forgehttp keeps requests to a forge's API within its rate limits.
package forgehttp

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"net/http"
	"strconv"
	"sync"
	"time"

	"github.com/assize-iac/assize/internal/support/retry"
)

const (
	responseMax = 32 << 20
	cacheMax    = 32 << 20
	// waitMax is the longest that a write waits for its turn.
	waitMax = 20 * time.Second
)

// A Transport serves one quota, such as a GitHub App installation's. It spaces writes, revalidates reads by ETag,
// shares the quota among repositories, and sends nothing while the forge has asked it to wait.
// It never repeats a request, because a failed write may have taken effect; see [Retry].
type Transport struct {
	Next        http.RoundTripper
	Pace        time.Duration // the minimum interval between writes
	HourlyPosts int           // the most POST requests in any hour, or 0

	mu        sync.Mutex
	nextWrite time.Time
	blocked   time.Time
	refusals  int // consecutive requests that the forge refused for a rate limit
	budget    budget
	creations creations
	cache     map[string]response
	cacheSize int
}

type response struct {
	status int
	header http.Header
	body   []byte
}

// updateHeader returns the cached response, updated with the fields of a 304 response. An ETag covers only the body, so
// an unchanged page can have a new link to a next page.
func (c response) updateHeader(fresh http.Header) response {
	c.header = c.header.Clone()
	maps.Copy(c.header, fresh)
	c.header.Del("Content-Length")
	return c
}

// RoundTrip implements [http.RoundTripper].
func (t *Transport) RoundTrip(r *http.Request) (_ *http.Response, err error) {
	var res response
	switch p := findPass(r.Context()); {
	case r.Method == http.MethodGet:
		res, err = p.readOnce(r, t.send)
	case isQuery(r):
		res, err = t.send(r)
	default:
		res, err = t.send(r)
		p.expireReads() // even a failed write may have taken effect
	}
	if err != nil {
		return nil, err
	}
	return &http.Response{Request: r, StatusCode: res.status, Status: fmt.Sprint(res.status, " ", http.StatusText(res.status)),
		Header: res.header.Clone(), Body: io.NopCloser(bytes.NewReader(res.body)), ContentLength: int64(len(res.body))}, nil
}

func (t *Transport) send(r *http.Request) (response, error) {
	known, wait, err := t.admitRequest(r)
	if err != nil {
		return response{}, err
	}
	defer t.endRequest()
	if !retry.Sleep(r.Context(), wait) {
		return response{}, r.Context().Err()
	}
	if known.header != nil {
		r = r.Clone(r.Context())
		r.Header.Set("If-None-Match", known.header.Get("ETag"))
	}
	res, err := t.Next.RoundTrip(r)
	if err != nil {
		return response{}, err
	}
	defer res.Body.Close()
	body, err := io.ReadAll(io.LimitReader(res.Body, responseMax+1))
	if len(body) > responseMax {
		err = fmt.Errorf("the response is larger than %d MiB", responseMax>>20)
	}
	if err == nil {
		err = t.recordResponse(r, res, body)
	}
	if err != nil {
		return response{}, err
	}
	if res.StatusCode == http.StatusNotModified && known.header != nil {
		return known.updateHeader(res.Header), nil
	}
	return response{res.StatusCode, res.Header, body}, nil
}

func (t *Transport) admitRequest(r *http.Request) (known response, wait time.Duration, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	defer func() {
		if err == nil {
			t.budget.sending++
		}
	}()
	now := time.Now()
	if now.Before(t.blocked) {
		return known, 0, rateLimitError{t.blocked}
	}
	if isQuery(r) { // GraphQL has a quota of its own
		return known, 0, nil
	}
	p := findPass(r.Context())
	if retry, ok := t.budget.admit(p, now); !ok {
		return known, 0, rateLimitError{retry}
	}
	if r.Method == http.MethodGet {
		return t.cache[r.URL.String()], 0, nil
	}

	if wait = max(t.nextWrite.Sub(now), 0); wait > waitMax {
		return known, 0, rateLimitError{t.nextWrite}
	}
	if r.Method == http.MethodPost && t.HourlyPosts > 0 && p != nil {
		if retry, ok := t.creations.admit(p.repository, t.HourlyPosts, t.budget.isShared(now), now); !ok {
			return known, 0, rateLimitError{retry}
		}
	}
	t.nextWrite = now.Add(wait + t.Pace)
	return known, wait, nil
}

func (t *Transport) endRequest() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.budget.sending--
}

// isQuery reports whether a request is for GraphQL, with which Assize only reads.
func isQuery(r *http.Request) bool {
	return r.URL.Path == "/graphql" || r.URL.Path == "/api/graphql"
}

func (t *Transport) recordResponse(r *http.Request, res *http.Response, body []byte) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if res.StatusCode == http.StatusTooManyRequests || res.StatusCode == http.StatusForbidden && bytes.Contains(body, []byte("rate limit")) {
		t.blocked = time.Now().Add(min(backoffDelay(res.Header, t.refusals), time.Hour))
		t.refusals++
		return rateLimitError{t.blocked}
	}
	if isQuery(r) {
		return nil
	}
	t.budget.observe(findPass(r.Context()), res.Header, time.Now())
	if r.Method != http.MethodGet {
		t.refusals = 0 // only a write resets it: reads succeed even under a limit on writes
	} else if res.StatusCode == http.StatusOK && res.Header.Get("ETag") != "" {
		t.cacheSize += len(body) + 2<<10
		if t.cache == nil || t.cacheSize > cacheMax {
			t.cache, t.cacheSize = map[string]response{}, len(body)
		}
		t.cache[r.URL.String()] = response{res.StatusCode, res.Header, body}
	}
	return nil
}

// backoffDelay follows GitHub's "Best practices for using the REST API".
func backoffDelay(h http.Header, refusals int) time.Duration {
	if seconds, err := strconv.ParseInt(h.Get("Retry-After"), 10, 32); err == nil {
		return time.Duration(seconds) * time.Second
	}
	if reset, err := strconv.ParseInt(h.Get("X-RateLimit-Reset"), 10, 64); err == nil && h.Get("X-RateLimit-Remaining") == "0" {
		return time.Until(time.Unix(reset, 0))
	}
	return time.Minute << min(refusals, 6)
}
