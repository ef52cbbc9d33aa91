package flow

import (
	"slices"
	"strings"
	"time"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/comment"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/support/problem"
)

// ownerPrefix begins a sticky comment, the one comment that Assize keeps up to date with the plans. Its second line identifies
// the server that owns the comment, because several servers can share a repository and a bot account, as during a migration.
const ownerPrefix = report.StickyMarker + "\n<!-- assize:owner "

func (st *State) ownerMarker() string {
	return ownerPrefix + rollout.ShortDigest(st.Repository.ID) + " -->"
}

// findSticky returns the ID of this server's sticky comment, or 0. If the comment with the known ID is not listed, it takes the
// newest sticky comment that is not another server's, because a pass may have created the comment and ended before storing its ID.
func findSticky(comments []forge.Comment, known int64, marker string) (id int64) {
	for _, c := range comments {
		switch {
		case !c.Own || !strings.HasPrefix(c.Body, report.StickyMarker):
		case strings.HasPrefix(c.Body, ownerPrefix) && !strings.HasPrefix(c.Body, marker):
		case c.ID == known:
			return known
		default:
			id = c.ID
		}
	}
	return id
}

// DuplicateComment is the text that overwrites a surplus sticky comment or notification. A replica can create such a comment after it has lost its lease.
const DuplicateComment = "This comment was a duplicate. See the other comments of Assize."

func (st *State) observeSticky(comments []forge.Comment) {
	marker := st.ownerMarker()
	stored := st.Published.Comment
	st.Published.SetCommentID(findSticky(comments, stored, marker))
	for _, c := range comments {
		if c.Own && c.ID != st.Published.Comment && strings.HasPrefix(c.Body, marker) {
			st.Duplicates = append(st.Duplicates, c.ID)
		}
	}
	st.Duplicates = append(st.Duplicates, listRepeatedNotifications(comments)...)

	// The record does not know what a reader has last been told if a restore has lost a comment, or if a pass that did
	// not save its record has posted an old one. That is either a duplicate, or the only sticky comment. A duplicate
	// notification that directly follows its original changes nothing.
	for i, c := range comments {
		isAdopted := c.ID == st.Published.Comment && c.ID != stored
		isOutdated := isAdopted && rollout.ShortDigest(c.Body) != st.Published.First
		isEcho := i > 0 && IsNotification(c.Body) && comments[i-1].Own && comments[i-1].Body == c.Body
		isUnrecorded := c.Own && c.ID > st.LastComment && (st.predatesResume(c.Created) || (slices.Contains(st.Duplicates, c.ID) && !isEcho))
		if isOutdated || isUnrecorded {
			st.Published.forgetKnown()
		}
	}
}

// forgeDocument returns the rollout as comments and checks show it. If the plans are clean and only await review, the
// missing approvals and checks are shown in the next step instead of as blockers.
func forgeDocument(r *hosted.Rollout) v1.Rollout {
	doc := r.Document()
	doc.Blockers = problem.Refusals(labelPauses(withoutFailedRuns(withoutRepeats(r.Blockers))))
	if doc.ApprovalRule != nil && doc.ApprovalRule.Unrelated {
		doc.ApprovalRule = nil
	}
	for i, s := range doc.Stacks {
		if s.RunCancelled { // a comment shows a cancelled run as cancelled, and not as failed
			doc.Stacks[i].Status = report.StackCancelled
		} else if r.Members[i].IsHeldUp() {
			doc.Stacks[i].Status = report.StackWaiting
		}
	}
	if r.IsPaused() {
		doc.NextStep += " Note that " + report.Prose(r.Paused) + ". An apply waits, and starts by itself when the pause ends."
	}
	if r.AwaitsReview() {
		doc.NextStep += "\n\n" + report.ReviewNeeds(doc.Blockers)
		doc.Blockers = nil
	}
	return doc
}

// hasContent reports whether a rollout has anything to say that its checks do not.
func hasContent(r *hosted.Rollout) bool {
	items := len(r.Members) + len(r.Removed) + len(r.Warnings) + len(r.Lowered)
	return items > 0 || r.Error != "" || r.PolicyChange != nil
}

// RenderComment returns the text of the sticky comment if the comment must be written now, or "". A result
// is written at once. Mere progress is written at growing intervals, about 25 times in an hour.
func (st *State) RenderComment() string {
	r := st.Rollout
	s := &st.Published
	// The forge mails only the comment's first text, so that text must have the plans, or say why they are held up.
	hasResult := r.IsSettled() || r.Status == v1.RolloutApplying || (s.urgent && r.IsLive())
	if s.Comment == 0 && (!hasResult || !hasContent(r)) {
		return ""
	}
	if wait := s.delayEdit(r, st.Ledger.Shown.Head, st.Now); wait > 0 {
		st.ScheduleAfter(wait)
		return ""
	}
	body := st.renderSticky()
	if s.Comment != 0 && rollout.ShortDigest(body) == s.Body {
		st.Reviews.observeShown(st.Rollout, st.Now)
		return ""
	}
	return body
}

func (st *State) renderSticky() string {
	preview := st.renderDestroyPreview()
	plans := comment.PullRequestWithin(forgeDocument(st.Rollout), comment.PullRequestMax-len(preview))
	return st.ownerMarker() + strings.TrimPrefix(plans, report.StickyMarker) + preview
}

// startDelay is how long the sticky comment waits before it says that plans or applies have started. Quick work then takes one edit instead of two.
const startDelay = 3 * time.Second

// delayEdit returns how much longer an edit of the sticky comment can wait for further changes. shown is the head commit that the comment names.
func (pub *Publisher) delayEdit(r *hosted.Rollout, shown string, now time.Time) time.Duration {
	switch {
	case !r.Busy() || r.IsSettled() || pub.urgent:
		return 0
	case pub.Headline == r.ID+r.Verdict:
		return max(5*time.Second, pub.At.Sub(pub.Since)/3) - now.Sub(pub.At)
	case pub.Comment == 0 || pub.Body == "": // the comment is missing, or another writer may have overwritten it
		return 0
	// Update the comment at once when the same head commit is planned again, because a reader could take the earlier
	// plans for the new plans.
	case r.Status == v1.RolloutPlanning && shown == r.Head:
		return 0
	}
	if pub.Delayed.IsZero() {
		pub.Delayed = now
	}
	return startDelay - now.Sub(pub.Delayed)
}

// ObserveComment notes that the sticky comment has been written, so that reviewers can now see its plans.
func (st *State) ObserveComment(body string) {
	st.Reviews.observeShown(st.Rollout, st.Now)
	st.Published.observeComment(st.Rollout, st.Now, body)
}

func (pub *Publisher) observeComment(r *hosted.Rollout, now time.Time, body string) {
	pub.Body = rollout.ShortDigest(body)
	pub.At = now
	pub.Delayed = time.Time{}
	if pub.Headline != r.ID+r.Verdict {
		pub.Headline = r.ID + r.Verdict
		pub.Since = now
	}
}
