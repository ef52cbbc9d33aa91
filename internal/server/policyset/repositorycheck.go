package policyset

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/set"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Checked counts the policies that compiled and the tests that ran.
type Checked struct{ Policies, Tests int }

// CheckRepository compiles every policy that cfg lists, in the combinations that the stack
// directories get, and runs their tests. It stops at the first combination that fails.
func CheckRepository(ctx context.Context, engines []policy.Engine, cfg repo.Config, dirs []string) (Checked, error) {
	c := repositoryCheck{engines: engines, combinations: map[string]bool{}, tested: map[string]bool{}}
	for _, dir := range dirs {
		if err := c.checkDirectory(ctx, cfg, dir); err != nil {
			return c.Checked, err
		}
	}
	for i, p := range cfg.Settings.Policies {
		if slices.ContainsFunc(dirs, p.Binds) {
			continue
		}
		if err := c.checkDirectory(ctx, withUnbound(cfg, i), "."); err != nil {
			return c.Checked, err
		}
	}
	return c.Checked, nil
}

// withUnbound returns cfg as it would apply to a future stack matched by the policy at index i, a policy that matches
// no stack yet.
func withUnbound(cfg repo.Config, i int) repo.Config {
	root := *cfg.Settings
	root.Policies = nil
	for _, p := range cfg.Settings.Policies {
		if len(p.Stacks) == 0 || slices.Equal(p.Stacks, cfg.Settings.Policies[i].Stacks) {
			p.Stacks, p.ExcludeStacks = nil, nil
			root.Policies = append(root.Policies, p)
		}
	}
	cfg.Settings = &root
	return cfg
}

type repositoryCheck struct {
	Checked
	engines      []policy.Engine
	combinations map[string]bool
	tested       map[string]bool // by path and digest
}

func (c *repositoryCheck) checkDirectory(ctx context.Context, cfg repo.Config, dir string) error {
	entries := cfg.Settings.PolicySet("", dir).Policies
	id := fmt.Sprint(entries)
	if len(entries) == 0 || c.combinations[id] {
		return nil
	}
	c.combinations[id] = true
	b, err := compileRepository(ctx, c.engines, cfg, dir)
	if err != nil {
		return err
	}
	if err := checkFixtureSize(cfg.Root, entries); err != nil {
		return err
	}
	var linked []set.Policy
	var built []v1.BuiltPolicy
	for i, p := range b.out.Policies[:len(b.linked)] { // the entries of b.out.Policies after these are checks, not policies
		if !c.tested[p.Path+p.Digest] {
			c.tested[p.Path+p.Digest] = true
			linked, built = append(linked, b.linked[i]), append(built, p)
		}
	}
	b.linked, b.out.Policies = linked, built
	err = b.testPolicies()
	for _, p := range b.out.Policies {
		c.Policies++
		c.Tests += p.Tests
	}
	return err
}

func checkFixtureSize(root string, entries []settings.Policy) error {
	for _, p := range entries {
		if treeSize(filepath.Join(root, repo.FixtureDir(root, p.Path))) > policyMax {
			return problem.New(api.TooLarge, "the fixtures of policy %s exceed %d MiB", p.Path, policyMax>>20).WithHint("test it with smaller plans")
		}
	}
	return nil
}
