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
)

const (
	responseMax = 32 << 20
	cacheMax    = 32 << 20
	// waitMax is the longest that a write waits for its turn.
	waitMax = 20 * time.Second
)

// A Transport serves one quota, such as a GitHub App installation's. It spaces writes,
// revalidates reads by ETag, and sends nothing while the forge has asked it to wait.
// It never repeats a request, because a failed write may have taken effect; see [Retry].
type Transport struct {
	Next http.RoundTripper
	Pace time.Duration // the minimum interval between writes

	mu        sync.Mutex
	nextWrite time.Time
	blocked   time.Time
	refusals  int // consecutive requests that the forge refused for a rate limit
	cache     map[string]cached
	cacheSize int
}

type cached struct {
	header http.Header
	body   []byte
}

// updateHeader returns the cached header, updated with the fields of a 304 response. An ETag covers only the body, so
// an unchanged page can have a new link to a next page.
func (c cached) updateHeader(fresh http.Header) http.Header {
	header := c.header.Clone()
	maps.Copy(header, fresh)
	header.Del("Content-Length")
	return header
}

// RoundTrip implements [http.RoundTripper].
func (t *Transport) RoundTrip(r *http.Request) (*http.Response, error) {
	known, wait, err := t.admitRequest(r)
	if err != nil {
		return nil, err
	}
	select {
	case <-time.After(wait):
	case <-r.Context().Done():
		return nil, r.Context().Err()
	}
	if known.header != nil {
		r = r.Clone(r.Context())
		r.Header.Set("If-None-Match", known.header.Get("ETag"))
	}
	res, err := t.Next.RoundTrip(r)
	if err != nil {
		return nil, err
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
		return nil, err
	}
	if res.StatusCode == http.StatusNotModified && known.header != nil {
		res.StatusCode, res.Header, body = http.StatusOK, known.updateHeader(res.Header), known.body
	}
	res.Body, res.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	return res, nil
}

func (t *Transport) admitRequest(r *http.Request) (known cached, wait time.Duration, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if time.Now().Before(t.blocked) {
		return known, 0, rateLimitError{t.blocked}
	}
	if r.Method == http.MethodGet {
		return t.cache[r.URL.String()], 0, nil
	}
	if isQuery(r) {
		return known, 0, nil
	}
	if wait = max(time.Until(t.nextWrite), 0); wait > waitMax {
		return known, 0, rateLimitError{t.nextWrite}
	}
	t.nextWrite = time.Now().Add(wait + t.Pace)
	return known, wait, nil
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
	if r.Method != http.MethodGet {
		t.refusals = 0 // only a write resets it: reads succeed even under a limit on writes
	} else if res.StatusCode == http.StatusOK && res.Header.Get("ETag") != "" {
		t.cacheSize += len(body) + 2<<10
		if t.cache == nil || t.cacheSize > cacheMax {
			t.cache, t.cacheSize = map[string]cached{}, len(body)
		}
		t.cache[r.URL.String()] = cached{res.Header.Clone(), body}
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
