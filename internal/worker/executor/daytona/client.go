package daytona

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/loopback"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/retry"
)

const (
	operationTimeout = 10 * time.Minute // the limit for one request, and for one Create or Delete
	responseMax      = 4 << 20
)

type object = map[string]any

// A refusal is an error response from Daytona itself. A proxy's error page is not a refusal.
type refusal struct {
	status  int
	Message string
}

func (r *refusal) Error() string { return http.StatusText(r.status) }

func hasStatus(err error, statuses ...int) bool {
	r, ok := errors.AsType[*refusal](err)
	return ok && slices.Contains(statuses, r.status)
}

// secureURL reports whether the API key may be sent to an address.
func secureURL(address string) bool {
	u, err := url.Parse(address)
	return err == nil && u.User == nil && !strings.ContainsAny(address, "?#") && loopback.Secure(u)
}

// callAPI exchanges JSON documents. Either of in and out may be nil.
func (b *Backend) callAPI(ctx context.Context, method, address string, in object, out any) error {
	if in == nil {
		return b.sendRequest(ctx, method, address, "", nil, out)
	}
	body, err := json.Marshal(in)
	if err != nil {
		return err
	}
	return b.sendRequest(ctx, method, address, "application/json", body, out)
}

// sendRequest makes one request. After an error with code api.Unavailable, its effect is unknown.
func (b *Backend) sendRequest(ctx context.Context, method, address, contentType string, body []byte, out any) error {
	req, err := http.NewRequestWithContext(ctx, method, address, bytes.NewReader(body))
	if err != nil {
		return err
	}
	req.Header = http.Header{"Authorization": {"Bearer " + b.options.Key}, "User-Agent": {"assize"}}
	if body != nil {
		req.Header.Set("Content-Type", contentType)
	}
	res, err := b.http.Do(req)
	if err != nil {
		// Unwrap the error to leave the request's URL out of the message.
		return problem.New(api.Unavailable, "cannot reach Daytona: %w", errors.Unwrap(err))
	}
	defer res.Body.Close()
	decoder, status := json.NewDecoder(io.LimitReader(res.Body, responseMax)), res.StatusCode
	if status < http.StatusMultipleChoices {
		if out != nil && decoder.Decode(out) != nil {
			return problem.New(api.Unavailable, "invalid response from Daytona").WithHint("check --daytona-url")
		}
		return nil
	}
	r := &refusal{status: status}
	if decoder.Decode(r) != nil || r.Message == "" || status >= 500 || status == http.StatusRequestTimeout || status == http.StatusTooManyRequests {
		return problem.New(api.Unavailable, "Daytona responded with %d %s", status, r)
	}
	r.Message = strings.ReplaceAll(r.Message, b.options.Key, "(API key)")
	return problem.New(api.Refused, "Daytona responded with %d %w", status, r).WithHint("check %s and its permissions", KeyVariable)
}

// retryStep repeats an idempotent step, at most twice, while its effect is unknown.
func retryStep(ctx context.Context, step func() error) error {
	return retry.Schedule{First: 400 * time.Millisecond, Longest: time.Second, Tries: 3}.Run(ctx, func() (bool, error) {
		err := step()
		return problem.Code(err) == api.Unavailable, err
	})
}

// pollUntil repeats an idempotent step, with growing pauses, until it is done.
func pollUntil(ctx context.Context, step func() (done bool, err error)) error {
	for pause := 25 * time.Millisecond; ; pause = min(pause*3/2, 10*time.Second) {
		var done bool
		if err := retryStep(ctx, func() (err error) { done, err = step(); return err }); err != nil || done {
			return err
		}
		if !retry.Sleep(ctx, pause) {
			return problem.New(api.Unavailable, "stopped waiting for the Daytona sandbox: %w", ctx.Err())
		}
	}
}
