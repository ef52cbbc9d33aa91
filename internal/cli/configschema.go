package cli

import (
	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/support/problem"
)

const configSchemaHelp = `Print a JSON Schema for completion and validation in editors. To use it with the
YAML language server, add this comment to the configuration file:

  # yaml-language-server: $schema=assize.schema.json`

func newConfigSchemaCmd(g *globals) *cobra.Command {
	return &cobra.Command{
		Use:   "schema [assize.yaml|.assize.yaml]",
		Short: "Print the JSON Schema of a configuration file",
		Long:  configSchemaHelp,
		Example: `  assize config schema > assize.schema.json
  assize config schema .assize.yaml`,
		Args:      cobra.MaximumNArgs(1),
		ValidArgs: []string{"assize.yaml", ".assize.yaml"},
		RunE: func(_ *cobra.Command, args []string) error {
			schema := settings.RootSchema()
			switch {
			case len(args) == 0 || args[0] == "assize.yaml":
			case args[0] == ".assize.yaml":
				schema = settings.DirectorySchema()
			default:
				return problem.New(api.Invalid, "unknown configuration file %q", args[0]).WithHint("use assize.yaml or .assize.yaml")
			}
			_, err := g.Out.Write(schema)
			return err
		},
	}
}
