package forgehttp

import (
	"context"
	"errors"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/retry"
)

// patience is the longest that [Retry] waits for rate limits. Those that last a minute fit, and hourly ones do not.
const patience = 3 * time.Minute

// A rateLimitError says that a [Transport] sends nothing for a while.
type rateLimitError struct{ until time.Time }

func (e rateLimitError) Error() string {
	return "rate limit reached; requests resume at " + e.until.UTC().Format(time.TimeOnly) + " UTC"
}

// ResumeTime returns the time at which a request that failed for a rate limit may be sent. It reports false for any
// other error.
func ResumeTime(err error) (time.Time, bool) {
	limit, ok := errors.AsType[rateLimitError](err)
	return limit.until, ok
}

// Retry repeats an operation while the forge is unavailable or asks it to wait. It serves callers that cannot come back
// later, as a server does. A failed write may have taken effect, so an operation must read before it creates.
func Retry(ctx context.Context, operation func() error) error {
	deadline := time.Now().Add(patience)
	schedule := retry.Schedule{First: 250 * time.Millisecond, Longest: 2 * time.Second, Tries: 5}
	var resume time.Time
	return schedule.Run(ctx, func() (temporary bool, _ error) {
		if !retry.Sleep(ctx, time.Until(resume)) {
			return false, context.Cause(ctx)
		}

		err := operation()
		if until, isLimited := ResumeTime(err); isLimited {
			resume = until
			return resume.Before(deadline), err
		}
		return err != nil && problem.Code(err) == api.Unavailable, err
	})
}

// IgnoreRefusal is for queries that the forge answers only for some kinds of token.
func IgnoreRefusal(err error) error {
	if err != nil && problem.Code(err) == api.Refused {
		return nil
	}
	return err
}
