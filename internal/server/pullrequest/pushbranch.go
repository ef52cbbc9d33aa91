package pullrequest

import (
	"cmp"
	"context"
	"maps"
	"slices"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout"
)

// pushSubject names the subject that follows an environment branch, or the default branch for "".
func pushSubject(envBranch string) string {
	if envBranch == "" {
		return v1.RolloutPush
	}
	return v1.RolloutPush + "/" + envBranch
}

// pushedBranch returns the name of the branch that a push subject follows.
func (p *pass) pushedBranch() string {
	if p.rollout != nil && p.rollout.EnvBranch.Name != "" {
		return p.rollout.EnvBranch.Name
	}
	return cmp.Or(p.envBranch.Name, p.DefaultBranch)
}

// pushedTip returns that branch's fetched commit.
func (p *pass) pushedTip() string { return cmp.Or(p.envBranch.Tip, p.tip) }

// announceEnvPushes is [pass.announcePush] for the environment branches.
func (p *pass) announceEnvPushes(ctx context.Context) error {
	names := slices.Collect(maps.Keys(p.BranchTips))
	if p.BranchesAt != p.tip {
		rules, err := p.readRules(ctx)
		if err != nil {
			return err
		}
		names = slices.DeleteFunc(rules.Branches, func(name string) bool { return name == p.DefaultBranch })
	}
	var tips map[string]string
	if len(names) > 0 {
		var err error
		if tips, err = p.source.Tips(ctx, names); err != nil {
			return err
		}
	}
	for name, last := range p.BranchTips {
		if _, listed := tips[name]; listed && tips[name] == "" {
			tips[name] = last // a branch that is created again is compared with its old tip
		}
		if last == "" || last == tips[name] && p.BranchesAt == p.tip { // the default branch has its policies
			continue
		}
		if err := p.Store.QueueSubject(ctx, p.repository.ID, pushSubject(name), rollout.Command{Push: &rollout.PushRequest{Since: last}}); err != nil {
			return err
		}
	}
	p.BranchTips, p.BranchesAt = tips, p.tip
	return nil
}

// fetchPushedBranch fetches the default branch and the subject's environment branch, if it has
// one. It ends the rollout and reports false if that is no longer listed, or has been deleted.
func (p *pass) fetchPushedBranch(ctx context.Context, name string) (found bool, err error) {
	if _, err := p.fetchRefs(ctx); err != nil || name == "" {
		return err == nil, err
	}
	p.envBranch, err = p.fetchEnvBranch(ctx, name)
	if err != nil && p.subject.Failures < attemptsMax {
		return false, err
	}
	if p.envBranch.Name != "" {
		return true, nil
	}
	if err != nil {
		p.Log.Warn("cannot fetch an environment branch", "repository", p.repository.Name, "branch", name, "error", err)
	}
	_, err = p.retirePush(ctx)
	return false, err
}

// followSettings gives an environment branch's rollout the default branch's new settings and policies.
func (p *pass) followSettings(ctx context.Context) error {
	s, r := &p.Push, p.rollout
	if r == nil || p.envBranch.Name == "" || r.Tip == p.tip {
		return nil
	}
	if s.Scanned != s.Tip { // the default branch may have been the reason that the tip could not be read
		s.Tip = s.Scanned
		return nil
	}
	if s.Tip != p.pushedTip() { // following the tip does it
		return nil
	}
	return p.rebasePush(ctx)
}

// selectChanges selects the stacks of the subject's branch that commit has changed since an ancestor.
func (p *pass) selectChanges(from, commit string) rollout.Selection {
	if p.envBranch.Name == "" {
		return rollout.Selection{Commit: commit, Trusted: from, Diff: true}
	}
	return rollout.Selection{Commit: commit, Trusted: p.tip, Diff: true, EnvBranch: rollout.EnvBranch{Name: p.envBranch.Name, Tip: commit, Base: from}}
}

// mergedSubject returns the subject that plans what the pull request's merge has left unapplied,
// or "". In doubt it is the default branch's: a pull request that was never planned does not know that name.
func (p *pass) mergedSubject() string {
	switch pr := p.PullRequest; {
	case !pr.Merged:
		return ""
	case p.DefaultBranch == "" || pr.Base == p.DefaultBranch:
		return v1.RolloutPush
	case pr.Base == p.EnvBase || p.rollout != nil && pr.Base == p.rollout.EnvBranch.Name:
		return pushSubject(pr.Base)
	}
	return ""
}
