package pullrequest

import (
	"context"
	"maps"
	"slices"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/flow"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

// announceEnvPushes queues a push command for each environment branch whose tip has changed, as [pass.announcePush]
// does for the default branch.
func (p *pass) announceEnvPushes(ctx context.Context) error {
	names := slices.Collect(maps.Keys(p.state.BranchTips))
	if p.state.BranchesAt != p.state.FetchedTip {
		rules, err := p.readRules(ctx)
		if err != nil {
			return err
		}
		names = slices.DeleteFunc(rules.Branches, func(name string) bool { return name == p.state.DefaultBranch })
	}
	var tips map[string]string
	if len(names) > 0 {
		var err error
		if tips, err = p.source.Tips(ctx, names); err != nil {
			return err
		}
	}
	for name, last := range p.state.BranchTips {
		if _, listed := tips[name]; listed && tips[name] == "" {
			tips[name] = last // a branch that is created again is compared with its old tip
		}
		// A new tip of the default branch also counts as a change, because that branch holds the environment branch's
		// policies.
		if last == "" || (last == tips[name] && p.state.BranchesAt == p.state.FetchedTip) {
			continue
		}
		if err := p.Store.QueueSubject(ctx, p.state.Repository.ID, flow.PushSubject(name), hosted.Command{Push: &hosted.PushRequest{Since: last}}); err != nil {
			return err
		}
		if last != tips[name] {
			if err := p.wakePullRequests(ctx, name); err != nil {
				return err
			}
		}
	}
	p.state.Poller.ObserveBranchTips(p.state.Facts, tips)
	return nil
}

// recordEnvStates records the states of the environment branches' stacks, so that a copy
// under another key is recognised even if the original has never been planned.
func (p *pass) recordEnvStates(ctx context.Context) error {
	recorded := map[string]string{}
	for name, tip := range p.state.BranchTips {
		if tip != p.state.StatesAt[name] {
			// Only temporary errors are returned. The environment branch's own rollouts report the others.
			if err := p.recordStatesOf(ctx, name); isTemporary(ctx, err) && p.state.MayRetry() {
				return err
			}
		}
		recorded[name] = tip
	}
	p.state.Poller.ObserveRecordedStates(recorded)
	return nil
}

func (p *pass) recordStatesOf(ctx context.Context, name string) error {
	branch, err := p.fetchEnvBranch(ctx, name)
	if branch.Name == "" {
		return err
	}
	claims, err := p.readClaims(ctx)
	if err != nil {
		return err
	}
	all := hosted.Selection{Commit: branch.Tip, Trusted: p.state.FetchedTip, Named: []string{"**"}, EnvBranch: branch}
	found, err := p.source.Compare(ctx, all, p.state.DefaultBranch, claims)
	if err != nil {
		return err
	}
	if p.state.Stacks, err = p.Store.EnsureRepositoryStacks(ctx, p.state.Repository, p.engine.workspaceNames(found.States)); err != nil {
		return err
	}
	return p.stacks.recordStates(ctx, p.state.SelectNewStates(found.Members))
}

// wakePullRequests schedules the open pull requests that target the branch base.
func (p *pass) wakePullRequests(ctx context.Context, base string) error {
	open, err := p.client.OpenPullRequests(ctx)
	for _, pr := range open {
		if pr.Base == base && err == nil {
			err = p.Store.QueueReconcile(ctx, p.state.Repository.ID, forge.Hint{PullRequest: pr.Number})
		}
	}
	return err
}

// fetchPushedBranch fetches the default branch and the environment branch that is being reconciled, if any. If the
// environment branch has been deleted or is no longer listed, it ends the rollout and reports false.
func (p *pass) fetchPushedBranch(ctx context.Context, name string) (found bool, err error) {
	if _, err := p.fetchRefs(ctx); err != nil || name == "" {
		return err == nil, err
	}
	p.state.EnvBranch, err = p.fetchEnvBranch(ctx, name)
	if err != nil && p.state.MayRetry() {
		return false, err
	}
	if p.state.EnvBranch.Name != "" {
		return true, nil
	}
	if err != nil {
		p.engine.Log.Warn("cannot fetch an environment branch", "repository", p.state.Repository.Name, "branch", name, "error", err)
	}
	_, err = p.retirePush(ctx)
	return false, err
}

// announcePush queues a push command for the default branch when it has a new tip. The first tip that the server sees
// does not count as a push, so connecting a repository plans none of its history.
func (p *pass) announcePush(ctx context.Context) error {
	if p.state.Tip == "" || p.state.Tip == p.state.FetchedTip {
		return nil
	}
	return p.Store.QueueSubject(ctx, p.state.Repository.ID, v1.RolloutPush, hosted.Command{Push: &hosted.PushRequest{Since: p.state.Tip}})
}
