package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/checkout"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file limits an apply without arguments to the last plan (docs/reference/rollouts.md#which-plans-are-applied).

// notePlanCommand turns all saved plans into earlier ones, if cmd is assize plan. It runs before the plan, and after a
// command line that is too wrong to start one.
func (g *globals) notePlanCommand(cmd *cobra.Command) error {
	if g.notedPlan || cmd.CommandPath() != "assize plan" {
		return nil
	}
	g.notedPlan = true
	cfg, err := g.loadSettings(workingDir(cmd))
	if err != nil { // the plan reports invalid settings
		return nil
	}
	return checkout.NotePlanCommand(cfg)
}

// meansLastPlan reports whether an apply leaves the choice of its stacks to the last plan command.
func (c stackSelection) meansLastPlan() bool {
	return len(c.args) == 0 && !c.all && !holdsConfiguration(c.dir)
}

// applyLaterPlan applies the result of a plan command that is later than the last rollout, and none of that rollout.
func applyLaterPlan(cmd *cobra.Command, g *globals, c stackSelection, o applyOptions, cfg repo.Config, later checkout.LaterPlan) error {
	if !later.Saved || c.narrows() {
		return c.refuseEarlierPlans(later)
	}
	defer g.warnPendingRollout(cfg, c.dir)
	if !later.HasWork(cfg) {
		if !o.json {
			fmt.Fprintf(g.Out, "The last plan, of %s, has been applied or discarded; there is nothing left to do.\n", page.Visible(later.Stack))
		}
		return nil
	}

	c.args = []string{later.Stack}
	c.literal, c.unnamed = true, true
	g.selection = c
	o.at = c.singleStack()
	if j, err := o.at.openQuietly(g, settings.Apply); err == nil { // the apply reports the error
		if err := j.CheckRolloutWorkspace(); err != nil {
			return err
		}
	}
	return applyOne(cmd, g, c, o)
}

func (c stackSelection) refuseEarlierPlans(later checkout.LaterPlan) error {
	cause, next := "the last plan command failed, or saved its plan with --out", "plan again, or name the stacks whose earlier plans you want"
	if later.Saved {
		cause = "the last plan showed only " + later.Stack + ", and --skip and --environment choose among the stacks of a rollout"
		next = "for the last plan: assize apply" + stackRef{c.dir, later.Stack}.commandArgs()
	}
	return problem.New(api.Refused, "nothing was applied: %s", cause).
		WithRefusal("ambiguous_apply").
		WithHint("%s; for the last rollout: assize apply --all%s%s", next, c.commandArgs(), inDir(c.dir))
}

// warnPendingRollout names the stacks for which the last rollout has work left.
func (g *globals) warnPendingRollout(cfg repo.Config, dir string) {
	last, _ := checkout.LastRollout(cfg) // without a last rollout, nothing is left
	var left []string
	for _, result := range last.Stacks {
		if rollout.Unfinished(result) {
			left = append(left, result.Stack)
		}
	}
	if len(left) > 0 {
		g.printWarnings("the last rollout is still pending for " + stack.Abbreviate(left, 10) + "; run assize apply --all" + inDir(dir))
	}
}
