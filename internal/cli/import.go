package cli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/state/document"
	"github.com/assize-iac/assize/internal/support/problem"
)

const importHelp = `Import an existing resource into a stack's state. Declare it in the configuration
first. In a specification, ADDRESS is a CUE path; set $import on the resource instead
to make the import part of a plan.

The change is not checked against policies. It is recorded in "assize log" and makes
existing saved plans stale. The ID may be a secret, so it is not logged.`

func newImportCmd(g *globals) *cobra.Command {
	e := stateEdit{action: "import"}
	cmd := &cobra.Command{
		Use:   "import ADDRESS ID [STACK]",
		Short: "Import an existing resource into a stack's state",
		Long:  importHelp,
		Example: `  assize import web.front i-0123456789
  assize import 'aws_instance.web[0]' i-0123456789 infra/network:prod --reason 'created in the console'`,
		Args: wantWords("an address and an ID", 2, "assize import web.front i-0123456789"),
		RunE: func(cmd *cobra.Command, args []string) error {
			e.at.key = command.OptionalArg(args, 2)
			return e.run(cmd.Context(), g, func(s *document.State) (runner.Edit, error) {
				address, err := e.toolAddress(args[0])
				e.words = []string{s.Shown(args[0])}
				return e.stack.Import(address, args[1]), err
			}, e.printImported)
		},
	}
	e.addFlags(g, cmd)
	g.addToolFlags(cmd, "parallelism")
	return cmd
}

// toolAddress returns the tool's address for a resource of a specification. Addresses in an HCL
// configuration are left to the tool.
func (e *stateEdit) toolAddress(name string) (string, error) {
	if !e.stack.Specified() {
		return name, nil
	}
	for address, position := range e.stack.Spec.Positions() {
		if !position.Is(name) && address != name {
			continue
		}
		if !isResourceAddress(address) {
			return "", problem.New(api.Invalid, "cannot import %s: not a managed resource", name).WithHint("only fields built from #Resource can be imported")
		}
		return address, nil
	}
	return "", problem.New(api.NotFound, "%s is not in the specification", name).
		WithHint(`declare the resource first, then run this command again or set $import: "ID" to import it with the next plan`)
}

// isResourceAddress reports whether an address of the tool is that of a resource.
func isResourceAddress(address string) bool {
	kind, _, _ := strings.Cut(address, ".")
	return kind != "data" && kind != "ephemeral" && kind != "local" && kind != "terraform"
}

func (e *stateEdit) printImported(g *globals, now string) {
	fmt.Fprintf(g.Out, "Imported %s%s.\n", page.Visible(e.words[0]), now)
	report.Problem(g.Err, "hint", "run assize plan to compare the imported resource with its configuration")
}
