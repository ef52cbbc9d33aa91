package servercmd

import (
	"context"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/support/problem"
)

const (
	discoveryWait = time.Minute
	discoveryPoll = 500 * time.Millisecond
)

// awaitDiscovery waits until the server has created the stack OWNER/NAME//KEY. The server creates a repository's stacks in the
// background, after the repository is connected and after a push.
func (r *connection) awaitDiscovery(ctx context.Context, target string) (v1.Stack, error) {
	repository, _, _ := strings.Cut(target, "//")
	if _, err := r.findRepository(ctx, repository); err != nil {
		return v1.Stack{}, problem.New(api.NotFound, "%w", stackNotFound(r.Organisation, target)).
			WithHint("connect its repository, or look for its name in assize stack list")
	}

	report.Problem(r.g.Err, "note", "waiting up to a minute for the server to find "+target)
	return pollStack(ctx, func() (v1.Stack, error) { return r.stackIn(ctx, r.Organisation, target) })
}

// pollStack repeats find while the stack is not found, for at most discoveryWait.
func pollStack(ctx context.Context, find func() (v1.Stack, error)) (v1.Stack, error) {
	deadline := time.After(discoveryWait)
	for {
		s, err := find()
		if problem.Code(err) != api.NotFound {
			return s, err
		}
		select {
		case <-ctx.Done():
			return s, ctx.Err()
		case <-deadline:
			return s, problem.New(api.NotFound, "%w", err).
				WithHint("check that assize stacks lists its key on the default branch, and run this command again")
		case <-time.After(discoveryPoll):
		}
	}
}
