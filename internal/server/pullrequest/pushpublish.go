package pullrequest

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/comment"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/rollout"
)

const (
	noticesMax     = 10 // merged pull requests whose comments follow the rollout, newest first
	pushRepliesMax = 20
)

// A notice is the comment on a pull request that was merged without a complete apply.
type notice struct {
	Keys    []string `json:"keys"`
	Comment int64    `json:"comment,omitempty"`
	Body    string   `json:"body,omitempty"` // digest
}

type pushReply struct {
	PullRequest int    `json:"pull_request"`
	Text        string `json:"text"`
}

// redirectReplies addresses the replies so far to the pull request that a request came from.
// Users of the API read the rollout instead.
func (p *pass) redirectReplies(request *rollout.PushRequest) {
	for _, text := range p.Published.Replies {
		if request != nil && request.PullRequest != 0 && len(p.Push.Replies) < pushRepliesMax {
			p.Push.Replies = append(p.Push.Replies, pushReply{request.PullRequest, text})
		}
	}
	p.Published.Replies = nil
}

// publishPush writes the branch's commit status, and the comments on merged pull requests.
func (p *pass) publishPush(ctx context.Context) (err error) {
	s, r := &p.Push, p.rollout
	p.redirectReplies(s.Requester)
	if r != nil && !r.Stale && cmp.Or(r.EnvBranch.Tip, r.Tip) == s.Tip {
		err = errors.Join(p.publishPushStatus(ctx), p.publishNotices(ctx))
	}
	if len(s.Pending) == 0 && !s.Due {
		maps.DeleteFunc(s.Notices, func(_ int, n *notice) bool { return n.Comment == 0 })
	}
	for ; len(s.Replies) > 0; s.Replies = s.Replies[1:] {
		if _, failed := p.client.CreateComment(ctx, s.Replies[0].PullRequest, s.Replies[0].Text); p.worthRetrying(failed) {
			return errors.Join(err, failed)
		}
	}
	return err
}

// worthRetrying is false for a comment that keeps failing, as on a locked conversation.
func (p *pass) worthRetrying(err error) bool {
	return forgehttp.IgnoreNotFound(err) != nil && p.subject.Failures < attemptsMax
}

// publishPushStatus has a name of its own: the commit may also be the head of a pull request,
// which a passing assize/apply would let merge.
func (p *pass) publishPushStatus(ctx context.Context) error {
	s, r := &p.Push, p.rollout
	c := forge.Check{Name: "assize/apply: " + page.Clip(page.Visible(p.pushedBranch()), 200), State: r.PushState(), Title: r.Verdict,
		Summary: report.RolloutHeading(r.Rollout), URL: r.URL}
	written := rollout.ShortDigest(s.Tip, checkDigest(r.ID, c))
	if written == s.Status || c.State == forge.Success && s.Due {
		return nil
	}
	if err := p.client.SetCheck(ctx, s.Tip, c); err != nil {
		return err
	}
	s.Status, s.Unsettled = written, c.State != forge.Success
	return nil
}

// publishNotices comments only once a plan confirms that a merge left changes behind.
func (p *pass) publishNotices(ctx context.Context) error {
	s, r := &p.Push, p.rollout
	if r.Busy() || s.Due {
		return nil
	}
	unfinished, shown := r.Unfinished(), 0
	for _, number := range slices.Backward(slices.Sorted(maps.Keys(s.Notices))) {
		n := s.Notices[number]
		left := slices.DeleteFunc(slices.Clone(n.Keys), func(key string) bool { return r.Error == "" && !slices.Contains(unfinished, key) })
		shown++
		if n.Comment != 0 && (shown <= noticesMax || len(left) == 0) || n.Comment == 0 && len(left) > 0 {
			if err := p.writeNotice(ctx, number, n, left); p.worthRetrying(err) {
				return err
			}
		}
		if len(left) == 0 {
			delete(s.Notices, number)
		}
	}
	return nil
}

func (p *pass) writeNotice(ctx context.Context, number int, n *notice, left []string) (err error) {
	body := "**Merged without applying**, but nothing of its plans is left to apply now."
	if len(left) > 0 {
		body = "**Merged without applying** " + report.StackList(left) + ". The base branch is planned below."
		if len(p.rollout.Blockers) == 0 {
			body += " Comment `assize apply` here to apply these stacks."
		}
	}
	// The marker belongs to the pull request's own comment.
	plans := strings.TrimPrefix(comment.PullRequest(p.rollout.Document()), report.StickyMarker)
	if len(body)+len(plans) > comment.PullRequestMax {
		plans = "\n" + report.RolloutHeading(p.rollout.Rollout)
	}
	body += "\n" + plans
	if n.Comment == 0 {
		n.Comment, err = p.client.CreateComment(ctx, number, body)
	} else if rollout.ShortDigest(body) != n.Body {
		err = p.client.EditComment(ctx, n.Comment, body)
	}
	if err == nil {
		n.Body = rollout.ShortDigest(body)
	}
	return err
}
