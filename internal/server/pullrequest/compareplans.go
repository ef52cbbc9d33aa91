package pullrequest

import (
	"cmp"
	"context"
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/plan/compare"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// isPlanWithin reports whether the plan of an earlier run covers that of a later run of a stack. An expired plan covers nothing.
func (p *planReader) isPlanWithin(ctx context.Context, key, earlierRun, laterRun string) (bool, error) {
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
	_, exceeds := p.comparePlans(ctx, key, earlier, later)
	return exceeds == nil, ctx.Err()
}

// comparePlans returns the inputs with which two plans of a stack were compared, and an error unless the earlier
// plan covers the later one. It compares their commits only if the result depends on them, because that takes a scan.
func (p *planReader) comparePlans(ctx context.Context, key string, earlier, later control.ForgePlan) (inputs compare.Inputs, exceeds error) {
	if m := p.state.Rollout.Member(key); m != nil {
		inputs.MayDiffer = func(name string) bool { return slices.Contains(m.PerMode, name) }
	}
	if _, exceeds = run.CompareWithShown(earlier.Plan, later.Plan, inputs); exceeds == nil {
		return inputs, nil
	}

	inputs.SameConfiguration = true
	inputs.SameFiles = true
	if _, exceeds = run.CompareWithShown(earlier.Plan, later.Plan, inputs); exceeds != nil {
		return inputs, exceeds
	}

	inputs.SameConfiguration, inputs.SameFiles = p.compareRunInputs(ctx, key, earlier.Run, later.Run)
	_, exceeds = run.CompareWithShown(earlier.Plan, later.Plan, inputs)
	return inputs, exceeds
}

// compareRunInputs reports whether two runs planned a stack from the same configuration, and from the same other files.
// If it cannot tell, both results are false.
func (p *pass) compareRunInputs(ctx context.Context, key, earlierRun, laterRun string) (sameConfiguration, sameFiles bool) {
	before, errBefore := p.findCommitOfRun(ctx, earlierRun)
	now, errNow := p.findCommitOfRun(ctx, laterRun)
	if errBefore != nil || errNow != nil {
		return false, false
	}
	if before, errBefore = p.source.AlignCode(ctx, "", before, now); errBefore != nil {
		return false, false
	}
	if before == now {
		return true, true
	}
	found, err := p.compareCommits(ctx, before, now)
	if err != nil || found.Error != nil {
		return false, false
	}
	if !slices.ContainsFunc(found.Members, func(m *hosted.Member) bool { return m.Key == key && m.HasEditedInput() }) {
		return true, true
	}
	return false, !found.Footprint.EditsOwnInput(func(name string) bool { return !scan.IsConfigurationOrVariables(name) })
}

func (p *pass) findCommitOfRun(ctx context.Context, id string) (string, error) {
	x, err := p.Control.Run(ctx, postgres.Server(), id)
	if err != nil {
		return "", err
	}
	return p.findPlannedCommit(ctx, &hosted.Rollout{Rollout: v1.Rollout{Commit: x.Request.Commit, MergedWith: x.Rollout.MergedWith}})
}
