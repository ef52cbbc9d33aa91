package cli

import "github.com/spf13/cobra"

// withJSONFlag adds --json, which all lists have, to a command that has --format json.
func withJSONFlag(cmd *cobra.Command) *cobra.Command {
	asJSON := cmd.Flags().Bool("json", false, "same as --format json")
	cmd.MarkFlagsMutuallyExclusive("json", "format")
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *asJSON {
			if err := cmd.Flags().Set("format", "json"); err != nil {
				return err
			}
		}
		return run(cmd, args)
	}
	return cmd
}
