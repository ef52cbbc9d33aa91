package cli

import (
	"io"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

const schemaHelp = `Print a schema for use in editors and tests.

  document      JSON Schema of the plan document
  document.cue  CUE definition of the plan document, #Plan
  rules         JSON Schema of a rule file
  decision      JSON Schema of a decision policy's result`

func newPolicySchemaCmd(g *globals) *cobra.Command {
	return &cobra.Command{
		Use:       "schema [document|document.cue|rules|decision]",
		Short:     "Print the schema of plan documents, rules or decisions",
		Long:      schemaHelp,
		Example:   `  assize policy schema rules > rules.schema.json`,
		Args:      cobra.MaximumNArgs(1),
		ValidArgs: []string{"document", "document.cue", "rules", "decision"},
		RunE: func(_ *cobra.Command, args []string) error {
			name := "document"
			if len(args) == 1 {
				name = args[0]
			}
			text, ok := map[string]string{
				"document":     api.DocumentSchema(),
				"document.cue": api.DocumentCUE(),
				"rules":        api.RulesSchema(),
				"decision":     api.DecisionSchema(),
			}[name]
			if !ok {
				return problem.New(api.Invalid, "unknown schema %q", name).
					WithHint("use document, document.cue, rules or decision")
			}
			_, err := io.WriteString(g.Out, text)
			return err
		},
	}
}
