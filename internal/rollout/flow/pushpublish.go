package flow

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/comment"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/rollout/require"
	"github.com/assize-iac/assize/internal/support/problem"
)

const (
	noticesMax     = 10 // the number of merged pull requests, newest first, whose notices are edited whenever the branch's plans change
	pushRepliesMax = 20
)

// A notice is Assize's comment on a pull request that was merged before all its stacks were applied. It shows the branch's plans.
type notice struct {
	Keys    []string `json:"keys"`
	Comment int64    `json:"comment,omitempty"`
	Body    string   `json:"body,omitempty"` // the digest of the comment's text

	// Destroys has, by digest, the time since which the comment shows each destroy.
	Destroys map[string]time.Time `json:"destroys,omitzero"`
	urgent   bool                 // this pass edits the comment even if it is beyond noticesMax; not stored
}

type pushReply struct {
	PullRequest int    `json:"pull_request"`
	Text        string `json:"text"`
}

// RedirectReplies addresses a branch's unsent replies to the merged pull request or issue on which the request was written.
// It drops the replies to a request through the API, whose author reads the rollout instead.
func (st *State) RedirectReplies(request *hosted.PushRequest) {
	replies := st.Published.takeReplies()
	if request != nil && request.PullRequest != 0 {
		st.Push.queueReplies(request.PullRequest, replies)
	} else if request != nil && st.Issues.find(request.Issue) != nil {
		st.Issues.find(request.Issue).queueReplies(replies...)
	}
}

func (b *Branch) queueReplies(pullRequest int, texts []string) {
	for _, text := range texts {
		if len(b.Replies) < pushRepliesMax || IsNotification(text) {
			b.Replies = append(b.Replies, pushReply{pullRequest, text})
		}
	}
}

// ObserveReplySent removes the oldest unsent reply.
func (b *Branch) ObserveReplySent() { b.Replies = b.Replies[1:] }

// forgetStatus makes the pass write the branch's commit status again, even if it is unchanged.
func (b *Branch) forgetStatus() {
	b.Status = ""
	b.Unsettled = true
}

// showsTip reports whether r is a current rollout of the branch's newest commit.
func (b *Branch) showsTip(r *hosted.Rollout) bool {
	return r != nil && !r.Stale && cmp.Or(r.EnvBranch.Tip, r.Tip) == b.Tip
}

// RenderPushStatus returns the commit status for the branch's tip, and whether the status must be written. The status is not named
// plain assize/apply: the same commit may be the head of a pull request, which a passing assize/apply would allow to merge.
func (st *State) RenderPushStatus() (c forge.Check, due bool) {
	s := &st.Push
	r := st.Rollout
	switch {
	case s.Due && s.WaitsFor != 0:
		title := "Waiting for the apply of " + hosted.HolderName(s.WaitsFor)
		c = forge.Check{State: forge.Pending, Title: title, Summary: title + ", whose comment gives the cause."}
	case st.Push.showsTip(st.Rollout):
		c = forge.Check{State: r.PushState(), Title: checkTitle(r), Summary: report.RolloutHeading(r.Rollout), URL: r.URL}
	default:
		return c, false
	}
	c.Name = require.ApplyCheck + ": " + page.Clip(page.Visible(st.pushedBranch()), 200)
	return c, st.Push.digestStatus(c) != s.Status && (c.State != forge.Success || !s.Due)
}

func (b *Branch) digestStatus(c forge.Check) string {
	return checkDigest(b.Tip+c.URL, c)
}

// ObservePushStatus notes that the branch's commit status has been written to the forge.
func (b *Branch) ObservePushStatus(c forge.Check) {
	b.Status = b.digestStatus(c)
	b.Unsettled = c.State != forge.Success
}

// A NoticeUpdate is a comment about unapplied changes, to be created or edited on a merged pull request.
type NoticeUpdate struct {
	PullRequest int
	Comment     int64 // the ID of the comment, or 0 if it must be created
	Body        string

	last     bool
	destroys []string // the digests of those that Body shows
}

// RenderNotices returns the comments to create or edit on pull requests that were merged without a complete
// apply. It creates a comment only once the branch's plans confirm that the merge left changes unapplied.
func (b *Branch) RenderNotices(r *hosted.Rollout) (updates []NoticeUpdate) {
	if len(b.Pending) == 0 && !b.Due {
		maps.DeleteFunc(b.Notices, func(_ int, n *notice) bool { return n.Comment == 0 })
	}
	if len(b.Notices) == 0 {
		return nil
	}
	if !b.showsTip(r) || r.Busy() || b.Due {
		return nil
	}

	doc := r.Document()
	// Leave out the rollout's next step, which is meant for users of the server: the comment on the merged pull request
	// gives its own instruction.
	if len(r.Blockers) == 0 {
		doc.NextStep = ""
	} else if needsIssue(r) {
		doc.NextStep = "Approve and apply these plans on the branch's issue about unapplied changes. The blockers below are for an apply from here or on the server."
	}
	// Remove the marker, because it identifies the pull request's sticky comment, which this notice must not be taken for.
	plans := strings.TrimPrefix(comment.PullRequest(doc), report.StickyMarker)
	unfinished := r.Unfinished()
	destroys := digestDestroys(r.Members)
	for i, number := range slices.SortedFunc(maps.Keys(b.Notices), func(x, y int) int { return y - x }) {
		n := b.Notices[number]
		if b.Promotion != nil && b.Promotion.PullRequest != number {
			continue
		}
		held := b.listHeldFor(r, []int{number})
		added := slices.DeleteFunc(slices.Clone(held), func(key string) bool { return slices.Contains(n.Keys, key) })
		left := slices.DeleteFunc(slices.Concat(n.Keys, added), func(key string) bool { return r.Error == "" && !slices.Contains(unfinished, key) })
		if n.Comment == 0 && len(left) == 0 {
			delete(b.Notices, number)
			continue
		}
		body := renderNotice(r, left, len(held) > 0, plans, doc)
		needsEdit := n.urgent || (i < noticesMax && rollout.ShortDigest(body) != n.Body)
		if len(left) == 0 || n.Comment == 0 || needsEdit {
			updates = append(updates, NoticeUpdate{number, n.Comment, body, len(left) == 0, destroys})
		}
	}
	return updates
}

func renderNotice(r *hosted.Rollout, left []string, isRelease bool, plans string, doc v1.Rollout) string {
	body := "**Merged without applying**, but nothing of its plans is left to apply now."
	if len(left) > 0 {
		body = "**Merged without applying** " + report.StackList(left) + ". The base branch is planned below."
		switch {
		case isRelease:
			body += " The change is held until you promote it. Comment `assize apply` here, with `--environment NAME` for one environment."
		case len(r.Blockers) == 0 && overlaps(left, r.Unapplied()):
			body += " Comment `assize apply` here to apply these stacks." + r.Members.ApplyWarnings()
		}
	}
	if len(body)+len(plans) > comment.PullRequestMax {
		doc.Stacks = nil
		plans = "\n" + report.RolloutHeading(doc)
	}
	return body + "\n" + plans
}

// ObserveNotice notes that a comment on a merged pull request has been written, or that the caller has given up writing
// it.
func (b *Branch) ObserveNotice(u NoticeUpdate, written bool, now time.Time) {
	if n := b.Notices[u.PullRequest]; u.last {
		delete(b.Notices, u.PullRequest)
	} else if written {
		n.Comment = u.Comment
		n.Body = rollout.ShortDigest(u.Body)
		b.observeDestroys(n, u.destroys, now)
	}
}

func (b *Branch) noteAsker(request *hosted.PushRequest) {
	if request != nil && request.PullRequest != 0 && !slices.Contains(b.Askers, request.PullRequest) {
		b.Askers = append(b.Askers, request.PullRequest)
	}
}

func (b *Branch) answerAskers(text string) {
	for _, number := range b.Askers {
		b.queueReplies(number, []string{text})
	}
	b.Askers = nil
}

// answerMergedPlanRequests replies with the branch's new plans to assize plan on a merged pull request, where they
// would otherwise appear only in an edit.
func (st *State) answerMergedPlanRequests() {
	if len(st.Push.Askers) == 0 || st.digestSettled() == "" {
		return
	}
	r := st.Rollout
	doc := forgeDocument(r)
	switch {
	case r.Status == v1.RolloutFailed:
		doc.NextStep = "Open a pull request with a fix, or comment `assize plan` to try again."
	case len(r.Unapplied()) == 0 && len(r.Members.SkippedKeys()) > 0:
		doc.NextStep = "Review the plans. To promote a release, comment `assize apply` on its pull request."
	case len(r.Unapplied()) == 0:
		doc.NextStep = "Nothing is left to apply."
	case len(r.Blockers) == 0:
		doc.NextStep = "Review the plans, then comment `assize apply`." + r.Members.ApplyWarnings()
	default:
		doc.NextStep = "Resolve the blockers below."
		doc.Blockers = problem.Refusals(r.Blockers)
	}
	headline := beginNotification("plans "+rollout.ShortDigest(r.ID), report.Symbol(doc), report.Headline(doc))
	st.Push.answerAskers(headline + "\n" + report.Guidance(doc) + comment.Summary(doc) + "\n" + report.CommitLine(doc))
}
