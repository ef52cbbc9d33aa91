package pullrequest

import (
	"context"
	"path"
	"slices"
	"strings"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

// fetchEnvBranch returns the environment branch of that name, or the zero value if the
// default branch lists none. It must follow [pass.fetchRefs].
func (p *pass) fetchEnvBranch(ctx context.Context, name string) (b hosted.EnvBranch, _ error) {
	if name == p.state.DefaultBranch {
		return b, nil
	}
	rules, err := p.readRules(ctx)
	if err != nil || !slices.Contains(rules.Branches, name) {
		return b, err
	}
	tip, err := p.source.FetchRef(ctx, "refs/heads/"+name)
	if err != nil {
		return b, err
	}
	return hosted.EnvBranch{Name: name, Tip: tip, Base: tip}, nil
}

// selectEnvBranch sets in s the environment branch that a merge group or a drift check is for. It reports false if
// there is nothing left to plan.
func (p *pass) selectEnvBranch(ctx context.Context, s *hosted.Selection, ref string) (ok bool, err error) {
	switch {
	case p.state.Kind == v1.RolloutMergeGroup:
		s.EnvBranch, err = p.fetchEnvBranch(ctx, path.Dir(strings.TrimPrefix(ref, "refs/heads/gh-readonly-queue/")))
	case p.state.Kind == v1.RolloutDrift && ref == "":
		err = p.startBranchDrift(ctx)
	case p.state.Kind == v1.RolloutDrift:
		s.EnvBranch, err = p.fetchEnvBranch(ctx, ref)
		s.Commit = s.EnvBranch.Tip
		if err != nil && !p.state.MayRetry() { // the branch may not exist yet
			p.engine.Log.Warn("cannot check a branch for drift", "repository", p.state.Repository.Name, "branch", ref, "error", err)
			return false, nil
		}
		return s.Commit != "", err
	}
	return true, err
}

// startBranchDrift starts a drift check of each environment branch, because the default branch's drift check leaves out
// their stacks.
func (p *pass) startBranchDrift(ctx context.Context) error {
	rules, err := p.readRules(ctx)
	if err != nil {
		return err
	}
	for _, name := range rules.Branches {
		if name == p.state.DefaultBranch {
			continue
		}
		if err := p.Store.QueueSubject(ctx, p.state.Repository.ID, v1.RolloutDrift+"/"+name, hosted.Command{Verb: "plan"}); err != nil {
			return err
		}
	}
	return nil
}
