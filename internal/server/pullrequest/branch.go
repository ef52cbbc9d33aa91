package pullrequest

import (
	"cmp"
	"context"
	"errors"
	"slices"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/server/control"
)

// reconcileRepository follows the default branch, makes up for lost events and starts
// scheduled drift checks.
func (p *pass) reconcileRepository(ctx context.Context) error {
	p.state.ScheduleAfter(p.state.Poll)
	if _, err := p.fetchRefs(ctx); err != nil {
		return errors.Join(err, p.pollPullRequests(ctx))
	}
	var broken error
	if scanned, err := p.Store.GraphCommit(ctx, p.state.Repository.ID); err != nil {
		return err
	} else if scanned != p.state.FetchedTip || len(p.state.Commands) > 0 {
		// A queued command forces a new scan even of an unchanged tip. Allowing the takeover of a stack queues one.
		p.state.Consumed = len(p.state.Commands)
		if broken = p.scanDefaultBranch(ctx); broken != nil && control.Retryable(broken) {
			return broken
		}
	}
	if err := p.pollPullRequests(ctx); err != nil {
		return err
	}
	if err := p.announcePush(ctx); err != nil {
		return err
	}
	if p.state.Poller.IsDriftDue(p.state.Facts) {
		if err := p.Store.QueueSubject(ctx, p.state.Repository.ID, v1.RolloutDrift, hosted.Command{Verb: "plan"}); err != nil {
			return err
		}
		p.state.Poller.ScheduleDrift(p.state.Facts, p.state.Schedule)
	}
	p.state.Poller.ObservePoll(p.state.Facts)
	unannounced := p.announceEnvPushes(ctx)
	unrecorded := p.recordEnvStates(ctx)
	if err := p.saveSubject(ctx); err != nil {
		return err
	}
	return cmp.Or(broken, unannounced, unrecorded)
}

func (p *pass) scanDefaultBranch(ctx context.Context) error {
	claims, err := p.readClaims(ctx)
	if err != nil {
		return err
	}
	branch, err := p.source.ScanBranch(ctx, p.state.FetchedTip, claims)
	if err != nil {
		return err
	}
	if branch.DriftSchedule != p.state.Schedule {
		p.state.Poller.ScheduleDrift(p.state.Facts, branch.DriftSchedule)
	}

	wanted := p.engine.workspaceNames(branch.States)
	if branch.Missing != nil { // submodules or LFS files are missing, so return an error and let the next pass scan again
		_, err = p.Store.EnsureRepositoryStacks(ctx, p.state.Repository, wanted)
		return cmp.Or(err, branch.Missing)
	}
	if err := p.Store.UnlinkRepositoryStacks(ctx, p.state.Repository.ID, wanted); err != nil {
		return err
	}
	if p.state.Stacks, err = p.Store.EnsureRepositoryStacks(ctx, p.state.Repository, wanted); err == nil {
		err = p.stacks.recordStates(ctx, p.state.SelectChangedStates(branch.States))
	}
	saveErr := p.saveSubject(ctx)
	if err := cmp.Or(err, saveErr); err != nil {
		return err
	}
	return p.Store.SaveGraph(ctx, p.state.Repository.ID, p.state.FetchedTip, branch.Graph)
}

// reconcileBranch starts the rollouts that only plan: those of a merge group's ref, and
// of the default branch. For drift, ref can name an environment branch instead.
func (p *pass) reconcileBranch(ctx context.Context, ref string) error {
	wanted := p.state.TakePlanRequests()
	refs, needed := p.state.ListPlannedRefs(ref, wanted)
	if !needed {
		return nil
	}
	fetched, err := p.fetchRefs(ctx, refs...)
	if err != nil || (!wanted && p.state.Rollout.Commit == fetched[0]) {
		return err
	}

	s := p.state.SelectPlanned(fetched[0])
	if ok, err := p.selectEnvBranch(ctx, &s, ref); !ok || err != nil {
		return err
	}
	next, err := p.resolveRollout(ctx, s)
	if err != nil {
		return err
	}
	if p.state.Kind == v1.RolloutDrift {
		branch, err := p.subjects.readRecord(ctx, p.state.BranchSubject())
		if err != nil {
			return err
		}
		p.state.ObserveHolds(branch, nil)
		p.state.AddHolds(next)
	}
	if p.state.Rollout != nil {
		next.InheritDriftIssues(p.state.Rollout)
	}
	if _, err := p.retireRollout(ctx, v1.RolloutSuperseded); err != nil {
		return err
	}
	return p.beginRollout(ctx, next)
}

// propagateToDependents plans the dependents of newly applied stacks in other repositories.
func (p *pass) propagateToDependents(ctx context.Context) error {
	r := p.state.Rollout
	if !r.Rules.CrossRepo || p.state.Propagated == r.Applies {
		return nil
	}
	dependents, err := p.Store.Dependents(ctx, p.state.Repository, slices.DeleteFunc(r.Keys(), func(key string) bool { return r.Member(key).AppliedAt <= p.state.Propagated }))
	for _, d := range dependents {
		hintErr := p.Store.QueueSubject(ctx, d.Repository, v1.RolloutUpstream+"/"+r.ID, hosted.Command{Verb: "plan", Stacks: d.Keys})
		err = cmp.Or(err, hintErr)
	}
	p.state.Propagated = r.Applies
	return err
}
