package servercmd

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/support/httpbind"
)

func newStateDeletedCmd(g *globals) *cobra.Command {
	return command.NewGroup("deleted", "Recover the state of deleted stacks", newDeletedListCmd(g), newDeletedPullCmd(g))
}

func newDeletedListCmd(g *globals) *cobra.Command {
	r := newConnection(g)
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List deleted stacks that had state",
		Long: `List an organisation's deleted stacks that had state. Owners can download the
last state for 30 days after deletion.`,
		Example: `  assize state deleted list`,
		Args:    cobra.NoArgs,
		RunE:    func(cmd *cobra.Command, _ []string) error { return g.deletedList(cmd.Context(), r) },
	}
	r.AddFlags(cmd)
	r.AddJSONFlag(cmd)
	return cmd
}

func (g *globals) deletedList(ctx context.Context, r *connection) error {
	in, err := r.ResolveOrganisation(ctx)
	if err != nil {
		return err
	}
	deleted, err := listItems[v1.DeletedStack](ctx, r, 0, func(p v1.Paging) httpbind.Request {
		return v1.ListDeleted{Organisation: in, Paging: p}
	})
	if err != nil {
		return err
	}
	return printTable(g, r, deleted, "NAME,ID,SERIAL,SIZE,DELETED", func(d v1.DeletedStack) []string {
		return []string{d.Name, d.Stack, fmt.Sprint(d.Serial), fmt.Sprint(d.Size), command.FormatTime(d.Deleted)}
	})
}

func newDeletedPullCmd(g *globals) *cobra.Command {
	r := newConnection(g)
	var to string
	cmd := &cobra.Command{
		Use:   "pull ID",
		Short: "Download a deleted stack's last state",
		Long: `Download a deleted stack's last state by stack ID. To restore the stack, import
the downloaded file.`,
		Example: `  assize state deleted pull stk_2ENL... -o network.tfstate
  assize state import network network.tfstate`,
		Args: command.RequireOneArg("deleted stack", "assize state deleted pull stk_2ENL..."),
		RunE: func(cmd *cobra.Command, args []string) error {
			return g.downloadTo(cmd.Context(), r, v1.DownloadDeleted{Stack: args[0]}, to)
		},
	}
	r.AddFlags(cmd)
	cmd.Flags().StringVarP(&to, "output", "o", "", "`FILE` to write, instead of standard output")
	return cmd
}
