package cli

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/checkout"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/report"
	drawing "github.com/assize-iac/assize/internal/report/board"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

const statusHelp = `Show each stack of the last rollout with its status, and the next command to run.
This reads the saved record and does not run the tool. A stack that waits for an
earlier environment names the stacks there.

Exit codes: 2 for an unfinished rollout with --detailed-exitcode, 3 for a damaged record.`

func newStatusCmd(g *globals) *cobra.Command {
	var c stackSelection
	var format string
	var detailed bool
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show the status of the last rollout",
		Long:  statusHelp,
		Example: `  assize status
  assize status --format json`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if format != "text" && format != "json" {
				return problem.New(api.Invalid, "invalid --format %s", format).WithHint("use text or json")
			}
			r, err := g.showStatus(cmd.Context(), c, format == "json")
			if err == nil && detailed && (r.Discarded || r.Incomplete || slices.ContainsFunc(r.Stacks, rollout.Unfinished)) {
				return &command.Exit{Code: command.ExitUnknown}
			}
			return err
		},
	}
	flags := cmd.Flags()
	flags.StringVarP(&c.dir, "chdir", "C", ".", "run in `DIR`, which selects the assize.yaml")
	flags.StringVar(&format, "format", "text", "output format: text or json")
	flags.BoolVar(&detailed, "detailed-exitcode", false, "exit 2 if the rollout is unfinished")
	c.addEnvironmentFlag(cmd)
	return cmd
}

// showStatus prints the last rollout of the repository that contains c.dir, finished or not
// (docs/reference/rollouts.md#output).
func (g *globals) showStatus(ctx context.Context, c stackSelection, json bool) (api.Rollout, error) {
	dir := c.dir
	cfg, err := g.loadSettings(dir)
	if err != nil {
		return api.Rollout{}, err
	}
	busy := checkout.Busy(cfg)
	r, err := checkout.LastRollout(cfg)
	if err != nil {
		return api.Rollout{}, err
	}
	if busy {
		report.Problem(g.Err, "warning", "another assize process is running this rollout; these are its results so far")
	}
	status := checkout.Status{Rollout: r}
	if !json && !busy {
		status = g.newDriver().ReadStatus(ctx, cfg, r)
		for _, k := range checkout.PlannedAgain(cfg, r) {
			g.printWarnings(fmt.Sprintf("%s has a newer saved plan, which this status does not show; to apply it, run assize apply%s", k, stackRef{dir, k.String()}.commandArgs()))
		}
	}
	if status.Rollout, err = c.describeEnvironments(ctx, cfg, status.Rollout); err != nil {
		return r, err
	}
	if json {
		err = page.JSON(g.Out, status.Rollout)
	} else {
		c.dir = multiStackDir(dir, cfg.Root)
		_, hasLaterPlan := checkout.ReadLaterPlan(cfg)
		err = g.printStatus(status, c, hasLaterPlan, busy)
	}
	if err != nil {
		return r, problem.New(api.Internal, "the result could not be written: %w", err)
	}
	return status.Rollout, nil
}

// describeEnvironments returns the part of a rollout that --environment selects, with the waits for earlier environments.
func (c stackSelection) describeEnvironments(ctx context.Context, cfg repo.Config, r api.Rollout) (api.Rollout, error) {
	mayWait := len(cfg.Settings.Stages) > 0 && slices.ContainsFunc(r.Stacks, rollout.Unfinished)
	if !mayWait && !c.narrows() {
		return r, nil
	}
	repository, err := repo.Load(ctx, cfg)
	if err != nil && !c.narrows() { // the record alone still tells the status
		return r, nil
	}
	if err != nil {
		return r, err
	}
	r = rollout.NoteWaits(repository.Graph, r)
	if !c.narrows() {
		return r, nil
	}

	keeps, err := c.newFilter(repository, nil)
	if err != nil {
		return r, err
	}
	r.Stacks = slices.DeleteFunc(slices.Clone(r.Stacks), func(s api.StackResult) bool { return !keeps(s.Stack) })
	r.Counts = rollout.Count(r.Stacks)
	r.Cost = rollout.TotalCost(r.Stacks)
	return r, nil
}

// multiStackDir returns a working directory from which a command selects several stacks: dir, or the
// root if dir is itself a stack.
func multiStackDir(dir, root string) string {
	if !holdsConfiguration(dir) {
		return dir
	}
	here, err := filepath.Abs(".")
	if err == nil {
		here, err = filepath.Rel(here, root)
	}
	if err != nil {
		return root
	}
	return here
}

func (g *globals) printStatus(status checkout.Status, c stackSelection, hasLaterPlan, busy bool) error {
	dir := c.dir
	r := status.Rollout
	o := drawing.Options{Options: g.PageOptions()}
	if err := drawing.Record(g.Out, r, o); err != nil {
		return err
	}
	advised := r
	advised.Stacks = slices.Clone(r.Stacks)
	for i := range advised.Stacks {
		printStackHint(&advised.Stacks[i], r.Kind, dir)
		if s := &advised.Stacks[i]; s.Stack == status.AbandonedBy {
			s.Hint = "to destroy it after all: assize plan --destroy" + stackRef{dir, s.Stack}.commandArgs()
		}
		advised.Stacks[i] = g.withOwnerFlags(advised.Stacks[i])
	}
	if err := drawing.RecordClosing(g.Out, advised, o); err != nil || busy {
		return err
	}
	next := nextStepHint(r, c, hasLaterPlan)
	if status.AbandonedBy != "" {
		next = fmt.Sprintf(abandonedDestroyHint, page.Visible(status.AbandonedBy), inDir(dir))
	}
	_, err := fmt.Fprintln(g.Out, g.addOwnerFlag(next))
	return err
}

// printStackHint adds a hint to a stack result that has none.
func printStackHint(r *api.StackResult, kind api.RolloutKind, dir string) {
	if _, err := stack.ParseKey(r.Stack); err != nil || r.Hint != "" || r.Status.Good() {
		return // also skip an invalid stack name, which must never appear in a suggested command
	}
	plan := "assize plan"
	if kind == api.RolloutDestroy {
		plan += " --destroy"
	}
	r.Hint = plan + stackRef{dir, r.Stack}.commandArgs()
	if rollout.WasDenied(*r) {
		r.Hint = rollout.CorrectDenial + r.Hint
	}
	if r.Via != "" {
		r.Hint += ", when " + r.Via + " has its own plan"
	}
}

const abandonedDestroyHint = `This destroy cannot continue, because %s has since been planned without --destroy.
Next: assize discard%s, which drops only the destroy plans`

const incompleteRollout = "stacks may be missing, because the plan could not read every directory; correct the errors and plan again"

// nextStepHint returns the next command for the rollout as a whole, or for its part in the environments of c.
func nextStepHint(r api.Rollout, c stackSelection, hasLaterPlan bool) string {
	dir := c.dir
	ready := func(s api.StackResult) bool {
		return s.Status == api.StackPlanned || s.Status == api.StackConditional || s.Status == api.StackDeferred
	}
	stopped := func(s api.StackResult) bool {
		return s.Status == api.StackFailed || s.Status == api.StackRefused || s.Status == api.StackApplying
	}
	apply, plan := "assize apply", "assize plan"
	// The repository's root is itself a stack, so a command without flags would select only that stack.
	if holdsConfiguration(dir) {
		apply, plan = apply+" --all", plan+" --affected"
	} else if hasLaterPlan {
		apply += " --all"
	}
	apply += c.commandArgs()
	environments := page.Visible(strings.Join(c.environments, " or "))
	switch {
	case r.Discarded:
		return "This is a destroy that was discarded, and it replaced any earlier rollout.\nNext: " + plan + inDir(dir)
	case r.Incomplete && !slices.ContainsFunc(r.Stacks, rollout.Unfinished):
		return "These stacks have finished, but " + incompleteRollout + "."
	case c.narrows() && !slices.ContainsFunc(r.Stacks, rollout.Unfinished):
		return "The last rollout has nothing left to do in " + environments + "."
	case c.narrows() && waitsForOthers(r):
		return "Next: finish the earlier environments, which assize status" + inDir(dir) + " shows"
	case len(r.Stacks) == 0:
		return "The last plan selected no stack, so there is nothing to apply. To list the stacks, run assize stacks" + inDir(dir)
	case !slices.ContainsFunc(r.Stacks, rollout.Unfinished):
		return "There is nothing left to do."
	case suspectsMove(r):
		return declareMoveHint
	case checkout.HeldByReaders(r) != "":
		return "Next: " + page.Visible(checkout.HeldByReaders(r))
	case slices.ContainsFunc(r.Stacks, ready) && slices.ContainsFunc(r.Stacks, stopped):
		return "Next: follow the hints, then " + apply + inDir(dir)
	case slices.ContainsFunc(r.Stacks, ready):
		return "Next: " + apply + inDir(dir)
	}
	return "Next: follow the hints, or start again with " + plan + inDir(dir)
}

// waitsForOthers reports whether a stack of r waits for an earlier one that r does not list.
func waitsForOthers(r api.Rollout) bool {
	listed := map[string]bool{}
	for _, s := range r.Stacks {
		listed[s.Stack] = true
	}
	return slices.ContainsFunc(r.Stacks, func(s api.StackResult) bool {
		return slices.ContainsFunc(s.WaitsFor, func(key string) bool { return !listed[key] })
	})
}
