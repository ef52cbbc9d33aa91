package pullrequest

import (
	"context"
	"strconv"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

func (p *pass) queuePlans(ctx context.Context, next *hosted.Rollout) error {
	if !p.state.IsAutomaticReplan() {
		return nil
	}
	others, err := p.subjects.readPullRequests(ctx, []string{p.state.PushedTip()})
	p.state.QueuePlans(next, others)
	return err
}

// observeQueue shortens the list of pull requests that this rollout waits for before it plans: it drops those at the
// front that have had their turn.
func (p *pass) observeQueue(ctx context.Context) error {
	for r := p.state.Rollout; len(r.YieldsTo) > 0; {
		first, err := p.subjects.readRecord(ctx, subjectOf(r.YieldsTo[0]))
		if err != nil || p.state.ObserveFirstInLine(first) {
			return err
		}
	}
	return nil
}

func subjectOf(pullRequest int) string {
	return v1.RolloutPullRequest + "/" + strconv.Itoa(pullRequest)
}
