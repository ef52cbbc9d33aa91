package pullrequest

import (
	"context"
	"slices"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/stack"
)

// lockHolder returns the number under which the subject locks stacks.
func (p *pass) lockHolder() int {
	if p.kind == v1.RolloutPush {
		return v1.HeldByDefaultBranch
	}
	return p.PullRequest.Number
}

// mayApply reports whether the subject may still take locks.
func (p *pass) mayApply() bool { return p.PullRequest.Open || p.MergeApply || len(p.Push.Pending) > 0 }

// heldStacks returns the keys of the stacks that the pull request has locked.
func (p *pass) heldStacks() (keys []string) {
	for key, s := range p.stacks {
		if p.kind == v1.RolloutPush && (p.rollout == nil || p.rollout.Member(key) == nil) {
			continue // all branches lock under one number
		}
		if s.LockedBy != 0 && s.LockedBy == p.lockHolder() {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	return keys
}

// appliedStacks returns the held stacks whose infrastructure it may have changed.
func (p *pass) appliedStacks() []string {
	return slices.DeleteFunc(p.heldStacks(), func(key string) bool { return !p.stacks[key].Applied })
}

// noteEarlierApplies tells a new rollout what the pull request has applied, which its plans no longer show.
func (p *pass) noteEarlierApplies(r *rollout.Remote) {
	if r.AppliedBefore = p.appliedStacks(); len(r.AppliedBefore) > 0 {
		r.Warnings = append(r.Warnings, "this pull request has already applied changes to "+stack.Abbreviate(r.AppliedBefore, 10)+"; these plans show only what is left")
	}
}

// observeLocks records other holders. Once one of them has released a stack, the plans are
// stale. An apply in progress holds the stacks that it needs, so it may finish first.
func (p *pass) observeLocks() {
	if p.rollout == nil {
		return
	}
	var released bool
	for _, m := range p.rollout.Members {
		if m.Linked {
			continue
		}
		s := p.stacks[m.Key]
		m.LockedBy = s.LockedBy
		if s.LockedBy == p.lockHolder() {
			m.LockedBy = 0
		}
		relinked := s.Stack != m.Stack && m.MovedFrom == ""
		if m.LockedBy == 0 && !m.Unreadable && (s.Unlocks != m.Unlocks || relinked) {
			released = released || p.rollout.Selected == nil || slices.Contains(p.rollout.Needed(p.rollout.Selected), m)
		}
	}
	p.rollout.Stale = p.rollout.Stale || released
}

func (p *pass) unlockStacks(ctx context.Context, keys []string) error {
	if len(keys) == 0 {
		return nil
	}
	if err := p.Store.UnlockStacks(ctx, p.repository, p.subject, p.lockHolder(), keys); err != nil {
		return err
	}
	for _, key := range keys {
		s := p.stacks[key]
		if s.Applied && p.kind == v1.RolloutPullRequest && !p.PullRequest.Merged { // a later revert must still be planned
			p.setRequested(append(p.Requested, key))
		}
		s.LockedBy, s.Applied, s.Unlocks = 0, false, s.Unlocks+1
		p.stacks[key] = s
		if p.rollout != nil && p.rollout.Member(key) != nil {
			p.rollout.Member(key).Unlocks = s.Unlocks // its own plans still hold
		}
	}
	return nil
}

// dropLinks frees the server stacks that only a retired rollout had a directory for.
func (p *pass) dropLinks(ctx context.Context) error {
	if p.rollout == nil || p.PullRequest.Merged {
		return nil
	}
	return p.Store.UnlinkUnusedStacks(ctx, p.repository.ID, p.rollout.Keys())
}
