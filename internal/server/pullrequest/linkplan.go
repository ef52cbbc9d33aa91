package pullrequest

import (
	"cmp"
	"context"

	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/flow"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/vcslink"
)

// linksDigest returns a digest of everything that decides which linked stacks a pull request plans. Without linked
// stacks it is "", which matches the rollouts of earlier releases.
func (p *pass) linksDigest() string {
	var parts []any
	for _, l := range p.linkedStacks() {
		parts = append(parts, l.Target, l.Name, l.Spec, l.Speculative, l.AutoApply, l.TakesRuns, l.Obstacle())
	}
	if parts == nil {
		return ""
	}
	return rollout.ShortDigest(p.state.PullRequest.Base, parts)
}

// addLinkedStacks adds a speculative plan for each linked stack that an open pull request
// triggers (docs/reference/vcs.md#pull-requests).
func (p *pass) addLinkedStacks(ctx context.Context, r *hosted.Rollout) error {
	if !p.state.PullRequest.Open || r.Error != "" || r.Repair {
		return nil
	}
	links, err := p.selectLinks(ctx, r)
	if err == nil && len(links) > 0 {
		err = p.addLinkedMembers(ctx, r, links)
	}
	if err != nil && ctx.Err() == nil && !control.Retryable(err) {
		r.Fail(p.source.DescribeFault(err))
		return nil
	}
	return err
}

func (p *pass) selectLinks(ctx context.Context, r *hosted.Rollout) ([]flow.LinkedStack, error) {
	var links []flow.LinkedStack
	for _, l := range p.linkedStacks() {
		if p.state.TargetsLink(l.Spec) {
			unenforceable, err := p.source.LinkObstacle(ctx, r.BaseCommit, l.Spec.Directory)
			if err != nil {
				return nil, err
			}
			links = append(links, flow.LinkedStack{ID: l.Target, Name: l.Name, Spec: l.Spec, Obstacle: cmp.Or(l.Obstacle(), unenforceable),
				Speculative: l.Speculative, AutoApply: l.AutoApply, TakesRuns: l.TakesRuns})
		}
	}
	if len(links) == 0 {
		return nil, nil
	}
	changed, known, err := p.readPullRequestPaths(ctx)
	if err != nil {
		return nil, err
	}
	return p.state.SelectLinks(r, links, changed, known), nil
}

// readPullRequestPaths returns the paths that the pull request changes. Unrelated histories leave them unknown.
func (p *pass) readPullRequestPaths(ctx context.Context) (changed []string, known bool, err error) {
	pr := p.state.PullRequest
	base := cmp.Or(p.state.EnvBranch.Tip, p.state.FetchedTip)
	if !p.state.HasApplyBase() {
		commits, err := p.fetchRefs(ctx, "refs/heads/"+pr.Base)
		if err != nil {
			return nil, false, err
		}
		base = commits[0]
	}
	changed, err = p.listOwnChanges(ctx, base, pr.Head)
	return changed, err == nil, ctx.Err()
}

func (p *pass) addLinkedMembers(ctx context.Context, r *hosted.Rollout, links []flow.LinkedStack) error {
	if err := hosted.CheckPlannable(len(r.Members)+len(links), p.state.PullRequest.Fork); err != nil {
		return err
	}
	var directories []string
	for _, l := range links {
		directories = append(directories, l.Spec.Directory)
	}
	// Read the base commit's settings for the linked directories: they protect secrets from the pull request, whichever
	// stack plans it.
	declared, err := p.source.Settings(ctx, r.BaseCommit, directories...)
	if err != nil {
		return err
	}

	planned, err := p.findPlannedCommit(ctx, r)
	if err != nil {
		return err
	}
	full := r.Archive
	bare := "" // the archive without submodules
	for i, l := range links {
		archive := ""
		if l.Spec.SkipSubmodules {
			if err := p.storeArchiveOnce(ctx, planned, l.Spec, &bare); err != nil {
				return err
			}
			archive = bare
		} else if err := p.storeArchiveOnce(ctx, planned, l.Spec, &full); err != nil {
			return err
		}
		r.AddLinkedStack(l.NewMember(declared[i], p.state.Private, archive), full)
	}
	return nil
}

// storeArchiveOnce stores an archive of a VCS link's files at a commit, and sets *digest to its digest. It does nothing
// if *digest is already set.
func (p *pass) storeArchiveOnce(ctx context.Context, commit string, l vcslink.Link, digest *string) error {
	if *digest != "" {
		return nil
	}
	data, err := p.source.Archive(ctx, commit, l.SkipSubmodules)
	if err == nil {
		*digest, err = p.Control.StoreRolloutInput(ctx, p.state.Repository.Organisation, postgres.KindRunInput, data)
	}
	return err
}
