package servercmd

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/run/wait"
	"github.com/assize-iac/assize/internal/support/problem"
)

const runPauseHelp = `Running plans and applies continue. Requires a site administrator. Other pauses
stay in force, but this one replaces your own with the same --reason, and may
replace your own without one.
Flags add up: --except does not override the others.

--environment, --project, --tag and --pattern limit the pause to some stacks.
Stacks that match later are paused too, and a stack that stops matching stays
paused. See docs/reference/selection.md#pauses.`

func newRunPauseCmd(g *globals) *cobra.Command {
	var l v1.LaunchControls
	var except []string
	var flags selectionFlags
	cmd := g.newCommand(commandSpec{use: "pause", short: "Stop runs from starting, for all stacks or some", args: cobra.NoArgs,
		long: runPauseHelp,
		example: `  assize run pause --applies --project production --reason "Change freeze"
  assize run pause --reason Upgrade`,
		do: func(ctx context.Context, r *connection, _ []string) error {
			for _, name := range except {
				s, err := r.findStack(ctx, name)
				if err != nil {
					return err
				}
				l.OnlyStacks = append(l.OnlyStacks, s.ID)
			}
			if !l.PauseRuns && !l.PauseApplies && len(except)+len(l.Suspended) == 0 {
				l.PauseRuns, l.PauseApplies = true, true
			}
			selection, err := r.resolvePauseSelection(ctx, flags)
			if err != nil {
				return err
			}
			return g.pauseServer(ctx, r, v1.CreatePause{LaunchControls: l, Selection: selection})
		}})
	cmd.Flags().BoolVar(&l.PauseRuns, "new-runs", false, "pause only new runs")
	cmd.Flags().BoolVar(&l.PauseApplies, "applies", false, "pause only applies")
	cmd.Flags().StringSliceVar(&except, "except", nil, "pause every stack but these `STACKS`")
	cmd.Flags().StringSliceVar(&l.Suspended, "suspend", nil, "pause only the organisations with these `IDS`")
	cmd.Flags().StringVar(&l.Reason, "reason", "", "show `TEXT` to users whose run waits or is refused")
	flags.addTo(cmd)
	return cmd
}

// resolvePauseSelection returns the stacks that the flags select in the current organisation, or nil for the whole server.
func (r *connection) resolvePauseSelection(ctx context.Context, flags selectionFlags) (*v1.PauseSelection, error) {
	selection, err := flags.resolve(ctx, r)
	if err != nil || selection.IsZero() {
		return nil, err
	}
	name, err := r.ResolveOrganisation(ctx)
	if err != nil {
		return nil, err
	}
	var organisation v1.Organisation
	err = r.Ask(ctx, v1.ShowOrganisation{Organisation: name}, &organisation)
	return &v1.PauseSelection{Organisation: organisation.ID, StackSelection: selection}, err
}

// listPauses returns the server's pauses that are in force.
func (r *connection) listPauses(ctx context.Context) ([]v1.Pause, error) {
	var pauses v1.Pauses
	err := r.Ask(ctx, v1.ListPauses{}, &pauses)
	return pauses.Items, err
}

func (g *globals) pauseServer(ctx context.Context, r *connection, wanted v1.CreatePause) error {
	earlier, err := r.listPauses(ctx)
	if err != nil {
		return err
	}
	var created v1.Pause
	if err := r.Ask(ctx, wanted, &created); err != nil {
		return err
	}
	now, err := r.listPauses(ctx)
	if err != nil {
		return err
	}
	for _, p := range earlier {
		if !slices.ContainsFunc(now, func(other v1.Pause) bool { return other.ID == p.ID }) {
			g.printPause(r, "Replaced", p)
		} else {
			g.printPause(r, "Also in force", p)
		}
	}
	if s := created.Selection; s != nil {
		return printResult(g, r, created, "Paused %s, and any stack that matches later. To continue: assize run resume %s", page.Plural(s.Stacks, "stack"), created.ID)
	}
	return printResult(g, r, created, "Paused. To continue: assize run resume %s", created.ID)
}

// printPause prints one pause with a label. With --json it writes to standard error, so that standard output has only JSON.
func (g *globals) printPause(r *connection, label string, p v1.Pause) {
	out := g.Out
	if r.JSON {
		out = g.Err
	}
	fmt.Fprintf(out, "%s (%s): %s\n", label, page.Visible(p.ID), page.Visible(wait.DescribePause(p)))
}

// A pauseChoice holds the arguments that select the pauses to end.
type pauseChoice struct {
	ids    []string
	reason *string
	all    bool
}

// selectPauses returns the IDs of the pauses that "assize run resume" must end. If the arguments could mean several pauses, it
// returns an error rather than guess.
func (c pauseChoice) selectPauses(pauses []v1.Pause, user string) ([]string, error) {
	var ids, described []string
	for _, p := range pauses {
		if c.reason == nil || *c.reason == p.Reason {
			ids = append(ids, p.ID)
			described = append(described, p.ID+" ("+wait.DescribePause(p)+")")
		}
	}
	for _, id := range c.ids {
		if !slices.Contains(ids, id) {
			return nil, problem.New(api.NotFound, "pause %.100q is not in force", id).WithHint("list the pauses with assize run resume --dry-run")
		}
	}
	switch {
	case len(c.ids) > 0:
		return slices.Compact(slices.Sorted(slices.Values(c.ids))), nil
	case len(ids) == 0 && len(pauses) > 0:
		return nil, problem.New(api.NotFound, "no pause has the reason %.100q", *c.reason).WithHint("list the pauses with assize run resume --dry-run")
	case c.all || len(ids) <= 1:
		return ids, nil
	case slices.Contains(ids, v1.RestorePause):
		return []string{v1.RestorePause}, nil
	}

	// Without arguments, end the newest pause if the current user set it and gave no reason.
	if last := pauses[len(pauses)-1]; c.reason == nil && last.SetBy == user && last.Reason == "" {
		return []string{last.ID}, nil
	}
	return nil, problem.New(api.Refused, "several pauses are in force: %s", strings.Join(described, ", ")).
		WithHint("name one with assize run resume ID, or end them all with --all")
}
