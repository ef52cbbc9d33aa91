package pullrequest

import (
	"cmp"
	"context"
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/run"
)

// observeNamedChecks reads the head's named checks. One that has not failed ends when its
// stack's plan exceeds the one that it was reported for, as an approval does.
func (p *pass) observeNamedChecks(ctx context.Context) (err error) {
	r := p.rollout
	if r.Checks, err = p.Store.NamedChecks(ctx, r); err != nil || len(r.Checks) == 0 || r.Stale || r.Kind == v1.RolloutDrift {
		return err
	}
	passed, err := p.Store.PassedPlans(ctx, r)
	if err != nil {
		return err
	}
	for _, earlier := range passed {
		m := r.Member(earlier.Key)
		if m == nil || !m.HasPlan() || m.Run == earlier.Run {
			continue
		}
		within := earlier.Run == ""
		if !within {
			if within, err = p.isPlanWithin(ctx, earlier.Run, m.Run); err != nil {
				return err
			}
		}
		if within {
			err = p.Store.MovePasses(ctx, r, earlier, m.Run)
		} else {
			err = p.Store.DeletePasses(ctx, r, earlier)
			if warning := "the plan of " + m.Key + " has changed since its named checks passed; report them again"; !slices.Contains(r.Warnings, warning) {
				r.Warnings = append(r.Warnings, warning)
			}
		}
		if err != nil {
			return err
		}
	}
	r.Checks, err = p.Store.NamedChecks(ctx, r)
	return err
}

// isPlanWithin reports whether a run's plan has only changes that an earlier one had. An expired plan had none.
func (p *pass) isPlanWithin(ctx context.Context, earlierRun, laterRun string) (bool, error) {
	release, err := p.Control.Heavy(ctx)
	if err != nil {
		return false, err
	}
	defer release()
	earlier, errEarlier := p.readPlan(ctx, earlierRun)
	later, errLater := p.readPlan(ctx, laterRun)
	if err := cmp.Or(errEarlier, errLater); err != nil {
		if problem.Code(err) == api.NotFound {
			return false, nil
		}
		return false, err
	}
	_, exceeds := run.CompareReplan(earlier.Plan, later.Plan)
	return exceeds == nil, nil
}
