package github

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	gh "github.com/google/go-github/v93/github"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
	"github.com/assize-iac/assize/internal/support/problem"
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
	rules, err := c.readProtection(ctx, client, pr.Base)
	if err != nil {
		return status, err
	}
	status.MayNeedApprovals = rules.classic || rules.approvals > 0
	for _, required := range rules.checks {
		status.Require(required.name, func(i int) bool {
			return i < len(apps) && status.Checks[i].Name == required.name && (required.app <= 0 || apps[i] == 0 || apps[i] == required.app)
		})
	}
	// If a ruleset requires a workflow or a scan, treat every check run as required, because a check run does not say
	// which workflow or scan it belongs to.
	for i, app := range apps {
		status.Checks[i].Required = status.Checks[i].Required || rules.allRuns && app != 0
	}
	// GitHub may call a pull request clean because the App can bypass the rules, which says nothing about the checks.
	state := current.GetMergeableState()
	if state == "clean" || state == "unstable" || state == "has_hooks" {
		return status, nil
	}
	if status.Unmet, err = c.unmetReviewRules(ctx, client, current, rules); err != nil || pr.Merged {
		return status, err
	}
	explained := len(status.Unmet) > 0 || slices.ContainsFunc(status.Checks, func(k forge.CheckResult) bool { return k.Required && k.State != forge.Success })
	if state == "behind" {
		status.Unmet = append(status.Unmet, upToDate)
	} else if state == "blocked" && !explained {
		status.Unmet = append(status.Unmet, unnamedRule)
	}
	return status, nil
}

// readChecks returns a commit's checks, and the ID of each check's App. The ID is 0 for a commit status, which names no
// App.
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
	app  int64 // ID of the App that must report the check; 0 or -1 for any App
}

// protection combines a branch's protection rule and its rulesets.
type protection struct {
	classic   bool // the branch has a protection rule, whose number of approvals only an administrator can read
	checks    []requiredCheck
	allRuns   bool // workflows or code scanning are required
	approvals int  // the approvals that rulesets require, which GitHub's review decision can leave out
	resolved  bool // conversations must be resolved
	reviews   []reviewRule
	rules     []branchRule // all rules of the rulesets
}

// readProtection returns a branch's protection rule and rulesets. It avoids GitHub's branch protection endpoint, which
// needs the Administration permission.
func (c *Client) readProtection(ctx context.Context, client *gh.Client, name string) (p protection, _ error) {
	var branch gh.Branch // go-github's GetBranch drops the error response
	if err := c.getJSON(ctx, client, "branches/"+url.PathEscape(name), &branch); err != nil {
		return p, describeError(err)
	}
	if p.classic = branch.GetProtected(); p.classic {
		required := branch.GetProtection().GetRequiredStatusChecks()
		for _, check := range required.GetChecks() {
			p.checks = append(p.checks, requiredCheck{name: check.Context, app: check.GetAppID()})
		}
	}
	rules, err := listAll(func(o gh.ListOptions) (page []branchRule, _ *gh.Response, _ error) {
		err := c.getJSON(ctx, client, fmt.Sprintf("rules/branches/%s?page=%d&per_page=%d", url.PathEscape(name), o.Page, o.PerPage), &page)
		if e, ok := errors.AsType[*gh.ErrorResponse](err); ok && e.Response.StatusCode == http.StatusForbidden && strings.HasPrefix(e.Message, "Upgrade to") {
			return nil, nil, nil // the account's GitHub subscription does not include rulesets
		}
		return page, nil, err
	})
	for _, rule := range rules {
		if err := p.addRule(rule); err != nil {
			return p, problem.New(api.Refused, "cannot read GitHub's rule %s: %w", rule.Type, err)
		}
	}
	return p, forgehttp.IgnoreNotFound(err) // an old Enterprise Server has no rulesets
}

// getJSON decodes a resource of the repository.
func (c *Client) getJSON(ctx context.Context, client *gh.Client, path string, into any) error {
	request, err := client.NewRequest(ctx, http.MethodGet, fmt.Sprintf("repos/%s/%s/%s", c.owner, c.name, path), nil)
	if err == nil {
		_, err = client.Do(request, into)
	}
	return err
}

// A branchRule keeps the parameters that go-github would drop as unknown.
type branchRule struct {
	Type       string
	Parameters json.RawMessage
	Ruleset    int64 `json:"ruleset_id"`
}

func (p *protection) addRule(rule branchRule) error {
	if rule.Parameters == nil {
		rule.Parameters = []byte("{}")
	}
	p.rules = append(p.rules, rule)
	switch rule.Type {
	case "workflows", "code_scanning":
		p.allRuns = true
	case "required_status_checks":
		var required gh.RequiredStatusChecksRuleParameters
		if err := json.Unmarshal(rule.Parameters, &required); err != nil {
			return err
		}
		for _, check := range required.RequiredStatusChecks {
			p.checks = append(p.checks, requiredCheck{name: check.Context, app: check.GetIntegrationID()})
		}
	case "pull_request":
		review, err := parseReviewRule(rule.Parameters)
		if err != nil {
			return err
		}
		p.reviews = append(p.reviews, review)
		p.approvals = max(p.approvals, review.RequiredApprovingReviewCount)
		p.resolved = p.resolved || review.RequiredReviewThreadResolution
	}
	return nil
}

// reviewQuery uses GraphQL, because the REST API has neither the review decision nor whether conversations are
// resolved.
const reviewQuery = `query($owner: String!, $name: String!, $number: Int!, $after: String) {
	repository(owner: $owner, name: $name) { pullRequest(number: $number) {
		reviewDecision
		baseRef { refUpdateRule { requiredApprovingReviewCount requiresCodeOwnerReviews requiresConversationResolution requiresLinearHistory requiresSignatures } }
		latestOpinionatedReviews(first: 100, writersOnly: true) { nodes { state author { login } commit { oid } } }
		reviewThreads(first: 100, after: $after) { nodes { isResolved } pageInfo { hasNextPage endCursor } }
	} }
}`

type reviewState struct {
	ReviewDecision string
	BaseRef        struct {
		RefUpdateRule struct {
			RequiresCodeOwnerReviews, RequiresConversationResolution bool
			RequiresLinearHistory, RequiresSignatures                bool
			RequiredApprovingReviewCount                             int
		}
	}
	LatestOpinionatedReviews struct{ Nodes []latestReview }
	ReviewThreads            struct {
		Nodes    []reviewThread
		PageInfo struct {
			HasNextPage bool
			EndCursor   string
		}
	}
}

type latestReview struct {
	State  string
	Author struct{ Login string }
	Commit struct{ OID string }
}

func (s reviewState) selectReviews(state string) []latestReview {
	return slices.DeleteFunc(slices.Clone(s.LatestOpinionatedReviews.Nodes), func(r latestReview) bool { return r.State != state })
}

type reviewThread struct{ IsResolved bool }

func (c *Client) unmetReviewRules(ctx context.Context, client *gh.Client, pr *gh.PullRequest, rules protection) (unmet []string, _ error) {
	var state reviewState
	variables := map[string]any{"owner": c.owner, "name": c.name, "number": pr.GetNumber()}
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
	approvals := state.selectReviews("APPROVED")
	objected := len(rules.reviews) > 0 && len(state.selectReviews("CHANGES_REQUESTED")) > 0
	if state.ReviewDecision == "CHANGES_REQUESTED" || state.ReviewDecision == "" && objected {
		unmet = append(unmet, forge.NoObjectionRule)
	} else if state.ReviewDecision != "" && state.ReviewDecision != "APPROVED" || len(approvals) < rules.approvals {
		unmet = append(unmet, moreApprovals)
	}
	if (rules.resolved || state.BaseRef.RefUpdateRule.RequiresConversationResolution) && slices.Contains(threads, reviewThread{IsResolved: false}) {
		unmet = append(unmet, "resolved conversations")
	}
	missing, err := c.newReviewers(ctx, client, pr, approvals).evaluate(ctx, rules.reviews, state)
	return append(unmet, missing...), err
}
