package flow

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/comment"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/approval"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file decides which stacks a branch's issues have, and what the issues say.

// digestSettled identifies a result of the branch's rollout, or returns "" while there is none.
func (st *State) digestSettled() string {
	r := st.Rollout
	if !r.IsLive() || r.Busy() || st.Push.Due {
		return ""
	}
	return rollout.ShortDigest(r.ID, r.Status, r.Applies, r.Unfinished(), r.Paused)
}

// hasUnsettledIssues reports whether the rollout has a result that the issues have not been compared with.
func (st *State) hasUnsettledIssues() bool {
	digest := st.digestSettled()
	return digest != "" && digest != st.Issues.Settled
}

// SettleIssues opens, updates and closes the issues once the rollout has a result. Call it after the gate has answered
// the requests. It returns the keys of the stacks whose drift issues are finished, for [RepairCommand].
func (st *State) SettleIssues(users People) (repaired []string) {
	st.Settle()
	digest := st.digestSettled()
	if digest == "" {
		for _, x := range st.Issues.listActive() {
			x.answerApprovals("")
		}
		return nil
	}
	st.QueueNotifications() // an apply's closing comment comes before the next plans, and before its issue is closed
	st.Issues.observeSettled(digest)

	for _, x := range st.Issues.listActive() {
		if x.Drift != "" && st.Push.Promotion == nil && !st.settleDriftIssue(x, users) {
			repaired = append(repaired, x.Drift)
		}
	}
	st.settleOwnIssue(users)
	return repaired
}

func (is *Issues) observeSettled(digest string) { is.Settled = digest }

// settleDriftIssue reports whether the repair of a stack's drift is still unfinished.
func (st *State) settleDriftIssue(x *branchIssue, users People) (unfinished bool) {
	r := st.Rollout
	keys := st.selectUnfinished(r.Members.WithDependents([]string{x.Drift}))
	if len(keys) == 0 && r.Error == "" {
		if m := r.Member(x.Drift); m == nil || !m.Is(api.StackApplied) {
			x.queueReplies("**Nothing is left to apply:** " + report.Code(x.Drift) + " has no changes.")
		}
		x.finishRepair()
		return false
	}
	if r.Error != "" {
		keys = x.Keys
	}
	st.reportPlans(x, keys, users)
	return true
}

func (x *branchIssue) finishRepair() {
	x.Keys = nil
	x.Results = nil
	x.Asked = false
	x.Post = nil
	x.Ledger = approval.Ledger{}
}

// selectUnfinished returns the unfinished stacks among the given ones and those that must be applied before them. It
// leaves out a replace or destroy that a user of the server has requested, which no comment can apply.
func (st *State) selectUnfinished(keys []string) []string {
	r := st.Rollout
	unfinished := r.Unfinished()
	needed := append(hosted.Members(r.Members.Needed(append([]string{}, keys...))).Keys(), keys...) // held stacks are never needed
	return slices.DeleteFunc(unfinished, func(key string) bool { return !slices.Contains(needed, key) || hasOperation(r, []string{key}) })
}

// listUnattended returns the stacks with unapplied changes that nobody is seeing to elsewhere: on the server, on a drift
// issue, or on a merged pull request that can still apply them.
func (st *State) listUnattended() []string {
	r := st.Rollout
	asked := slices.DeleteFunc(r.Keys(), func(key string) bool {
		pending := st.Push.pendingOf(key)
		isAwaited := pending.By != nil || st.Issues.isRepairing(key) // the issue that has asked may be closed by now
		return !pending.Requested || !isAwaited
	})
	asked = r.Members.WithDependents(asked)
	return slices.DeleteFunc(r.Unfinished(), func(key string) bool {
		m := r.Member(key)
		isAttended := slices.Contains(asked, key) || st.isLeftToMerge(m)
		return m.Is(api.StackUnchanged) || (isAttended && len(st.Push.pendingOf(key).Holds) == 0)
	})
}

func (st *State) isLeftToMerge(m *hosted.Member) bool {
	source := st.Push.sourceOf(st.Rollout, m)
	if source == nil || len(m.Undoes) > 0 {
		return false
	}
	n := st.Push.Notices[source.PullRequest]
	hasNotice := n != nil && slices.Contains(n.Keys, m.Key)
	return source.TakesCommands || (hasNotice && !needsIssue(st.Rollout))
}

// needsIssue reports whether a branch's plans lack an approval or an override, which a merged pull request cannot give.
func needsIssue(r *hosted.Rollout) bool {
	return len(r.Reviews) > 0 || slices.ContainsFunc(r.Members, (*hosted.Member).NeedsOverride)
}

func (st *State) settleOwnIssue(users People) {
	r := st.Rollout
	x := st.Issues.own()
	keys := st.listUnattended()
	if x != nil {
		keys = rollout.Union(keys, x.Keys)
	}
	keys = st.selectUnfinished(keys)
	title := "Unapplied changes on " + report.Code(page.Clip(st.pushedBranch(), 150))

	if len(keys) == 0 && r.Error == "" {
		if x != nil {
			st.closeOwnIssue(x, title)
		}
		return
	}
	if x == nil {
		x = st.Issues.addOwn()
	}
	plans := st.reportPlans(x, keys, users)
	x.describe(title, st.explainPending(keys)+"\n"+plans)
}

func (st *State) closeOwnIssue(x *branchIssue, title string) {
	r := st.Rollout
	body := "Nothing is left to apply for this issue."
	if len(x.listMembers(r)) > 0 {
		doc := st.describeStacks(x.Keys)
		doc.Status = v1.RolloutApplied
		doc.Verdict = "Nothing is left to apply"
		body = renderPlans(doc)
	}
	if len(x.Replies) == 0 { // no closing comment of an apply says so
		x.queueReplies("**Nothing is left to apply:** these stacks match " + report.Code(page.Clip(st.pushedBranch(), 150)) + " again.")
	}
	x.describe(title, body)
	x.close()
}

func (x *branchIssue) close() {
	x.finishRepair()
	x.Closed = true
	if x.Number == 0 {
		x.Replies = nil
		x.Description = nil
	}
}

func (x *branchIssue) describe(title, body string) {
	if digest := rollout.ShortDigest(title, body); digest != x.Body {
		x.Body = digest
		x.Description = &issueDraft{Title: title, Body: body}
	}
}

// explainPending returns the first paragraph of the branch's own issue.
func (st *State) explainPending(keys []string) string {
	branch := report.Code(page.Clip(st.pushedBranch(), 150))
	if len(keys) == 0 {
		return branch + " cannot be planned, so it may have changes that are not applied.\n"
	}
	var undone []string
	for _, key := range keys {
		for _, number := range st.Rollout.Member(key).Undoes {
			undone = rollout.Union(undone, []string{hosted.HolderName(number)})
		}
	}
	text := "The infrastructure of " + report.StackList(keys) + " differs from " + branch + "."
	if len(undone) > 0 {
		text += " To keep what " + strings.Join(undone, ", ") + " applied, merge that code instead of applying these plans."
	}
	return text + " Assize applies nothing here without a comment, and closes this issue once nothing is left.\n"
}

// describeStacks returns the rollout with only some of its stacks, and without a verdict.
func (st *State) describeStacks(keys []string) v1.Rollout {
	doc := forgeDocument(st.Rollout)
	doc.Stacks = slices.DeleteFunc(doc.Stacks, func(s v1.RolloutStack) bool { return !slices.Contains(keys, s.Key) })
	// A closed pull request's new stack is not on the branch. Its own comment says what becomes of it.
	doc.Warnings, _ = problem.Retract(doc.Warnings, st.Rollout.Notices, func(n problem.Notice) bool { return n.Code == rollout.NoMatch })
	doc.NextStep = ""
	doc.Blockers = nil
	doc.Refusals = nil
	return doc
}

// renderPlans leaves room for the issue's own text. It drops the marker of a pull request's sticky comment.
func renderPlans(doc v1.Rollout) string {
	return strings.TrimPrefix(comment.PullRequestWithin(doc, comment.PullRequestMax-8000-1000*min(len(doc.Releases), listedReleasesMax)), report.StickyMarker)
}

// reportPlans gives an issue its stacks, and returns the text of their plans. It also posts that text, if the issue
// has not reported those results yet.
func (st *State) reportPlans(x *branchIssue, keys []string, users People) string {
	r := st.Rollout
	x.assignKeys(keys)
	x.countApprovals(r, st.Push.facts, users)
	offered := slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return r.Member(key) != nil && r.Member(key).IsSkipped() })
	if !overlaps(offered, r.Unapplied()) { // only a promotion is left
		offered = keys
	}
	reviews := r.IssueRefusals(users, "", offered, st.Push.reviews, x.review.IssueReview)
	doc := st.describeStacks(keys)
	st.addIssueVerdict(&doc, x, reviews)
	x.answerApprovals(doc.NextStep + "\n\n" + report.GateRefusals(doc.Blockers))

	text := strings.TrimRight(renderPlans(doc), "\n") + st.Push.describeOrigins(keys)
	if x.Drift == "" {
		text += st.Push.describePostponed(r) + describeReleases(r.Releases)
	}
	if isNews := x.observeResults(r); isNews || !st.showsPlans(x, x.Ledger.Shown) {
		x.queuePost(r, text)
	}
	return text
}

func (x *branchIssue) assignKeys(keys []string) { x.Keys = keys }

func (st *State) addIssueVerdict(doc *v1.Rollout, x *branchIssue, reviews []problem.Notice) {
	r := st.Rollout
	members := x.listMembers(r)
	others := r.IssueStackRefusals(append([]string{}, x.Keys...))
	apply := "comment `assize apply`."
	switch held := members.SkippedKeys(); {
	case len(held) == 0:
	case overlaps(x.Keys, r.Unapplied()):
		apply += " It leaves out the held stacks."
	case x.Drift != "":
		doc.Status, doc.Verdict = v1.RolloutPlanned, "The stack is held for a release, which these plans would ship"
		doc.NextStep = "To repair only the drift, " + hosted.CatchUpHint + "."
		return
	default:
		apply = "promote a release with its command below."
	}
	apply += members.ApplyWarnings()
	if r.Paused != "" {
		apply += " Note that " + report.Prose(r.Paused) + ". The apply of a paused stack waits, and starts by itself when the pause ends."
	}
	if r.Error != "" || slices.ContainsFunc(members, hasFailed) {
		doc.NextStep = "Push a fix, or comment `assize plan` to try again."
		if advice := r.AdviseOnMissingInputs(members); advice != "" {
			doc.NextStep = advice + " Then comment `assize plan`."
		}
		doc.Blockers = problem.Refusals(others)
		return
	}

	doc.Status = v1.RolloutPlanned // even if a stack outside this issue has failed
	doc.Verdict = "Unapplied changes in " + problem.Count(len(x.Keys), "stack", "stacks")
	doc.Blockers = problem.Refusals(slices.Concat(reviews, others))
	lacksMore := func(n problem.Notice) bool {
		return n.Code != hosted.ApprovalsMissing && n.Code != hosted.OwnerApprovalMissing
	}
	switch {
	case slices.ContainsFunc(members, (*hosted.Member).NeedsOverride):
		doc.Verdict += ", denied unless overridden"
		doc.NextStep = "Push a fix, or get an override. Once the blockers below are resolved, " + apply
	case len(others) > 0 || slices.ContainsFunc(reviews, lacksMore):
		doc.NextStep = "Resolve the blockers below, then " + apply
	case len(reviews) > 0:
		for i, n := range reviews {
			if n.Code == hosted.ApprovalsMissing { // its hint would repeat the next step
				doc.Blockers[i].Hint = ""
			}
		}
		doc.NextStep = "Have a reviewer comment `assize approve`. Another user can then " + apply + "\n\n" + report.ReviewNeeds(doc.Blockers)
		doc.Blockers = nil
	case len(x.Ledger.Entries) > 0:
		doc.NextStep = "A user other than the approver can now " + apply
	default:
		doc.NextStep = "Review the plans, then " + apply
	}
}

// answerApprovals queues the replies to the approvals of this pass, with the next step.
func (x *branchIssue) answerApprovals(next string) {
	for _, reply := range x.review.approvals {
		x.queueReplies(strings.TrimSpace(reply + " " + next))
	}
	x.review.approvals = nil
}

// observeResults reports whether a stack has a result that the issue has not reported. An apply's closing comment
// reports its failures itself.
func (x *branchIssue) observeResults(r *hosted.Rollout) (isNews bool) {
	results := map[string]string{wholeCheck: rollout.ShortDigest(r.Error)}
	isNews = results[wholeCheck] != x.Results[wholeCheck]
	for _, m := range x.listMembers(r) {
		results[m.Key] = rollout.ShortDigest(m.Status, digestChanges(m), m.Error)
		isNews = isNews || (results[m.Key] != x.Results[m.Key] && !m.FailedInApply() && !m.Is(v1.StackUncertain))
	}
	x.Results = results
	x.Asked = false
	return isNews
}

func (x *branchIssue) queuePost(r *hosted.Rollout, text string) {
	whole, _ := describeView(r)
	v := approval.View{Head: r.Commit, Rollout: r.ID, Runs: map[string]string{}, Operations: map[string][]string{}}
	for _, key := range x.Keys {
		v.Runs[key] = whole.Runs[key]
		if operations := whole.Operations[key]; operations != nil {
			v.Operations[key] = operations
		}
	}
	event := "plans " + rollout.ShortDigest(r.ID, v.Runs, x.Results)
	x.Post = &issuePost{Text: NotificationPrefix + event + " -->\n" + text, View: v}
}
