package commits

import (
	"cmp"
	"context"
	"maps"
	"slices"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/stack"
)

// checkoutEnvBranch returns a work tree of the commit that a change to an environment
// branch is compared with, or "" for the default branch.
func (rd *reader) checkoutEnvBranch(ctx context.Context, m *mirror, b hosted.EnvBranch) (dir string, _ error) {
	if b.Name == "" || rd.request.Kind == v1.RolloutDrift {
		return "", nil
	}
	snapshot, _, err := rd.fetchSnapshot(ctx, m, b.Base)
	if err != nil {
		return "", err
	}
	checkout, err := m.Checkout(ctx, "branch", snapshot)
	if err != nil {
		return "", err
	}
	return checkout.Dir(), nil
}

// openFormer returns the stacks as they are deployed before the change. If an environment
// branch cannot be read, the default branch stands in, so that a pull request can repair it.
func (r *selector) openFormer() *repo.Repository {
	if r.BranchDir != "" {
		if former, err := repo.OpenCheckout(git.MirrorCheckout(r.BranchDir), r.Repository, repo.External{}); err == nil {
			return former
		}
	}
	return r.base
}

// envBranchOf returns the first environment branch that lists a stack, or "".
func (r *selector) envBranchOf(key string) string {
	return rulesOf(r.base.Config.Settings).BranchOf(key, r.DefaultBranch)
}

// dropOtherBranches deselects the stacks that are applied from another branch.
func (r *selector) dropOtherBranches() {
	dropped := map[string][]string{}
	for _, key := range slices.Sorted(maps.Keys(r.via)) {
		if branch := r.envBranchOf(key); branch != r.EnvBranch.Name {
			dropped[branch] = append(dropped[branch], key)
			r.elsewhere = append(r.elsewhere, key)
			delete(r.via, key)
		}
	}
	for _, branch := range slices.Sorted(maps.Keys(dropped)) {
		if !r.Drift {
			r.out.Warnings = append(r.out.Warnings, "not planned here, but in pull requests into "+cmp.Or(branch, r.DefaultBranch)+": "+stack.Abbreviate(dropped[branch], 10))
		}
	}
	keys := r.head.Keys()
	for _, b := range r.base.Config.Settings.Branches {
		for _, pattern := range b.Stacks {
			if b.Name == r.EnvBranch.Name && !slices.ContainsFunc(keys, func(k stack.Key) bool { return stack.Selects(pattern, k.String()) }) {
				r.out.Warnings = append(r.out.Warnings, "no stack matches "+pattern+" of branches."+b.Name)
			}
		}
	}
}
