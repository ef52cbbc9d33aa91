package cli

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/internal/checkout"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
)

const discardHelp = `Remove saved plans, so that no later assize apply runs them. Resources and states
do not change, and plans saved with --out stay. So do the plans of an AI assistant,
unless you pass --assistant.

In a stack's directory, discards that stack's plan. Elsewhere, discards the last
rollout and its plans. With --environment, discards only the plans of its stacks.`

func newDiscardCmd(g *globals) *cobra.Command {
	c := stackSelection{parallel: 1, destroys: lastRolloutDestroys}
	cmd := &cobra.Command{
		Use:   "discard [STACK...]",
		Short: "Remove saved plans without applying them",
		Long:  discardHelp,
		Example: `  assize discard
  assize discard infra/network:prod`,
		RunE: func(cmd *cobra.Command, args []string) error {
			c.args = args
			if err := c.validate(); err != nil {
				return err
			}
			return g.withRollout(cmd.Context(), c, false, func(ctx context.Context, r *rolloutCommand) error { return r.runDiscard(ctx) })
		},
	}
	cmd.Flags().StringVarP(&c.dir, "chdir", "C", ".", "run in `DIR`; relative paths start there")
	cmd.Flags().BoolVar(&c.all, "all", false, "discard the last rollout and the saved plan of every stack")
	c.addEnvironmentFlag(cmd)
	return cmd
}

func (r *rolloutCommand) runDiscard(ctx context.Context) error {
	if err := r.Lock(); err != nil {
		return err
	}
	d, err := r.discardSelection()
	r.g.printWarnings(d.Warnings...)
	if err != nil {
		return err
	}

	names := func(keys []stack.Key) string { return page.Visible(stack.Abbreviate(keyNames(keys), 20)) }
	if d.Rollout {
		fmt.Fprintln(r.g.Out, "Discarded the last rollout.")
	}
	if len(d.Stacks) > 0 {
		fmt.Fprintf(r.g.Out, "Discarded the plans of %s.\n", names(d.Stacks))
	} else if !d.Rollout {
		fmt.Fprintln(r.g.Out, "There is nothing to discard.")
	}

	inRollout, alone := checkout.Unapplied(r.Repository)
	if len(inRollout) > 0 {
		fmt.Fprintf(r.g.Out, "The last rollout is still pending for %s.\n", names(inRollout))
	}
	if len(alone) > 0 {
		fmt.Fprintf(r.g.Out, "Separate plans remain for %s; apply or discard them by name.\n", names(alone))
	}
	if r.g.owner == stack.Person && r.choice.all {
		r.g.noteAssistantPlans(ctx, r.choice.dir)
	}
	return nil
}

func (r *rolloutCommand) discardSelection() (checkout.Discarded, error) {
	switch c := r.choice; {
	case len(c.environments) > 0: // the rollout stays, for the stacks of the other environments
	case c.all:
		return r.DiscardAll()
	case c.isSingleStack(): // open the stack directly, because the graph may lack it
		j, err := c.singleStack().openJob(r.g, settings.Plan)
		if err != nil {
			return checkout.Discarded{}, err
		}
		return r.DiscardStacks([]stack.Key{j.Key})
	case len(c.args) == 0:
		return r.DiscardPending()
	}

	keys, err := r.choice.namedOrHere(r.Repository)
	if err != nil {
		return checkout.Discarded{}, err
	}
	return r.DiscardStacks(keys)
}
