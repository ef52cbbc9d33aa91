package cli

import (
	"context"

	"github.com/spf13/cobra"
)

const driftHelp = `Say which stacks are no longer what their configuration says: something was changed
outside of it, or was never applied. Nothing is saved or changed, and no policy is
asked.

In the directory of a stack it is about that stack, elsewhere about all of them.

  assize drift
  assize drift infra/network:prod 'infra/dns*'

What to do about it: assize plan STACK, which is judged, and assize apply STACK.
`

func newDriftCmd(g *Globals) *cobra.Command {
	var c choice
	var json bool
	cmd := &cobra.Command{
		Use:   "drift [STACK...]",
		Short: "Say which stacks are not what their configuration says",
		Long:  driftHelp + exitHelp,
		RunE: func(cmd *cobra.Command, args []string) error {
			c.args = args
			return drift(cmd.Context(), g, c, json)
		},
	}
	c.register(cmd)
	cmd.Flags().BoolVar(&c.all, "all", false, "every stack of the repository")
	cmd.Flags().BoolVar(&json, "json", false, "print events on standard output, and nothing else")
	return cmd
}

func drift(ctx context.Context, g *Globals, c choice, json bool) error {
	if err := c.valid(); err != nil {
		return err
	}
	return g.withRollout(ctx, c, json, func(ctx context.Context, r *rolloutCommand) error {
		keys, err := c.namedOrHere(r.Repository)
		if err != nil {
			return err
		}
		if len(keys) == 0 || c.all {
			keys = r.Repository.Keys()
		}
		if len(keys) == 0 {
			return r.nothing("There is no stack here.")
		}
		result, err := r.Drift(ctx, keys)
		if err := r.finish(result, err); err != nil || result.Counts.Drifted == 0 {
			return err
		}
		return &Exit{Code: ExitUnknown}
	})
}
