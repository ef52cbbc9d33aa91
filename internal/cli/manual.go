package cli

import (
	"io"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/support/manual"
)

const manualHelp = `Print a page of this version's manual as Markdown, or the section that follows a #.
PAGE is an address from a message or a link to the manual; "docs/" and ".md" are
optional. Without PAGE, print the index. A server has the same pages at /docs/.`

func newManualCmd(g *globals) *cobra.Command {
	return &cobra.Command{
		Use:   "manual [PAGE]",
		Short: "Print a page of the manual",
		Long:  manualHelp,
		Example: `  assize manual
  assize manual guides/drift
  assize manual docs/reference/refusals.md#state`,
		Args:      cobra.MaximumNArgs(1),
		ValidArgs: manual.KnownPages(),
		RunE: func(_ *cobra.Command, args []string) error {
			text, err := manual.Read(g.Manual, manual.ParseAddress(command.OptionalArg(args, 0)))
			if err != nil {
				return err
			}
			_, err = io.WriteString(g.Out, text)
			return err
		},
	}
}
