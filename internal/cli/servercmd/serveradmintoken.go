package servercmd

import (
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/internal/server/daemon"
)

func newServerAdminTokenCmd(g *globals) *cobra.Command {
	return &cobra.Command{
		Use:   "admin-token",
		Short: "Print a new administrator token and revoke the previous one",
		Long: `Replace the token of the user admin in the database at DATABASE_URL, and print it.

Use this for the first sign-in to a server in a container, or if the token is
lost or has expired. Servers can keep running. Their admin-token files stop
working.`,
		Example: `  (umask 077; DATABASE_URL=postgres://... assize server admin-token > admin.token)`,
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			token, expires, err := daemon.ReplaceAdminToken(cmd.Context(), os.Getenv("DATABASE_URL"))
			if err != nil {
				return err
			}
			printExpiry(g, expires)
			_, err = fmt.Fprintln(g.Out, token)
			return err
		},
	}
}
