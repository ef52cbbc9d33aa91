package pullrequest

import (
	"context"
	"maps"
	"slices"

	"github.com/assize-iac/assize/internal/rollout/flow"
	"github.com/assize-iac/assize/internal/rollout/remote"
	"github.com/assize-iac/assize/internal/stack"
)

// dropLinks frees the server stacks that only a retired rollout had a directory for.
func (p *pass) dropLinks(ctx context.Context) error {
	if p.state.Rollout == nil || p.state.PullRequest.Merged {
		return nil
	}
	var keys []string
	for _, m := range p.state.Rollout.Members {
		if !m.HasHistory { // a deleted stack's link ties its state to its requirements
			keys = append(keys, m.Key)
		}
	}
	return p.Store.UnlinkUnusedStacks(ctx, p.state.Repository.ID, keys)
}

func (p *pass) unlockStacks(ctx context.Context, keys []string) error {
	if len(keys) == 0 {
		return nil
	}
	var ids []string
	for _, key := range keys {
		ids = append(ids, p.state.Stacks[key].Stack)
	}
	if err := p.Store.UnlockStacks(ctx, p.state.Repository, p.subject, p.state.LockHolder(), ids); err != nil {
		return err
	}
	p.state.ObserveUnlock(keys)
	return nil
}

// lockAndApply takes the locks for an apply that the gate has allowed, if there is one.
func (p *pass) lockAndApply(ctx context.Context, a *flow.Apply) error {
	if a == nil {
		return nil
	}
	locked, err := p.lockStacks(ctx, a)
	if err == nil {
		p.state.StartApply(a, locked)
	}
	return err
}

func (p *pass) lockStacks(ctx context.Context, a *flow.Apply) (locked bool, err error) {
	if len(p.state.Rollout.Lockable(a.Selected)) == 0 { // it only plans unchanged readers again
		return true, nil
	}
	if err := p.recordStates(ctx, p.state.SelectLockedStates(a)); err != nil {
		return false, err
	}
	if locked, err = p.Store.LockStacks(ctx, p.state.Repository, p.subject, p.state.Rollout, a.Selected); !locked || err != nil {
		return false, err
	}
	return true, p.readStacks(ctx) // the apply may end, and unlock, in this pass
}

func (p *pass) recordStates(ctx context.Context, states map[string]stack.State) error {
	if len(states) == 0 {
		return nil
	}
	if err := p.Store.RecordStates(ctx, p.state.Repository, p.state.LockHolder(), states); err != nil {
		return err
	}
	return p.readStacks(ctx)
}

func (p *pass) readStacks(ctx context.Context) (err error) {
	p.state.Stacks, err = p.Store.RepositoryStacks(ctx, p.state.Repository.ID)
	return err
}

// completeRenames gives the renamed stacks of a merged pull request their states.
func (p *pass) completeRenames(ctx context.Context) error {
	for _, m := range p.state.SelectRenames() {
		if moved, err := p.Store.RenameRepositoryStack(ctx, p.state.Repository, p.subject, m.MovedFrom, m.Key); err != nil {
			return err
		} else if !moved && !m.DeclaresRename() { // the branch's subject may have been first
			p.state.ReportUnmoved(m)
		}
	}
	return p.readStacks(ctx)
}

// completeLateRenames reports whether a member of a branch's commit has got the state of its former key only now.
func (p *pass) completeLateRenames(ctx context.Context, commit string, members []*remote.Member) (renamed bool, _ error) {
	late := p.state.SelectLateRenames(commit, members)
	if len(late) == 0 {
		return false, nil
	}
	withState, err := p.Store.KeysWithState(ctx, p.state.Repository.ID)
	if err != nil {
		return false, err
	}
	for _, m := range late {
		if !slices.Contains(withState, m.MovedFrom) {
			continue
		}
		if _, err := p.Store.EnsureRepositoryStacks(ctx, p.state.Repository, map[string]string{m.Key: ""}); err != nil {
			return false, err
		}
		moved, err := p.Store.RenameRepositoryStack(ctx, p.state.Repository, p.subject, m.MovedFrom, m.Key)
		if err != nil {
			return false, err
		}
		renamed = renamed || moved
	}
	return renamed, p.readStacks(ctx)
}

// releaseStacks unlocks the stacks of a subject that has finished with them.
func (p *pass) releaseStacks(ctx context.Context, keys []string) error {
	if rechecks := p.state.SelectRechecks(keys); len(rechecks) > 0 {
		if err := p.Store.QueueSubject(ctx, p.state.Repository.ID, p.state.MergedSubject(), rechecks...); err != nil {
			return err
		}
	}
	merged := p.state.SelectMergedApplies()
	for _, key := range slices.Sorted(maps.Keys(merged)) {
		if err := p.Store.ForgetApplies(ctx, p.state.Repository.ID, p.state.Stacks[key].Stack, merged[key]); err != nil {
			return err
		}
	}
	return p.unlockStacks(ctx, keys)
}
