package cli

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/ci"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/stack"
)

const ciPlanHelp = `In a pull request, plan the affected stacks under the policies of its base. After a
merge, plan what has changed since the last applied commit, and save the plans for
assize ci apply.`

func newCIPlanCmd(g *globals) *cobra.Command {
	c := &ciCommand{g: g}
	cmd := &cobra.Command{
		Use:     "plan",
		Short:   "Plan a pull request or a merge",
		Long:    ciPlanHelp + "\n\n" + ciHelp,
		Example: "  assize ci plan\n  assize ci plan --target main",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return c.run(cmd.Context(), "Plan failed", func(ctx context.Context) error {
				if err := os.RemoveAll(c.plans.Path); err != nil {
					return err
				}
				if !cmd.Flags().Changed("lock") { // its credentials may be read-only, and the apply checks the state
					_ = cmd.Flags().Set("lock", "false") // a valid value
				}
				if c.job.Branch != "" {
					return c.planMerge(ctx)
				}
				return c.planPullRequest(ctx)
			})
		},
	}
	c.addFlags(cmd)
	cmd.Flags().BoolVar(&c.choice.all, "all", false, "select every stack in the repository")
	cmd.Flags().StringVar(&c.job.Target, "target", "", "plan a change that is to be merged into `BRANCH`")
	cmd.Flags().IntVar(&c.job.PullRequest, "pull-request", 0, "`NUMBER` of the pull request to comment on")
	return cmd
}

func (c *ciCommand) addNote(text string) {
	c.g.printWarnings(text)
	c.report.Warnings = append(c.report.Warnings, text)
}

func (c *ciCommand) planPullRequest(ctx context.Context) error {
	dir, remove, err := c.job.Checkout.AddWorkTree(ctx, c.job.Tip)
	if err != nil {
		return err
	}
	defer remove()

	dir = filepath.Join(dir, c.job.Dir)
	if err := os.MkdirAll(dir, 0o700); err != nil { // the pull request may add it
		return err
	}
	base, err := repo.Open(ctx, dir)
	if err != nil {
		return &command.Exit{Code: command.ExitPolicy, Err: fmt.Errorf("on %s: %w", c.job.Target, err)}
	}

	switch h, err := c.job.ReadHistory(ctx); {
	case err != nil:
		c.addNote(err.Error())
	case h.Record.Applied == "" && c.job.Stacked:
	case h.Record.Applied == "":
		c.choice.all = true
		c.addNote("no commit of " + c.job.Target + " is recorded as applied, so every stack is planned")
	case h.Record.Applied != c.job.Tip:
		c.addNote(fmt.Sprintf("%s is applied only up to commit %.8s; the pipeline after the merge also applies the rest", c.job.Target, h.Record.Applied))
	}

	c.choice.base = "refs/remotes/origin/" + c.job.Target
	c.report.NextStep = "Review and merge."
	return c.g.withRollout(ctx, c.choice, false, func(ctx context.Context, r *rolloutCommand) error {
		affected, err := r.Repository.AffectedUnder(ctx, base, c.choice.base)
		if err != nil {
			return err
		}
		var o planOptions
		o.policies.Trusted = &base.Config
		_, err = c.planAffected(ctx, r, affected, nil, o)
		return err
	})
}

func (c *ciCommand) planMerge(ctx context.Context) error {
	h, err := c.job.ReadHistory(ctx)
	if err := cmp.Or(err, c.plans.CheckKey()); err != nil {
		return err
	}
	if err := h.CheckOrder(); err != nil {
		c.silent = true
		return err
	}
	if h.Base() == "" {
		c.choice.all = true
		c.addNote("no earlier commit of " + c.job.Branch + " is recorded as applied, so every stack is planned")
	}

	before, err := ci.StampFiles(os.DirFS(c.top), ".")
	if err != nil {
		return err
	}
	c.choice.base = cmp.Or(h.Base(), c.job.Commit)
	c.report.Commit, c.report.BaseCommit, c.report.NextStep = c.job.Commit, h.Base(), "The pipeline's apply job applies these plans."
	return c.g.withRollout(ctx, c.choice, false, func(ctx context.Context, r *rolloutCommand) error {
		affected, err := r.Repository.Affected(ctx, c.choice.base)
		if err != nil {
			return err
		}
		keys, err := c.planAffected(ctx, r, affected, h.Record.Touched, planOptions{backUpMoves: true})
		if err != nil {
			return err
		}
		return c.savePlans(r, keys, before, h.Record)
	})
}

// planAffected plans the affected stacks and more, and returns their keys.
func (c *ciCommand) planAffected(ctx context.Context, r *rolloutCommand, affected api.Affected, more []string, o planOptions) ([]stack.Key, error) {
	if err := r.lockForPolicies(o.policies); err != nil {
		return nil, err
	}

	all, selected := r.Repository.Keys(), slices.Concat(keyNames(r.Repository.KeysOf(affected)), more)
	for _, key := range more {
		if !slices.Contains(keyNames(all), key) {
			c.report.Risks = append(c.report.Risks, key+" is no longer a stack, but an unfinished apply may have created its resources")
		}
	}
	c.g.printWarnings(c.report.Risks...)
	keys := r.selectUnits(slices.DeleteFunc(all, func(k stack.Key) bool { return !c.choice.all && !slices.Contains(selected, k.String()) }))

	r.publish = c.addResults
	planned, err := r.planStacks(ctx, keys, o)
	report := &c.report
	report.ID, report.Diagnostics = planned.ID, r.Repository.Diagnostics()
	report.Risks = append(report.Risks, rollout.ListRisks(r.Repository.Notices)...)
	report.Warnings = append(report.Warnings, r.Repository.WarningsFor(keys...)...)
	report.Verdict = "Planned"
	if !slices.ContainsFunc(planned.Stacks, rollout.Unfinished) {
		report.Verdict, report.NextStep = "No changes", ""
	}
	return keys, err
}

func (c *ciCommand) savePlans(r *rolloutCommand, keys []stack.Key, before ci.Stamps, seen rollout.PipelineRecord) error {
	if private, _ := filepath.Rel(c.top, runner.PrivateDir(c.top)); !filepath.IsLocal(private) {
		return problem.New(api.Invalid, "the plans are outside the checkout, because a stack reads all of its files").WithHint("narrow that stack's pattern")
	}

	var bound []string
	for _, k := range keys {
		for _, path := range r.BoundPaths(k) {
			if name, err := filepath.Rel(c.top, path); err == nil {
				bound = append(bound, filepath.ToSlash(name))
			}
		}
	}
	names, err := ci.ListCarried(os.DirFS(c.top), before, bound)
	if err != nil {
		return err
	}

	m := ci.Manifest{Branch: c.job.Branch, Dir: c.job.Dir, Seen: seen, Rollout: c.report.Rollout}
	if err := c.plans.Write(m, os.DirFS(c.top), names); err != nil {
		return err
	}
	fmt.Fprintf(c.g.Out, "The plans are saved in %s.\nNext: assize ci apply\n", c.plans.Path)
	changes := slices.ContainsFunc(keys, r.Unfinished)
	return appendStepFile("GITHUB_OUTPUT", "saved=true\nhas-changes=%t\n", changes)
}
