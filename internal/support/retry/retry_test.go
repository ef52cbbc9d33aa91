package retry

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestRun(t *testing.T) {
	failure := errors.New("unavailable")
	for name, c := range map[string]struct {
		tries, failures uint
		temporary       bool
		want            error
		elapsed         time.Duration
	}{
		"recovers":          {0, 3, true, nil, 6 * time.Second},
		"permanent error":   {0, 3, false, failure, 0},
		"tries are used up": {3, 9, true, failure, 3 * time.Second},
		"context ends":      {0, 99, true, failure, 10 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
			defer cancel()
			start, calls := time.Now(), uint(0)
			err := Schedule{First: time.Second, Longest: 3 * time.Second, Tries: c.tries}.Run(ctx, func() (bool, error) {
				calls++
				if calls > c.failures {
					return false, nil
				}
				return c.temporary, failure
			})
			if err != c.want || time.Since(start) != c.elapsed {
				t.Errorf("%s: got %v after %v", name, err, time.Since(start))
			}
		})
	}
}
