package gitea

import (
	"context"
	"encoding/json"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Merge never sets force_merge, with which an administrator bypasses branch protection.
func (c client) Merge(ctx context.Context, number int, head, method string) error {
	err := c.callAPI(ctx, "POST", c.repositoryPath("/pulls/%d/merge", number), object{"Do": method, "head_commit_id": head}, nil)
	// Drop the error's hint, which is about credentials and does not fit a refused merge.
	if err != nil && problem.Code(err) == api.Refused {
		return problem.New(api.Refused, "%s", err.Error())
	}
	return err
}

type protection struct {
	Name            string   `json:"rule_name"`
	RequireChecks   bool     `json:"enable_status_check"`
	Checks          []string `json:"status_check_contexts"` // globs
	Approvals       int      `json:"required_approvals"`
	IgnoreStale     bool     `json:"ignore_stale_approvals"`
	BlockOnRejected bool     `json:"block_on_rejected_reviews"`
	BlockOnRequests bool     `json:"block_on_official_review_requests"`
	BlockOnOutdated bool     `json:"block_on_outdated_branch"`
	BlockOnOwners   bool     `json:"block_on_codeowner_reviews"`

	DismissStale   bool     `json:"dismiss_stale_approvals"`
	ListsApprovers bool     `json:"enable_approvals_whitelist"`
	Approvers      []string `json:"approvals_whitelist_username"`
	ApproverTeams  []string `json:"approvals_whitelist_teams"`
	RequireSigned  bool     `json:"require_signed_commits"`
	ProtectedFiles string   `json:"protected_file_patterns"` // globs, separated by semicolons

	unknown []string // the enabled block_on_* settings that Assize does not know
}

var knownConditions = []string{"block_on_codeowner_reviews", "block_on_official_review_requests", "block_on_outdated_branch", "block_on_rejected_reviews"}

func (p *protection) UnmarshalJSON(data []byte) error {
	var all object
	if err := json.Unmarshal(data, &all); err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if all[name] == true && strings.HasPrefix(name, "block_on_") && !slices.Contains(knownConditions, name) {
			p.unknown = append(p.unknown, name)
		}
	}
	type fields protection // a type without UnmarshalJSON, to avoid infinite recursion
	return json.Unmarshal(data, (*fields)(p))
}

// MergeStatus evaluates the rule itself, because Gitea's mergeable field covers only conflicts.
func (c client) MergeStatus(ctx context.Context, pr forge.PullRequest) (status forge.MergeStatus, err error) {
	if status.Checks, err = c.readStatuses(ctx, pr.Head); err != nil {
		return status, err
	}
	rule, tip, err := c.readProtection(ctx, pr.Base)
	if err != nil || rule == nil {
		return status, err
	}
	status.MayNeedApprovals = rule.Approvals > 0
	if rule.RequireChecks {
		if len(rule.Checks) == 0 {
			rule.Checks = []string{"*"}
		}
		for _, pattern := range rule.Checks {
			status.Require(pattern, func(i int) bool { return forge.MatchCheck(pattern, status.Checks[i].Name) })
		}
	}
	if status.Unmet, err = c.unmetReviewRules(ctx, pr, rule); err != nil || !rule.BlockOnOutdated || pr.Merged {
		return status, err
	}
	var current struct {
		MergeBase string `json:"merge_base"`
	}
	if err := c.callAPI(ctx, "GET", c.repositoryPath("/pulls/%d", pr.Number), nil, &current); err != nil {
		return status, err
	}
	if current.MergeBase != tip {
		status.Unmet = append(status.Unmet, "a branch that is up to date")
	}
	return status, nil
}

func (c client) readStatuses(ctx context.Context, commit string) ([]forge.CheckResult, error) {
	return forgehttp.List(func(page int) (checks []forge.CheckResult, more bool, err error) {
		var combined struct {
			Statuses []struct{ Context, Status string }
		}
		err = c.callAPI(ctx, "GET", c.repositoryPath("/commits/%s/status?limit=50&page=%d", commit, page), nil, &combined)
		for _, s := range combined.Statuses {
			state := forge.Failure
			switch s.Status {
			case "success", "skipped":
				state = forge.Success
			case "pending":
				state = forge.Pending
			}
			checks = append(checks, forge.CheckResult{Name: s.Context, State: state})
		}
		return checks, true, err
	})
}

// readProtection returns the rule that governs a branch, or nil, and the branch's commit.
func (c client) readProtection(ctx context.Context, name string) (_ *protection, tip string, _ error) {
	var branch struct {
		Protected bool
		Rule      string `json:"effective_branch_protection_name"`
		Commit    struct{ ID string }
	}
	if err := c.callAPI(ctx, "GET", c.repositoryPath("/branches/%s", (&url.URL{Path: name}).EscapedPath()), nil, &branch); err != nil || !branch.Protected {
		return nil, "", err
	}
	var rules []protection
	// Gitea does not paginate this list.
	if err := c.callAPI(ctx, "GET", c.repositoryPath("/branch_protections"), nil, &rules); err != nil {
		return nil, "", err
	}
	i := slices.IndexFunc(rules, func(rule protection) bool { return rule.Name == branch.Rule })
	if i < 0 {
		return nil, "", problem.New(api.Refused, "Gitea does not show the base branch's protection rule").WithHint("make %s an administrator of the repository", c.connection.Account)
	}
	return &rules[i], branch.Commit.ID, nil
}

type review struct {
	User                       user
	State                      string
	Official, Dismissed, Stale bool
}

// unmetReviewRules returns the review requirements of a branch protection rule that a pull request does not meet. It
// counts only official reviews: the latest review of each permitted reviewer.
func (c client) unmetReviewRules(ctx context.Context, pr forge.PullRequest, rule *protection) (unmet []string, _ error) {
	reviews, err := listCounted[review](ctx, c.host, c.repositoryPath("/pulls/%d/reviews?", pr.Number))
	if err != nil {
		return nil, err
	}
	count := map[string]int{}
	for _, r := range reviews {
		if r.Official && !r.Dismissed && (r.State != "APPROVED" || !r.Stale || !rule.IgnoreStale) {
			count[r.State]++
		}
	}
	if count["APPROVED"] < rule.Approvals {
		unmet = append(unmet, describeMissingApprovals(count["APPROVED"], rule.Approvals))
	}
	if rule.BlockOnRejected && count["REQUEST_CHANGES"] > 0 {
		unmet = append(unmet, forge.NoObjectionRule)
	}
	if rule.BlockOnRequests && count["REQUEST_REVIEW"] > 0 {
		unmet = append(unmet, "a review from each requested reviewer")
	}
	for _, name := range rule.unknown {
		unmet = append(unmet, forge.DescribeUnknown(name))
	}
	if !rule.BlockOnOwners {
		return unmet, nil
	}
	missing, err := c.evaluateOwners(ctx, pr, listApprovers(reviews, rule.IgnoreStale))
	return append(unmet, missing...), err
}
