package flow

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/comment"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A forge notifies its users of new comments, but not of edits to the sticky comment. So the end of an apply, a failure of the plans,
// and good plans that readers wait for each get a notification: a short reply that is never edited
// (docs/reference/pull-requests.md#notifications).

// NotificationPrefix begins a notification. The rest of the first line identifies the event, so that no event is reported twice.
const NotificationPrefix = "<!-- assize:event "

const notifiedRefusalsMax = 10

type notification struct {
	event    string
	headline string
	items    []string // a Markdown list item for each stack
	next     string
	failed   hosted.Members // the stacks whose errors and denials are quoted
	refusals []problem.Notice
	origin   string // names the requester, if there is one
}

func (n notification) render(r *hosted.Rollout) string {
	doc := v1.Rollout{URL: r.URL, Diagnostics: r.Diagnostics, DiagnosticsOmitted: r.DiagnosticsOmitted}
	for _, m := range n.failed {
		doc.Stacks = append(doc.Stacks, m.RolloutStack)
	}
	refusals, _ := rollout.Limit(n.refusals, notifiedRefusalsMax)

	paragraphs := []string{
		NotificationPrefix + n.event + " -->\n**" + n.headline + ".**",
		strings.Join(n.items, "\n"),
		"**Next:** " + n.next,
		strings.TrimSpace(comment.Problems(doc)),
		fmt.Sprintf("Commit `%.8s`%s · [Plans and logs](%s)", r.Commit, n.origin, r.URL),
		report.GateRefusals(problem.Refusals(refusals)),
	}
	return strings.Join(slices.DeleteFunc(paragraphs, func(p string) bool { return p == "" }), "\n\n")
}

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

// QueueNotifications reports an apply that has ended, and the result of a rollout's first plans. The caller must save
// the record and the rollout together before it sends the replies.
func (st *State) QueueNotifications() {
	st.Settle()
	r := st.Rollout
	if r.HasEndedApply() {
		st.closeApply()
	}
	if r.CompleteFirstPlans() {
		st.announcePlans()
	}
}

func (st *State) announcePlans() {
	r := st.Rollout
	switch {
	case st.Published.Comment == 0: // creating the sticky comment notifies the users itself
	case r.PlanOnly || st.PullRequest.Fork: // a repository on trial gets its notifications from its other tool, and anyone can push to a fork
	case r.HasFailure():
		st.announceFailure()
	case st.awaitsGoodPlans():
		st.announceGoodPlans()
	}
}

// awaitsGoodPlans reports whether successful plans deserve a notification. They do if they are the pull request's first
// result, or if they follow a failure that was reported.
func (st *State) awaitsGoodPlans() bool {
	pr := st.PullRequest
	if st.Waiting != nil || st.MergeApply { // the apply that is already requested reports its own result
		return false
	}
	if st.Published.ReportedFailure {
		return pr.Open || pr.Merged
	}
	return st.Published.AwaitsResult && pr.Open && len(st.Rollout.Members) > 0
}

func (st *State) announceGoodPlans() {
	r := st.Rollout
	n := notification{
		event:    "ready " + rollout.ShortDigest(st.Repository.ID, r.Head, st.Published.GoodResults),
		headline: report.Headline(forgeDocument(r)),
		next:     cmp.Or(r.NextStep, "Nothing is left to apply."),
	}
	if !r.AwaitsReview() { // a count of missing approvals would soon be wrong in a comment that is never edited
		n.refusals = r.Blockers
	}
	st.Published.queueReply(n.render(r))
	st.Published.observeGoodPlans()
}

// announceFailure reports that a pull request's plans have failed or were denied. It does so once for each
// commit and verdict, unless good plans were notified in between.
func (st *State) announceFailure() {
	r := st.Rollout
	n := notification{
		event:    "plan " + rollout.ShortDigest(st.Repository.ID, r.Head, r.Verdict, st.Published.GoodResults),
		headline: r.Verdict,
		next:     r.NextStep,
		failed:   slices.DeleteFunc(slices.Clone(r.Members), func(m *hosted.Member) bool { return !hasProblem(m) }),
	}
	n.refusals = withoutFailures(r.Blockers, n.failed)
	st.Published.queueReply(n.render(r))
	st.Published.observeResult(true)
}

// hasProblem reports whether a stack's own run has failed or was denied.
func hasProblem(m *hosted.Member) bool {
	return m.NeedsOverride() || (m.Is(api.StackFailed, api.StackRefused, v1.StackUncertain) && !m.IsSkipped())
}

// withoutFailures drops the refusals that only say that runs have failed, because a notification quotes the errors of those runs.
func withoutFailures(refusals []problem.Notice, failed hosted.Members) []problem.Notice {
	hasOtherCause := func(key string) bool {
		m := failed.Find(key)
		return m == nil || !m.Is(api.StackFailed, v1.StackUncertain) || m.Run == ""
	}
	return slices.DeleteFunc(slices.Clone(refusals), func(n problem.Notice) bool {
		return n.What == hosted.LayerPlan && len(n.Stacks) > 0 && !slices.ContainsFunc(n.Stacks, hasOtherCause)
	})
}
