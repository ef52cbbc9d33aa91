package pullrequest

import (
	"cmp"
	"context"

	"github.com/assize-iac/assize/internal/rollout/flow"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// addDestroyPreview adds the stacks that a pull request deletes to its next rollout, so that their destroy plans can be
// previewed.
func (p *pass) addDestroyPreview(ctx context.Context, next *hosted.Rollout) error {
	s, needed := p.state.SelectDestroyPreview(next)
	if !needed {
		return nil
	}
	base, err := p.resolveRollout(ctx, s)
	if err == nil {
		flow.AddDestroyPreview(next, base)
	}
	return err
}

// observeDestroyPreview updates the destroy previews of deleted stacks from those of their runs that have changed.
func (p *planReader) observeDestroyPreview(ctx context.Context, runs []hosted.RunProgress) error {
	for _, m := range p.state.SelectChangedPreviews(runs) {
		x, err := p.Control.Run(ctx, postgres.Server(), m.Run)
		if err == nil && m.HasNewPlan(&x.Remote) {
			err = p.storePreview(ctx, m, x)
		}
		if err != nil {
			return err
		}
		p.state.ObservePreview(m, &x.Remote)
	}
	return nil
}

func (p *planReader) storePreview(ctx context.Context, m *hosted.Member, x *postgres.Run) error {
	release, err := p.Control.Heavy(ctx)
	if err != nil {
		return err
	}
	defer release()
	planned, err := p.Control.ForgePlan(ctx, x)
	verdicts, errResults := p.Control.RunResults(ctx, x)
	if err := cmp.Or(err, errResults); err != nil {
		return err
	}

	preview := p.state.Rollout.DestroyPreview.AsRollout()
	defer trimDiffs(preview)
	return p.storeReview(ctx, preview, m, x, planned, verdicts)
}
