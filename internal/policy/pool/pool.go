package pool

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/support/problem"
)

const (
	// maxIdle bounds the children that are kept for later plans.
	maxIdle = 32
	// maxKeptPlan is the plan size in bytes above which a child is not kept, to
	// release its memory.
	maxKeptPlan = 16 << 20
	// warmChildWait is how long an evaluation waits for the child that has its policy
	// compiled before it compiles the policy in another.
	warmChildWait = 2 * time.Second
)

// A Pool limits how many children work at once and keeps idle ones with their
// compiled policies. A process has one, shared by all of its engines.
type Pool struct {
	slots chan struct{}

	mu      sync.Mutex
	maxIdle int
	idle    []*session               // least recently used first
	busy    map[string]chan struct{} // by policy; closed when its session is released
}

// NewPool returns a pool in which at most limit children work at once. The caller
// closes it.
func NewPool(limit int) *Pool {
	return &Pool{slots: make(chan struct{}, limit), maxIdle: maxIdle, busy: map[string]chan struct{}{}}
}

// Close ends the idle children. From then on, each child ends with its call.
func (p *Pool) Close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.maxIdle = 0
	p.evictIdle()
}

func (p *Pool) evictIdle() {
	for len(p.idle) > p.maxIdle {
		p.idle[0].Close()
		p.idle = slices.Delete(p.idle, 0, 1)
	}
}

// withSlot runs work in one of the pool's slots.
func (p *Pool) withSlot(ctx context.Context, work func() error) error {
	select {
	case p.slots <- struct{}{}:
		defer func() { <-p.slots }()
	case <-ctx.Done():
	}
	if ctx.Err() != nil {
		return interruptedError()
	}
	return work()
}

func interruptedError() error { return problem.New(api.Unavailable, "interrupted") }

// withSession runs work with a session for src, reusing an idle one if possible.
func (p *Pool) withSession(e *Engine, src policy.Source, work func(*session) error) error {
	key := cacheKey(e, src)
	defer p.waitInQueue(e.ctx, key)()
	return p.withSlot(e.ctx, func() error {
		s := p.takeSession(key)
		s.engine, s.src = e, src
		defer p.putSession(s)
		return work(s)
	})
}

// cacheKey identifies everything that compiling a policy depends on. The digest
// alone does not cover the names that appear in messages.
func cacheKey(e *Engine, src policy.Source) string {
	key := fmt.Sprintf("%v %s %s %q %q", e.task.Limits, src.Language, src.Digest(), src.Path, src.Rego.InputShape)
	if len(src.Files) > 0 {
		key += src.Files[0].Name
	}
	if src.Bundle != nil {
		key += " bundle " + src.Bundle.Digest
	}
	return key
}

// waitInQueue queues the users of one policy, so that they share a child. It returns the function that
// lets the next user proceed.
func (p *Pool) waitInQueue(ctx context.Context, key string) (release func()) {
	ctx, cancel := context.WithTimeout(ctx, warmChildWait)
	defer cancel()
	mine := make(chan struct{})
	p.mu.Lock()
	previous := p.busy[key]
	p.busy[key] = mine
	p.mu.Unlock()
	if previous != nil {
		select {
		case <-previous:
		case <-ctx.Done():
		}
	}
	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		close(mine)
		if p.busy[key] == mine {
			delete(p.busy, key)
		}
	}
}

func (p *Pool) takeSession(key string) *session {
	p.mu.Lock()
	defer p.mu.Unlock()
	i := slices.IndexFunc(p.idle, func(s *session) bool { return s.key == key })
	if i < 0 {
		return &session{key: key}
	}
	s := p.idle[i]
	p.idle = slices.Delete(p.idle, i, i+1)
	return s
}

func (p *Pool) putSession(s *session) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !s.childEnded() {
		p.idle = append(p.idle, s)
		p.evictIdle()
	}
}
