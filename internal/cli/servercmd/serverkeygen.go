package servercmd

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/support/kms"
)

func newServerKeygenCmd(g *globals) *cobra.Command {
	var kmsKey string
	cmd := &cobra.Command{
		Use:   "keygen",
		Short: "Generate an encryption key, optionally protected by AWS KMS",
		Long: `Print a new key for --artifact-key-file or ASSIZE_ARTIFACT_KEY.

With --kms-key the output is KMS ciphertext, which servers decrypt at startup
with the standard AWS credentials. Back it up either way. See docs/operations/artifacts.md.`,
		Example: `  (umask 077; assize server keygen > artifacts.key)
  assize server keygen --kms-key alias/assize > artifacts.key`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			entry := artifact.NewKey()
			if cmd.Flags().Changed("kms-key") {
				if entry, err = kms.Generate(cmd.Context(), kmsKey); err != nil {
					return err
				}
			}
			_, err = fmt.Fprintln(g.Out, entry)
			return err
		},
	}
	cmd.Flags().StringVar(&kmsKey, "kms-key", "", "ID, alias or ARN of a symmetric AWS KMS `KEY`")
	return cmd
}
