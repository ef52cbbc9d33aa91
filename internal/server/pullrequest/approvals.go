package pullrequest

import (
	"cmp"
	"context"
	"path"
	"slices"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/rollout/approval"
	"github.com/assize-iac/assize/internal/rollout/flow"
)

func (p *pass) openLedger(ctx context.Context) error {
	if !p.state.NeedsLedger() {
		return nil
	}
	shown, err := p.subjects.readRolloutOrEmpty(ctx, p.state.Shown)
	if err == nil {
		p.state.Reviews.OpenLedger(p.state.Rollout, p.state.MergeSeen, shown)
	}
	return err
}

// recordReviews returns the reviews as the forge lists them, and the decisions among them.
func (p *pass) recordReviews(ctx context.Context) (listed, decisions []forge.Review, err error) {
	if listed, err = p.client.Reviews(ctx, p.state.PullRequest.Number); err != nil {
		return nil, nil, err
	}
	decisions = p.state.TrackReviews(listed)
	p.state.ObserveReviews(decisions, p.newPeople(ctx))
	return listed, decisions, nil
}

// recordMerge reads the last reviews of a pull request that ends with its merge, because its base branch needs them.
func (p *pass) recordMerge(ctx context.Context) (err error) {
	if err := p.stacks.completeRenames(ctx); err != nil {
		return err
	}
	p.state.ObserveMerge()
	p.state.ObserveRenames()
	if p.state.HasEnded() {
		_, _, err = p.recordReviews(ctx)
	}
	return err
}

// compareApprovedPlans records, for each stack, which previously approved plans already contain every change of its
// current plan.
func (p *pass) compareApprovedPlans(ctx context.Context) error {
	for _, m := range p.state.Rollout.Members {
		for _, earlier := range p.state.ListUncompared(m) {
			within, err := p.plans.isPlanWithin(ctx, m.Key, earlier, m.Run)
			if err != nil {
				return err
			}
			m.ObserveCoverage(map[string]bool{earlier: within})
		}
	}
	return nil
}

// compareApprovedCode finds the stacks that no push has changed since an approval. For approvals that came before the
// plans, it also finds the stacks that the base branch has not changed since their code was announced.
func (p *pass) compareApprovedCode(ctx context.Context, reviews []forge.Review) error {
	for _, head := range p.state.Reviews.ListApprovedHeads(p.state.Rollout, p.state.PullRequest, p.state.PushedTip(), reviews) {
		change, _ := p.compareWithHead(ctx, head) // ignore errors: after a force push, this replica may lack the approved commit
		if ctx.Err() != nil {
			return ctx.Err()
		}
		p.state.Reviews.ObserveCode(p.state.Rollout, head, change)
	}
	for _, earlier := range p.state.ListAnnouncedCode() {
		change, err := p.compareWithAnnounced(ctx, earlier)
		if isTemporary(ctx, err) || ctx.Err() != nil {
			return cmp.Or(err, ctx.Err())
		}
		p.state.ObserveAnnouncedCode(earlier, change)
	}
	return nil
}

func (p *pass) compareWithHead(ctx context.Context, approved string) (flow.CodeChange, error) {
	merged, err := p.mergeEach(ctx, p.state.Rollout.Head)
	if merged == nil {
		return flow.CodeChange{}, err
	}
	return p.compareCode(ctx, p.state.PushedTip(), approved, merged[0])
}

func (p *pass) compareWithAnnounced(ctx context.Context, earlier approval.Code) (flow.CodeChange, error) {
	current, err := p.findPlannedCommit(ctx, p.state.Rollout)
	if err != nil {
		return flow.CodeChange{}, err
	}
	return p.compareCode(ctx, earlier.MergedWith, earlier.Commit, current)
}

// compareCode returns how the code of the commit current differs from that of the commit earlier. Unless base is "",
// earlier is first merged into base.
func (p *pass) compareCode(ctx context.Context, base, earlier, current string) (flow.CodeChange, error) {
	aligned, err := p.source.AlignCode(ctx, base, earlier, current)
	if aligned == "" || err != nil {
		return flow.CodeChange{}, err
	}
	if aligned == current {
		return flow.CodeChange{None: true}, nil
	}

	paths, err := p.source.ChangedPaths(ctx, aligned, current)
	if err != nil {
		return flow.CodeChange{}, err
	}
	found, err := p.compareCommits(ctx, aligned, current)
	if err != nil {
		return flow.CodeChange{}, err
	}
	// A pull request that changes settings or policies could use them to hide a code change, so its code never counts
	// as unchanged.
	trusted := !found.ChangesPolicies && p.state.Rollout.PolicyChange == nil
	if !trusted || found.ChangesHooks || found.Graph == nil {
		return flow.CodeChange{}, nil
	}
	isData := func(name string) bool { return !scan.IsConfigurationOrVariables(name) && path.Ext(name) != ".md" }
	return flow.CodeChange{Stacks: found.Graph.Stacks, Affected: found.Members, HasData: slices.ContainsFunc(paths, isData)}, nil
}
