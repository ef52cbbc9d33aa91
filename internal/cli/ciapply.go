package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/ci"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/problem"
)

const ciApplyHelp = `Apply the plans of assize ci plan, and record the commit as applied. Exits 3, before
anything runs, if they are for another commit or another pipeline has applied since.`

func newCIApplyCmd(g *globals) *cobra.Command {
	c := &ciCommand{g: g, silent: true}
	cmd := &cobra.Command{
		Use:     "apply",
		Short:   "Apply the plans of a merge",
		Long:    ciApplyHelp + "\n\n" + ciHelp,
		Example: "  assize ci apply\n  assize ci apply --branch main",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return c.run(cmd.Context(), "Not fully applied", c.applyMerge)
		},
	}
	c.addFlags(cmd)
	return cmd
}

func (c *ciCommand) applyMerge(ctx context.Context) error {
	if c.job.Branch == "" {
		return problem.New(api.Refused, "only a pipeline of the branch %s applies", c.job.Target).WithHint("merge the change first")
	}
	if err := c.plans.CheckKey(); err != nil {
		return err
	}
	m, err := c.plans.Verify(&c.job)
	if err != nil {
		return err
	}
	h, err := c.job.ReadHistory(ctx)
	if err != nil {
		return err
	}

	c.report.Verdict = "Applied"
	if done, err := h.CheckApply(m.Rollout.ID, m.Seen); err != nil {
		return err
	} else if done {
		fmt.Fprintln(c.g.Out, "These plans have been applied; there is nothing left to do.")
		return nil
	}

	m.Rollout.Verdict, m.Rollout.NextStep = c.report.Verdict, ""
	c.report.Rollout, c.silent = m.Rollout, false
	if err := c.plans.Extract(c.top); err != nil {
		return err
	}
	return c.g.withRollout(ctx, c.choice, false, func(ctx context.Context, r *rolloutCommand) error { return c.applyRecorded(ctx, r, h) })
}

// applyRecorded records the start before the first change, so that a killed job is caught up too.
func (c *ciCommand) applyRecorded(ctx context.Context, r *rolloutCommand, h ci.History) error {
	if err := r.lockForPolicies(command.PolicyFlags{}); err != nil {
		return err
	}
	keys, err := r.Resume(nil)
	if err != nil {
		return err
	}
	if err := c.job.WriteRecord(ctx, &h, h.Record.Start(c.job.Commit, c.report.ID, keyNames(keys))); err != nil {
		return err
	}

	if slices.ContainsFunc(keys, r.Unfinished) {
		r.publish = c.addResults
		err = r.applyStacks(ctx, keys, applyOptions{})
	}
	if err != nil || slices.ContainsFunc(keys, r.Unfinished) {
		fmt.Fprintln(c.g.Out, "Next: run the whole pipeline again, or merge a fix. Either plans what is left.")
		return cmp.Or[error](err, &command.Exit{Code: command.ExitError})
	}

	if err := c.job.WriteRecord(context.WithoutCancel(ctx), &h, h.Record.End()); err != nil {
		return fmt.Errorf("every stack is applied, but the job %w", err)
	}
	fmt.Fprintf(c.g.Out, "Recorded commit %.8s of %s as applied.\n", c.job.Commit, c.job.Branch)
	return nil
}
