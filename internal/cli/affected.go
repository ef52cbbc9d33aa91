package cli

import (
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/report/graph"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/problem"
)

const affectedHelp = `List the affected stacks by wave, with the reason for each. Committed, uncommitted
and untracked changes all count. The default base comes from the CI job's
event, or is the merge base with origin's default branch. STACK and --skip narrow the list.

In GitHub Actions, the command also writes a step summary and the JSON outputs
matrix, waves, affected and count.

Exits with 1 if the scan is incomplete or a cycle blocks an affected stack. With
--detailed-exitcode, exits with 2 if a stack is affected or removed.`

func newAffectedCmd(g *globals) *cobra.Command {
	var dir, format, base string
	var detailed bool
	var c stackSelection
	cmd := &cobra.Command{
		Use:   "affected [STACK...]",
		Short: "List the stacks that a change affects",
		Long:  affectedHelp,
		Example: `  assize affected
  assize affected --base main --format json`,
		RunE: func(cmd *cobra.Command, args []string) error {
			write := graph.Affected
			switch format {
			case "text":
			case "json":
				write = func(w io.Writer, a api.Affected, _ page.Options) error { return page.JSON(w, a) }
			default:
				return problem.New(api.Invalid, "invalid --format %s", format).WithHint("use text or json")
			}
			e, err := repo.OpenSince(cmd.Context(), dir, base)
			if err != nil {
				return err
			}
			if e.PatternErr != nil {
				return e.PatternErr
			}
			a, err := e.Affected(cmd.Context(), base)
			if err != nil {
				return err
			}
			keeps, err := c.newFilter(e, args)
			if err != nil {
				return err
			}
			if len(args) > 0 || c.narrows() {
				a = e.NarrowAffected(a, keeps)
			}
			if len(a.Stacks) > 0 {
				a.Warnings = append(a.Warnings, behindWarnings(e.Freshness(cmd.Context(), base), a.Stacks)...)
			}
			err = write(g.Out, a, g.PageOptions())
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
				return &command.Exit{Code: command.ExitUnknown}
			}
			return nil
		},
	}
	c.addFilterFlags(cmd)
	flags := cmd.Flags()
	flags.StringVarP(&dir, "chdir", "C", ".", "run in `DIR`, which determines the assize.yaml to use")
	flags.StringVar(&format, "format", "text", "output format: text or json")
	flags.StringVar(&base, "base", "", "compare with the merge base of HEAD and `REF`")
	flags.BoolVar(&detailed, "detailed-exitcode", false, "exit with 2 when a stack is affected")
	return cmd
}

// behindWarnings returns one warning for each set of stacks that miss the same commits.
func behindWarnings(f repo.Freshness, stacks []api.AffectedStack) (warnings []string) {
	keys := map[string][]string{}
	for _, s := range stacks {
		if text := f.Warning(s.Key); text != "" {
			keys[text] = append(keys[text], s.Key)
			if len(keys[text]) == 1 {
				warnings = append(warnings, text)
			}
		}
	}
	for i, text := range warnings {
		warnings[i] = strings.Join(keys[text], ", ") + ": " + text
	}
	return warnings
}
