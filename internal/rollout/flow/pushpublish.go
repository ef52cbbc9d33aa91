package flow

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/comment"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/remote"
	"github.com/assize-iac/assize/internal/rollout/require"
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

// RedirectReplies addresses the replies so far to the pull request that a request came from.
// Users of the API read the rollout instead.
func (st *State) RedirectReplies(request *remote.PushRequest) {
	for _, text := range st.Published.Replies {
		if request != nil && request.PullRequest != 0 && len(st.Push.Replies) < pushRepliesMax {
			st.Push.Replies = append(st.Push.Replies, pushReply{request.PullRequest, text})
		}
	}
	st.Published.Replies = nil
}

// showsTip reports whether the branch's rollout describes its tip.
func (pub Publisher) showsTip() bool {
	r := pub.state.Rollout
	return r != nil && !r.Stale && cmp.Or(r.EnvBranch.Tip, r.Tip) == pub.state.Push.Tip
}

// RenderPushStatus returns the status of the branch's tip, and whether it must be written. It has a name of its
// own: the commit may also be the head of a pull request, which a passing assize/apply would let merge.
func (pub Publisher) RenderPushStatus() (c forge.Check, due bool) {
	st := pub.state
	s := &st.Push
	r := st.Rollout
	switch {
	case s.Due && s.WaitsFor != 0:
		title := "Waiting for the apply of " + remote.HolderName(s.WaitsFor)
		c = forge.Check{State: forge.Pending, Title: title, Summary: title + ", whose comment gives the cause."}
	case pub.showsTip():
		c = forge.Check{State: r.PushState(), Title: r.Verdict, Summary: report.RolloutHeading(r.Rollout), URL: r.URL}
	default:
		return c, false
	}
	c.Name = require.ApplyCheck + ": " + page.Clip(page.Visible(st.pushedBranch()), 200)
	return c, pub.digestStatus(c) != s.Status && (c.State != forge.Success || !s.Due)
}

func (pub Publisher) digestStatus(c forge.Check) string {
	return checkDigest(pub.state.Push.Tip+c.URL, c)
}

// ObservePushStatus notes that the status has been written.
func (pub Publisher) ObservePushStatus(c forge.Check) {
	pub.state.Push.Status = pub.digestStatus(c)
	pub.state.Push.Unsettled = c.State != forge.Success
}

// A NoticeUpdate is a comment to write on a merged pull request.
type NoticeUpdate struct {
	PullRequest int
	Comment     int64 // 0 until it is created
	Body        string

	last bool
}

// RenderNotices comments only once a plan confirms that a merge left changes behind.
func (pub Publisher) RenderNotices() (updates []NoticeUpdate) {
	s := &pub.state.Push
	r := pub.state.Rollout
	if len(s.Pending) == 0 && !s.Due {
		maps.DeleteFunc(s.Notices, func(_ int, n *notice) bool { return n.Comment == 0 })
	}
	if len(s.Notices) == 0 {
		return nil
	}
	if !pub.showsTip() || r.Busy() || s.Due {
		return nil
	}

	// The marker belongs to the pull request's own comment.
	plans := strings.TrimPrefix(comment.PullRequest(r.Document()), report.StickyMarker)
	unfinished := r.Unfinished()
	for i, number := range slices.SortedFunc(maps.Keys(s.Notices), func(a, b int) int { return b - a }) {
		n := s.Notices[number]
		left := slices.DeleteFunc(slices.Clone(n.Keys), func(key string) bool { return r.Error == "" && !slices.Contains(unfinished, key) })
		if n.Comment == 0 && len(left) == 0 {
			delete(s.Notices, number)
			continue
		}
		body := pub.renderNotice(left, plans)
		needsEdit := i < noticesMax && rollout.ShortDigest(body) != n.Body
		if len(left) == 0 || n.Comment == 0 || needsEdit {
			updates = append(updates, NoticeUpdate{number, n.Comment, body, len(left) == 0})
		}
	}
	return updates
}

func (pub Publisher) renderNotice(left []string, plans string) string {
	body := "**Merged without applying**, but nothing of its plans is left to apply now."
	if len(left) > 0 {
		body = "**Merged without applying** " + report.StackList(left) + ". The base branch is planned below."
		if len(pub.state.Rollout.Blockers) == 0 {
			body += " Comment `assize apply` here to apply these stacks."
		}
	}
	if len(body)+len(plans) > comment.PullRequestMax {
		plans = "\n" + report.RolloutHeading(pub.state.Rollout.Rollout)
	}
	return body + "\n" + plans
}

// ObserveNotice notes that a comment has been written, or cannot be.
func (pub Publisher) ObserveNotice(u NoticeUpdate, written bool) {
	if n := pub.state.Push.Notices[u.PullRequest]; u.last {
		delete(pub.state.Push.Notices, u.PullRequest)
	} else if written {
		n.Comment = u.Comment
		n.Body = rollout.ShortDigest(u.Body)
	}
}
