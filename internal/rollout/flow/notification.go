package flow

import (
	"cmp"
	"slices"
	"strings"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/comment"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

// This file writes and identifies notifications: the comments, never edited, that tell of a result.

// NotificationPrefix begins a notification. The rest of the first line identifies the event, so that no event is reported twice.
const NotificationPrefix = "<!-- assize:event "

// findEvent returns the first line of a notification, or "" for any other text.
func findEvent(body string) string {
	if !strings.HasPrefix(body, NotificationPrefix) {
		return ""
	}
	line, _, _ := strings.Cut(body, "\n")
	return strings.TrimSpace(line)
}

// IsNotification reports whether a reply must be sent only once, so that the caller must call [WasSent] first.
func IsNotification(reply string) bool { return findEvent(reply) != "" }

// WasSent reports whether a pull request's comments already have a notification of the same event. That
// happens if the forge's response was lost, or if a pass ended between sending and saving its record.
func WasSent(reply string, comments []forge.Comment) bool {
	event := findEvent(reply)
	return slices.ContainsFunc(comments, func(c forge.Comment) bool { return c.Own && findEvent(c.Body) == event })
}

// listRepeatedNotifications returns the IDs of the notifications whose event an earlier comment has reported.
func listRepeatedNotifications(comments []forge.Comment) (ids []int64) {
	seen := map[string]bool{}
	for _, c := range comments {
		event := findEvent(c.Body)
		if !c.Own || event == "" {
			continue
		}
		if seen[event] {
			ids = append(ids, c.ID)
		}
		seen[event] = true
	}
	return ids
}

// QueueNotifications reports an apply that has ended, and any other news of the rollout. The caller must save
// the record and the rollout together before it sends the replies.
func (st *State) QueueNotifications() {
	st.Settle()
	if st.Rollout.HasEndedApply() {
		st.closeApply()
	}
	switch g := findGist(st.Rollout); st.Kind {
	case v1.RolloutPullRequest:
		st.notifyPullRequest(g)
	case v1.RolloutPush:
		st.notifyOfBranchWait(g)
		st.answerMergedPlanRequests()
	}
}

func (st *State) notifyPullRequest(g gist) {
	pub := &st.Published
	isDue := g.Status != unsettled && (pub.Asked || !st.awaitsOwnApply())
	switch {
	case isDue && st.needsNotification(g):
		pub.queueReply(st.renderNews(g, ""))
		pub.observeNotified(g)
	case pub.Comment == 0 && st.Rollout.IsLive(): // an ended rollout gets no first comment, but a stalled replica may still post its earlier one
		pub.observeNotified(g)
		if g.Status != unsettled {
			pub.observeFirst(st.renderSticky())
		}
	case isDue && !st.Rollout.PlanOnly: // what a trial has left untold is news when it ends
		pub.observeForetold(g)
	}
}

// observeFirst notes the text with which the sticky comment will be created.
func (pub *Publisher) observeFirst(body string) { pub.First = rollout.ShortDigest(body) }

// notifyOfBranchWait tells those who await the result of a branch's apply that it cannot go on.
func (st *State) notifyOfBranchWait(g gist) {
	a := st.Rollout.OpenApply
	if a == nil {
		return
	}
	st.ScheduleAfter(st.Poll) // no event tells a branch that a pause now holds up its queued run
	if g.Status != v1.RolloutApplying || !g.isNewsAfter(st.Published.Known) {
		return
	}
	for _, number := range a.PullRequests {
		advice := ""
		if requester := st.Push.Requester; requester != nil && requester.PullRequest == number {
			advice = " " + hosted.WithdrawAdvice
		}
		st.Push.queueReplies(number, []string{st.renderNews(g, advice)})
	}
	advice := ""
	if requester := st.Push.Requester; requester != nil && requester.Issue != 0 {
		advice = " " + hosted.WithdrawAdvice
	}
	st.Issues.reportApply(a.Selected, st.renderNews(g, advice))
	st.Published.observeNotified(g)
}

// renderNews returns the notification of a rollout whose gist is g. advice is added to the next step.
func (st *State) renderNews(g gist, advice string) string {
	r := st.Rollout
	known := st.Published.Known
	doc := forgeDocument(r)
	doc.NextStep = cmp.Or(doc.NextStep, adviseWithoutWork(r)) + advice

	event := "state " + rollout.ShortDigest(r.ID, st.Now.UnixNano(), known, g)
	text := beginNotification(event, report.Symbol(doc), report.Headline(doc))
	if known.isLocked() && !g.isLocked() && !r.Busy() && r.Error == "" {
		text += " The lock is released."
	}
	if known.Paused && !g.Paused && g.Status == v1.RolloutPlanned {
		text += " Applies are no longer paused."
	}
	return text + "\n" + report.Guidance(doc) + comment.Summary(doc) + "\n" + report.CommitLine(doc)
}

// adviseWithoutWork returns the next step of a rollout whose verdict has none.
func adviseWithoutWork(r *hosted.Rollout) string {
	switch {
	case r.Busy():
		return "It continues by itself once the obstacle below is removed."
	case len(r.Members)+len(r.Removed) == 0:
		return "To plan a stack that this pull request does not affect, name it: `assize plan STACK`."
	}
	return "Nothing is left to apply."
}

func beginNotification(event, symbol, headline string) string {
	return NotificationPrefix + event + " -->\n" + symbol + " **" + headline + ".**"
}
