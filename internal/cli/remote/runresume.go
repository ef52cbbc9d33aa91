package remote

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/report/page"
)

const runResumeHelp = `Requires a site administrator. A restored server lacks the state of every apply
since its backup. Before you resume it, use --dry-run to list the newer states
that have survived, and the branches, tags and pull requests that have changed.
See docs/operations/backup.md.`

func newRunResumeCmd(g *globals) *cobra.Command {
	var dryRun bool
	var query v1.ShowRestore
	cmd := g.newCommand(commandSpec{use: "resume", short: "Undo \"assize run pause\", or resume a restored server", long: runResumeHelp,
		args: cobra.NoArgs, site: true, example: "  assize run resume --dry-run\n  assize run resume",
		do: func(ctx context.Context, r *connection, _ []string) error {
			switch {
			case dryRun:
				return g.previewResume(ctx, r, query)
			case query.Repository != "":
				return problem.New(api.Invalid, "--repository requires --dry-run: a resume is for the whole server").WithHint("add --dry-run, or omit --repository")
			}
			return g.resumeServer(ctx, r)
		}})
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "only list the changes since a restored server's backup")
	cmd.Flags().StringVar(&query.Repository, "repository", "", "with --dry-run, compare only `OWNER/NAME`")
	return cmd
}

func (g *globals) previewResume(ctx context.Context, r *connection, query v1.ShowRestore) error {
	var restore v1.Restore
	if err := r.Ask(ctx, query, &restore); err != nil {
		return err
	}
	if !restore.Paused {
		return printResult(g, r, restore, "No restore has paused the server.")
	}

	if err := g.printRestore(r, restore); err != nil {
		return err
	}
	return printResult(g, r, restore, "Applies, rollouts and writes to forges are paused.\n"+
		"If the artifact store was lost too, use assize state push for each stack that was applied since. Then run: assize run resume")
}

// resumeServer prints the changes since a backup first, because the server then catches up with them.
func (g *globals) resumeServer(ctx context.Context, r *connection) error {
	var restore v1.Restore
	if err := r.Ask(ctx, v1.ShowRestore{}, &restore); err != nil && problem.Code(err) != api.NotFound { // older servers lack the route
		return err
	}

	result := "Resumed."
	if restore.Paused {
		result += " Earlier pushes, merges and approvals apply nothing until a user confirms them."
		if err := g.printRestore(r, restore); err != nil {
			return err
		}
	}

	var l v1.LaunchControls
	if err := r.Ask(ctx, v1.SetLaunchControls{}, &l); err != nil {
		return err
	}
	return printResult(g, r, l, "%s", result)
}

// printRestore prints nothing with --json.
func (g *globals) printRestore(r *connection, restore v1.Restore) error {
	if r.JSON {
		return nil
	}

	backup := "a backup"
	if !restore.BackupTime.IsZero() {
		backup = "the backup of " + restore.BackupTime.Format(time.RFC3339)
	}
	fmt.Fprintf(g.Out, "The server was restored from %s.\n", backup)
	if len(restore.Repositories) == 0 {
		fmt.Fprintln(g.Out, "No change was found in the branches, tags and pull requests that it follows.")
	}

	for _, x := range restore.Repositories {
		if err := g.printChangedRefs(r, x); err != nil {
			return err
		}
	}

	if len(restore.States) == 0 {
		fmt.Fprintln(g.Out, "No newer state in the artifact store awaits a decision.")
	} else {
		fmt.Fprintln(g.Out, "\nThese states are newer than the database. Each holds its stack until assize state surviving adopt STACK, or discard:")
		if err := g.printSurviving(r, restore.States); err != nil {
			return err
		}
	}
	if len(restore.Runs) > 0 {
		fmt.Fprintln(g.Out, "\nThese runs may have been applied since. To push a state, first end those that lock it with assize run cancel or, if uncertain, assize run recover:")
		if err := printTable(g, r, restore.Runs, "RUN,STACK,STATUS", func(x v1.RestoredRun) []string { return []string{x.ID, x.Stack, x.Status} }); err != nil {
			return err
		}
	}
	_, err := fmt.Fprintln(g.Out)
	return err
}

func (g *globals) printChangedRefs(r *connection, x v1.RestoredRepository) error {
	name := page.Visible(x.Name)
	fmt.Fprintf(g.Out, "\nChanges in %s (organisation %s):\n", name, page.Visible(x.Organisation))
	if x.Error != "" {
		fmt.Fprintf(g.Out, "Unknown: %s\nTo try again before resuming: assize run resume --dry-run --repository %s\n", page.Visible(x.Error), name)
	}
	if len(x.Refs) == 0 {
		return nil
	}

	return printTable(g, r, x.Refs, "REF,CHANGE,BACKUP,NOW,LINKS", func(c v1.ChangedRef) []string {
		return []string{c.Ref, c.Change, fmt.Sprintf("%.8s", c.Before), fmt.Sprintf("%.8s", c.After), strings.Join(c.Links, ", ")}
	})
}
