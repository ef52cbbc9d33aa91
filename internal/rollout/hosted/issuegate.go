package hosted

import (
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/require"
	"github.com/assize-iac/assize/internal/support/problem"
)

// An IssueReview is what an issue contributes to the gate of a branch (docs/reference/default-branch.md#the-gate).
type IssueReview struct {
	Approvers map[string][]string // by stack key, the users whose comment assize approve covers the plan
	Voided    []string            // the users whose approval does not cover a plan

	Checks      []forge.CheckResult // of the rollout's commit
	ChecksError error               // why Checks could not be read
}

// IssueRefusals returns the refusals of the gate's requester and review layers for an apply of a branch that login asks
// for on an issue. For "", it returns the refusals that apply to every requester.
func (r *Rollout) IssueRefusals(people require.People, login string, selected []string, merged []MergedReview, issue IssueReview) []problem.Notice {
	var all refusals
	for _, part := range r.splitByReview(selected, merged) {
		// As on a merged pull request, only a comment can still approve, so the hints must ask for one.
		part.PullRequest.Merged = true
		part.Voided = issue.Voided
		if part.review.PullRequest.Number == 0 {
			part.Checks = r.Checks
		}

		var found refusals
		if login != "" {
			found = part.RequesterRefusals(people, login, part.Keys())
		}
		found = append(found, part.issueApprovalRefusals(people, login, issue)...)
		found = append(found, part.branchCheckRefusals(issue)...)
		all.addNew(found)
		all = append(all, part.failedCheckRefusals()...)
	}
	return all
}

// issueApprovalRefusals counts the approvals on the issue together with those of the merged pull request. The
// requester's own comment does not count, because the forge does not always say who wrote a branch's change.
func (part reviewedPart) issueApprovalRefusals(people require.People, login string, issue IssueReview) []problem.Notice {
	refuse := func(requester string) refusals {
		approvers := Approvers{ByStack: map[string][]string{}, Rule: part.review.Approvers.Rule}
		approvedHere := true
		for _, m := range part.Members {
			others := slices.DeleteFunc(slices.Clone(issue.Approvers[m.Key]), func(approver string) bool { return approver == requester })
			approvers.ByStack[m.Key] = rollout.Union(part.review.Approvers.Of(m.Key), others)
			approvedHere = approvedHere && len(others) > 0
		}
		out := refusals(part.ReviewRefusals(people, approvers, nil))
		if len(part.review.Objectors) > 0 && !approvedHere {
			out = append(out, describeObjections(part.review.Objectors).WithHint(approveMergeHint))
		}
		if len(out) == 0 && part.NeedsFourEyes() && part.PullRequest.Author == "" {
			unseen := part.Members.matchingKeys(func(m *Member) bool { return len(approvers.Of(m.Key)) == 0 })
			if len(unseen) > 0 {
				n := problem.Notice{Code: ApprovalsMissing, What: LayerReview, Summary: "apply.four_eyes needs an approval of", Hint: approveMergeHint}
				out = append(out, listStacks(n, unseen))
			}
		}
		return out
	}

	out := refuse("")
	if len(out) == 0 && len(refuse(login)) > 0 {
		out.add(LayerReview, "ask another user with write access to comment `assize apply` or `assize approve`", "your own approval does not count for your apply")
	}
	return out
}

// branchCheckRefusals applies require_checks and require_all_checks to the branch's commit.
func (part reviewedPart) branchCheckRefusals(issue IssueReview) []problem.Notice {
	if issue.ChecksError != nil && part.NeedsMergeStatus() {
		return []problem.Notice{{What: LayerReview, Message: "cannot read the checks of the commit: " + issue.ChecksError.Error(), Hint: problem.Hint(issue.ChecksError)}}
	}
	out := part.MergeStatusRefusals(forge.MergeStatus{Checks: issue.Checks}, nil)
	for i := range out {
		out[i].Hint += "; if they run only for pull requests, " + CatchUpHint
	}
	return out
}

// WithoutDrift returns a copy of a drift check in which the stacks with the given keys match their branch.
func (r *Rollout) WithoutDrift(keys []string) *Rollout {
	repaired := *r
	repaired.Members = slices.Clone(r.Members)
	for i, m := range r.Members {
		if slices.Contains(keys, m.Key) {
			repaired.Members[i] = &Member{RolloutStack: v1.RolloutStack{Key: m.Key, Status: api.StackUnchanged}}
		}
	}
	return &repaired
}

// A CommitSummary is what an issue says about an unapplied commit. The pusher chooses both texts.
type CommitSummary struct {
	Subject string `json:"subject"`
	Author  string `json:"author"`
}
