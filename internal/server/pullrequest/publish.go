package pullrequest

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/comment"
	"github.com/assize-iac/assize/internal/rollout"
)

// published records what the forge shows, so that only changes are written.
type published struct {
	Replies []string `json:"replies,omitempty"` // not sent yet

	Comment  int64     `json:"comment,omitempty"`
	Body     string    `json:"body,omitempty"` // digest
	At       time.Time `json:"at,omitzero"`
	Headline string    `json:"headline,omitempty"`
	Since    time.Time `json:"since,omitzero"` // of the headline

	Checks map[string]string `json:"checks,omitempty"` // digests by name
	Issues map[string]issue  `json:"issues,omitempty"` // open ones, by stack key

	Commit string   `json:"commit,omitempty"`
	Stacks []string `json:"stacks,omitempty"` // keys that have their own check on Commit

	// What the pull requests with the same commit were last told.
	Announced     string `json:"announced,omitempty"` // digest of the results
	AnnouncedHead string `json:"announced_head,omitempty"`
}

func (p *pass) queueReply(text string) {
	if replies := p.Published.Replies; len(replies) < 20 && !slices.Contains(replies, text) {
		p.Published.Replies = append(replies, text)
	}
}

// publishToForge updates the forge, and saves whatever succeeded.
func (p *pass) publishToForge(ctx context.Context) (err error) {
	switch r := p.rollout; {
	case p.kind == v1.RolloutPush:
		err = p.publishPush(ctx)
	case r == nil:
	case r.Kind == v1.RolloutPullRequest:
		err = errors.Join(p.publishComment(ctx), p.publishChecks(ctx), p.announceResults(ctx))
	case r.Kind == v1.RolloutMergeGroup:
		err = p.publishChecks(ctx)
	case r.Kind == v1.RolloutDrift && !r.Busy():
		err = p.publishDrift(ctx)
	}
	if err = errors.Join(err, p.announceMerge(ctx), p.publishReplies(ctx)); errors.Is(err, forge.ErrNotFound) && p.subject.Failures >= attemptsMax {
		err = nil
	}
	return errors.Join(err, p.saveSubject(ctx))
}

func (p *pass) publishReplies(ctx context.Context) error {
	for s := &p.Published; len(s.Replies) > 0; s.Replies = s.Replies[1:] {
		if _, err := p.client.CreateComment(ctx, p.PullRequest.Number, s.Replies[0]); err != nil {
			return err
		}
	}
	return nil
}

// publishComment writes a new verdict at once. It writes progress at growing intervals:
// about 25 times in an hour.
func (p *pass) publishComment(ctx context.Context) (err error) {
	r, s, now := p.rollout, &p.Published, p.System.Now()
	if s.Comment == 0 && (r.Retired() || r.Error == "" && r.PolicyChange == nil && len(r.Members)+len(r.Removed)+len(r.Warnings) == 0) {
		return nil
	}
	if wait := max(5*time.Second, s.At.Sub(s.Since)/3) - now.Sub(s.At); r.Busy() && s.Headline == r.ID+r.Verdict && wait > 0 {
		p.scheduleAfter(wait)
		return nil
	}
	body := p.ownerMarker() + strings.TrimPrefix(comment.PullRequest(r.Document()), report.StickyMarker)
	if s.Comment == 0 {
		s.Comment, err = p.client.CreateComment(ctx, p.PullRequest.Number, body)
	} else if rollout.ShortDigest(body) != s.Body {
		err = p.client.EditComment(ctx, s.Comment, body)
	} else {
		return nil
	}
	if err != nil {
		return err
	}
	s.Body, s.At = rollout.ShortDigest(body), now
	if s.Headline != r.ID+r.Verdict {
		s.Headline, s.Since = r.ID+r.Verdict, now
	}
	return nil
}
