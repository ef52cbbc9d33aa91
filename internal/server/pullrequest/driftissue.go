package pullrequest

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/rollout"
)

const (
	issuesPerPoll = 5  // leaves most of the hourly limit to pull requests
	wholeCheck    = "" // the key of the issue about a check that planned no stack
	checkFailed   = "failed"
)

type issue struct {
	Number  int    `json:"number"`
	Changes string `json:"changes"` // digest, or checkFailed
}

// An issueUpdate is the desired content of the issue with a key.
type issueUpdate struct {
	forge.Issue
	key, changes string
}

// publishDrift records a finished drift check, and keeps one issue open for each stack that
// has drifted or could not be checked.
func (p *pass) publishDrift(ctx context.Context) error {
	var marked error
	if p.rollout.Error == "" {
		marked = p.Store.MarkDrift(ctx, p.rollout)
	}
	return errors.Join(marked, p.publishIssues(ctx))
}

func (p *pass) publishIssues(ctx context.Context) error {
	ignored, err := p.Store.IgnoredDriftKeys(ctx, p.repository.ID)
	if err != nil {
		return err
	}
	issues, left := map[string]issue{}, issuesPerPoll
	maps.Copy(issues, p.Published.Issues)
	p.Published.Issues = issues
	for _, u := range p.issueUpdates() {
		known := issues[u.key]
		if !u.Closed && u.changes != checkFailed && slices.Contains(ignored, u.key) {
			continue
		}
		if u.Closed && known.Number == 0 || !u.Closed && (!p.rollout.Rules.DriftIssues || known.Changes == u.changes) {
			continue
		}
		left--
		if left < 0 {
			p.scheduleAfter(p.Poll)
			return nil
		}
		u.Number = known.Number
		number, err := p.client.SaveIssue(ctx, u.Issue)
		if errors.Is(err, forge.ErrNotFound) || err == nil && u.Closed {
			delete(issues, u.key)
		} else if err == nil {
			issues[u.key] = issue{number, u.changes}
		}
		if err := errors.Join(err, p.saveSubject(ctx)); err != nil {
			return err
		}
	}
	return nil
}

func (p *pass) issueUpdates() []issueUpdate {
	r := p.rollout
	updates := []issueUpdate{{key: wholeCheck, changes: rollout.ShortDigest(r.Error),
		Issue: forge.Issue{Title: "Drift check failed", Body: report.DriftCheckIssue(r.Rollout), Closed: r.Error == ""}}}
	for _, m := range r.Members {
		name := report.Code(page.Clip(m.Key, 150))
		u := issueUpdate{key: m.Key, changes: rollout.ShortDigest(m.Changes),
			Issue: forge.Issue{Title: "Drift in " + name, Body: report.DriftIssue(r.Rollout, m.RolloutStack), Closed: m.Is(api.StackUnchanged)}}
		if m.Is(api.StackFailed) {
			u.Title, u.changes = "Drift check failed for "+name, checkFailed
		}
		if m.Is(api.StackUnchanged, api.StackDrifted, api.StackFailed) {
			updates = append(updates, u)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(p.Published.Issues)) {
		gone := r.Error == "" && r.Member(key) == nil && p.stacks[key].LockedBy == 0
		if gone && p.Published.Issues[key].Changes == checkFailed {
			name := report.Code(page.Clip(key, 150))
			updates = append(updates, issueUpdate{key: key,
				Issue: forge.Issue{Title: "Drift check failed for " + name, Body: name + " is no longer a stack.\n", Closed: true}})
		}
	}
	return updates
}
