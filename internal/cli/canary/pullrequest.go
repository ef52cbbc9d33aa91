package canary

import (
	"context"
	"net/url"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/kinds"
	"github.com/assize-iac/assize/internal/support/problem"
)

// TokenVariable names the environment variable with the [forge.Author]'s token.
const TokenVariable = "ASSIZE_FORGE_TOKEN"

const applyCheck = "assize/apply"

// NewAuthor returns the author for a connected repository.
func NewAuthor(kind string, r v1.Repository, token string) (forge.Author, error) {
	web := strings.TrimSuffix(r.URL, "/"+r.Name)
	switch _, err := url.Parse(web); {
	case err != nil:
		return nil, problem.New(api.Invalid, "invalid repository URL: %w", err)
	case token == "":
		return nil, problem.New(api.Invalid, "--repository needs %s", TokenVariable).WithHint("set it to the token of a user who can push to %s", r.Name)
	}
	k, err := kinds.Find(kind)
	if err != nil {
		return nil, err
	}
	return k.NewAuthor(web, r.Name, token)
}

// A pullRequest is a [source] that adds a file to the stack's directory.
type pullRequest struct{ *Canary }

func (p pullRequest) branchName() string { return "assize-canary-" + p.evidence.Nonce }

func (p pullRequest) submitChange(ctx context.Context, content []byte) (run string, err error) {
	graph, err := callAPI[v1.RepositoryGraph](ctx, p.Canary, v1.ShowRepositoryGraph{Repository: p.Repository})
	if err != nil {
		return "", err
	}
	i := slices.IndexFunc(graph.Stacks, func(s v1.RepositoryStack) bool { return s.Stack == p.Stack })
	if i < 0 {
		return "", problem.New(api.NotFound, "the stack is not on the default branch of %s", p.Want.Repository).WithHint("assize stack list")
	}
	dir, _, _ := strings.Cut(graph.Stacks[i].Key, ":")
	pr := &PullRequest{Repository: p.Want.Repository}
	p.evidence.Source, p.evidence.PullRequest = SourcePullRequest, pr
	if pr.Number, pr.Commit, err = p.Author.Propose(ctx, p.branchName(), title+p.evidence.Nonce, path.Join(dir, nonceFile), content); err != nil {
		return "", err
	}
	err = p.pollUntil(ctx, func() (string, error) {
		found, err := callAPI[v1.Page[v1.Rollout]](ctx, p.Canary, v1.ListRollouts{Repository: p.Repository, PullRequest: pr.Number, Commit: pr.Commit})
		if err != nil || len(found.Items) == 0 {
			return "the server to see the pull request", err
		}
		r, err := callAPI[v1.Rollout](ctx, p.Canary, v1.ShowRollout{Rollout: found.Items[0].ID})
		switch {
		case err != nil || r.Status == v1.RolloutPlanning || r.Status == v1.RolloutSuperseded:
			return "the plan of " + r.URL, err
		case r.Status != v1.RolloutPlanned:
			return "", canaryError("%s is %s: %s", r.URL, r.Status, r.Verdict)
		case len(r.Stacks) != 1 || r.Stacks[0].Stack != p.Stack:
			return "", canaryError("%s must affect only the canary's stack", r.URL)
		case len(r.Blockers) > 0:
			return "the apply gate: " + r.Blockers[0].Message, nil
		}
		pr.Rollout, run = r.ID, r.Stacks[0].Run
		return "", nil
	})
	return run, err
}

func (p pullRequest) approveRun(ctx context.Context) error {
	return p.Author.Comment(ctx, p.evidence.PullRequest.Number, "assize apply")
}

func (p pullRequest) confirmResult(ctx context.Context) error {
	pr := p.evidence.PullRequest
	return p.pollUntil(ctx, func() (string, error) {
		checks, err := p.Author.Checks(ctx, pr.Commit, applyCheck)
		if err != nil || len(checks) == 0 || checks[0].State != forge.Success {
			return "the check " + applyCheck + " to succeed", err
		}
		for _, c := range checks {
			pr.Checks = append(pr.Checks, Check{c.State, c.URL})
		}
		return "", nil
	})
}

func (p pullRequest) withdrawChange(ctx context.Context) error {
	if pr := p.evidence.PullRequest; pr != nil {
		return p.Author.Withdraw(ctx, pr.Number, p.branchName())
	}
	return nil
}
