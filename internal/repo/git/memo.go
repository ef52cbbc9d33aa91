package git

import (
	"context"
	"fmt"
	"strings"
	"sync"
)

type memoKey struct{}

// A memo holds Git's responses to queries about refs and commits.
type memo struct {
	mu        sync.Mutex
	responses map[string]response

	changes sync.Map // for [Checkout.SettledChanges]; the values are of type func() (Changes, error)
}

type response struct {
	out string
	err error
}

// WithMemo returns a context in which Git is asked each query about refs and commits only once. It is for one
// command that neither fetches nor commits. The work tree and the index are still read each time.
func WithMemo(ctx context.Context) context.Context {
	return context.WithValue(ctx, memoKey{}, &memo{responses: map[string]response{}})
}

// withoutMemo returns a context for a check that must see the current refs.
func withoutMemo(ctx context.Context) context.Context { return context.WithValue(ctx, memoKey{}, nil) }

// queryRefs is [Checkout.runGit] for a command that reads only refs, commits or settings; see [WithMemo].
func (c *Checkout) queryRefs(ctx context.Context, args ...string) (string, error) {
	m, _ := ctx.Value(memoKey{}).(*memo)
	if m == nil {
		return c.runGit(ctx, args...)
	}
	key := fmt.Sprintf("%q %q %q", c.dir, c.env, args)
	m.mu.Lock()
	defer m.mu.Unlock()
	if r, known := m.responses[key]; known {
		return r.out, r.err
	}
	out, err := c.runGit(ctx, args...)
	if err == nil || exitCode(err) > 0 { // an interrupt or a failure to start Git is no response
		m.responses[key] = response{out, err}
	}
	return out, err
}

// queryLine is [Checkout.queryRefs] for a command that prints one line.
func (c *Checkout) queryLine(ctx context.Context, args ...string) (string, error) {
	out, err := c.queryRefs(ctx, args...)
	return strings.TrimSuffix(out, "\n"), err
}

// SettledChanges is [Checkout.Changes] for the descriptions of finished plans. With [WithMemo], they share one
// comparison for each base.
func (c *Checkout) SettledChanges(ctx context.Context, base Base) (Changes, error) {
	compare := func() (Changes, error) { return c.Changes(ctx, base) }
	m, _ := ctx.Value(memoKey{}).(*memo)
	if m == nil {
		return compare()
	}
	once, _ := m.changes.LoadOrStore(fmt.Sprintf("%q %q", c.dir, base.Commits), sync.OnceValues(compare))
	return once.(func() (Changes, error))()
}
