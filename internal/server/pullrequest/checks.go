package pullrequest

import (
	"cmp"
	"context"
	"slices"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/flow"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

// publishChecks writes the changed checks to the forge. Checks belong to a commit, so it takes account of other pull
// requests with the same head commit.
func (p *publisher) publishChecks(ctx context.Context) (err error) {
	checks := p.state.ListChecks()
	if checks == nil {
		return nil
	}
	var siblings []hosted.Sibling
	var yield bool
	if slices.ContainsFunc(checks, p.state.DependsOnSiblings) {
		if siblings, yield, err = p.readSiblings(ctx); yield {
			return nil
		} else if err != nil {
			// The other pull requests with this head commit could not be read, so skip the checks that depend on their
			// results. Only a check that wrongly passes can do harm.
			checks = slices.DeleteFunc(checks, p.state.DependsOnSiblings)
		}
	}

	for _, c := range p.state.DecideChecks(checks, siblings) {
		if failed := p.setCheck(ctx, p.state.Rollout.Head, c); failed != nil {
			p.state.Published.ObserveUnwrittenCheck(c)
			err = cmp.Or(err, failed)
		}
	}
	if err == nil {
		p.readClock()
		p.state.ObserveChecks()
	}
	return err
}

// readSiblings returns the other open pull requests with the same head commit. It asks the forge, because the server
// may not have heard of a new pull request yet. yield is as in [hosted.SelectSiblings].
func (p *publisher) readSiblings(ctx context.Context) (siblings []hosted.Sibling, yield bool, err error) {
	open, err := p.client.OpenPullRequests(ctx)
	if err != nil {
		return nil, false, err
	}
	others, yield := hosted.SelectSiblings(p.state.PullRequest, p.state.Rollout.Head, open)
	for _, pr := range others {
		r, err := p.readCurrentRollout(ctx, pr)
		if err != nil {
			return nil, false, err
		}
		siblings = append(siblings, hosted.Sibling{Number: pr.Number, Rollout: r})
	}
	return siblings, yield, nil
}

// readCurrentRollout returns the rollout for an open pull request's head and base, or nil.
func (p *publisher) readCurrentRollout(ctx context.Context, pr forge.PullRequest) (*hosted.Rollout, error) {
	all, err := p.subjects.readPullRequests(ctx, nil)
	if err != nil {
		return nil, err
	}
	for _, stored := range all {
		if stored.PullRequest.Number != pr.Number || stored.PullRequest.Base != pr.Base {
			continue
		}
		if r, err := p.subjects.readRolloutOrEmpty(ctx, stored.RolloutID); err != nil || r.Head == pr.Head {
			return r, err
		}
	}
	return nil, nil
}

// resetInheritedChecks makes the checks pending when a pull request is opened, reopened, retargeted or
// pushed onto a commit that already has some. It precedes the scan, which takes time and can fail.
func (p *publisher) resetInheritedChecks(ctx context.Context, pr forge.PullRequest) error {
	// An interrupted pass may have reset the checks to pending without announcing it, so announce that first.
	if err := p.announceReset(ctx, pr.Number); err != nil {
		return err
	}
	if !p.state.MayInheritChecks(pr) {
		return nil
	}
	names, err := p.Store.CommitCheckNames(ctx, p.state.Repository.ID, pr.Head)
	if err != nil || len(names) == 0 {
		return err
	}

	pending := p.state.Published.ResetChecks(pr, names)
	if err := p.saveSubject(ctx); err != nil {
		return err
	}
	for _, c := range pending {
		if err := p.setCheck(ctx, pr.Head, c); err != nil {
			return err
		}
	}
	return p.announceReset(ctx, pr.Number)
}

func (p *publisher) announceReset(ctx context.Context, own int) error {
	if p.state.Published.Reset == "" {
		return nil
	}
	err := p.wakeSiblings(ctx, own, p.state.Published.Reset)
	if err == nil {
		p.state.Published.ObserveResetAnnounced()
	}
	return err
}

// announceResults tells the other pull requests with the same head commit to write their checks again. It does so when
// this pull request's results or head commit have changed. That also corrects any write of theirs that raced with this
// pull request's.
func (p *publisher) announceResults(ctx context.Context) error {
	r := p.state.Rollout
	pr := p.state.PullRequest
	s := &p.state.Published
	results := p.state.ResultsDigest()
	if results == s.Announced {
		return nil
	}
	if err := p.wakeSiblings(ctx, pr.Number, r.Head, s.AnnouncedHead); err != nil {
		return err
	}
	s.ObserveResultsAnnounced(results, r.Head)
	return nil
}

func (p *publisher) wakeSiblings(ctx context.Context, own int, heads ...string) error {
	known, err := p.Store.KnownPullRequests(ctx, p.state.Repository.ID)
	if err != nil {
		return err
	}
	for _, pr := range known {
		if pr.Number == own || !slices.Contains(heads, pr.Head) {
			continue
		}
		if err := p.Store.QueueSubject(ctx, p.state.Repository.ID, subjectOf(pr.Number), hosted.Command{Verb: flow.VerbRewrite}); err != nil {
			return err
		}
	}
	return nil
}

func (p *publisher) setCheck(ctx context.Context, commit string, c forge.Check) error {
	if p.state.Repository.PlanOnly {
		var write bool
		if c, write = flow.ReplaceInTrial(c); !write {
			return nil
		}
	}
	if p.state.Kind == v1.RolloutPush {
		c.Branch = cmp.Or(p.state.EnvBranch.Name, p.state.DefaultBranch)
	} else {
		c.PullRequest = p.state.PullRequest.Number
	}
	return p.client.SetCheck(ctx, commit, c)
}
