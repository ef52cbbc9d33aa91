package pullrequest

import (
	"context"
	"errors"
	"slices"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
	"github.com/assize-iac/assize/internal/rollout/flow"
)

// A publisher writes the comments, checks and issues of a pull request or branch to the forge.
type publisher struct {
	Store    Store
	client   forge.Client
	subjects *subjectReader
	state    *flow.State

	saveSubject     func(context.Context) error
	readClock       func()
	issueReviewLink reviewLinker // may be nil

	comments map[int][]forge.Comment // by pull request, the comments that this pass has read or created
}

// publishToForge updates the forge, and saves whatever succeeded.
func (p *publisher) publishToForge(ctx context.Context) (err error) {
	p.readClock()
	switch r := p.state.Rollout; {
	case p.state.Kind == v1.RolloutPush:
		err = errors.Join(p.publishPush(ctx), p.publishBranchIssues(ctx))
	case r == nil:
	case r.Kind == v1.RolloutPullRequest:
		err = errors.Join(p.publishComment(ctx), p.publishChecks(ctx), p.announceResults(ctx), p.clearDuplicates(ctx))
	case r.Kind == v1.RolloutMergeGroup:
		err = p.publishChecks(ctx)
	case r.Kind == v1.RolloutDrift && !r.Busy():
		err = p.publishDrift(ctx)
	}
	if err = errors.Join(err, p.announceMerge(ctx), p.publishReplies(ctx)); errors.Is(err, forge.ErrNotFound) && !p.state.MayRetry() {
		err = nil
	}
	return errors.Join(err, p.saveSubject(ctx))
}

func (p *publisher) publishReplies(ctx context.Context) error {
	for s := &p.state.Published; len(s.Replies) > 0; s.ObserveReplySent() {
		if err := p.sendReply(ctx, p.state.PullRequest.Number, s.Replies[0]); err != nil {
			return err
		}
	}
	return nil
}

// sendReply creates a pull request comment, unless the comment is a notification that has already been posted.
func (p *publisher) sendReply(ctx context.Context, number int, text string) error {
	if !flow.IsNotification(text) {
		_, err := p.client.CreateComment(ctx, number, text)
		return err
	}
	comments, err := p.readComments(ctx, number)
	if err != nil || flow.WasSent(text, comments) {
		return err
	}
	delete(p.comments, number) // after an error, only the forge knows whether the comment exists
	if _, err = p.client.CreateComment(ctx, number, text); err == nil {
		p.comments[number] = append(slices.Clip(comments), forge.Comment{Own: true, Body: text})
	}
	return err
}

// readComments lists a pull request's comments, at most once in a pass. Any earlier pass that could have sent a notification has ended by then.
func (p *publisher) readComments(ctx context.Context, number int) (_ []forge.Comment, err error) {
	comments, isRead := p.comments[number]
	if !isRead {
		if comments, err = p.client.Comments(ctx, number); err != nil {
			return nil, err
		}
		p.comments[number] = comments
	}
	return comments, nil
}

func (p *publisher) publishComment(ctx context.Context) error {
	body := p.state.RenderComment()
	if body == "" {
		return nil
	}
	linked, err := p.addReviewLink(ctx, body)
	if err != nil {
		return err
	}
	id := p.state.Published.Comment
	err = p.writeComment(ctx, p.state.PullRequest.Number, &id, linked)
	p.state.Published.SetCommentID(id)
	if err == nil {
		p.readClock()
		p.state.ObserveComment(body)
	}
	return err
}

func (p *publisher) clearDuplicates(ctx context.Context) error {
	for _, id := range p.state.Duplicates {
		if err := p.client.EditComment(ctx, p.state.PullRequest.Number, id, flow.DuplicateComment); p.worthRetrying(err) {
			return err
		}
	}
	return nil
}

// writeComment edits a comment, or creates it and sets its ID.
func (p *publisher) writeComment(ctx context.Context, number int, id *int64, body string) (err error) {
	if *id != 0 {
		return p.client.EditComment(ctx, number, *id, body)
	}
	*id, err = p.client.CreateComment(ctx, number, body)
	return err
}

func (p *publisher) announceMerge(ctx context.Context) error {
	if !p.state.HandsOver() {
		return nil
	}
	return p.Store.QueueSubject(ctx, p.state.Repository.ID, p.state.MergedSubject())
}

// publishPush writes the branch's commit status, and the comments on merged pull requests.
func (p *publisher) publishPush(ctx context.Context) (err error) {
	s := &p.state.Push
	p.state.RedirectReplies(s.Requester)
	if status, due := p.state.RenderPushStatus(); due {
		if err = p.setCheck(ctx, s.Tip, status); err == nil {
			p.state.Push.ObservePushStatus(status)
		}
	}
	for _, n := range p.state.Push.RenderNotices(p.state.Rollout) {
		failed := p.writeComment(ctx, n.PullRequest, &n.Comment, n.Body)
		if p.worthRetrying(failed) {
			err = errors.Join(err, failed)
			break
		}
		p.readClock()
		p.state.Push.ObserveNotice(n, failed == nil, p.state.Now)
	}

	for ; len(s.Replies) > 0; s.ObserveReplySent() {
		if failed := p.sendReply(ctx, s.Replies[0].PullRequest, s.Replies[0].Text); p.worthRetrying(failed) {
			return errors.Join(err, failed)
		}
	}
	return err
}

// worthRetrying is false for a comment that keeps failing, as on a locked conversation.
func (p *publisher) worthRetrying(err error) bool {
	_, isLimited := forgehttp.ResumeTime(err)
	return isLimited || (forgehttp.IgnoreNotFound(err) != nil && p.state.MayRetry())
}

// publishDrift records a finished drift check, and keeps one issue open for each stack that
// has drifted or could not be checked.
func (p *publisher) publishDrift(ctx context.Context) error {
	var marked error
	if p.state.Rollout.Error == "" {
		marked = p.Store.MarkDrift(ctx, p.state.RemainingDrift())
	}
	return errors.Join(marked, p.publishIssues(ctx))
}

func (p *publisher) publishIssues(ctx context.Context) error {
	ignored, err := p.Store.IgnoredDriftKeys(ctx, p.state.Repository.ID)
	if err != nil {
		return err
	}
	for _, u := range p.state.SelectIssueUpdates(ignored) {
		u.Number, err = p.client.SaveIssue(ctx, u.Issue)
		if gone := errors.Is(err, forge.ErrNotFound); gone || err == nil {
			p.state.Published.ObserveIssue(u, gone)
		}
		if err := errors.Join(err, p.saveSubject(ctx)); err != nil {
			return err
		}
	}
	if len(p.state.Published.Issues) == 0 {
		return nil
	}
	return p.Store.QueueSubject(ctx, p.state.Repository.ID, p.state.BranchSubject()) // the branch reads the commands on the issues
}
