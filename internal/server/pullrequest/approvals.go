package pullrequest

import (
	"context"
	"maps"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/flow"
)

func (p *pass) openLedger(ctx context.Context) error {
	if !p.state.NeedsLedger() {
		return nil
	}
	shown, err := p.subjects.readRolloutOrEmpty(ctx, p.state.Shown)
	if err == nil {
		p.state.OpenLedger(shown)
	}
	return err
}

// recordReviews returns the reviews as the forge lists them, and the decisions among them.
func (p *pass) recordReviews(ctx context.Context) (listed, decisions []forge.Review, err error) {
	if listed, err = p.client.Reviews(ctx, p.state.PullRequest.Number); err != nil {
		return nil, nil, err
	}
	decisions = p.state.Reviews().TrackReviews(listed)
	p.state.Reviews().ObserveReviews(decisions, p.newPeople(ctx))
	return listed, decisions, nil
}

// recordMerge reads the last reviews of a pull request that ends with its merge, because its base branch needs them.
func (p *pass) recordMerge(ctx context.Context) (err error) {
	if err := p.stacks.completeRenames(ctx); err != nil {
		return err
	}
	p.state.Refresh().ObserveMerge()
	p.state.ObserveRenames()
	if p.state.HasEnded() {
		_, _, err = p.recordReviews(ctx)
	}
	return err
}

// compareApprovedPlans finds out which of the approved plans show all changes of the current ones.
func (p *pass) compareApprovedPlans(ctx context.Context) error {
	for _, m := range p.state.Rollout.Members {
		for _, earlier := range p.state.Reviews().ListUncompared(m) {
			within, err := p.plans.isPlanWithin(ctx, m.Key, earlier, m.Run)
			if err != nil {
				return err
			}
			m.Within = maps.Collect(maps.All(m.Within))
			m.Within[earlier] = within
		}
	}
	return nil
}

// compareApprovedCode finds the stacks that no push has changed since an approval.
func (p *pass) compareApprovedCode(ctx context.Context, reviews []forge.Review) error {
	for _, head := range p.state.Reviews().ListApprovedHeads(reviews) {
		change, _ := p.compareWithHead(ctx, head) // after a force push, this replica may lack the commit
		if ctx.Err() != nil {
			return ctx.Err()
		}
		p.state.Reviews().ObserveCode(head, change)
	}
	return nil
}

func (p *pass) compareWithHead(ctx context.Context, approved string) (flow.CodeChange, error) {
	merged, err := p.mergeEach(ctx, approved, p.state.Rollout.Head)
	if merged == nil {
		return flow.CodeChange{}, err
	}
	if same, err := p.source.SameFiles(ctx, merged[0], merged[1]); same || err != nil {
		return flow.CodeChange{None: same}, err
	}

	found, err := p.compareCommits(ctx, merged[0], merged[1])
	if err != nil {
		return flow.CodeChange{}, err
	}
	trusted := !found.ChangesPolicies && p.state.Rollout.PolicyChange == nil // its own settings could hide a change
	if !trusted || found.ChangesHooks || found.Graph == nil {
		return flow.CodeChange{}, nil
	}
	return flow.CodeChange{Stacks: found.Graph.Stacks, Affected: found.Members}, nil
}
