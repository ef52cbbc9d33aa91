package servercmd

import (
	"context"
	"io"

	"github.com/spf13/cobra"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report/page"
)

func newRunEvidenceCmd(g *globals) *cobra.Command {
	return g.runCommand(commandSpec{
		use: "evidence RUN", short: "Export signed evidence for a run that has ended",
		long:    `Prints an in-toto statement in a DSSE envelope. Check it with "assize verify".`,
		example: `  assize run evidence RUN > evidence.json`,
	}, func(ctx context.Context, r *connection, found v1.Run) error {
		var doc v1.Evidence
		if err := r.Ask(ctx, v1.ShowEvidence{Run: found.ID}, &doc); err != nil {
			return err
		}
		return page.JSON(g.Out, doc)
	})
}

func newRunPublicKeyCmd(g *globals) *cobra.Command {
	return g.newCommand(commandSpec{
		use: "public-key", short: "Print the public key that verifies the server's evidence", site: true, args: cobra.NoArgs,
		example: `  assize run public-key > assize.pub`,
		do: func(ctx context.Context, r *connection, _ []string) error {
			var key v1.EvidenceKey
			if err := r.Ask(ctx, v1.ShowEvidenceKey{}, &key); err != nil {
				return err
			}
			if r.JSON {
				return page.JSON(g.Out, key)
			}
			_, err := io.WriteString(g.Out, key.PEM)
			return err
		},
	})
}
