package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/report/graph"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

const graphHelp = `Show the stacks, the modules they call and the states they read.
Use --base or --affected to mark the stacks that a change affects.`

func newGraphCmd(g *globals) *cobra.Command {
	var dir, format, base string
	var mark bool
	var c stackSelection
	names := graphFormats()
	cmd := &cobra.Command{
		Use:   "graph",
		Short: "Show the dependency graph of stacks and modules",
		Long:  graphHelp,
		Example: `  assize graph --base main
  assize graph --format html > graph.html
  assize graph --format dot | dot -Tsvg > graph.svg`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			i := slices.Index(names, format)
			if i < 0 {
				return problem.New(api.Invalid, "invalid --format %s", format).WithHint("use %s", strings.Join(names, ", "))
			}
			e, err := repo.Open(cmd.Context(), dir)
			if err != nil {
				return err
			}
			picture := graph.Picture{Graph: e.Graph.Shape(), Waves: stack.AllWaves(e.Graph)}
			if mark || base != "" {
				a, err := e.Affected(cmd.Context(), base)
				if err != nil {
					return err
				}
				picture.Affected = &a
			}
			if c.narrows() {
				keeps, err := c.newFilter(e, nil)
				if err != nil {
					return err
				}
				picture = picture.Narrow(keeps)
				if picture.Affected != nil {
					picture.Affected = new(e.NarrowAffected(*picture.Affected, keeps))
				}
			}
			if format == "dot" || format == "mermaid" { // the other formats contain the warnings
				g.warnScan(e)
			}
			return g.finishScan(e, graph.Formats()[i].Write(g.Out, picture, g.PageOptions()))
		},
	}
	flags := cmd.Flags()
	flags.StringVarP(&dir, "chdir", "C", ".", "run in `DIR`, which determines the assize.yaml to use")
	flags.StringVar(&format, "format", "text", "output format: "+strings.Join(names, ", "))
	flags.StringVar(&base, "base", "", "mark the stacks affected since the merge base with `REF`")
	flags.BoolVar(&mark, "affected", false, "mark the stacks affected since the merge base with the default branch")
	c.addEnvironmentFlag(cmd)
	return cmd
}

// graphFormats returns the formats of a graph by name.
func graphFormats() []string {
	var names []string
	for _, f := range graph.Formats() {
		names = append(names, f.Name)
	}
	return names
}
