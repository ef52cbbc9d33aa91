package github

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	gh "github.com/google/go-github/v93/github"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
)

// MergeStatus implements [forge.Client]. GitHub's own verdict is "blocked" for as long as
// assize/apply is pending, so the rules behind that verdict are evaluated one by one.
func (c *Client) MergeStatus(ctx context.Context, pr forge.PullRequest) (forge.MergeStatus, error) {
	client, err := c.optionalAPI(ctx, gh.InstallationPermissions{Checks: new("read"), Contents: new("read"), PullRequests: new("read"), Statuses: new("read")},
		"read access to Commit statuses")
	if err != nil {
		return forge.MergeStatus{}, err
	}
	status, apps, err := c.readChecks(ctx, client, pr.Head)
	if err != nil {
		return status, err
	}
	current, _, err := c.rest.PullRequests.Get(ctx, c.owner, c.name, pr.Number)
	if err != nil {
		return status, describeError(err)
	}
	state := current.GetMergeableState()
	if state == "clean" || state == "unstable" || state == "has_hooks" {
		return status, nil
	}
	rules, err := c.readProtection(ctx, client, pr.Base)
	if err != nil {
		return status, err
	}
	for _, required := range rules.checks {
		status.Require(required.name, func(i int) bool {
			return i < len(apps) && status.Checks[i].Name == required.name && (required.app <= 0 || apps[i] == 0 || apps[i] == required.app)
		})
	}
	for i, app := range apps { // a check run does not say which required workflow or scan it belongs to
		status.Checks[i].Required = status.Checks[i].Required || rules.allRuns && app != 0
	}
	if status.Unmet, err = c.unmetReviewRules(ctx, client, pr.Number, rules); err != nil || pr.Merged {
		return status, err
	}
	explained := len(status.Unmet) > 0 || slices.ContainsFunc(status.Checks, func(k forge.CheckResult) bool { return k.Required && k.State != forge.Success })
	if state == "behind" {
		status.Unmet = append(status.Unmet, "a branch that is up to date")
	} else if state == "blocked" && !explained {
		status.Unmet = append(status.Unmet, "a rule that GitHub does not name; see the pull request's merge box")
	}
	return status, nil
}

// readChecks also returns each check's App, or 0 for a commit status, which names none.
func (c *Client) readChecks(ctx context.Context, client *gh.Client, commit string) (status forge.MergeStatus, apps []int64, _ error) {
	runs, err := listAll(func(o gh.ListOptions) ([]*gh.CheckRun, *gh.Response, error) {
		page, res, err := client.Checks.ListCheckRunsForRef(ctx, c.owner, c.name, commit, &gh.ListCheckRunsOptions{ListOptions: o})
		return page.GetCheckRuns(), res, err
	})
	if err != nil {
		return status, nil, err
	}
	if runs, err = c.currentRuns(ctx, commit, runs); err != nil {
		return status, nil, err
	}
	for _, run := range runs {
		apps = append(apps, run.GetApp().GetID())
		status.Checks = append(status.Checks, forge.CheckResult{Name: run.GetName(), State: checkState(run.GetConclusion())})
	}
	statuses, err := listAll(func(o gh.ListOptions) ([]*gh.RepoStatus, *gh.Response, error) {
		page, res, err := client.Repositories.GetCombinedStatus(ctx, c.owner, c.name, commit, &o)
		return page.GetStatuses(), res, err
	})
	for _, s := range statuses {
		apps = append(apps, 0)
		status.Checks = append(status.Checks, forge.CheckResult{Name: s.GetContext(), State: checkState(s.GetState())})
	}
	return status, apps, err
}

// checkState converts a check run's conclusion or a commit status's state.
func checkState(result string) forge.CheckState {
	switch result {
	case "success", "neutral", "skipped":
		return forge.Success
	case "", "pending":
		return forge.Pending
	}
	return forge.Failure
}

type requiredCheck struct {
	name string
	app  int64 // 0 or -1 for any
}

// protection combines a branch's protection rule and its rulesets.
type protection struct {
	checks    []requiredCheck
	allRuns   bool // workflows or code scanning are required
	approvals int  // of rulesets, which GitHub's review decision can leave out
	resolved  bool // conversations must be
}

// readProtection avoids the protection endpoint, which needs the Administration permission.
func (c *Client) readProtection(ctx context.Context, client *gh.Client, name string) (p protection, _ error) {
	var branch gh.Branch // go-github's GetBranch drops the error response
	request, err := client.NewRequest(ctx, http.MethodGet, fmt.Sprintf("repos/%s/%s/branches/%s", c.owner, c.name, url.PathEscape(name)), nil)
	if err == nil {
		_, err = client.Do(request, &branch)
	}
	if err != nil {
		return p, describeError(err)
	}
	if branch.GetProtected() {
		required := branch.GetProtection().GetRequiredStatusChecks()
		for _, check := range required.GetChecks() {
			p.checks = append(p.checks, requiredCheck{name: check.Context, app: check.GetAppID()})
		}
	}
	for page := 1; page <= rulePagesMax; page++ {
		rules, res, err := client.Repositories.ListRulesForBranch(ctx, c.owner, c.name, name, &gh.ListOptions{Page: page, PerPage: 100})
		if e, ok := errors.AsType[*gh.ErrorResponse](err); ok && e.Response.StatusCode == http.StatusForbidden && strings.HasPrefix(e.Message, "Upgrade to") {
			return p, nil // the account's plan has no rulesets
		} else if err != nil {
			return p, forgehttp.IgnoreNotFound(describeError(err)) // nor has an old Enterprise Server
		}
		p.addRules(rules)
		if res.NextPage == 0 {
			return p, nil
		}
	}
	return p, fmt.Errorf("the branch has more than %d rules", 100*rulePagesMax)
}

const rulePagesMax = 50

func (p *protection) addRules(rules *gh.BranchRules) {
	if rules == nil {
		return
	}
	p.allRuns = p.allRuns || len(rules.Workflows)+len(rules.CodeScanning) > 0
	for _, rule := range rules.RequiredStatusChecks {
		for _, check := range rule.Parameters.RequiredStatusChecks {
			p.checks = append(p.checks, requiredCheck{name: check.Context, app: check.GetIntegrationID()})
		}
	}
	for _, rule := range rules.PullRequest {
		p.approvals = max(p.approvals, rule.Parameters.RequiredApprovingReviewCount)
		p.resolved = p.resolved || rule.Parameters.RequiredReviewThreadResolution
	}
}

// The REST API has neither the review decision nor the state of conversations.
const reviewQuery = `query($owner: String!, $name: String!, $number: Int!, $after: String) {
	repository(owner: $owner, name: $name) { pullRequest(number: $number) {
		reviewDecision
		baseRef { refUpdateRule { requiresConversationResolution } }
		latestOpinionatedReviews(first: 100, writersOnly: true) { nodes { state } }
		reviewThreads(first: 100, after: $after) { nodes { isResolved } pageInfo { hasNextPage endCursor } }
	} }
}`

type reviewState struct {
	ReviewDecision string
	BaseRef        struct {
		RefUpdateRule struct{ RequiresConversationResolution bool }
	}
	LatestOpinionatedReviews struct{ Nodes []struct{ State string } }
	ReviewThreads            struct {
		Nodes    []reviewThread
		PageInfo struct {
			HasNextPage bool
			EndCursor   string
		}
	}
}

type reviewThread struct{ IsResolved bool }

func (c *Client) unmetReviewRules(ctx context.Context, client *gh.Client, number int, rules protection) (unmet []string, _ error) {
	var state reviewState
	variables := map[string]any{"owner": c.owner, "name": c.name, "number": number}
	threads, err := forgehttp.List(func(int) ([]reviewThread, bool, error) {
		var data struct {
			Repository struct{ PullRequest reviewState }
		}
		err := c.queryGraphQL(ctx, client, "the pull request's reviews", reviewQuery, variables, &data)
		state = data.Repository.PullRequest
		variables["after"] = state.ReviewThreads.PageInfo.EndCursor
		return state.ReviewThreads.Nodes, state.ReviewThreads.PageInfo.HasNextPage, err
	})
	if err != nil {
		return nil, err
	}
	approvals := 0
	for _, review := range state.LatestOpinionatedReviews.Nodes {
		if review.State == "APPROVED" {
			approvals++
		}
	}
	if state.ReviewDecision == "CHANGES_REQUESTED" {
		unmet = append(unmet, "no review that requests changes")
	} else if state.ReviewDecision != "" && state.ReviewDecision != "APPROVED" || approvals < rules.approvals {
		unmet = append(unmet, "more approving reviews")
	}
	if (rules.resolved || state.BaseRef.RefUpdateRule.RequiresConversationResolution) && slices.Contains(threads, reviewThread{IsResolved: false}) {
		unmet = append(unmet, "resolved conversations")
	}
	return unmet, nil
}
