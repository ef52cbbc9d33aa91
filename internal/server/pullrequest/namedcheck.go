package pullrequest

import (
	"context"
)

// observeNamedChecks reads the named checks of the head commit. It drops passed checks that a changed plan has
// invalidated.
func (p *planReader) observeNamedChecks(ctx context.Context) error {
	if err := p.readNamedChecks(ctx); err != nil {
		return err
	}
	if !p.state.MayExpirePasses() {
		return nil
	}
	ended, err := p.expirePasses(ctx)
	if err != nil || !ended {
		return err
	}
	return p.readNamedChecks(ctx)
}

func (p *planReader) readNamedChecks(ctx context.Context) error {
	checks, err := p.Store.NamedChecks(ctx, p.state.Rollout)
	p.state.Rollout.ObserveNamedChecks(checks)
	return err
}

// expirePasses deletes the passes of each stack whose plan exceeds the one that they were
// reported for. It reports whether it deleted any.
func (p *planReader) expirePasses(ctx context.Context) (ended bool, err error) {
	r := p.state.Rollout
	passed, err := p.Store.PassedPlans(ctx, r)
	if err != nil {
		return false, err
	}
	for _, earlier := range passed {
		later := p.state.FindLaterPlan(earlier.Key, earlier.Run)
		if later == "" {
			continue
		}
		within := earlier.Run == ""
		if !within {
			if within, err = p.isPlanWithin(ctx, earlier.Key, earlier.Run, later); err != nil {
				return false, err
			}
		}
		if within {
			if err := p.Store.MovePasses(ctx, r, earlier, later); err != nil {
				return false, err
			}
			continue
		}
		if err := p.Store.DeletePasses(ctx, r, earlier); err != nil {
			return false, err
		}
		ended = true
		p.state.ObserveExpiredPasses(earlier.Key)
	}
	return ended, nil
}
