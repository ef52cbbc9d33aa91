package github

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	gh "github.com/google/go-github/v93/github"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/codeowners"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A reviewRule is a ruleset's rule of the type pull_request.
type reviewRule struct {
	gh.PullRequestRuleParameters
	unknown []string // the enabled requirements that Assize does not know
}

var knownRequirements = []string{
	"require_code_owner_review", "require_last_push_approval", "required_approving_review_count", "required_review_thread_resolution", "required_reviewers",
	// This setting is on by default. It only raises the number of required approvals, which GitHub's reviewDecision
	// covers.
	"require_extra_approval_for_unattributed_changes",
}

func parseReviewRule(parameters []byte) (rule reviewRule, _ error) {
	var all map[string]json.RawMessage
	if err := json.Unmarshal(parameters, &all); err != nil {
		return rule, err
	}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		value := strings.Join(strings.Fields(string(all[name])), "")
		off := slices.Contains([]string{"null", "false", "0", `""`, "[]", "{}"}, value)
		if !off && strings.HasPrefix(name, "require") && !slices.Contains(knownRequirements, name) {
			rule.unknown = append(rule.unknown, name)
		}
	}
	err := json.Unmarshal(parameters, &rule.PullRequestRuleParameters)
	return rule, err
}

// reviewers evaluates the rules that ask for the approval of particular users, for one pull request.
type reviewers struct {
	*Client
	contents  *gh.Client
	pr        *gh.PullRequest
	approvals []latestReview
	files     func() ([]string, error)
	teams     func() ([]*gh.Team, error)
	unmet     []string
}

func (c *Client) newReviewers(ctx context.Context, contents *gh.Client, pr *gh.PullRequest, approvals []latestReview) *reviewers {
	return &reviewers{Client: c, contents: contents, pr: pr, approvals: approvals,
		files: sync.OnceValues(func() ([]string, error) { return c.listChangedFiles(ctx, pr) }),
		teams: sync.OnceValues(func() ([]*gh.Team, error) { return c.listTeams(ctx) }),
	}
}

// evaluate returns the unmet review rules that GitHub's reviewDecision can leave out: required teams, and every
// condition of a rule that requires zero approvals.
func (r *reviewers) evaluate(ctx context.Context, rules []reviewRule, state reviewState) (_ []string, err error) {
	undecided := state.ReviewDecision == ""
	owners := undecided && state.BaseRef.RefUpdateRule.RequiresCodeOwnerReviews
	lastPush := false
	for _, rule := range rules {
		if undecided || rule.RequiredApprovingReviewCount == 0 {
			owners = owners || rule.RequireCodeOwnerReview
			lastPush = lastPush || rule.RequireLastPushApproval
		}
		for _, name := range rule.unknown {
			r.unmet = append(r.unmet, forge.DescribeUnknown(name))
		}
		for _, required := range rule.RequiredReviewers {
			err = errors.Join(err, r.checkTeam(ctx, required))
		}
	}
	if owners {
		err = errors.Join(err, r.checkOwners(ctx))
	}
	if lastPush {
		err = errors.Join(err, r.checkLastPush(ctx))
	}
	slices.Sort(r.unmet)
	return slices.Compact(r.unmet), err
}

// refuseUnreadable records a rule as unmet because GitHub does not let the App read subject, which the rule needs. If
// err is another failure, which a retry may resolve, it returns err instead.
func (r *reviewers) refuseUnreadable(rule, subject string, err error) error {
	if err != nil && !isUnreadable(err) {
		return err
	}
	r.unmet = append(r.unmet, forge.DescribeUnevaluated(rule, "the App cannot read "+subject))
	return nil
}

// listChangedFiles includes the old names of renamed files. GitHub lists at most 3,000.
func (c *Client) listChangedFiles(ctx context.Context, pr *gh.PullRequest) (names []string, _ error) {
	const filesMax = 3000
	if pr.GetChangedFiles() > filesMax {
		return nil, problem.New(api.Refused, "the pull request changes more than %d files", filesMax)
	}
	files, err := listAll(func(o gh.ListOptions) ([]*gh.CommitFile, *gh.Response, error) {
		return c.rest.PullRequests.ListFiles(ctx, c.owner, c.name, pr.GetNumber(), &o)
	})
	for _, f := range files {
		names = append(names, f.GetFilename())
		if old := f.GetPreviousFilename(); old != "" {
			names = append(names, old)
		}
	}
	return names, err
}

func (c *Client) listTeams(ctx context.Context) ([]*gh.Team, error) {
	members := c.scopedClient(gh.InstallationPermissions{Members: new("read")})
	return listAll(func(o gh.ListOptions) ([]*gh.Team, *gh.Response, error) {
		return members.Teams.ListTeams(ctx, c.owner, &o)
	})
}

// matchesFiles reports whether the pull request changes a file that matches a review rule's patterns. It is also true
// if the files cannot be read, so that an approval can still meet the rule.
func (r *reviewers) matchesFiles(patterns []string) (bool, error) {
	files, err := r.files()
	if len(patterns) == 0 || isUnreadable(err) {
		return true, nil
	}
	return slices.ContainsFunc(files, func(file string) bool { return codeowners.MatchPatterns(patterns, file) }), err
}

func (r *reviewers) checkTeam(ctx context.Context, required *gh.RulesetRequiredReviewer) error {
	needed, reviewer := required.GetMinimumApprovals(), required.GetReviewer()
	if needed == 0 {
		return nil
	}
	if applies, err := r.matchesFiles(required.FilePatterns); !applies {
		return err
	}
	if kind := reviewer.GetType(); kind == nil || *kind != gh.RulesetReviewerTypeTeam {
		r.unmet = append(r.unmet, forge.DescribeUnevaluated("a review by a required reviewer", "it is not a team"))
		return nil
	}

	teams, err := r.teams()
	i := slices.IndexFunc(teams, func(t *gh.Team) bool { return t.GetID() == reviewer.GetID() })
	if i < 0 {
		return r.refuseUnreadable(fmt.Sprintf("a review by the team with the ID %d", reviewer.GetID()), "that team", err)
	}
	slug, count := teams[i].GetSlug(), 0
	for _, a := range r.approvals {
		member, err := r.InTeam(ctx, slug, a.Author.Login)
		if err != nil {
			return r.refuseUnreadable("a review by the team "+slug, "its members", err)
		}
		if member {
			count++
		}
	}
	if count < needed {
		r.unmet = append(r.unmet, fmt.Sprintf("more approving reviews by the team %s (%d of %d)", slug, count, needed))
	}
	return nil
}

func (r *reviewers) checkOwners(ctx context.Context) error {
	owners, err := codeowners.Fetch(forge.GitHub, func(name string) (string, error) { return r.readBaseFile(ctx, name) })
	if err != nil {
		return r.refuseUnreadable(codeowners.Rule, owners.Name, err)
	}
	if owners.Name == "" {
		return nil
	}

	change := codeowners.Change{Author: r.pr.GetUser().GetLogin(), InTeam: func(team, login string) (bool, error) { return r.InTeam(ctx, team, login) }}
	if change.Files, err = r.files(); err != nil {
		return r.refuseUnreadable(codeowners.Rule, "all changed files", err)
	}
	for _, a := range r.approvals {
		change.Approvers = append(change.Approvers, a.Author.Login)
	}
	unmet, err := owners.Evaluate(change)
	if err != nil {
		return r.refuseUnreadable(codeowners.Rule, "their teams", err)
	}
	r.unmet = append(r.unmet, unmet...)
	return nil
}

// readBaseFile returns a file of the base branch without the pull request's own changes.
func (r *reviewers) readBaseFile(ctx context.Context, name string) (string, error) {
	ref := "refs/heads/" + r.pr.GetBase().GetRef()
	if r.pr.GetMerged() {
		ref = r.pr.GetBase().GetSHA()
	}
	file, _, _, err := r.contents.Repositories.GetContents(ctx, r.owner, r.name, name, &gh.RepositoryContentGetOptions{Ref: ref})
	if err != nil {
		return "", describeError(err)
	}
	if file == nil { // a directory
		return "", forge.ErrNotFound
	}
	text, err := file.GetContent()
	if err != nil { // the contents API omits the content of a file over 1 MB
		return "", problem.New(api.Refused, "cannot read %s: %w", name, err)
	}
	return text, nil
}

func (r *reviewers) checkLastPush(ctx context.Context) error {
	const rule = "an approval of the last push by a user other than its pusher"
	head := r.pr.GetHead().GetSHA()
	current := slices.DeleteFunc(slices.Clone(r.approvals), func(a latestReview) bool { return a.Commit.OID != head })
	if len(current) == 0 {
		r.unmet = append(r.unmet, rule)
		return nil
	}
	if len(current) > 1 { // of two approvers, at least one is not the last pusher
		return nil
	}

	pushes, err := r.listPushes(ctx, r.pr)
	i := slices.IndexFunc(pushes, func(push *gh.RepositoryActivity) bool { return push.After == head })
	if i < 0 {
		return r.refuseUnreadable(rule, "that push, so it takes two approvals", err)
	}
	if strings.EqualFold(pushes[i].GetActor().GetLogin(), current[0].Author.Login) {
		r.unmet = append(r.unmet, rule)
	}
	return nil
}
