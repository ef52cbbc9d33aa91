package flow

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/comment"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/state/statemove"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file writes the closing comment, which is the notification with which each apply ends.

const (
	closingStacksMax   = 20 // the most stacks that get a line of their own
	closingRefusalsMax = 10
)

type closingComment struct {
	event    string
	headline string
	symbol   string
	items    []string // a Markdown list item for each stack
	next     string
	refusals []problem.Notice
	origin   string // names the requester, if there is one
}

// render returns the comment. It quotes the errors and the destroys of all stacks, because an apply can make new plans.
func (n closingComment) render(r *hosted.Rollout) string {
	doc := forgeDocument(r)
	problems := v1.Rollout{URL: r.URL}
	destroys := v1.Rollout{URL: r.URL, Diffs: r.Diffs}
	for i, m := range r.Members {
		isDeferred := m.Is(api.StackDeferred) && !m.IsSkipped() // the error of its first plan is the cause of the deferral
		isStopped := hasFailed(m) || m.FailedInApply() || m.Is(v1.StackUncertain) || isDeferred
		switch {
		case !isStopped && m.HasPlan() && !m.IsSkipped() && len(listDestroys(m)) > 0: // its summary has any denials too
			destroys.Stacks = append(destroys.Stacks, doc.Stacks[i])
		case isStopped || m.NeedsOverride() || m.IsDeniedPreview():
			problems.Stacks = append(problems.Stacks, m.RolloutStack)
		}
	}
	refusals, _ := rollout.Limit(n.refusals, closingRefusalsMax)

	paragraphs := []string{
		beginNotification(n.event, n.symbol, n.headline),
		strings.Join(n.items, "\n"),
		"**Next:** " + n.next,
		explainRuleHold(r),
		report.GateRefusals(problem.Refusals(labelPauses(refusals))),
		strings.TrimSpace(comment.Problems(problems)),
		strings.TrimSpace(comment.Summary(destroys)),
		fmt.Sprintf("Commit `%.8s`%s · [Plans and logs](%s)", r.Commit, n.origin, r.URL),
	}
	return strings.Join(slices.DeleteFunc(paragraphs, func(p string) bool { return p == "" }), "\n\n")
}

// explainRuleHold says what keeps an approval rule from applying the remaining plans, or returns "".
func explainRuleHold(r *hosted.Rollout) string {
	if d := r.ApprovalRule; d == nil || d.Hold == "" || d.Hold == v1.HoldApplyFailed || len(r.Unapplied()) == 0 {
		return ""
	}
	return report.DescribeRule(r.ApprovalRule)
}

// hasProblem reports whether a stack's own run has failed or was denied.
func hasProblem(m *hosted.Member) bool { return m.NeedsOverride() || hasFailed(m) }

// hasFailed is [hasProblem] without the denials that an override can lift.
func hasFailed(m *hosted.Member) bool {
	return m.Is(api.StackFailed, api.StackRefused, v1.StackUncertain) && !m.IsSkipped()
}

// describeApply returns what the closing comment needs to know about the rollout's apply in progress.
func (st *State) describeApply() hosted.OpenApply {
	r := st.Rollout
	var runs []string // they tell two applies apart even if the clock has not advanced
	for _, m := range r.Members {
		runs = append(runs, m.Run)
	}
	a := hosted.OpenApply{
		ID:            rollout.ShortDigest(r.ID, st.Now.UnixNano(), r.Applies, r.Selected, st.Published.Known, runs),
		Selected:      r.Selected,
		AppliesBefore: r.Applies,
		Login:         r.AppliedBy,
		Rule:          r.AppliedByRule,
	}
	if st.Kind == v1.RolloutPush {
		request := cmp.Or(st.Push.Requester, &hosted.PushRequest{})
		a.Login = request.Login
		a.PullRequests = st.Push.listAwaitingApply(r.Selected, request.PullRequest)
	}
	return a
}

// adoptApply begins to track an apply that an older release has started, and that is still in progress.
func (st *State) adoptApply() {
	r := st.Rollout
	if r == nil || r.Selected == nil || r.OpenApply != nil {
		return
	}
	a := st.describeApply()
	a.AppliesBefore = 0 // an older release started this apply, and did not store which of the applied stacks belong to it
	r.TrackApply(a)
}

// listAwaitingApply returns the numbers of the merged pull requests that wait for the result of a branch's apply. They
// are requestedOn, the pull request on which the apply was requested (unless it is 0), and the newest pull requests
// with a comment from Assize that says a selected stack is not applied.
func (b *Branch) listAwaitingApply(selected []string, requestedOn int) (numbers []int) {
	if requestedOn != 0 {
		numbers = append(numbers, requestedOn)
	}
	isSelected := func(key string) bool { return slices.Contains(selected, key) }
	for _, number := range slices.Backward(slices.Sorted(maps.Keys(b.Notices))) {
		n := b.Notices[number]
		if number != requestedOn && n.Comment != 0 && slices.ContainsFunc(n.Keys, isSelected) && len(numbers) < noticesMax {
			numbers = append(numbers, number)
		}
	}
	return numbers
}

// closeApply queues the closing comment of the rollout's open apply, if there is one.
func (st *State) closeApply() {
	r := st.Rollout
	a := r.OpenApply
	if a == nil {
		return
	}
	st.Settle()
	n := st.describeClosing(a)
	r.CloseApply()
	st.Published.observeNotified(st.findClosingGist())

	text := n.render(r)
	if st.Kind != v1.RolloutPush {
		st.queueReply(text)
	}
	n.refusals = a.Stops // an issue has a gate of its own, and its description lists what blocks the next step
	st.Issues.reportApply(a.Selected, n.render(r))
	for _, number := range a.PullRequests {
		st.Push.queueReplies(number, []string{text})
	}
}

// findClosingGist returns what a closing comment tells its reader. It does not give the cause of a remaining wait.
func (st *State) findClosingGist() gist {
	if st.Rollout.Busy() {
		return gist{Status: unsettled}
	}
	return findGist(st.Rollout)
}

func (st *State) describeClosing(a *hosted.OpenApply) closingComment {
	r := st.Rollout
	n := closingComment{event: "apply " + a.ID, origin: " · Requested on the server"}
	if a.Login != "" {
		n.origin = " · Requested by " + report.Code(a.Login)
	} else if a.Rule != "" {
		n.origin = " · Started by the rule " + report.Code(a.Rule)
	}

	var failed hosted.Members
	var failures, successes, left, unselected []string
	unapplied := r.Unapplied()
	for _, m := range r.Members {
		switch {
		case !slices.Contains(a.Selected, m.Key):
			if !m.IsSkipped() && (slices.Contains(unapplied, m.Key) || !m.Is(api.StackApplied, api.StackUnchanged)) {
				unselected = append(unselected, m.Key)
			}
		// Count the stack as failed even if it is now skipped, because a user may have skipped it right after the
		// failure.
		case hasProblem(m), m.FailedInApply(), m.Is(v1.StackUncertain):
			failed = append(failed, m)
			failures = append(failures, describeStack(m, describeFailure(m, a.HasApplied(m))))
		case slices.Contains(unapplied, m.Key) || !m.Is(api.StackApplied, api.StackUnchanged):
			if a.HasApplied(m) {
				successes = append(successes, describeStack(m, "was applied, but the "+linkRun(m, "release of its moved objects")+" is still to be applied"))
			} else {
				left = append(left, m.Key)
			}
		case a.HasApplied(m):
			successes = append(successes, describeStack(m, linkRun(m, "applied")+": "+describeChanges(m)))
		}
	}

	var more int
	n.items, more = rollout.Limit(append(failures, successes...), closingStacksMax)
	if more > 0 {
		n.items = append(n.items, "- and "+page.Plural(more, "more stack"))
	}
	if len(left) > 0 {
		n.items = append(n.items, "- Not applied: "+report.StackList(left))
	} else if len(n.items) == 0 {
		n.items = []string{"No stack had changes left."}
	}
	if len(unselected) > 0 {
		n.items = append(n.items, "- Not part of this apply: "+report.StackList(unselected))
	}

	isSelected := func(key string) bool { return slices.Contains(a.Selected, key) }
	n.symbol, n.headline = nameOutcome(failed, len(left) > 0 || slices.ContainsFunc(unapplied, isSelected))
	if len(failed)+len(left) > 0 {
		n.origin += st.mentionRuleContacts(a.Rule)
	}
	n.next = st.adviseAfterApply()
	n.refusals = withoutFailedRuns(withoutRepeats(slices.Concat(a.Stops, r.Blockers)))
	return n
}

// nameOutcome returns the symbol and the headline of a closing comment, after the worst thing that has happened.
func nameOutcome(failed hosted.Members, unfinished bool) (symbol, headline string) {
	switch {
	case len(failed.Keys(v1.StackUncertain)) > 0:
		return report.SymbolFailed, "Apply interrupted"
	case slices.ContainsFunc(failed, func(m *hosted.Member) bool { return m.Is(api.StackFailed) && !m.Canceled }):
		return report.SymbolFailed, "Apply failed"
	case len(failed.Keys(api.StackFailed)) > 0:
		return report.SymbolFailed, "Apply cancelled"
	case unfinished || len(failed) > 0:
		return report.SymbolBlocked, "Apply stopped"
	}
	return report.SymbolDone, "Apply succeeded"
}

// adviseAfterApply returns the next step for the reader of a closing comment.
func (st *State) adviseAfterApply() string {
	r := st.Rollout
	pr := st.PullRequest
	onBranch := st.Kind == v1.RolloutPush
	unfinished := len(r.Unfinished()) > 0

	var first string
	if len(r.Keys(v1.StackUncertain)) > 0 {
		first = "Check the interrupted stack's resources, and run `assize run recover` for its run. "
	}
	switch {
	case (onBranch || pr.Merged) && !unfinished:
		return "Nothing is left to do."
	case !onBranch && !pr.Open && !pr.Merged:
		return first + "This pull request is closed. To keep or finish its changes, reopen it."
	case r.Stale && (onBranch || pr.Merged):
		return first + "Assize plans what is left. Review those plans, then comment `assize apply`."
	case r.Stale:
		return first + "Assize plans again, because " + cmp.Or(r.StaleCause, string(replaced)) + ". Review the new plans, then comment `assize apply` for anything that is left."
	case r.Busy():
		return first + cmp.Or(r.NextStep, "Wait for the remaining plans, and review them.")
	// Do not use r.NextStep, which is written for users of the server and not for readers of the merged pull request.
	case onBranch && r.Status == v1.RolloutFailed:
		return first + "Open a pull request with a fix, or comment `assize plan` to try again."
	case onBranch && len(r.Unapplied()) == 0:
		return "To promote a release to the held stacks, comment `assize apply` on its pull request."
	case onBranch:
		return "Review the remaining plans and resolve any blockers below, then comment `assize apply`."
	}
	return cmp.Or(r.NextStep, "Nothing is left to do.")
}

func describeStack(m *hosted.Member, outcome string) string {
	return "- " + report.Code(page.Clip(m.Key, 200)) + " " + outcome
}

func linkRun(m *hosted.Member, text string) string {
	if m.RunURL == "" {
		return text
	}
	return "[" + text + "](" + m.RunURL + ")"
}

// describeChanges counts the changes of a stack's applied plan.
func describeChanges(m *hosted.Member) string {
	var totals page.Totals
	totals.Add(m.Summary, m.OutputChanges)
	parts := []string{statemove.Tally(m.Moves, m.Key), totals.Describe(true)}
	return cmp.Or(strings.Trim(strings.Join(parts, ", "), ", "), "no resource changes")
}

// describeFailure says how far a failed or denied stack got. wasApplied means that an earlier run of this apply has completed.
func describeFailure(m *hosted.Member, wasApplied bool) string {
	verb := "failed"
	if m.Canceled {
		verb = "was cancelled"
	}
	switch {
	case m.Is(v1.StackUncertain):
		return linkRun(m, "was interrupted") + ", and may have changed resources"
	case m.Apply != nil && m.Apply.Complete:
		return linkRun(m, "applied") + ": " + describeChanges(m) + "; a later step " + verb
	case wasApplied:
		return "was applied, but the " + linkRun(m, "release of its moved objects") + " did not complete"
	case !m.Is(api.StackFailed):
		return linkRun(m, "is denied") + ", and was not applied"
	case !m.PartlyApplied:
		return linkRun(m, verb) + " before it changed anything"
	case m.Apply == nil:
		return linkRun(m, verb) + ", and may have changed resources"
	}
	return linkRun(m, verb) + describeAddresses("done", m.Apply.Done) + describeAddresses("failed", m.Apply.Failed) +
		describeAddresses("not started", m.Apply.NotStarted)
}

// describeAddresses returns a nested list item for the resources that have one outcome, or "" if there are none.
func describeAddresses(outcome string, l api.AddressList) string {
	if l.Count == 0 {
		return ""
	}
	text := fmt.Sprintf("\n  - %d %s", l.Count, outcome)
	if len(l.Addresses) > 0 {
		text += ": " + report.Code(page.Clip(strings.Join(l.Addresses, ", "), 200))
	}
	return text
}
