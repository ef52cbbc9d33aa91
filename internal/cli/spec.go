package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/settings"
)

const specHelp = `A specification describes infrastructure in CUE instead of HCL. A directory with CUE
files in package estate is a stack that you plan and apply like any other:

  package estate

  import rnd "registry.opentofu.org/hashicorp/random"

  $random: rnd.#Provider
  name: $random.#Resource.random_pet & {length: 2}
  $output: pet: name.id

Import a provider by its source address. Attributes are validated against the
provider's schema before planning. See docs/guides/spec.md.`

func newSpecCmd(g *globals) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "spec",
		Short: "Work with CUE specifications",
		Long:  specHelp,
		Example: `  assize spec check
  assize spec show infra/network`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(
		newSpecWork(g, "init", "Install providers and cache their schemas", specInitHelp,
			"  assize spec init", specInit),
		newSpecWork(g, "check", "Validate a specification against its provider schemas", specCheckHelp,
			"  assize spec check\n  assize spec check infra/network", specCheck),
		newSpecWork(g, "show", "Print the generated OpenTofu configuration", specShowHelp,
			"  assize spec show\n  assize spec show | jq .resource", specShow),
		newSpecImport(g),
		newSpecWork(g, "vendor", "Write provider packages for editors and cue vet", specVendorHelp,
			"  assize spec vendor && cue vet -c=false .", specVendor),
	)
	return cmd
}

const specInitHelp = `Install the imported providers at the versions in the lock file and cache their
schemas. Other commands do this automatically when needed.`

const specCheckHelp = `Evaluate the specification and validate it against its provider schemas, without
planning. Outside .assize, only the stack's lock file may change.`

const specShowHelp = `Print the JSON configuration that Assize passes to OpenTofu. The same specification
always produces the same output.`

const specVendorHelp = `Write complete provider packages to cue.mod/gen for "cue vet" and the CUE language
server, creating a CUE module if there is none. Assize itself does not need them.`

// newSpecWork returns a command that runs do on one specification.
func newSpecWork(g *globals, use, short, long, example string, do func(*cobra.Command, *globals, *runner.Stack) error) *cobra.Command {
	var at stackRef
	cmd := &cobra.Command{
		Use:     use + " [STACK]",
		Short:   short,
		Long:    long + "\n\nExits with code 6 if the specification is invalid.",
		Example: example,
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			j, err := at.withArgs(args).openJob(g, settings.Plan)
			if err != nil {
				return err
			}
			j.Stack.Console.Out, j.Stack.Console.Err = g.Err, g.Err // tool output is not a result
			j.Stack.Console.Plain = !command.UsesColor(g.Err)
			return do(cmd, g, j.Stack)
		},
	}
	cmd.Flags().StringVarP(&at.dir, "chdir", "C", ".", "work in `DIR`")
	g.addToolFlags(cmd, "var")
	return cmd
}

func specInit(cmd *cobra.Command, g *globals, s *runner.Stack) error {
	if _, err := s.Spec.Evaluate(cmd.Context()); err != nil {
		return err
	}
	_, err := fmt.Fprintln(g.Out, `The specification is initialised. Run "assize plan" to preview changes.`)
	return err
}

func specCheck(cmd *cobra.Command, g *globals, s *runner.Stack) error {
	compiled, err := s.Spec.Evaluate(cmd.Context())
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(g.Out, "Success! %v.\n", compiled.Counts)
	return err
}

func specShow(cmd *cobra.Command, g *globals, s *runner.Stack) error {
	compiled, err := s.Spec.Evaluate(cmd.Context())
	if err != nil {
		return err
	}
	_, err = g.Out.Write(compiled.Config)
	return err
}

func specVendor(cmd *cobra.Command, g *globals, s *runner.Stack) error {
	files, err := s.Spec.Vendor(cmd.Context())
	for _, name := range files {
		fmt.Fprintln(g.Out, name)
	}
	return err
}
