package rollout

import (
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/stack"
)

// People looks up forge users for the gate. Its methods return false if the result is unknown.
type People interface {
	CanPush(login string) bool
	InTeam(team, login string) bool
}

// reopenHint is the way out when all members of a small team have pushed.
const reopenHint = "or have its author open a new pull request with these commits"

// explainPushers completes the hint for a missing approval.
func (r *Remote) explainPushers() string {
	if len(r.Pushers) == 0 {
		return ""
	}
	return ", " + reopenHint + "; apply.four_eyes ignores the approvals of those who pushed: " + stack.Abbreviate(r.Pushers, 5)
}

// RequesterRefusals is the first layer: login must be allowed to apply the selected stacks.
func (r *Remote) RequesterRefusals(people People, login string, selected []string) []problem.Notice {
	var out refusals
	if login == "" || !people.CanPush(login) {
		out.add(LayerRequester, "ask a maintainer to apply", "%q has no write access", login)
		return out
	}
	switch {
	case r.Rules.FourEyes && strings.EqualFold(login, r.PullRequest.Author):
		out.add(LayerRequester, "ask someone else to apply", "apply.four_eyes forbids applying your own pull request")
	case r.Rules.FourEyes && slices.ContainsFunc(r.Pushers, func(pusher string) bool { return strings.EqualFold(pusher, login) }):
		out.add(LayerRequester, "ask someone else to apply, "+reopenHint, "apply.four_eyes forbids applying a pull request that you have pushed to")
	default:
		out = append(out, r.operationRefusals(login, selected)...)
	}
	out.addForStacks(r.matchingKeys(func(m *Member) bool {
		return len(m.Teams) > 0 && slices.Contains(selected, m.Key) && !slices.ContainsFunc(m.Teams, func(team string) bool { return people.InTeam(team, login) })
	}), LayerRequester, login+" is not in apply.allowed_teams of", "ask a member of those teams to apply")
	return out
}

// Approvers returns the users with write access whose latest review approves the head.
func Approvers(people People, pr forge.PullRequest, reviews []forge.Review) (logins []string) {
	seen := map[string]bool{strings.ToLower(pr.Author): true}
	for _, review := range slices.Backward(reviews) {
		login := strings.ToLower(review.Author)
		if !seen[login] && review.State == forge.Approved && review.Commit == pr.Head && people.CanPush(review.Author) {
			logins = append(logins, review.Author)
		}
		seen[login] = true
	}
	return logins
}

// ReviewRefusals is the second layer.
func (r *Remote) ReviewRefusals(people People, pr forge.PullRequest, defaultBranch string, approvers []string) []problem.Notice {
	return r.ReviewRefusalsFor(people, pr, defaultBranch, approvers, nil)
}

// ReviewRefusalsFor is [Remote.ReviewRefusals] for an apply of the selected stacks.
func (r *Remote) ReviewRefusalsFor(people People, pr forge.PullRequest, defaultBranch string, approvers, selected []string) []problem.Notice {
	var out refusals
	keys := func(match func(*Member) bool) []string {
		return r.matchingKeys(func(m *Member) bool { return m.selectedBy(selected) && match(m) })
	}
	out.addForStacks(keys(func(m *Member) bool { return m.Requires.Branch != r.EnvBranch.Name }), LayerReview,
		"another branch applies", "open a pull request into the branch that assize.yaml lists for them")
	switch base := r.BaseBranch(defaultBranch); {
	case pr.Base != base:
		out.add(LayerReview, "change its base branch", "the pull request does not target %s", base)
	case pr.Merged && r.Rules.OnMerge: // it still needs its approvals
	case !pr.Open:
		out.add(LayerReview, "open a pull request", "the pull request is closed")
	case pr.Draft:
		out.add(LayerReview, "mark it as ready for review", "the pull request is a draft")
	case pr.Mergeable != nil && !*pr.Mergeable:
		out.add(LayerReview, "resolve any conflicts", "the pull request has conflicts, or is still being checked for them")
	}
	out = append(out, r.approvalRefusals(len(approvers), selected)...)
	return append(out, r.ownerRefusals(people, pr, approvers, selected)...)
}

func (r *Remote) ownerRefusals(people People, pr forge.PullRequest, approvers, selected []string) (out refusals) {
	keys := func(match func(*Member) bool) []string {
		return r.matchingKeys(func(m *Member) bool { return r.needsOwner(m) && m.selectedBy(selected) && match(m) })
	}

	correctLine := "correct it on the default branch"
	if pr.Merged { // its requirements are those at the merge
		correctLine += ", then " + catchUpHint
	}
	var lines []string
	for _, m := range r.Members {
		if line := m.Requires.InvalidLine; line != "" && !slices.Contains(lines, line) {
			lines = append(lines, line)
			out.addForStacks(keys(func(m *Member) bool { return m.Requires.InvalidLine == line }), LayerReview,
				line+" is invalid, so the owners are unknown for", correctLine)
		}
	}
	out.addForStacks(keys(func(m *Member) bool { return len(m.Owners) == 0 && m.Requires.InvalidLine == "" }), LayerReview,
		"no code owner is defined for", "add one to CODEOWNERS on the default branch")
	var missing []string
	unapproved := keys(func(m *Member) (lacks bool) {
		for _, list := range m.Owners {
			if needed, owners := forge.SplitQuorum(list); countOwners(people, owners, approvers) < needed {
				missing, lacks = append(missing, describeOwners(needed, owners)), true
			}
		}
		return lacks
	})
	missing = slices.Compact(slices.Sorted(slices.Values(missing)))
	out.addForStacks(unapproved, LayerReview, "a code owner must approve", r.ownerReviewHint(strings.ReplaceAll(stack.Abbreviate(missing, 5), ", ", ", and also ")))
	return out
}

// describeOwners leaves out the @ of GitLab's names, with which a comment would notify them.
func describeOwners(needed int, owners []string) string {
	names := make([]string, len(owners))
	for i, owner := range owners {
		names[i] = strings.TrimPrefix(strings.Replace(owner, "@@", "the role ", 1), "@")
	}
	return strings.Join(forge.WithQuorum(needed, []string{strings.Join(names, " or ")}), " ")
}

// countOwners returns how many of the logins are among some code owners.
func countOwners(people People, owners, logins []string) (n int) {
	for _, login := range logins {
		if slices.ContainsFunc(owners, func(owner string) bool {
			mayBeTeam := strings.Contains(owner, "/") || strings.HasPrefix(owner, "@")
			return strings.EqualFold(owner, login) || mayBeTeam && people.InTeam(owner, login)
		}) {
			n++
		}
	}
	return n
}

// approvalRefusals compares the approvals with the highest count of the selected stacks.
// For a pull request, it names those stacks unless all have that count.
func (r *Remote) approvalRefusals(have int, selected []string) []problem.Notice {
	byCount, most, untouched := map[int][]string{}, 0, r.untouchedStacks(selected)
	for _, m := range r.Members {
		count := r.RequiredApprovals(m)
		if m.selectedBy(selected) && !untouched[m.Key] {
			byCount[count], most = append(byCount[count], m.Key), max(most, count)
		}
	}
	if len(byCount) == 0 {
		most = r.Rules.Approvals
	}
	if have >= most {
		return nil
	}
	message := fmt.Sprintf("these plans need %s and have %d", problem.Count(most, "approval", "approvals"), have)
	if len(byCount) > 1 || len(byCount) == 1 && r.Kind == v1.RolloutPush {
		message += ": " + stack.Abbreviate(byCount[most], 5)
	}
	if len(r.Voided) > 0 {
		message += "; the plans or operations have changed since the approval by " + stack.Abbreviate(r.Voided, 5)
	}
	return []problem.Notice{{Code: ApprovalsMissing, What: LayerReview, Message: message, Hint: r.ReviewHint()}}
}

// untouchedStacks returns the stacks whose approvals an apply of the other selected ones does
// not need: they have no changes, and no dependency can cause any. A change to settings can
// lower the requirements, so it needs those approvals regardless.
func (r *Remote) untouchedStacks(selected []string) map[string]bool {
	steps, changing, untouched := r.applySteps(), map[string]bool{}, map[string]bool{}
	for _, m := range r.Members {
		changing[m.Key] = steps.of(m) != Skip || !m.Is(api.StackUnchanged, api.StackApplied) ||
			slices.ContainsFunc(m.After, func(key string) bool { return changing[key] })
		untouched[m.Key] = m.Is(api.StackUnchanged) && !changing[m.Key] && m.MovedFrom == "" && !m.LeavesState && !slices.Contains(m.Reasons, api.ReasonSettings)
	}
	if r.PolicyChange != nil || !slices.ContainsFunc(r.Members, func(m *Member) bool { return m.selectedBy(selected) && !m.Is(api.StackUnchanged) }) {
		return nil
	}
	return untouched
}
