package cli

import (
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/report/graph"
	"github.com/assize-iac/assize/internal/report/page"
)

const affectedHelp = `Say which stacks a change affects, why, and in which waves they go. The change is
everything that differs from the base, committed or not.

  assize affected
  assize affected --base main
  assize affected --base v1.2.0 --format json

Without --base it is what the event in GitHub Actions says, and elsewhere where
the branch left the default branch of origin.

In GitHub Actions the outputs matrix, waves, affected and count of the step are
set, all of them JSON, and what is affected is in its summary.
`

func newAffectedCmd(g *Globals) *cobra.Command {
	var dir, format, base string
	var detailed bool
	cmd := &cobra.Command{
		Use:   "affected",
		Short: "Say which stacks a change affects, and why",
		Long:  affectedHelp + exitHelp,
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			write := graph.Affected
			switch format {
			case "text":
			case "json":
				write = func(w io.Writer, a api.Affected, _ page.Options) error { return page.JSON(w, a) }
			default:
				return problem.New(api.Invalid, "--format %s is not known", format).WithHint("use text or json")
			}
			e, err := repo.Open(cmd.Context(), dir)
			if err != nil {
				return err
			}
			a, err := e.Affected(cmd.Context(), base)
			if err != nil {
				return err
			}
			if len(a.Stacks) > 0 {
				a.Warnings = append(a.Warnings, behindWarnings(e.Freshness(cmd.Context(), base), a.Stacks)...)
			}
			err = write(g.Out, a, g.pageOptions())
			if err == nil {
				err = g.handOn(e, a)
			}
			if err := g.finishScan(e, err); err != nil {
				return err
			}
			if len(a.Blocked) > 0 {
				return problem.New(api.Invalid, "a dependency cycle blocks %s", page.Plural(len(a.Blocked), "affected stack")).
					WithHint("break the cycle with depends_on or ignore_inferred in .assize.yaml")
			}
			if detailed && len(a.Stacks)+len(a.Removed) > 0 {
				return &Exit{Code: ExitUnknown}
			}
			return nil
		},
	}
	flags := cmd.Flags()
	flags.StringVarP(&dir, "chdir", "C", ".", "work in `DIR`; it decides which assize.yaml is read")
	flags.StringVar(&format, "format", "text", "output format: text or json")
	flags.StringVar(&base, "base", "", "compare with where the checkout left `REF`")
	flags.BoolVar(&detailed, "detailed-exitcode", false, "exit with 2 when a stack is affected")
	return cmd
}

// behindWarnings returns one warning for each set of stacks that miss the same commits.
func behindWarnings(f repo.Freshness, stacks []api.AffectedStack) (warnings []string) {
	keys := map[string][]string{}
	for _, s := range stacks {
		if text := f.Warning(s.Key); text != "" {
			if keys[text] = append(keys[text], s.Key); len(keys[text]) == 1 {
				warnings = append(warnings, text)
			}
		}
	}
	for i, text := range warnings {
		warnings[i] = strings.Join(keys[text], ", ") + ": " + text
	}
	return warnings
}
