package github

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"

	gh "github.com/google/go-github/v93/github"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Environment implements [forge.Deployments].
func (c *jobClient) Environment(ctx context.Context, name string) (forge.Environment, error) {
	var e gh.Environment
	if err := c.getJSON(ctx, c.rest, "environments/"+url.PathEscape(name), &e); err != nil {
		return forge.Environment{}, forgehttp.IgnoreNotFound(describeError(err))
	}
	hasReviewers := slices.ContainsFunc(e.ProtectionRules, func(r *gh.ProtectionRule) bool { return r.GetType() == "required_reviewers" })
	return forge.Environment{HasReviewers: hasReviewers, LimitsBranches: e.DeploymentBranchPolicy != nil}, nil
}

// ApprovedEnvironments implements [forge.Deployments]. An App's approval, such as a monitoring service's, does not count.
func (c *jobClient) ApprovedEnvironments(ctx context.Context, run int64) (names []string, _ error) {
	var reviews []struct {
		State        string
		User         struct{ Type string }
		Environments []struct{ Name string }
	}
	if err := c.getJSON(ctx, c.rest, fmt.Sprintf("actions/runs/%d/approvals", run), &reviews); err != nil {
		return nil, describeError(err)
	}
	for _, r := range reviews {
		if r.State != "approved" || r.User.Type != "User" {
			continue
		}
		for _, e := range r.Environments {
			names = append(names, e.Name)
		}
	}
	return names, nil
}

// RequiredJobs implements [forge.SetUpReader].
func (c *jobClient) RequiredJobs(ctx context.Context, branch string) (names []string, all bool, _ error) {
	rules, err := c.readProtection(ctx, c.rest, branch)
	for _, check := range rules.checks {
		names = append(names, check.name)
	}
	return names, false, err
}

// Secrets implements [forge.SetUpReader].
func (c *jobClient) Secrets(ctx context.Context) (all []forge.Secret, _ error) {
	list := func(path string) error {
		found, err := listAll(func(o gh.ListOptions) ([]*gh.Secret, *gh.Response, error) {
			var page gh.Secrets
			err := c.getJSON(ctx, c.rest, fmt.Sprintf("%s?page=%d&per_page=%d", path, o.Page, o.PerPage), &page)
			return page.Secrets, nil, err
		})
		for _, s := range found {
			all = append(all, forge.Secret{Name: s.Name})
		}
		return err
	}
	if err := list("actions/secrets"); err != nil {
		return nil, err
	}
	err := list("actions/organization-secrets") // refused for the repository of a user
	return all, forgehttp.IgnoreRefusal(forgehttp.IgnoreNotFound(err))
}

// SubjectPrefix implements [forge.SetUpReader]. Enterprise Server names no prefix, because its subjects have no IDs.
func (c *jobClient) SubjectPrefix(ctx context.Context) (string, error) {
	template, _, err := c.rest.Actions.GetRepoOIDCSubjectClaimCustomTemplate(ctx, c.owner, c.name)
	if err != nil {
		return "", describeError(err)
	}
	if !template.GetUseDefault() {
		claims := cmp.Or(strings.Join(template.IncludeClaimKeys, ", "), "the organization's claims")
		return "", problem.New(api.Invalid, "the repository has a custom template for subjects, with %s", claims).
			WithHint("read each job's subject in the log of its step \"Log in\"")
	}
	return cmp.Or(template.GetSubClaimPrefix(), "repo:"+c.owner+"/"+c.name), nil
}
