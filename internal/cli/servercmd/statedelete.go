package servercmd

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/support/problem"
)

func newStateDeleteVersionCmd(g *globals) *cobra.Command {
	const example = "assize state delete-version network-prod 41"
	var yes bool
	cmd := g.newCommand(commandSpec{
		use: "delete-version STACK VERSION", short: "Delete an earlier state version for good", example: "  " + example,
		args: requireTwoArgs("a stack", "a version", example),
		long: `VERSION is a number or ID from "assize state versions". Other versions, backups
and the saved plans of runs may contain the same values.`,
		do: func(ctx context.Context, r *connection, args []string) error {
			s, err := r.findStack(ctx, args[0])
			if err != nil {
				return err
			}
			v, err := r.findStateVersion(ctx, s, args[1])
			if err != nil {
				return err
			}

			if !yes && (!g.CanPrompt() || !g.Confirm(ctx, fmt.Sprintf("Delete version %d of %s for good?", v.Sequence, s.Name))) {
				return problem.New(api.Refused, "nothing was deleted: it needs confirmation").WithHint("pass --yes")
			}
			if err := r.Ask(ctx, v1.DeleteStateVersion{Version: v.ID}, nil); err != nil {
				return err
			}
			return printResult(g, r, v, "Deleted version %d of %s.", v.Sequence, s.Name)
		},
	})
	cmd.Flags().BoolVar(&yes, "yes", false, "skip confirmation; required without a terminal")
	return cmd
}
