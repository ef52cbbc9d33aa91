package origin

import (
	"context"
	"net/http"
	"strconv"
	"sync"
	"time"
)

// A pacer spaces concurrent requests to stay within the rate limit that a server announces.
type pacer struct {
	mu       sync.Mutex
	interval time.Duration
	next     time.Time
}

// observeRateLimit reads X-RateLimit-Limit, which HCP Terraform gives in requests per second.
func (p *pacer) observeRateLimit(h http.Header) {
	limit, err := strconv.Atoi(h.Get("X-RateLimit-Limit"))
	if err != nil || limit < 1 {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.interval = time.Second / time.Duration(limit) * 102 / 100 // add 2% to the interval, as a margin for network jitter
}

// waitForSlot blocks until the next request may be sent.
func (p *pacer) waitForSlot(ctx context.Context) error {
	p.mu.Lock()
	delay := max(time.Until(p.next), 0)
	p.next = time.Now().Add(delay + p.interval)
	p.mu.Unlock()
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(delay):
		return nil
	}
}
