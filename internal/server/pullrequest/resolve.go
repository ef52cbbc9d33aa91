package pullrequest

import (
	"context"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/commits"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// resolveRollout builds a new, unstarted rollout for a commit. A problem with the commit itself is reported in the
// rollout's Error field.
func (p *pass) resolveRollout(ctx context.Context, s hosted.Selection) (*hosted.Rollout, error) {
	claims, err := p.readClaims(ctx)
	if err != nil {
		return nil, err
	}
	s.States = p.state.ListStates()
	request := commits.Request{Selection: s, Kind: p.state.Kind, DefaultBranch: p.state.DefaultBranch, Tip: p.state.FetchedTip, PullRequest: p.state.PullRequest,
		Private: p.state.Private, Applied: p.state.RequiredKeys(s), Claims: claims, Last: p.state.Rollout,
		Link: func(r *hosted.Rollout, found commits.Result) error { return p.linkStacks(ctx, r, found) }}
	for key, linked := range p.state.Stacks {
		// A drift check skips a stack that a pull request has applied and still holds, because it is expected to differ
		// from the default branch.
		if p.state.Kind == v1.RolloutDrift && linked.LockedBy != 0 {
			request.Skip = append(request.Skip, key)
		}
	}

	merge, err := p.mergeBase(ctx, s)
	r := &hosted.Rollout{
		Rollout:   v1.Rollout{Commit: s.Commit, BaseCommit: s.Trusted, MergedWith: merge.mergedWith},
		Baseline:  hosted.Baseline{Tip: p.state.FetchedTip, EnvBranch: s.EnvBranch, HeadOnly: merge.headOnly, Rules: merge.rules},
		PlanFiles: hosted.PlanFiles{FullArchive: true},
		Head:      s.Commit,
		Skipped:   request.Skip,
	}
	if err == nil {
		request.Commit = merge.commit
		err = p.source.Resolve(ctx, request, r)
	}
	if isTemporary(ctx, err) {
		return nil, err
	} else if err != nil {
		r.Fail(p.source.DescribeFault(err))
		return r, nil
	}

	if renamed, err := p.stacks.completeLateRenames(ctx, r.Commit, r.Members); err != nil {
		return nil, err
	} else if renamed {
		return p.resolveRollout(ctx, s)
	}

	approved, err := p.plans.readApproved(ctx)
	if err != nil {
		return nil, err
	}
	r.WidenFootprint(p.addHistory(ctx, r.Footprint, p.state.PushedTip(), r.Commit))
	r.CompareWithApproved(approved)
	p.state.InheritPending(r)
	if r.Members.HasEnvironments() {
		r.OrderWaves()
	}
	if !p.state.HasPendingRename(r) {
		return r, nil
	}
	withState, err := p.Store.KeysWithState(ctx, p.state.Repository.ID)
	p.state.FailUnmovedStacks(r, withState)
	return r, err
}

// linkStacks finds or creates a server stack for each stack of the rollout and for their dependencies.
func (p *pass) linkStacks(ctx context.Context, r *hosted.Rollout, found commits.Result) (err error) {
	wanted := p.engine.workspaceNames(found.States)
	if p.state.Stacks, err = p.Store.EnsureRepositoryStacks(ctx, p.state.Repository, wanted); err != nil {
		return err
	}
	if err := p.stacks.recordStates(ctx, p.state.SelectNewStates(r.Members)); err != nil {
		return err
	}
	if err := p.stacks.failTakeovers(ctx, r, wanted); err != nil {
		return err
	}
	stacks := p.state.Stacks
	if len(found.Renamed) > 0 {
		withState, err := p.Store.KeysWithState(ctx, p.state.Repository.ID)
		if err != nil {
			return err
		}
		stacks = p.state.PreviewRenames(r, found.Renamed, withState)
	}

	for _, m := range r.Members {
		linked, known := stacks[m.Key]
		if !known {
			linked = stacks[m.MovedFrom]
		}
		if linked.Stack == "" && !m.Unreadable && m.Takeover == "" {
			return problem.New(api.Conflict, "the server stack %s for %s has an invalid name, or belongs to another project or directory", wanted[m.Key], m.Key).
				WithHint("move it to the repository's project, or name another workspace")
		}
		var upstream []run.Upstream
		for _, up := range found.Upstream[m.Key] {
			u := run.Upstream{ID: stacks[up.Key].Stack, Name: stacks[up.Key].StackName, Key: up.Key, State: up.State}
			if up.State.Type == "local" && u.ID != "" {
				u.Path = up.State.ID
			}
			upstream = append(upstream, u)
		}
		m.AssignStack(linked, upstream)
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

// fetchRefs fetches the default branch and records its name and tip in the pass's state. It also fetches refs, and
// returns their commits.
func (p *pass) fetchRefs(ctx context.Context, refs ...string) ([]string, error) {
	origin, fetched, err := p.source.Fetch(ctx, refs...)
	if err == nil {
		p.state.DefaultBranch, p.state.Private = origin.DefaultBranch, origin.Private
		p.state.FetchedTip = fetched[len(refs)]
	}
	return fetched, err
}
