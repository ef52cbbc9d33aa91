package hosted

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/require"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// reopenHint helps a small team whose members have all pushed to a pull request, so that apply.four_eyes leaves no approver.
const reopenHint = "or have its author open a new pull request with these commits"

// explainPushers returns the end of the hint for a missing approval, which names the users whose approvals do
// not count because they pushed. It returns "" if there are none.
func (r *Rollout) explainPushers() string {
	if len(r.Pushers) == 0 {
		return ""
	}
	return ", " + reopenHint + "; apply.four_eyes ignores the approvals of those who pushed: " + stack.Abbreviate(r.Pushers, 5)
}

// RequesterRefusals is the gate's requester layer: login must be allowed to apply the selected stacks.
func (r *Rollout) RequesterRefusals(people require.People, login string, selected []string) []problem.Notice {
	var out refusals
	if login == "" || !people.CanPush(login) {
		out.add(LayerRequester, "ask a maintainer to apply", "%q has no write access", login)
		return out
	}
	switch {
	case r.NeedsFourEyes() && strings.EqualFold(login, r.PullRequest.Author):
		out.add(LayerRequester, "ask someone else to apply", "apply.four_eyes forbids applying your own pull request")
	case r.NeedsFourEyes() && slices.ContainsFunc(r.Pushers, func(pusher string) bool { return strings.EqualFold(pusher, login) }):
		out.add(LayerRequester, "ask someone else to apply, "+reopenHint, "apply.four_eyes forbids applying a pull request that you have pushed to")
	default:
		out = append(out, r.operationRefusals(login, selected)...)
	}
	out.addForStacks(r.Members.matchingKeys(func(m *Member) bool {
		return slices.Contains(selected, m.Key) && m.Requires.Unmet(require.Evidence{People: people, Requester: login}).Team
	}), LayerRequester, login+" is not in apply.allowed_teams of", "ask a member of those teams to apply")
	return out
}

// Approvers are the users whose approvals count.
type Approvers struct {
	OfHead  []string            // the approvers of a change without stacks, and of a stack that ByStack lacks
	ByStack map[string][]string // the approvers of each stack, by key

	Rule *run.RuleApproval // the approval rule that stands in for all approvers, or nil
}

// Of returns the approvers of one stack.
func (a Approvers) Of(key string) []string {
	if logins, found := a.ByStack[key]; found {
		return logins
	}
	return a.OfHead
}

// filter returns the approvers that keep accepts.
func (a Approvers) filter(keep func(login string) bool) Approvers {
	narrow := func(logins []string) []string {
		return slices.DeleteFunc(slices.Clone(logins), func(login string) bool { return !keep(login) })
	}
	kept := Approvers{OfHead: narrow(a.OfHead), ByStack: map[string][]string{}, Rule: a.Rule}
	for key, logins := range a.ByStack {
		kept.ByStack[key] = narrow(logins)
	}
	return kept
}

// HasApproval reports whether each selected stack has an approver. If no stack is selected, the head commit needs an approver.
func (members Members) HasApproval(a Approvers, selected []string) bool {
	keys := members.matchingKeys(func(m *Member) bool { return m.selectedBy(selected) })
	if len(keys) == 0 {
		return len(a.OfHead) > 0
	}
	return !slices.ContainsFunc(keys, func(key string) bool { return len(a.Of(key)) == 0 })
}

// Objectors returns the users with write access whose latest review decision requests changes. A push does not
// clear such a request.
func Objectors(people require.People, reviews []forge.Review) (logins []string) {
	seen := map[string]bool{}
	for _, review := range slices.Backward(forge.Decisions(reviews)) {
		login := strings.ToLower(review.Author)
		stands := review.Standing || !seen[login]
		if stands && review.State == forge.ChangesRequested {
			logins = append(logins, review.Author)
		}
		seen[login] = true
	}
	return slices.DeleteFunc(rollout.Union(logins, nil), func(login string) bool { return !people.CanPush(login) })
}

// ObserveObjections records the reviewers whose request for changes still stands.
func (r *Rollout) ObserveObjections(people require.People, reviews []forge.Review) {
	r.ChangesRequestedBy = Objectors(people, reviews)
}

// LeavesDestroyToForge reports whether only branch protection can require an approval of the stack's destroys and replacements.
func (m *Member) LeavesDestroyToForge() bool {
	return m.Requires.Mergeable && m.Requires.Approvals == 0 && m.HasPlan() && m.PlansDestroy()
}

// UnseenDestroyRefusals keeps an approval that meets branch protection from covering a destroy or a replacement that
// its reviewer was not shown. The forge counts an approval whenever it was given.
func (r *Rollout) UnseenDestroyRefusals(approvers Approvers, selected []string) []problem.Notice {
	var out refusals
	out.addForStacks(r.Members.matchingKeys(func(m *Member) bool {
		return m.LeavesDestroyToForge() && approvers.Rule == nil && m.selectedBy(selected) && len(approvers.Of(m.Key)) == 0
	}), LayerReview, "no approval was given after the comment showed the destroys and replacements of", r.ReviewHint())
	for i := range out {
		out[i].Code = ApprovalsMissing
	}
	return out
}

// ObjectionRefusals refuses an apply while a reviewer requests changes, whether or not the branch is protected. A merged
// pull request takes no more reviews, so an approval by comment ends the refusal. A plan that inherits a change which was
// merged over such a request needs an approval too.
func (r *Rollout) ObjectionRefusals(c MergeConsent, approvers Approvers, selected []string) []problem.Notice {
	inheriting := r.Members.matchingKeys(func(m *Member) bool {
		hasWork := m.selectedBy(selected) && !m.IsSkipped() && !m.Is(api.StackUnchanged, api.StackApplied)
		return hasWork && len(m.objectors) > 0 && len(approvers.Of(m.Key)) == 0
	})
	switch {
	case len(r.ChangesRequestedBy) == 0 && len(inheriting) > 0:
		const summary = "a change that was merged over a request for changes needs an approval in"
		return []problem.Notice{listStacks(problem.Notice{Code: ObjectionInherited, What: LayerReview, Summary: summary, Hint: r.ReviewHint()}, inheriting)}
	case len(r.ChangesRequestedBy) == 0, r.Members.hasApprovalByComment(c, approvers, selected):
		return nil
	case r.isMerged():
		return []problem.Notice{describeObjections(r.ChangesRequestedBy).WithHint(approveMergeHint)}
	}
	return []problem.Notice{describeObjections(r.ChangesRequestedBy).WithHint("get their approval, or dismiss the review")}
}

func describeObjections(logins []string) problem.Notice {
	return problem.Notice{Code: ChangesRequested, What: LayerReview, Message: "changes are requested by " + stack.Abbreviate(logins, 5)}
}

// ObserveCount records whose approvals do not count: those of the users who pushed, and those that do not cover every plan.
func (r *Rollout) ObserveCount(pushers, voided []string) {
	r.Pushers = pushers
	r.Voided = voided
}

// ObserveReviewLayer records the refusals that the gate's review layer has for an apply of all stacks.
func (r *Rollout) ObserveReviewLayer(refusals []problem.Notice) { r.Reviews = refusals }

// ObserveNamedChecks records the named checks of the head commit.
func (r *Rollout) ObserveNamedChecks(checks []v1.NamedCheck) { r.Checks = checks }

// PullRequestRefusals begins the gate's review layer: the pull request must be in a state to be applied.
func (r *Rollout) PullRequestRefusals(pr forge.PullRequest, defaultBranch string) []problem.Notice {
	var out refusals
	switch base := r.BaseBranch(defaultBranch); {
	case pr.Base != base:
		out.add(LayerReview, "change its base branch", "the pull request does not target %s", base)
		out[0].Code = WrongBase
	case pr.Merged && r.Rules.OnMerge: // a merged pull request may be applied on merge; ReviewRefusals still checks the approvals
	case !pr.Open:
		out.add(LayerReview, "open a pull request", "the pull request is closed")
	case pr.Draft:
		out.add(LayerReview, "mark it as ready for review", "the pull request is a draft")
		out[0].Code = Draft
	case r.Error != "": // the rollout's error names any conflicts
	case pr.Mergeable != nil && !*pr.Mergeable:
		out.add(LayerReview, "resolve any conflicts", "the pull request has conflicts, or is still being checked for them")
		out[0].Code = Conflicts
		if !r.HeadOnly { // Assize has merged the commits without conflicts, so the forge is only slower
			out[0].Code = MergeUnchecked
		}
	}
	return out
}

// ReviewRefusals compares the approvals with the requirements of the selected stacks, or of all for nil.
func (r *Rollout) ReviewRefusals(people require.People, approvers Approvers, selected []string) []problem.Notice {
	unmet := shortfalls{}
	for _, m := range r.Members {
		if m.selectedBy(selected) {
			unmet[m] = m.Requires.Unmet(require.Evidence{People: people, Approvers: approvers.Of(m.Key), ByRule: approvers.Rule != nil})
		}
	}

	var out refusals
	elsewhere := r.Members.matchingKeys(func(m *Member) bool { return m.selectedBy(selected) && m.AppliedFrom != r.EnvBranch.Name })
	out.addForStacks(elsewhere, LayerReview, "another branch applies", "open a pull request into the branch that assize.yaml lists for them")
	return slices.Concat(out, r.approvalRefusals(approvers, unmet, selected), r.ownerRefusals(unmet))
}

// shortfalls holds the unmet requirements of each selected stack. A stack that meets them all has an entry too.
type shortfalls map[*Member]require.Shortfall

func (r *Rollout) ownerRefusals(unmet shortfalls) (out refusals) {
	var lines, missing []string
	for _, shortfall := range unmet {
		if shortfall.InvalidLine != "" {
			lines = append(lines, shortfall.InvalidLine)
		}
		for _, list := range shortfall.Owners {
			missing = append(missing, describeOwners(forge.SplitQuorum(list)))
		}
	}

	correctLine := "correct it on the default branch"
	if r.isMerged() { // a merged pull request keeps the requirements that it had at the merge
		correctLine += ", then " + CatchUpHint
	}
	for _, line := range rollout.Union(lines, nil) {
		covered := r.Members.matchingKeys(func(m *Member) bool { return unmet[m].InvalidLine == line })
		out.addForStacks(covered, LayerReview, line+" is invalid, so the owners are unknown for", correctLine)
	}

	unowned := r.Members.matchingKeys(func(m *Member) bool { return unmet[m].NoOwner })
	out.addForStacks(unowned, LayerReview, "no code owner is defined for", "add one to CODEOWNERS on the default branch")

	unapproved := r.Members.matchingKeys(func(m *Member) bool { return len(unmet[m].Owners) > 0 })
	if len(unapproved) > 0 {
		n := problem.Notice{Code: OwnerApprovalMissing, What: LayerReview, Summary: "a code owner must approve", Hint: r.ownerReviewHint(joinOwners(missing))}
		out = append(out, listStacks(n, unapproved))
	}
	return out
}

func joinOwners(lists []string) string {
	return strings.ReplaceAll(stack.Abbreviate(rollout.Union(lists, nil), 5), ", ", ", and also ")
}

// describeOwners lists code owners for a hint. It leaves out the @ of GitLab's names, because a comment with
// the @ would notify the owners.
func describeOwners(needed int, owners []string) string {
	names := make([]string, len(owners))
	for i, owner := range owners {
		names[i] = strings.TrimPrefix(strings.Replace(owner, "@@", "the role ", 1), "@")
	}
	return strings.Join(forge.WithQuorum(needed, []string{strings.Join(names, " or ")}), " ")
}

// approvalRefusals returns one refusal for the selected stacks that lack the most approvals. For a pull
// request, the refusal names those stacks, unless all stacks lack the same number.
func (r *Rollout) approvalRefusals(approvers Approvers, unmet shortfalls, selected []string) refusals {
	untouched := r.untouchedStacks(selected)
	byMissing := map[int][]string{}
	missing := 0
	for _, m := range r.Members {
		if shortfall, isSelected := unmet[m]; isSelected && !untouched[m.Key] {
			byMissing[shortfall.Approvals] = append(byMissing[shortfall.Approvals], m.Key)
			missing = max(missing, shortfall.Approvals)
		}
	}
	if len(byMissing) == 0 {
		missing = r.Rules.Root.Unmet(require.Evidence{Approvers: approvers.OfHead}).Approvals
	}
	if missing == 0 {
		return nil
	}

	have := len(approvers.Of(cmp.Or(byMissing[missing]...)))
	message := fmt.Sprintf("these plans need %s and have %d", problem.Count(have+missing, "approval", "approvals"), have)
	if len(byMissing) > 1 || (len(byMissing) == 1 && r.Kind == v1.RolloutPush) {
		message += ": " + stack.Abbreviate(byMissing[missing], 5)
	}
	if len(r.Voided) > 0 {
		message += "; the plans or operations have changed since the approval by " + stack.Abbreviate(r.Voided, 5)
	}
	hint := r.ReviewHint()
	if len(r.Voided) > 0 && slices.ContainsFunc(byMissing[missing], func(key string) bool { return r.Member(key).PlansDestroy() }) {
		hint += "; an approval covers only the destroys and replacements that were shown before it"
	}
	return []problem.Notice{{Code: ApprovalsMissing, What: LayerReview, Message: message, Hint: hint}}
}

// untouchedStacks returns the stacks that need no approval when other selected stacks are applied: they have
// no changes, and no dependency can cause any. A stack whose settings change still needs its approvals,
// because the change can lower its requirements.
func (r *Rollout) untouchedStacks(selected []string) map[string]bool {
	steps := r.applySteps()
	changing := map[string]bool{}
	untouched := map[string]bool{}
	for _, m := range r.Members {
		changing[m.Key] = steps.of(m) != rollout.Skip || !m.Is(api.StackUnchanged, api.StackApplied) ||
			slices.ContainsFunc(m.After, func(key string) bool { return changing[key] })
		_, lowered := r.Lowered[m.Key]
		reconfigured := lowered || slices.Contains(m.Reasons, api.ReasonSettings)
		moves := m.MovedFrom != "" || m.LeavesState
		if !reconfigured && !moves {
			untouched[m.Key] = m.Is(api.StackUnchanged) && !changing[m.Key]
		}
	}
	// No verdict waits for the plan of a skipped stack, so that stack must not lift a need until it is known to have changes.
	hasChanges := func(m *Member) bool {
		return m.selectedBy(selected) && !m.Is(api.StackUnchanged) && (!m.IsSkipped() || !m.Is(v1.StackPending, v1.StackPlanning))
	}
	if r.PolicyChange != nil || !slices.ContainsFunc(r.Members, hasChanges) {
		return nil
	}
	return untouched
}
