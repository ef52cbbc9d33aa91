package pullrequest

import (
	"context"
	"encoding/json"
	"slices"
	"strconv"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout"
)

// verbRewriteChecks tells a pull request that a sibling has changed, and may have overwritten its checks.
const verbRewriteChecks = "rewrite_checks"

// readSiblings asks the forge, because the server may not have heard of a new pull request yet.
// yield is as in [rollout.SelectSiblings].
func (p *pass) readSiblings(ctx context.Context) (siblings []rollout.Sibling, yield bool, err error) {
	open, err := p.client.OpenPullRequests(ctx)
	if err != nil {
		return nil, false, err
	}
	others, yield := rollout.SelectSiblings(p.PullRequest, p.rollout.Head, open)
	for _, pr := range others {
		r, err := p.readCurrentRollout(ctx, pr)
		if err != nil {
			return nil, false, err
		}
		siblings = append(siblings, rollout.Sibling{Number: pr.Number, Rollout: r})
	}
	return siblings, yield, nil
}

// readCurrentRollout returns the rollout for an open pull request's head and base, or nil.
func (p *pass) readCurrentRollout(ctx context.Context, pr forge.PullRequest) (*rollout.Remote, error) {
	subjects, err := p.Store.PullRequestSubjects(ctx, p.repository.ID, nil)
	if err != nil {
		return nil, err
	}
	for _, subject := range subjects {
		var stored record
		if err := json.Unmarshal(subject.Record, &stored); err != nil {
			return nil, err
		}
		if stored.PullRequest.Number != pr.Number || stored.PullRequest.Base != pr.Base {
			continue
		}
		if r, err := p.readRolloutOrEmpty(ctx, subject.Rollout); err != nil || r.Head == pr.Head {
			return r, err
		}
	}
	return nil, nil
}

// resetInheritedChecks makes the checks pending when a pull request is opened, reopened, retargeted or
// pushed onto a commit that already has some. It precedes the scan, which takes time and can fail.
func (p *pass) resetInheritedChecks(ctx context.Context, pr forge.PullRequest) error {
	if last := p.PullRequest; !pr.Open || pr.Fork || last.Open && last.Head == pr.Head && last.Base == pr.Base {
		return nil
	}
	names, err := p.Store.CommitCheckNames(ctx, p.repository.ID, pr.Head)
	if err != nil || len(names) == 0 {
		return err
	}

	p.Published.Checks = nil
	if err := p.saveSubject(ctx); err != nil {
		return err
	}
	for _, name := range names {
		c := forge.Check{Name: "assize/" + name, State: forge.Pending, Title: "No result yet for #" + strconv.Itoa(pr.Number),
			Summary: "The earlier results of this commit do not count for this pull request."}
		if err := p.client.SetCheck(ctx, pr.Head, c); err != nil {
			return err
		}
	}
	return p.wakeSiblings(ctx, pr.Number, pr.Head)
}

// announceResults has the siblings write their checks again once this pull request's results have
// changed, or it has left their commit. That also corrects a write that raced with its own.
func (p *pass) announceResults(ctx context.Context) error {
	r, pr, s := p.rollout, p.PullRequest, &p.Published
	plan, apply := r.CheckStates()
	results := rollout.ShortDigest(r.ID, pr.Open, pr.Head, pr.Base, plan, apply, r.Checks)
	if results == s.Announced {
		return nil
	}
	if err := p.wakeSiblings(ctx, pr.Number, r.Head, s.AnnouncedHead); err != nil {
		return err
	}
	s.Announced, s.AnnouncedHead = results, r.Head
	return nil
}

func (p *pass) wakeSiblings(ctx context.Context, own int, heads ...string) error {
	known, err := p.Store.KnownPullRequests(ctx, p.repository.ID)
	if err != nil {
		return err
	}
	for _, pr := range known {
		if pr.Number == own || !slices.Contains(heads, pr.Head) {
			continue
		}
		subject := v1.RolloutPullRequest + "/" + strconv.Itoa(pr.Number)
		if err := p.Store.QueueSubject(ctx, p.repository.ID, subject, rollout.Command{Verb: verbRewriteChecks}); err != nil {
			return err
		}
	}
	return nil
}
