// Package retry repeats requests to a server or an executor's API through temporary errors, and pauses between them.
package retry

import (
	"context"
	"time"

	"github.com/cenkalti/backoff/v5"
)

// A Schedule is a series of pauses, each twice as long as the one before.
type Schedule struct {
	First, Longest time.Duration
	Tries          uint // the maximum number of tries; 0 means until the context ends
}

// Run calls try until it succeeds, its error is not temporary, the tries are used up or ctx ends. It returns the last error of
// try, which is more informative than the context's error.
func (s Schedule) Run(ctx context.Context, try func() (temporary bool, err error)) (last error) {
	operation := func() (struct{}, error) {
		var temporary bool
		if temporary, last = try(); !temporary {
			return struct{}{}, nil
		}
		return struct{}{}, last
	}
	pauses := &backoff.ExponentialBackOff{InitialInterval: s.First, MaxInterval: s.Longest, Multiplier: 2}
	_, _ = backoff.Retry(ctx, operation, backoff.WithBackOff(pauses), backoff.WithMaxTries(s.Tries), backoff.WithMaxElapsedTime(0))
	return last
}

// Sleep waits for d, and returns false if ctx ends first.
func Sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}
