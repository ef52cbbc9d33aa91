package executor

import (
	"context"
	"io"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/api/client"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/retry"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// Remote is the [Source] of an agent, which reaches the server over HTTP. Client must have the agent's token.
type Remote struct{ Client *client.Client }

// Poll waits for a change of the worker's assignments.
func (r Remote) Poll(ctx context.Context, in attempt.Poll) (out attempt.Assignments, err error) {
	err = r.Client.Ask(ctx, in, &out)
	return out, err
}

// Report records an event of a sandbox.
func (r Remote) Report(ctx context.Context, in attempt.Report) error {
	return r.Client.Ask(ctx, in, nil)
}

// Leave hands the worker's attempts over to the other workers of its host.
func (r Remote) Leave(ctx context.Context, in attempt.Leave) error { return r.Client.Ask(ctx, in, nil) }

// Requirements returns an attempt's tool and providers.
func (r Remote) Requirements(ctx context.Context, in attempt.ShowRequirements) (out attempt.Requirements, err error) {
	err = r.retryRequest(ctx, in, &out)
	return out, err
}

// PinTool tells the server the exact tool that all attempts of a run must use.
func (r Remote) PinTool(ctx context.Context, in attempt.PinTool) error {
	return r.retryRequest(ctx, in, nil)
}

// OpenProvider downloads a provider package.
func (r Remote) OpenProvider(ctx context.Context, in attempt.OpenProvider) (io.ReadCloser, error) {
	return r.Client.Open(ctx, in)
}

// retryRequest repeats a request, so that a server restart does not cost the run a retry.
func (r Remote) retryRequest(ctx context.Context, in httpbind.Request, out any) error {
	for try := 1; ; try++ {
		if err := r.Client.Ask(ctx, in, out); err == nil || problem.Code(err) != api.Unavailable || try == 60 {
			return err
		}
		retry.Sleep(ctx, time.Second)
	}
}
