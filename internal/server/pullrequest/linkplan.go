package pullrequest

import (
	"cmp"
	"context"
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/vcs"
)

// linksDigest identifies all that decides which linked stacks a pull request plans. It is
// "" without any, as in the rollouts of earlier releases.
func (p *pass) linksDigest() string {
	var parts []any
	for _, l := range p.linkedStacks() {
		parts = append(parts, l.Target, l.Name, l.Spec, l.Speculative, l.AutoApply, l.TakesRuns, l.Obstacle())
	}
	if parts == nil {
		return ""
	}
	return rollout.ShortDigest(p.PullRequest.Base, parts)
}

func linkKey(l postgres.VCSLink) string {
	return stack.Key{Path: l.Spec.Directory, Instance: l.Name}.String()
}

// addLinkedStacks adds a speculative plan for each linked stack that an open pull request
// triggers (docs/guides/vcs.md#pull-requests).
func (p *pass) addLinkedStacks(ctx context.Context, r *rollout.Remote) error {
	r.Links = p.linksDigest()
	if !p.PullRequest.Open || r.Error != "" || r.Repair {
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

// selectLinks returns the links to plan, and warns about those that cannot be.
func (p *pass) selectLinks(ctx context.Context, r *rollout.Remote) (selected []postgres.VCSLink, _ error) {
	links := slices.DeleteFunc(p.linkedStacks(), func(l postgres.VCSLink) bool { return cmp.Or(l.Spec.Branch, p.DefaultBranch) != p.PullRequest.Base })
	if len(links) == 0 {
		return nil, nil
	}
	changed, known, err := p.readPullRequestPaths(ctx)
	if err != nil {
		return nil, err
	}
	notes := map[string][]string{}
	for _, l := range links {
		requested := p.isRequested(r, l)
		if !requested && known && !l.Spec.Triggers(vcs.Stack, changed) {
			continue
		}
		r.Retract(rollout.Claimed, l.Spec.Directory)
		if obstacle := l.Obstacle(); obstacle != "" {
			r.Warnings = append(r.Warnings, l.Name+" is not planned: "+obstacle)
			continue
		}
		if l.Speculative {
			selected = append(selected, l)
		} else {
			notes[noteNoPlans] = append(notes[noteNoPlans], l.Name)
		}
		note := mergeNote(l, !known || l.Spec.Triggers(vcs.Stack, changed))
		notes[note] = append(notes[note], l.Name)
	}
	for _, note := range []string{noteNoPlans, noteAutoApply, noteConfirm, noteTags, noteNoRuns, noteUntriggered} {
		if len(notes[note]) > 0 {
			r.Warnings = append(r.Warnings, note+": "+stack.Abbreviate(notes[note], 10))
		}
	}
	return selected, nil
}

// The notes that tell reviewers what a merge does.
const (
	noteNoPlans     = "not planned, because speculative-enabled is false"
	noteAutoApply   = "if its policies and approval rule allow it, the merge applies without confirmation"
	noteConfirm     = "the merge starts a run that waits for confirmation on the server"
	noteTags        = "a matching tag starts the run, not the merge"
	noteNoRuns      = "the merge starts no run until one has been started by hand, because queue-all-runs is false"
	noteUntriggered = "the merge starts no run, because no trigger matches"
)

func mergeNote(l postgres.VCSLink, triggered bool) string {
	switch {
	case l.Spec.TagsRegex != "":
		return noteTags
	case !triggered:
		return noteUntriggered
	case !l.TakesRuns:
		return noteNoRuns
	case l.AutoApply:
		return noteAutoApply
	}
	return noteConfirm
}

// isRequested reports whether a plan command has named a link, and takes back the scan's
// warning about that name.
func (p *pass) isRequested(r *rollout.Remote, l postgres.VCSLink) (requested bool) {
	for _, pattern := range p.Requested {
		if pattern == l.Name || stack.Selects(pattern, linkKey(l)) {
			requested = true
			r.Retract(rollout.NoMatch, pattern)
		}
	}
	return requested
}

// readPullRequestPaths returns the paths that the pull request changes. If they are not
// known, as with unrelated histories, every link is triggered.
func (p *pass) readPullRequestPaths(ctx context.Context) (changed []string, known bool, err error) {
	pr := p.PullRequest
	base := cmp.Or(p.EnvBranch.Tip, p.FetchedTip)
	if !p.HasApplyBase() {
		commits, err := p.fetchRefs(ctx, "refs/heads/"+pr.Base)
		if err != nil {
			return nil, false, err
		}
		base = commits[0]
	}
	fork, err := p.source.MergeBase(ctx, base, pr.Head)
	if err == nil {
		changed, err = p.source.ChangedPaths(ctx, fork, pr.Head)
	}
	return changed, err == nil, ctx.Err()
}

func (p *pass) addLinkedMembers(ctx context.Context, r *rollout.Remote, links []postgres.VCSLink) error {
	if err := rollout.CheckPlannable(len(r.Members)+len(links), p.PullRequest.Fork); err != nil {
		return err
	}
	var directories []string
	for _, l := range links {
		directories = append(directories, l.Spec.Directory)
	}
	// These settings protect secrets from the pull request, whichever stack plans it.
	declared, err := p.source.Settings(ctx, r.BaseCommit, directories...)
	if err != nil {
		return err
	}

	bare := "" // the archive without submodules
	for i, l := range links {
		trusted := declared[i]
		archive := ""
		if l.Spec.SkipSubmodules {
			if err := p.storeArchiveOnce(ctx, r.Commit, l.Spec, &bare); err != nil {
				return err
			}
			archive = bare
		} else if err := p.storeArchiveOnce(ctx, r.Commit, l.Spec, &r.Archive); err != nil {
			return err
		}
		r.Members = append(r.Members, &rollout.Member{Archive: archive, SummaryOnly: trusted.PlanOutput == "summary",
			Requires: rollout.Requirements{PlanApproval: trusted.Requirements.PlanApproval.Value, PlanComment: trusted.Requirements.PlanComment.Value},
			RolloutStack: v1.RolloutStack{Key: linkKey(l), Stack: l.Target, StackName: l.Name, Status: v1.StackPending, Linked: true,
				Reasons: []api.Reason{api.ReasonChanged}}})
	}
	slices.SortStableFunc(r.Members, func(a, b *rollout.Member) int { return a.Wave - b.Wave })
	return nil
}

// storeArchiveOnce stores a link's files at a commit and sets digest, unless that is set.
func (p *pass) storeArchiveOnce(ctx context.Context, commit string, l vcs.Link, digest *string) error {
	if *digest != "" {
		return nil
	}
	data, err := p.source.Archive(ctx, commit, l.SkipSubmodules)
	if err == nil {
		*digest, err = p.Control.StoreRolloutInput(ctx, p.Repository.Organisation, postgres.KindRunInput, data)
	}
	return err
}
