package cli

import (
	"cmp"
	"context"
	"slices"

	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file decides which environment's job is responsible for a stack (docs/reference/ci.md#environments).

// assignEnvironments records the environment of each present and deleted stack. target is the branch that a pull request
// is to be merged into, or nil. It decides for the stacks that it has, so that a change cannot choose its secrets.
func (c *ciCommand) assignEnvironments(ctx context.Context, r, target *repo.Repository, record rollout.PipelineRecord) error {
	if len(c.choice.environments) == 0 {
		return nil
	}
	if err := c.checkEnvironmentNames(r, cmp.Or(target, r)); err != nil {
		return err
	}

	c.environments = map[string]string{}
	for _, s := range r.Scan.Stacks {
		if s.Stage.Fault == "" {
			c.environments[s.Key.String()] = s.Environment
		}
	}
	if target != nil {
		// A pull request that introduces the list of environments has no other source for their names.
		introducesList := len(target.Config.Settings.Stages) == 0 && len(r.Config.Settings.Stages) > 0
		for _, s := range target.Scan.Stacks {
			if s.Stage.Fault == "" && !introducesList {
				c.environments[s.Key.String()] = s.Environment
			}
		}
	}

	for _, key := range record.Keys() {
		if c.environments[key] != "" || isStack(r, key) {
			continue
		}
		name, err := c.findFormerEnvironment(ctx, r, key, record.Of(key))
		if err != nil {
			return err
		}
		c.environments[key] = name
	}
	return nil
}

// checkEnvironmentNames refuses an unknown environment. A listed one may be empty, because its job outlives its stacks.
func (c *ciCommand) checkEnvironmentNames(r, target *repo.Repository) error {
	known := slices.Concat(r.Config.Settings.EnvironmentNames(), target.Config.Settings.EnvironmentNames(), target.Environments())
	unlisted := slices.DeleteFunc(slices.Clone(c.choice.environments), func(name string) bool { return slices.Contains(known, name) })
	if _, err := r.FilterEnvironments(unlisted); err != nil {
		return replaceHint(err, problem.Hint(err)+"; after you rename or remove one, delete the pipeline's file, and write it again with assize init --ci SERVICE")
	}
	return nil
}

// findFormerEnvironment returns the environment whose job reports a deleted stack: the one that last applied it, or else
// the one that it would have now, or else the last one.
func (c *ciCommand) findFormerEnvironment(ctx context.Context, r *repo.Repository, key string, p rollout.StackProgress) (string, error) {
	k, err := stack.ParseKey(key)
	if err != nil {
		return "", err
	}
	listed := r.Config.Settings.EnvironmentNames()
	for _, commit := range []string{p.Existed, p.Applied, p.Started} {
		if commit == "" {
			continue
		}
		// A commit that cannot be read is no longer on the branch.
		if name, _ := c.job.EnvironmentAt(ctx, commit, k); slices.Contains(listed, name) {
			return name, nil
		}
	}
	now, _ := r.Config.Declared(k) // after an error, it has no stage
	if now.Stage.Position == 0 && len(listed) > 0 {
		return listed[len(listed)-1], nil
	}
	return now.Environment, nil
}

// isInEnvironment reports whether --environment includes a stack.
func (c *ciCommand) isInEnvironment(key string) bool {
	return len(c.choice.environments) == 0 || slices.Contains(c.choice.environments, c.environments[key])
}

// checkPlaced returns an error for the first of keys that has no environment, and that therefore no job would apply.
func (c *ciCommand) checkPlaced(r *repo.Repository, keys []stack.Key) error {
	if len(c.choice.environments) == 0 { // the job selects such a stack, and its plan fails
		return nil
	}
	for _, k := range keys {
		s, _ := r.Graph.Stack(k)
		if err := settings.CheckEnvironment(k, s.Stage); err != nil {
			return err
		}
	}
	return nil
}

// describeEnvironments adds their environments to the report's stacks. pending lists the stacks of all jobs that have changed.
func (c *ciCommand) describeEnvironments(g stack.Graph, pending []stack.Key) {
	for i, reported := range c.report.Stacks {
		k, _ := stack.ParseKey(reported.Key) // the graph has no stack for an invalid key
		s, _ := g.Stack(k)
		if s.Stage.Position == 0 {
			continue
		}
		earlier := keysWhere(g.EarlierCounterparts(k), func(other stack.Key) bool { return slices.Contains(pending, other) })
		c.report.Stacks[i].Environment = cmp.Or(c.environments[reported.Key], s.Environment)
		c.report.Stacks[i].EnvironmentOrder = s.Stage.Position
		c.report.Stacks[i].PromotedFrom = keyNames(earlier)
	}
}
