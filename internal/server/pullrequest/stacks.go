package pullrequest

import (
	"context"
	"maps"
	"slices"

	"github.com/assize-iac/assize/internal/rollout/flow"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/stack"
)

// A stackKeeper reads, locks and renames the server's stacks on behalf of one pull request or branch.
type stackKeeper struct {
	Store   Store
	subject *postgres.Subject
	state   *flow.State
}

// dropLinks unlinks from the repository the server stacks whose directories existed only in a pull request's rollout
// that has ended unmerged.
func (k *stackKeeper) dropLinks(ctx context.Context) error {
	if k.state.Rollout == nil || k.state.PullRequest.Merged {
		return nil
	}
	var keys []string
	for _, m := range k.state.Rollout.Members {
		if !m.HasHistory { // keep a deleted stack's link, which ties its state to its requirements
			keys = append(keys, m.Key)
		}
	}
	return k.Store.UnlinkUnusedStacks(ctx, k.state.Repository.ID, keys)
}

func (k *stackKeeper) unlockStacks(ctx context.Context, keys []string) error {
	if len(keys) == 0 {
		return nil
	}
	var ids []string
	for _, key := range keys {
		ids = append(ids, k.state.Stacks[key].Stack)
	}
	if err := k.Store.UnlockStacks(ctx, k.state.Repository, *k.subject, k.state.LockHolder(), ids); err != nil {
		return err
	}
	k.state.ObserveUnlock(keys)
	return nil
}

// lockAndApply takes the locks for an apply that the gate has allowed, if there is one.
func (k *stackKeeper) lockAndApply(ctx context.Context, a *flow.Apply) error {
	if a == nil {
		return nil
	}
	locked, err := k.lockStacks(ctx, a)
	if err == nil {
		k.state.StartApply(a, locked)
	}
	return err
}

func (k *stackKeeper) lockStacks(ctx context.Context, a *flow.Apply) (locked bool, err error) {
	// nothing to lock: the apply only replans unchanged stacks that read others' outputs
	if len(k.state.Rollout.Members.Lockable(a.Selected)) == 0 {
		return true, nil
	}
	if err := k.recordStates(ctx, k.state.SelectLockedStates(a)); err != nil {
		return false, err
	}
	if locked, err = k.Store.LockStacks(ctx, k.state.Repository, *k.subject, k.state.Rollout, a.Selected); !locked || err != nil {
		return false, err
	}
	return true, k.readStacks(ctx) // read the new locks, because the apply may end and release them in this same pass
}

func (k *stackKeeper) recordStates(ctx context.Context, states map[string]stack.State) error {
	if len(states) == 0 {
		return nil
	}
	if err := k.Store.RecordStates(ctx, k.state.Repository, k.state.LockHolder(), states); err != nil {
		return err
	}
	return k.readStacks(ctx)
}

func (k *stackKeeper) readStacks(ctx context.Context) (err error) {
	k.state.Stacks, err = k.Store.RepositoryStacks(ctx, k.state.Repository.ID)
	return err
}

// completeRenames moves the states of the stacks that a merged pull request has renamed to their new keys.
func (k *stackKeeper) completeRenames(ctx context.Context) error {
	for _, m := range k.state.SelectRenames() {
		if moved, err := k.Store.RenameRepositoryStack(ctx, k.state.Repository, *k.subject, m.MovedFrom, m.Key); err != nil {
			return err
		} else if !moved && !m.DeclaresRename() {
			// The state did not move. The reconciliation of the base branch may have completed the rename first.
			k.state.ReportUnmoved(m)
		}
	}
	return k.readStacks(ctx)
}

// completeLateRenames handles the stacks that a branch's commit has renamed but whose states are still under the former
// keys: it moves those states to the new keys. It reports whether it moved any state.
func (k *stackKeeper) completeLateRenames(ctx context.Context, commit string, members []*hosted.Member) (renamed bool, _ error) {
	late := k.state.SelectLateRenames(commit, members)
	if len(late) == 0 {
		return false, nil
	}
	withState, err := k.Store.KeysWithState(ctx, k.state.Repository.ID)
	if err != nil {
		return false, err
	}
	for _, m := range late {
		if !slices.Contains(withState, m.MovedFrom) {
			continue
		}
		if _, err := k.Store.EnsureRepositoryStacks(ctx, k.state.Repository, map[string]string{m.Key: ""}); err != nil {
			return false, err
		}
		moved, err := k.Store.RenameRepositoryStack(ctx, k.state.Repository, *k.subject, m.MovedFrom, m.Key)
		if err != nil {
			return false, err
		}
		renamed = renamed || moved
	}
	return renamed, k.readStacks(ctx)
}

// releaseStacks unlocks the stacks that a pull request or branch has finished with.
func (k *stackKeeper) releaseStacks(ctx context.Context, keys []string) error {
	if rechecks := k.state.SelectRechecks(keys); len(rechecks) > 0 {
		if err := k.Store.QueueSubject(ctx, k.state.Repository.ID, k.state.MergedSubject(), rechecks...); err != nil {
			return err
		}
	}
	if err := k.closeDriftIssues(ctx, k.state.SelectRepaired(keys)); err != nil {
		return err
	}
	merged := k.state.SelectMergedApplies()
	for _, key := range slices.Sorted(maps.Keys(merged)) {
		if err := k.Store.ForgetApplies(ctx, k.state.Repository.ID, k.state.Stacks[key].Stack, merged[key]); err != nil {
			return err
		}
	}
	return k.unlockStacks(ctx, keys)
}
