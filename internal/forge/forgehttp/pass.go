package forgehttp

import (
	"context"
	"net/http"
	"sync"
	"sync/atomic"
	"time"
)

// reuseMax is the age up to which a pass reuses a response.
const reuseMax = 5 * time.Second

// A pass is one piece of work on one repository, such as a reconciliation. Its methods accept nil, which stands for a
// request outside any pass.
type pass struct {
	repository string
	ended      atomic.Bool

	mu    sync.Mutex
	epoch int // increases whenever the forge may have changed in a way that matters to the pass
	reads map[readKey]read
	size  int
}

type readKey struct{ url, authorization, accept string }

type read struct {
	response
	epoch int
	sent  time.Time
}

type (
	passKey    struct{}
	earlierKey struct{}
)

// BeginPass returns a context whose requests count towards a repository's share of the quota, and which sends no read
// twice. A response is reused for a few seconds at most, and not after a write or a call of [ExpireReads].
func BeginPass(ctx context.Context, repository string) (_ context.Context, end func()) {
	p := &pass{repository: repository, reads: map[readKey]read{}}
	return context.WithValue(ctx, passKey{}, p), func() { p.ended.Store(true) }
}

// ExpireReads makes a pass ask the forge again. Call it where a read must be newer than something else.
func ExpireReads(ctx context.Context) { findPass(ctx).expireReads() }

// AcceptExpired returns a context whose reads may reuse an expired response, if it is only a few seconds old. Never
// use it for the head, reviews or checks on which a gate decides.
func AcceptExpired(ctx context.Context) context.Context {
	return context.WithValue(ctx, earlierKey{}, true)
}

func findPass(ctx context.Context) *pass {
	p, _ := ctx.Value(passKey{}).(*pass)
	if p == nil || p.ended.Load() {
		return nil
	}
	return p
}

func (p *pass) expireReads() {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.epoch++
}

// readOnce returns the pass's response to a GET request, and calls send if it has none that it may reuse.
func (p *pass) readOnce(r *http.Request, send func(*http.Request) (response, error)) (response, error) {
	if p == nil {
		return send(r)
	}
	key := readKey{r.URL.String(), r.Header.Get("Authorization"), r.Header.Get("Accept")}
	p.mu.Lock()
	last, found := p.reads[key]
	next := read{epoch: p.epoch, sent: time.Now()}
	p.mu.Unlock()

	isAccepted := last.epoch == next.epoch || r.Context().Value(earlierKey{}) != nil
	if found && isAccepted && next.sent.Sub(last.sent) < reuseMax {
		return last.response, nil
	}

	var err error
	next.response, err = send(r)
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.reads, key)
	p.size += len(next.body)
	isAnswer := err == nil && (next.status == http.StatusOK || next.status == http.StatusNotFound)
	if isAnswer && p.size <= cacheMax {
		p.reads[key] = next
	}
	return next.response, err
}
