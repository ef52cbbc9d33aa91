package cli

import (
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/internal/ci"
)

const ciReportHelp = `Run this after an apply job has failed. If that job has written no comment, as when
its approval was rejected or its runner was lost, tell the merged pull requests that
still expect its apply. Give it the same selection as assize ci plan.`

func newCIReportCmd(g *globals) *cobra.Command {
	c := &ciCommand{g: g}
	cmd := &cobra.Command{
		Use:     "report [STACK...]",
		Short:   "Comment on an apply job that has reported nothing",
		Long:    ciReportHelp + "\n\n" + ciHelp,
		Example: "  assize ci report --environment production",
		RunE: func(cmd *cobra.Command, args []string) error {
			c.choice.args = args
			c.stacks = os.Getenv(ci.StacksVariable)
			if err := c.prepare(cmd.Context()); err != nil {
				return err
			}
			if err := c.requireBranch(); err != nil {
				return err
			}
			numbers, err := c.job.ReportSilentApply(cmd.Context())
			if err != nil {
				return err
			}
			for _, number := range numbers {
				fmt.Fprintf(g.Out, "Commented on pull request %d.\n", number)
			}
			if len(numbers) == 0 {
				fmt.Fprintln(g.Out, "No pull request still expects this apply.")
			}
			return nil
		},
	}
	c.addJobFlags(cmd)
	c.choice.addFilterFlags(cmd)
	cmd.Flags().StringVar(&c.job.URL, "job-url", "", "`URL` of the apply job's log")
	return cmd
}
