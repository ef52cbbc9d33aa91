package ci

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"

	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
)

// readBranches reads the branches setting from the default branch, so that all branches agree on which branch applies a
// stack. If the setting lists the job's own branch, the job applies that branch.
func (j *Job) readBranches(ctx context.Context) (err error) {
	if j.defaultBranch == "" {
		if j.defaultBranch, err = j.Checkout.RemoteHead(ctx); err != nil {
			return err
		}
		if j.awaitsDefault {
			if err := j.chooseWork(); err != nil {
				return err
			}
		}
		j.defaultBranch = cmp.Or(j.defaultBranch, j.Branch, j.Target)
	}
	if j.Tip, err = j.Checkout.FetchBranch(ctx, j.defaultBranch); err != nil {
		return err
	}
	text, err := j.Checkout.ReadIfPresent(ctx, j.Tip, path.Join(j.Dir, repo.ConfigName))
	if err != nil {
		return err
	}
	root, err := settings.ParseRoot(repo.ConfigName, text)
	if err != nil {
		return &run.PolicyError{Err: fmt.Errorf("on %s: %w", j.defaultBranch, err)}
	}

	j.branches = root.Branches
	if j.isEnvironmentBranch(j.pushed) {
		j.Branch, j.Target = j.pushed, ""
	}
	j.Stacked = j.Stacked && !j.isEnvironmentBranch(j.Target)
	return nil
}

func (j *Job) isEnvironmentBranch(name string) bool {
	return name != j.defaultBranch && slices.ContainsFunc(j.branches, func(b settings.Branch) bool { return b.Name == name })
}

// OtherBranch returns the branch that applies a stack, or "" if the job's branch does.
func (j *Job) OtherBranch(k stack.Key) string {
	owner := j.defaultBranch
	for _, b := range slices.Backward(j.branches) { // go backward, so that the first matching entry wins
		if slices.ContainsFunc(b.Stacks, func(pattern string) bool { return stack.Selects(pattern, k.String()) }) {
			owner = b.Name
		}
	}

	own := cmp.Or(j.Branch, j.Target)
	if !j.isEnvironmentBranch(own) {
		own = j.defaultBranch
	}
	if owner == own {
		return ""
	}
	return owner
}
