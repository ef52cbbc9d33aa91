package servercmd

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/problem"
)

const runResumeHelp = `Requires a site administrator. Other pauses stay in force. Without arguments, end
the pause after a restore, the only pause, or the newest if you set it without
a reason.

A restored server lacks the state of every apply since its backup. Before you
resume it, use --dry-run to list the newer states that have survived, and the
branches, tags and pull requests that have changed.
See docs/operations/backup.md.`

func newRunResumeCmd(g *globals) *cobra.Command {
	var dryRun, all bool
	var reason string
	var cmd *cobra.Command
	var query v1.ShowRestore
	cmd = g.newCommand(commandSpec{use: "resume [ID...]", short: "Undo \"assize run pause\", or resume a restored server", long: runResumeHelp,
		args: cobra.ArbitraryArgs, site: true, example: "  assize run resume --dry-run\n  assize run resume",
		do: func(ctx context.Context, r *connection, ids []string) error {
			choice := pauseChoice{ids: ids, reason: ifChanged(cmd, "reason", &reason), all: all}
			switch {
			case dryRun:
				return g.previewResume(ctx, r, query)
			case query.Repository != "":
				return problem.New(api.Invalid, "--repository requires --dry-run: a resume is for the whole server").WithHint("add --dry-run, or omit --repository")
			}
			return g.resumeServer(ctx, r, choice)
		}})
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "only list the pauses, and the changes since a restored server's backup")
	cmd.Flags().BoolVar(&all, "all", false, "end every pause")
	cmd.Flags().StringVar(&reason, "reason", "", "end the pause whose reason is `TEXT`")
	cmd.Flags().StringVar(&query.Repository, "repository", "", "with --dry-run, compare only `OWNER/NAME`")
	return cmd
}

func (g *globals) previewResume(ctx context.Context, r *connection, query v1.ShowRestore) error {
	var restore v1.Restore
	if err := r.Ask(ctx, query, &restore); err != nil {
		return err
	}
	pauses, err := r.listPauses(ctx)
	if err != nil {
		return err
	}
	for _, p := range pauses {
		g.printPause(r, "In force", p)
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

// resumeServer ends the chosen pauses, and lists the pauses that stay in force.
func (g *globals) resumeServer(ctx context.Context, r *connection, choice pauseChoice) error {
	pauses, err := r.listPauses(ctx)
	if err != nil {
		return err
	}
	var me v1.Caller
	if err := r.Ask(ctx, v1.Whoami{}, &me); err != nil {
		return err
	}
	ids, err := choice.selectPauses(pauses, me.Name)
	if err != nil {
		return err
	}

	result := "Resumed."
	if len(pauses) == 0 {
		result = "No pause is in force."
	}
	for _, p := range pauses {
		if !slices.Contains(ids, p.ID) {
			g.printPause(r, "Still in force", p)
			result = "Resumed, except for the pauses that are still in force."
		} else if err := g.endPause(ctx, r, p); err != nil {
			return err
		}
	}
	if slices.Contains(ids, v1.RestorePause) {
		result += " Earlier pushes, merges and approvals apply nothing until a user confirms them."
	}
	var left v1.LaunchControls
	if err := r.Ask(ctx, v1.ShowLaunchControls{}, &left); err != nil {
		return err
	}
	return printResult(g, r, left, "%s", result)
}

// endPause ends one pause. For the pause after a restore, it first prints the changes since the backup, because the server
// catches up with those changes once the pause ends.
func (g *globals) endPause(ctx context.Context, r *connection, p v1.Pause) error {
	var restore v1.Restore
	if p.ID == v1.RestorePause {
		if err := r.Ask(ctx, v1.ShowRestore{}, &restore); err != nil {
			return err
		}
	}
	if restore.Paused {
		if err := g.printRestore(r, restore); err != nil {
			return err
		}
	}
	if err := r.Ask(ctx, v1.EndPause{Pause: p.ID}, nil); err != nil {
		return err
	}
	if !restore.Paused {
		g.printPause(r, "Ended", p)
	}
	return nil
}

// printRestore prints the refs, states and runs that have changed since the backup of a restored server. It
// prints nothing with --json.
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
