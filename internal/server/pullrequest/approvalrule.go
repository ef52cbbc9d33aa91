package pullrequest

import (
	"context"
	"errors"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/approvalrule"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/server/commits"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/support/problem"
)

// readRuleFacts reads the facts that the approval rules need. It reads nothing unless a rule concerns the pull request.
// After a merge, it returns the rules at the default branch's tip.
func (p *pass) readRuleFacts(ctx context.Context, users *people) (tipRules []settings.ApprovalRule, err error) {
	r := p.state.Rollout
	if p.state.HasMergedRuleApproval() {
		rules, err := p.readRules(ctx)
		if err != nil {
			return nil, err
		}
		return rules.Approval, p.outlinePlans(ctx, r, r.Members)
	}

	rules := p.state.ListConcernedRules(users)
	if len(rules) == 0 || !p.state.CanJudgeHead() || p.state.PullRequest.Fork {
		return nil, users.Err()
	}
	if r.RuleFacts.Tip != p.state.PushedTip() || r.RuleFacts.Code.IsOutdated() {
		dependent, err := p.findNewDependent(ctx, r)
		r.ObserveNewDependent(dependent)
		if err != nil {
			return nil, err
		}
		if err := p.readCode(ctx, r, p.state.PushedTip()); err != nil {
			return nil, err
		}
	}
	namesAuthors := slices.ContainsFunc(rules, func(rule settings.ApprovalRule) bool { return !approvalrule.AllowsAnyAuthor(rule) })
	if namesAuthors && !r.RuleFacts.Pushers.Complete {
		pushers, err := p.readPushers(ctx)
		r.ObserveBranchPushes(pushers)
		if err != nil {
			return nil, err
		}
	}
	return nil, p.outlinePlans(ctx, r, r.Members)
}

// findNewDependent looks for a dependent stack that the base branch has gained since the plans were made. Such a stack
// does not make the plans outdated, so the rollout lacks it.
func (p *pass) findNewDependent(ctx context.Context, r *hosted.Rollout) (string, error) {
	tip := p.state.PushedTip()
	if r.MergedWith == tip || p.hasAncestor(ctx, r.Commit, tip) {
		return "", nil
	}
	var found commits.Result
	merged, err := p.mergeEach(ctx, r.Head)
	if merged != nil { // nil means a merge conflict, which blocks the apply anyway
		found, err = p.compareCommits(ctx, tip, merged[0])
	}
	if isTemporary(ctx, err) {
		return "", err
	} else if err != nil {
		return "that the base branch may have added", nil
	}
	return r.FindUnplanned(found.Members), nil
}

// readCode stores in the rollout r the file edits that it makes relative to base, a commit of its base branch.
func (p *pass) readCode(ctx context.Context, r *hosted.Rollout, base string) error {
	files, err := p.readEditedFiles(ctx, r, base)
	if isTemporary(ctx, err) {
		return err
	}
	code := approvalrule.Code{Obstacle: "the changed files could not be read"}
	if err == nil {
		code = approvalrule.ReadCode(files)
	}
	r.SetCode(code, base)
	return nil
}

func (p *pass) readEditedFiles(ctx context.Context, r *hosted.Rollout, base string) (files []approvalrule.File, _ error) {
	planned, err := p.findPlannedCommit(ctx, r)
	if err != nil {
		return nil, err
	}
	fork, err := p.source.MergeBase(ctx, base, planned)
	if err != nil {
		return nil, err
	}
	edits, err := p.source.ReadEdits(ctx, fork, planned, approvalrule.IsReadable, approvalrule.FilesMax)
	for _, e := range edits {
		files = append(files, approvalrule.File(e))
	}
	return files, err
}

// readPushers returns the users who pushed to the pull request's branch. An error from the forge is only logged,
// because a person can still approve if the automatic approval rules cannot.
func (p *pass) readPushers(ctx context.Context) (approvalrule.Pushers, error) {
	pr := p.state.PullRequest
	pushes, err := p.client.BranchPushes(ctx, pr)
	if err != nil {
		p.engine.Log.Warn("cannot read the pushes to a branch", "repository", p.state.Repository.Name, "branch", pr.Branch, "error", err)
		isFinal := errors.Is(err, forge.ErrNotFound) || problem.Code(err) == api.Refused
		return approvalrule.Pushers{Lagging: !isFinal}, ctx.Err()
	}
	logins, complete := forge.TracePushes(pushes, pr.Head)
	return approvalrule.Pushers{Logins: logins, Complete: complete, Lagging: len(logins) == 0}, nil
}

// outlinePlans reads the plans of those of a rollout's stacks that have no outline yet.
func (p *pass) outlinePlans(ctx context.Context, r *hosted.Rollout, members hosted.Members) error {
	for _, m := range members.ListUnoutlined() {
		release, err := p.Control.Heavy(ctx)
		if err != nil {
			return err
		}
		planned, base, err := p.plans.readComparedPlan(ctx, m)
		if err == nil {
			r.SetOutline(m, approvalrule.DescribeWithBase(planned, base, m.Key, m.Inputs, r.RuleFacts.Code))
		}
		release()
		if err != nil && problem.Code(err) != api.NotFound {
			return err
		} else if err != nil {
			r.SetOutline(m, approvalrule.Outline{Obstacle: approvalrule.NoPlan})
		}
	}
	return nil
}
