package servercmd

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/support/problem"
)

func TestPollStack(t *testing.T) {
	missing := stackNotFound("default", "acme/infra//net")
	outage := problem.New(api.Unavailable, "the server is down")
	for _, test := range []struct {
		name                      string
		failure, want             error
		lasts, patience, wantWait time.Duration
	}{
		{name: "found late", failure: missing, lasts: 5 * time.Second, patience: time.Hour, wantWait: 5 * time.Second},
		{name: "never found", failure: missing, lasts: time.Hour, patience: time.Hour, want: missing, wantWait: time.Minute},
		{name: "interrupted", failure: missing, lasts: time.Hour, patience: time.Second, want: context.DeadlineExceeded, wantWait: time.Second},
		{name: "another error", failure: outage, lasts: time.Hour, patience: time.Hour, want: outage},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), test.patience)
			defer cancel()
			start := time.Now()
			_, err := pollStack(ctx, func() (v1.Stack, error) {
				if time.Since(start) < test.lasts {
					return v1.Stack{}, test.failure
				}
				return v1.Stack{Name: "net"}, nil
			})
			if waited := time.Since(start); !errors.Is(err, test.want) || waited != test.wantWait {
				t.Errorf("%s: got %v after %v, want %v after %v", test.name, err, waited, test.want, test.wantWait)
			}
		})
	}
}
