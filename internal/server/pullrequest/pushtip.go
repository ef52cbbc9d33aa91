package pullrequest

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout"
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
		unreadable := p.withMirror(ctx, func(m *mirror) error { return p.checkoutBase(ctx, m, p.tip) })
		if unreadable != nil || len(found.Report.Diagnostics) > 0 {
			return p.reportUnreadableTip(ctx, unreadable != nil)
		}
		s.Warning = fmt.Sprintf("every stack is planned, because the changes since commit %.8s could not be determined", s.Scanned)
		found = scanResult{Members: []*rollout.Member{{RolloutStack: v1.RolloutStack{Key: allStacks}}}}
	}
	if err := p.noteCommits(ctx); err != nil {
		return err
	}
	for _, m := range found.Members {
		pending := p.addPending(m.Key)
		pending.After, pending.Owners = mergeLists(pending.After, m.After), rollout.CombineOwners(pending.Owners, m.Owners)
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
	return p.withMirror(ctx, func(m *mirror) error {
		commits, err := m.CommitsSince(ctx, s.Scanned, p.pushedTip(), commitsMax)
		s.Commits, _ = limitItems(append(commits, s.Commits...), commitsMax)
		return err
	})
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
	var head string
	err := p.withMirror(ctx, func(m *mirror) (err error) {
		head, err = m.Graft(ctx, p.pushedTip(), p.Push.Scanned)
		return err
	})
	chosen := p.selectChanges(p.Push.Scanned, head)
	if err != nil || brokenDefault && p.envBranch.Name != "" {
		chosen = selection{Commit: p.pushedTip(), Trusted: p.tip, EnvBranch: p.envBranch}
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
func (p *pass) compareCommits(ctx context.Context, from, to string) (found scanResult, err error) {
	external, err := p.externalInputs(ctx)
	if err != nil {
		return found, err
	}
	err = p.withMirror(ctx, func(m *mirror) error {
		if same, err := m.SameFiles(ctx, from, to); same || err != nil {
			return err
		}
		commit, err := m.Graft(ctx, to, from)
		if err != nil {
			return err
		}
		chosen := p.selectChanges(from, commit)
		if err := p.checkoutBase(ctx, m, chosen.Trusted); err != nil {
			return err
		}
		branchDir, err := p.checkoutEnvBranch(ctx, m, chosen.EnvBranch)
		if err != nil {
			return err
		}
		snapshot, _, err := p.fetchSnapshot(ctx, m, commit) // the rollout reports what is missing
		if err != nil {
			return err
		}
		head, err := m.Checkout(ctx, "head", snapshot)
		if err != nil {
			return err
		}
		found, err = p.scanRepository(ctx, m, scanRequest{selection: chosen, BranchDir: branchDir,
			HeadDir: head.Dir(), Skipped: snapshot.Skipped, External: external, Tip: commit, DefaultBranch: p.DefaultBranch})
		if err == nil && found.BaseError != nil {
			return found.BaseError
		}
		return err
	})
	return found, err
}
