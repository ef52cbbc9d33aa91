package pullrequest

import (
	"cmp"
	"context"
	"encoding/json"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/commits"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/stack"
)

// resolveRollout returns a rollout that has not started. A fault of the commit is its Error.
func (p *pass) resolveRollout(ctx context.Context, s rollout.Selection) (*rollout.Remote, error) {
	claims, err := p.readClaims(ctx)
	if err != nil {
		return nil, err
	}
	request := commits.Request{Selection: s, Kind: p.kind, DefaultBranch: p.DefaultBranch, Tip: p.tip, PullRequest: p.PullRequest,
		Applied: p.requiredKeys(s), Claims: claims, Last: p.rollout,
		Link: func(r *rollout.Remote, found commits.Result) error { return p.linkStacks(ctx, r, found) }}
	for key, linked := range p.stacks {
		// A stack that a pull request has applied is expected to differ from the default branch.
		if p.kind == v1.RolloutDrift && linked.LockedBy != 0 {
			request.Skip = append(request.Skip, key)
		}
	}

	r := &rollout.Remote{Head: s.Commit, Tip: p.tip, EnvBranch: s.EnvBranch, FullArchive: true}
	r.Commit, r.BaseCommit = s.Commit, s.Trusted
	err = p.source.Resolve(ctx, request, r)
	if err != nil && ctx.Err() == nil && !control.Retryable(err) {
		r.Members, r.Error, err = nil, p.source.DescribeFault(err), nil
	} else if err == nil {
		if err := p.addPendingRequirements(ctx, r); err != nil {
			return r, err
		}
		r.Dropped, err = p.droppedSinceApproval(ctx, r)
	}
	return r, err
}

// linkStacks gives the members and their dependencies stacks on the server.
func (p *pass) linkStacks(ctx context.Context, r *rollout.Remote, found commits.Result) (err error) {
	wanted := p.workspaceNames(found.States)
	if p.stacks, err = p.Store.EnsureRepositoryStacks(ctx, p.repository, wanted); err != nil {
		return err
	}
	if err := p.failTakeovers(ctx, r, wanted); err != nil {
		return err
	}
	stacks, err := p.previewRenames(ctx, r, found.Renamed)
	if err != nil {
		return err
	}
	for _, m := range r.Members {
		linked := cmp.Or(stacks[m.Key], stacks[m.MovedFrom])
		if linked.Stack == "" && !m.Unreadable && m.Takeover == "" {
			return problem.New(api.Conflict, "the server stack %s for %s has an invalid name, or belongs to another project or directory", wanted[m.Key], m.Key).
				WithHint("move it to the repository's project, or name another workspace")
		}
		m.Stack, m.StackName = linked.Stack, linked.StackName
		for _, up := range found.Upstream[m.Key] {
			u := run.Upstream{ID: stacks[up.Key].Stack, Name: stacks[up.Key].StackName}
			if up.State.Type == "local" && u.ID != "" {
				u.Path = up.State.ID
			}
			m.Upstream = append(m.Upstream, u)
		}
	}
	return nil
}

// workspaceNames maps each key to the stack that its cloud block names on this server, or to "".
func (e *Engine) workspaceNames(states map[string]stack.State) map[string]string {
	names := map[string]string{}
	for key, s := range states {
		names[key] = commits.WorkspaceName(e.Host, s)
	}
	return names
}

// addPendingRequirements adds the owners and approvals of the base branch's unapplied changes, which a pull
// request would apply along with its own.
func (p *pass) addPendingRequirements(ctx context.Context, r *rollout.Remote) error {
	if p.kind != v1.RolloutPullRequest || len(r.Members) == 0 {
		return nil
	}
	records, err := p.Store.SubjectRecords(ctx, p.repository.ID, pushSubject(r.EnvBranch.Name))
	if err != nil || len(records) == 0 {
		return err
	}
	var branch record
	if err := json.Unmarshal(records[0], &branch); err != nil {
		return err
	}
	branch.Push.addRequirements(r)
	return nil
}

// fetchRefs sets the default branch and its tip, and returns the commits of further refs.
func (p *pass) fetchRefs(ctx context.Context, refs ...string) ([]string, error) {
	branch, fetched, err := p.source.Fetch(ctx, refs...)
	if err == nil {
		p.DefaultBranch, p.tip = branch, fetched[len(refs)]
	}
	return fetched, err
}
