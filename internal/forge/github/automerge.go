package github

import (
	"context"
	"fmt"
	"slices"
	"strings"

	gh "github.com/google/go-github/v93/github"

	"github.com/assize-iac/assize/internal/forge"
)

// The entries of [forge.MergeStatus.Unmet] that [Client.ForeseeMerge] tells apart.
const (
	moreApprovals = forge.ApprovalsRule
	upToDate      = "a branch that is up to date"
	unnamedRule   = "a rule that GitHub does not name; see the pull request's merge box"
)

// mergingAPI returns a client with the permission to merge. GitHub counts an App's review only if it has that permission.
func (c *Client) mergingAPI(ctx context.Context) (*gh.Client, error) {
	return c.optionalAPI(ctx, gh.InstallationPermissions{Contents: new("write"), PullRequests: new("write")}, "write access to Contents")
}

func (c *Client) ownLogin() string { return c.app.connection.Account + "[bot]" }

// ForeseeMerge implements [forge.AutoMerger]. It evaluates the review rules again, without the rulesets that the App may bypass.
func (c *Client) ForeseeMerge(ctx context.Context, pr forge.PullRequest, method string, status forge.MergeStatus) (outlook forge.MergeOutlook, _ error) {
	client, err := c.mergingAPI(ctx)
	if err != nil {
		return outlook, err
	}
	rules, err := c.readEnforcedRules(ctx, client, pr.Base)
	if err != nil {
		return outlook, err
	}
	repository, _, err := client.Repositories.Get(ctx, c.owner, c.name)
	if err != nil {
		return outlook, describeError(err)
	}
	state, err := c.readReviewState(ctx, client, pr.Number)
	if err != nil {
		return outlook, err
	}
	classic := state.BaseRef.RefUpdateRule
	if classic.RequiresLinearHistory {
		rules.rules = append(rules.rules, branchRule{Type: "required_linear_history"})
	}
	outlook.Unmet = listMethodRules(repository, rules, method)
	if classic.RequiresSignatures || rules.has("required_signatures") {
		unmet, err := c.listSignatureRules(ctx, pr.Number, method)
		if err != nil {
			return outlook, err
		}
		outlook.Unmet = append(outlook.Unmet, unmet...)
	}
	if len(status.Unmet) == 0 {
		return outlook, nil
	}

	for _, entry := range status.Unmet {
		if entry == upToDate || entry == unnamedRule {
			outlook.Unmet = append(outlook.Unmet, entry)
		}
	}
	current, _, err := c.rest.PullRequests.Get(ctx, c.owner, c.name, pr.Number)
	if err != nil {
		return outlook, describeError(err)
	}
	unmet, err := c.unmetReviewRules(ctx, client, current, rules)
	outlook.Unmet = append(outlook.Unmet, unmet...)
	if err != nil || !slices.Contains(unmet, moreApprovals) {
		return outlook, err
	}
	return c.foreseeApprovals(ctx, client, current, rules, state, outlook)
}

func (c *Client) readReviewState(ctx context.Context, client *gh.Client, number int) (reviewState, error) {
	var data struct {
		Repository struct{ PullRequest reviewState }
	}
	variables := map[string]any{"owner": c.owner, "name": c.name, "number": number}
	err := c.queryGraphQL(ctx, client, "the pull request's reviews", reviewQuery, variables, &data)
	return data.Repository.PullRequest, err
}

// pullCommitsMax is the most commits that GitHub lists for a pull request.
const pullCommitsMax = 250

// listSignatureRules returns what a branch that requires signed commits has against a merge. GitHub signs the commit
// that a merge or a squash adds, but no rebased commit.
func (c *Client) listSignatureRules(ctx context.Context, number int, method string) ([]string, error) {
	if method == "rebase" {
		return []string{forge.SignedCommits + ", which a rebase does not give"}, nil
	}
	commits, err := listAll(func(o gh.ListOptions) ([]*gh.RepositoryCommit, *gh.Response, error) {
		return c.rest.PullRequests.ListCommits(ctx, c.owner, c.name, number, &o)
	})
	isUnsigned := func(commit *gh.RepositoryCommit) bool { return !commit.GetCommit().GetVerification().GetVerified() }
	if len(commits) >= pullCommitsMax || slices.ContainsFunc(commits, isUnsigned) {
		return []string{forge.SignedCommits}, err
	}
	return nil, err
}

func (p protection) has(kind string) bool {
	return slices.ContainsFunc(p.rules, func(rule branchRule) bool { return rule.Type == kind })
}

// readEnforcedRules is [Client.readProtection] for the rules about reviews and merges that the App cannot bypass.
func (c *Client) readEnforcedRules(ctx context.Context, client *gh.Client, branch string) (enforced protection, _ error) {
	all, err := c.readProtection(ctx, client, branch)
	if err != nil {
		return enforced, err
	}
	mayBypass := map[int64]bool{}
	for _, rule := range all.rules {
		if !slices.Contains([]string{"pull_request", "merge_queue", "update", "required_linear_history", "required_signatures"}, rule.Type) {
			continue
		}
		if _, known := mayBypass[rule.Ruleset]; !known {
			var ruleset struct {
				Bypass string `json:"current_user_can_bypass"`
			}
			if err := describeError(c.getJSON(ctx, client, fmt.Sprint("rulesets/", rule.Ruleset), &ruleset)); err != nil && !isUnreadable(err) {
				return enforced, err
			}
			mayBypass[rule.Ruleset] = ruleset.Bypass != "" && ruleset.Bypass != "never"
		}
		if !mayBypass[rule.Ruleset] {
			_ = enforced.addRule(rule) // readProtection has accepted the rule
		}
	}
	return enforced, nil
}

// listMethodRules returns the rules that forbid a direct merge with a method.
func listMethodRules(repository *gh.Repository, rules protection, method string) (unmet []string) {
	allowed := map[string]*bool{"merge": repository.AllowMergeCommit, "squash": repository.AllowSquashMerge, "rebase": repository.AllowRebaseMerge}[method]
	isDisabled := allowed != nil && !*allowed
	isUnlisted := slices.ContainsFunc(rules.reviews, func(rule reviewRule) bool {
		return len(rule.AllowedMergeMethods) > 0 && !slices.Contains(rule.AllowedMergeMethods, gh.PullRequestMergeMethod(method))
	})
	if isDisabled || isUnlisted || (method == "merge" && rules.has("required_linear_history")) {
		unmet = append(unmet, forge.OtherMethod)
	}
	if rules.has("merge_queue") {
		unmet = append(unmet, "the merge queue")
	}
	if rules.has("update") {
		unmet = append(unmet, forge.MayNotMerge)
	}
	return unmet
}

// foreseeApprovals completes the outlook of a pull request for which GitHub's review decision asks for more approvals.
// That decision is the same for everyone, whereas refUpdateRule has only the classic protection that binds the App.
func (c *Client) foreseeApprovals(ctx context.Context, client *gh.Client, pr *gh.PullRequest, rules protection, state reviewState, outlook forge.MergeOutlook) (forge.MergeOutlook, error) {
	classic := state.BaseRef.RefUpdateRule
	approvals := state.selectReviews("APPROVED")

	if classic.RequiresCodeOwnerReviews || slices.ContainsFunc(rules.reviews, func(rule reviewRule) bool { return rule.RequireCodeOwnerReview }) {
		owners := c.newReviewers(ctx, client, pr, approvals)
		if err := owners.checkOwners(ctx); err != nil {
			return outlook, err
		}
		outlook.Unmet = slices.Compact(slices.Sorted(slices.Values(append(outlook.Unmet, owners.unmet...))))
	}
	required := max(rules.approvals, classic.RequiredApprovingReviewCount)
	if required == 0 {
		outlook.Unmet = slices.DeleteFunc(outlook.Unmet, func(entry string) bool { return entry == moreApprovals })
		return outlook, nil
	}

	outlook.Approval = moreApprovals
	outlook.Account = c.ownLogin()
	switch {
	case required-len(approvals) > 1:
		outlook.NoApproval = forge.SeveralApprovals
	case strings.EqualFold(pr.GetUser().GetLogin(), outlook.Account):
		outlook.NoApproval = forge.NotAnApprover
	// Only an administrator can read whether classic protection dismisses approvals.
	case !slices.ContainsFunc(rules.reviews, func(rule reviewRule) bool { return rule.DismissStaleReviewsOnPush }):
		outlook.NoApproval = "no ruleset dismisses stale approvals on a push"
	}
	return outlook, nil
}

// Approve implements [forge.AutoMerger].
func (c *Client) Approve(ctx context.Context, pr forge.PullRequest, body string) error {
	client, err := c.mergingAPI(ctx)
	if err != nil {
		return err
	}
	_, _, err = client.PullRequests.CreateReview(ctx, c.owner, c.name, pr.Number, &gh.PullRequestReviewRequest{CommitID: &pr.Head, Body: &body, Event: new("APPROVE")})
	return describeError(err)
}

// WithdrawApproval implements [forge.AutoMerger].
func (c *Client) WithdrawApproval(ctx context.Context, number int, reason string) error {
	client, err := c.mergingAPI(ctx)
	if err != nil {
		return err
	}
	reviews, err := c.Reviews(ctx, number)
	if err != nil {
		return err
	}
	for _, r := range reviews {
		if r.Author != c.ownLogin() || r.State != forge.Approved {
			continue
		}
		if _, _, err := client.PullRequests.DismissReview(ctx, c.owner, c.name, number, r.ID, gh.PullRequestDismissReviewRequest{Message: reason}); err != nil {
			return describeError(err)
		}
	}
	return nil
}
