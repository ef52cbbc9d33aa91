package pullrequest

import (
	"context"
	"maps"
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout"
)

// retirePush ends the current rollout and releases its locks, unless one of its applies is running.
func (p *pass) retirePush(ctx context.Context) (ended bool, err error) {
	ended, err = p.retireRollout(ctx, v1.RolloutSuperseded)
	p.redirectReplies(p.Push.Requester)
	if !ended || err != nil {
		return false, err
	}
	return true, p.unlockStacks(ctx, p.heldStacks())
}

// refreshPush replaces the rollout if it does not hold exactly the pending stacks.
func (p *pass) refreshPush(ctx context.Context) error {
	s, r := &p.Push, p.rollout
	if s.Scanned != p.pushedTip() {
		s.Due = s.Tip != p.pushedTip() // it stays unreadable until the next push
		return nil
	}
	if r != nil && r.Stale {
		s.Due = true
		if ended, err := p.retirePush(ctx); !ended || err != nil {
			return err
		}
	}
	if !s.Due || r != nil && r.Status == v1.RolloutApplying { // further stacks wait for the apply
		return nil
	}
	if settled, err := p.deductPullRequests(ctx); !settled || err != nil {
		return err
	}
	keys := slices.Sorted(maps.Keys(s.Pending))
	quiet := len(s.Removed) == 0 && !s.Requested && !s.Unsettled && (r == nil || r.Retired() || len(r.Unfinished()) == 0)
	if len(s.Removed) == 0 && p.plansExactly(keys) || quiet && len(keys) == 0 {
		s.Due = false
		return nil
	}
	next, err := p.resolvePush(ctx, p.pushedTip(), keys)
	if err != nil {
		return err
	}
	if quiet && next.Error == "" && len(next.Members) == 0 { // the pending stacks no longer exist
		s.Pending, s.Due = nil, false
		return nil
	}
	if ended, err := p.retirePush(ctx); !ended || err != nil {
		return err
	}
	return p.beginPush(ctx, next)
}

// plansExactly reports whether the current rollout is that of the tip and of these stacks.
func (p *pass) plansExactly(keys []string) bool {
	r := p.rollout
	if r == nil || r.Stale || !p.hasCurrentTips() {
		return false
	}
	return r.Error != "" && len(keys) > 0 || r.Error == "" && slices.Equal(keys, slices.Sorted(slices.Values(r.Unfinished())))
}

// resolvePush returns a rollout of some stacks under the settings and policies of the tip.
func (p *pass) resolvePush(ctx context.Context, commit string, keys []string) (*rollout.Remote, error) {
	next, err := p.resolveRollout(ctx, rollout.Selection{Commit: commit, Trusted: p.tip, Named: keys, EnvBranch: p.envBranch})
	if err != nil {
		return nil, err
	}
	p.Push.addRequirements(next)
	return next, p.addRequestedOperations(ctx, next)
}

func (p *pass) beginPush(ctx context.Context, next *rollout.Remote) error {
	s := &p.Push
	withState, err := p.Store.KeysWithState(ctx, p.repository.ID)
	if err != nil {
		return err
	}
	if next.Error == "" { // some pending stacks may no longer exist
		pending := map[string]*pendingStack{}
		for _, m := range next.Members {
			pending[m.Key] = &pendingStack{}
			if known := s.Pending[m.Key]; known != nil {
				pending[m.Key] = known
			}
			// From an empty state, the apply would create every resource again.
			if from := pending[m.Key].RenamedFrom; slices.Contains(withState, from) && !slices.Contains(withState, m.Key) {
				m.Status, m.Error = api.StackFailed, "the state of "+from+" was not moved to this stack; copy it with assize state pull and assize state push"
			}
		}
		s.Pending = pending
	}
	if s.Warning != "" {
		next.Warnings = append(next.Warnings, s.Warning)
	}
	next.Removed, s.Requested = s.Removed, false
	s.Removed, s.Warning, s.Within, s.Due, p.Diverged = nil, "", nil, false, false
	return p.beginRollout(ctx, next)
}
