package pullrequest

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/server/commits"
	"github.com/assize-iac/assize/internal/server/control"
)

// followTip adds the stacks that have changed since the last tip.
func (p *pass) followTip(ctx context.Context) error {
	s, r := &p.Push, p.rollout
	found, err := p.compareCommits(ctx, s.Scanned, p.pushedTip())
	if err != nil {
		if ctx.Err() != nil || control.Retryable(err) {
			return err
		}
		_, unreadable := p.source.Settings(ctx, p.tip)
		if unreadable != nil || len(found.Report.Diagnostics) > 0 {
			return p.reportUnreadableTip(ctx, unreadable != nil)
		}
		s.Warning = fmt.Sprintf("every stack is planned, because the changes since commit %.8s could not be determined", s.Scanned)
		found = commits.Result{Members: []*rollout.Member{{RolloutStack: v1.RolloutStack{Key: allStacks}}}}
	}
	if err := p.noteCommits(ctx); err != nil {
		return err
	}
	for _, m := range found.Members {
		pending := p.addPending(m.Key)
		pending.After, pending.Owners = rollout.Union(pending.After, m.After), rollout.CombineOwners(pending.Owners, m.Owners)
		if m.LowersApprovals { // the server may never have seen its pull request
			pending.Approvals = max(pending.Approvals, *m.Requires.Approvals)
		}
		if from := found.Renamed[m.Key]; from != "" {
			pending.RenamedFrom = from
		}
		if former := s.Pending[cmp.Or(pending.RenamedFrom, m.MovedFrom)]; former != nil {
			pending.Edits = mergeStateEdits(pending.Edits, former.Edits)
		}
		if r != nil && (m.Key == allStacks || r.Member(m.Key) != nil) {
			r.Stale = true
		}
	}
	s.Tip, s.Scanned, s.Due, s.Removed = p.pushedTip(), p.pushedTip(), true, append(s.Removed, found.Removed...)
	return p.rebasePush(ctx)
}

func (p *pass) noteCommits(ctx context.Context) error {
	s := &p.Push
	if len(s.Pending) == 0 && !s.Due {
		s.Commits, s.Merges = nil, nil
	}
	added, err := p.source.CommitsSince(ctx, s.Scanned, p.pushedTip(), commitsMax)
	s.Commits, _ = rollout.Limit(append(added, s.Commits...), commitsMax)
	return err
}

// rebasePush keeps the plans and approvals of a rollout whose stacks the new tip leaves alone.
func (p *pass) rebasePush(ctx context.Context) error {
	r := p.rollout
	switch {
	case r == nil || r.Stale:
		return nil
	case r.Error != "":
		r.Stale = true
		return nil
	case len(r.Unfinished()) == 0:
		return nil
	}
	next, err := p.resolvePush(ctx, r.Commit, r.Keys())
	if err != nil {
		return err
	}
	for _, m := range next.Members {
		m.Behind = false // the comparison of the tips has found no change to it
	}
	r.Rebase(next)
	return nil
}

// reportUnreadableTip starts a failed rollout. The next tip is compared with the last readable
// one, so no change is missed.
func (p *pass) reportUnreadableTip(ctx context.Context, brokenDefault bool) error {
	head, err := p.source.Graft(ctx, p.pushedTip(), p.Push.Scanned)
	chosen := p.selectChanges(p.Push.Scanned, head)
	if err != nil || brokenDefault && p.envBranch.Name != "" {
		chosen = rollout.Selection{Commit: p.pushedTip(), Trusted: p.tip, EnvBranch: p.envBranch}
	}
	next, err := p.resolveRollout(ctx, chosen)
	if err != nil {
		return err
	}
	if next.Error == "" {
		return errors.New("the branch could not be read at first")
	}
	if ended, err := p.retirePush(ctx); !ended || err != nil {
		p.Push.Due = true
		return err
	}
	tip := p.pushedTip()
	next.Commit, next.Head, next.EnvBranch, p.Push.Tip = tip, tip, p.envBranch, tip
	return p.beginRollout(ctx, next)
}

// compareCommits returns the stacks that are affected by the difference between two commits.
func (p *pass) compareCommits(ctx context.Context, from, to string) (found commits.Result, err error) {
	if same, err := p.source.SameFiles(ctx, from, to); same || err != nil {
		return found, err
	}
	commit, err := p.source.Graft(ctx, to, from)
	if err != nil {
		return found, err
	}
	claims, err := p.readClaims(ctx)
	if err != nil {
		return found, err
	}
	return p.source.Compare(ctx, p.selectChanges(from, commit), p.DefaultBranch, claims)
}
