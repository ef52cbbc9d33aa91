package cli

import (
	"context"
	"fmt"
	"io"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/support/problem"
)

const specImportHelp = `Convert an applied HCL stack to a CUE specification in a new directory. The original
stack is planned but not changed.

Values come from the state. A reference is kept when its target has the same value.
Sensitive values are never written. Each omission, and each value that no longer follows
its expression, is listed and becomes a comment in the specification.

With --check, nothing is written. The command fails if the specification lacks an
attribute or a block that the stack sets, which a plan does not always show.

Exits with code 6 if the specification is invalid without the omitted values.`

func newSpecImport(g *globals) *cobra.Command {
	var at stackRef
	var out string
	var check bool
	cmd := &cobra.Command{
		Use:   "import [STACK]",
		Short: "Convert an HCL stack to a CUE specification",
		Long:  specImportHelp,
		Example: `  assize spec import
  assize spec import infra/network --out infra/network-in-cue`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			j, err := at.withArgs(args).openJob(g, settings.Plan)
			if err != nil {
				return err
			}
			j.Stack.Console.Out, j.Stack.Console.Err = io.Discard, g.Err // only the plan's errors matter
			j.Stack.Console.Plain = !command.UsesColor(g.Err)
			dir := out
			if dir == "" {
				dir = filepath.Join(j.Stack.Dir(), "estate")
			}
			if dir, err = filepath.Abs(dir); err != nil {
				return err
			}
			if check {
				return g.checkImport(cmd.Context(), j.Stack, dir)
			}
			imported, err := j.Stack.Convert(cmd.Context(), dir)
			if err != nil {
				return err
			}
			return g.printImportResult(imported, j.Stack.Dir())
		},
	}
	cmd.Flags().StringVarP(&at.dir, "chdir", "C", ".", "work in `DIR`")
	cmd.Flags().StringVar(&out, "out", "", "write the specification to `DIR`, which must be new or empty (default: estate in the stack's directory)")
	cmd.Flags().BoolVar(&check, "check", false, "compare the specification that was written earlier with the stack")
	return cmd
}

// checkImport fails if the specification in dir lacks something that the stack sets.
func (g *globals) checkImport(ctx context.Context, stack *runner.Stack, dir string) error {
	lost, err := stack.CheckConverted(ctx, dir)
	if err != nil {
		return err
	}
	for _, omission := range lost {
		fmt.Fprintf(g.Err, "  %v\n", omission)
	}
	if len(lost) > 0 {
		return problem.New(api.Invalid, "the specification in %s lacks %s of the stack", shortestPath(dir), problem.Count(len(lost), "setting", "settings")).
			WithHint("add what is listed above, and check again")
	}
	_, err = fmt.Fprintln(g.Out, "The specification sets every attribute and block that the stack's resources set.")
	return err
}

// printImportResult reports what was written and skipped, and the next step.
func (g *globals) printImportResult(i *runner.Imported, stackDir string) error {
	dir := shortestPath(i.Dir)
	fmt.Fprintf(g.Out, "Wrote the specification to %s: %s, %d with a new address.\n", dir, problem.Count(i.Resources, "resource", "resources"), i.Moved)
	if len(i.Left) > 0 {
		fmt.Fprintf(g.Err, "\n%s omitted or changed:\n", problem.Count(len(i.Left), "item", "items"))
		for _, left := range i.Left {
			fmt.Fprintf(g.Err, "  %v\n", left)
		}
		fmt.Fprintln(g.Err)
	}
	if i.Wrong != nil {
		report.Problem(g.Err, "warning", "the specification is invalid until you add the omitted values")
		return i.Wrong
	}
	fmt.Fprintln(g.Out, "To verify that it has every block, and plans no changes against the same state:")
	fmt.Fprintf(g.Out, "  assize spec import --check -C%s --out%s\n", quoteAll(shortestPath(stackDir)), quoteAll(dir))
	if i.State != "" {
		fmt.Fprintf(g.Out, "  cp%s%s\n", quoteAll(shortestPath(i.State)), quoteAll(filepath.Join(dir, "terraform.tfstate")))
	}
	fmt.Fprintf(g.Out, "  assize plan -C%s\n", quoteAll(dir))
	if i.State == "" {
		fmt.Fprintf(g.Out, "Both stacks use the same state (%s backend). From now on, apply only one of them.\n", i.Backend)
	}
	return nil
}

// shortestPath returns the shortest form of a path from the working directory.
func shortestPath(path string) string {
	here, err := filepath.Abs(".")
	if err != nil {
		return path
	}
	rel, err := filepath.Rel(here, path)
	if err != nil || len(rel) > len(path) {
		return path
	}
	return rel
}
