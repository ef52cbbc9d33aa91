package servercmd

import (
	"context"

	"github.com/spf13/cobra"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/httpbind"
)

func newSigningKeyCmd(g *globals) *cobra.Command {
	list := g.newCommand(commandSpec{
		use: "list", short: "List the keys that sign workload identity tokens", site: true, args: cobra.NoArgs, example: "  assize signing-key list",
		do: func(ctx context.Context, r *connection, _ []string) error {
			return printIssuerKeys(ctx, r, v1.ShowIssuerKeys{})
		},
	})
	var rotation v1.RotateIssuerKey
	rotate := g.newCommand(commandSpec{
		use: "rotate", short: "Rotate the key that signs workload identity tokens", site: true, args: cobra.NoArgs, example: "  assize signing-key rotate",
		long: "The new key is published now and starts to sign in 24 hours. Requires a site administrator.",
		do:   func(ctx context.Context, r *connection, _ []string) error { return printIssuerKeys(ctx, r, rotation) },
	})
	rotate.Flags().BoolVar(&rotation.Revoke, "revoke", false, "delete all other keys now; running applies can lose their credentials")
	evidence := g.newCommand(commandSpec{
		use: "replace-evidence", short: "Replace the key that signs run evidence", site: true, args: cobra.NoArgs,
		long:    "Save the old public key first: evidence that was already exported needs it. Requires a site administrator.",
		example: "  assize run public-key > old.pub\n  assize signing-key replace-evidence",
		do: func(ctx context.Context, r *connection, _ []string) error {
			var key v1.EvidenceKey
			if err := r.Ask(ctx, v1.ReplaceEvidenceKey{}, &key); err != nil {
				return err
			}
			return printResult(g, r, key, "Evidence is now signed with key %s. Next: assize run public-key", key.ID)
		},
	})
	return command.NewGroup("signing-key", "Rotate the server's signing keys", list, rotate, evidence)
}

func printIssuerKeys(ctx context.Context, r *connection, request httpbind.Request) error {
	var out v1.IssuerKeys
	if err := r.Ask(ctx, request, &out); err != nil {
		return err
	}
	if r.JSON {
		return page.JSON(r.g.Out, out)
	}
	return printTable(r.g, r, out.Keys, "ID,STATUS,SIGNS FROM", func(k v1.IssuerKey) []string { return []string{k.ID, k.Status, command.FormatTime(k.Activates)} })
}
