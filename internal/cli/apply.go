package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/checkout"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

const applyHelp = `Apply the plans saved by assize plan. Each plan is checked against policy again
and can be applied once. Only a plan made with --destroy asks for confirmation,
and only on a terminal outside CI.

In a stack's directory, applies that stack's plan. Elsewhere, applies or resumes the
last rollout. A failed stack blocks only its dependents. If another stack was planned
since, and the rollout destroys or replaces anything, it asks which is meant.

After its dependencies are applied, a stack is planned again. If the new plan
differs, or the stack was deferred, it stops for review; run assize apply again to
apply the new plan.

Ctrl-C stops the tool gracefully. A second Ctrl-C stops it at once and may lose state.

Exit codes: 3 if an input changed since the plan or a new plan needs review, 5 if a
policy denies the plan or an override is missing, 6 for an invalid specification.`

type applyOptions struct {
	policies    command.PolicyFlags
	from        provenanceFlags
	at          stackRef
	file        string
	override    []string
	labels      plan.Labels
	json        bool
	quiet       bool
	confirm     func([]checkout.SavedDestroy) error // may be nil
	replanFlags string                              // flags for replanning, used in hints
	command     string                              // this command, for hints

	checkShown    func(stack.Key, string) error // may be nil
	refuseHalfway bool
}

func (o applyOptions) toLocal() checkout.ApplyOptions {
	return checkout.ApplyOptions{
		Policies: o.policies.PolicyOptions, Provenance: o.from.Provenance, Labels: o.labels,
		File: o.file, Overrides: o.override, Command: commandLine(), Confirm: o.confirm,
		CheckShown: o.checkShown, RefuseHalfway: o.refuseHalfway,
	}
}

func newApplyCmd(g *globals) *cobra.Command {
	var o applyOptions
	var c stackSelection
	var yes bool
	cmd := &cobra.Command{
		Use:   "apply [FILE [STACK] | STACK...]",
		Short: "Apply the saved plans in dependency order",
		Long:  applyHelp,
		Example: `  assize apply
  assize apply infra/network:prod
  assize apply review.tfplan infra/network:prod --policy policy/rules.json`,
		RunE: func(cmd *cobra.Command, args []string) error {
			c.args, o.policies.BaseDir = args, c.dir
			c.literal = g.servesOneStack()
			if c.literal && len(args) == 2 || fileOf(c.dir, args) {
				c.args = args[1:]
			}
			g.selection = c
			o.confirm = g.confirmDestroy(cmd.Context(), yes || g.tool.Enabled("-auto-approve", false))
			o.checkShown, o.refuseHalfway = g.checkShown, g.servesRollout()
			if !c.isSingleStack() {
				return applyMany(cmd, g, c, o)
			}
			o.at, o.file = savedPlan(c.dir, args)
			return applyOne(cmd, g, c, o)
		},
	}
	c.addFlags(cmd)
	c.addDependentsFlag(cmd)
	cmd.Flags().BoolVar(&c.unnamed, "unnamed", false, "for assize mcp, whose every request has a key: do not take that for naming the stack")
	cmd.Flag("unnamed").Hidden = true
	g.addExchangeFlag(cmd)
	cmd.Flags().BoolVar(&c.all, "all", false, "apply the whole last rollout, even from a stack's directory")
	o.policies.AddFlags(cmd)
	o.from.addFlags(cmd)
	registerLabels(cmd, &o.labels)
	g.addToolFlags(cmd, append(runningFlags, "auto-approve")...)
	cmd.Flags().StringArrayVar(&o.override, "override", nil, "read overrides from `FILE` (repeatable; default: the file beside the warrant)")
	cmd.Flags().BoolVar(&yes, "yes", false, "do not ask before applying a destroy plan")
	cmd.Flags().BoolVar(&o.json, "json", false, "print only JSON on standard output: the result, or events for several stacks")
	return cmd
}

// applyOne applies the stack o.at.
func applyOne(cmd *cobra.Command, g *globals, c stackSelection, o applyOptions) error {
	j, _ := o.at.openQuietly(g, settings.Apply) // the apply itself reports warnings and errors
	if j != nil && o.at.key == "" && o.file == "" {
		if a, found := j.FindAmbiguity(); found {
			newest, err := g.chooseApply(cmd.Context(), a, multiStackDir(c.dir, j.Config.Root), quoteAll(j.Key.String()))
			if err != nil {
				return err
			}
			if newest {
				return applyNewest(cmd, g, c, o, a)
			}
		}
	}

	defer g.printWarnings(c.unappliedWarning(cmd.Context()))
	o.quiet = c.quiet
	if j != nil && o.file == "" && !j.Config.Settings.Apply.FromPlan.Value {
		c.args = []string{globEscaper.Replace(j.Key.String())} // replan and compare, as in a rollout (docs/reference/rollouts.md#applying)
		return applyMany(cmd, g, c, o)
	}

	o.replanFlags = hintFlags(cmd, o.at, o.file)
	o.command = applyCommandLine(o.file, o.at.withoutDir(), o.override...) + repeatFlags(cmd, everyName())
	return runApply(cmd.Context(), g, o)
}

// applyNewest continues as if the user had named the stack of the newest plan.
func applyNewest(cmd *cobra.Command, g *globals, c stackSelection, o applyOptions, a checkout.Ambiguity) error {
	c.args, c.skip = []string{a.Newest}, nil
	g.selection, o.at = c, c.singleStack()
	return applyOne(cmd, g, c, o)
}

// runApply applies the plan of one stack. JSON output covers every outcome, so that scripts need not
// parse messages.
func runApply(ctx context.Context, g *globals, o applyOptions) error {
	result, err := applyAlone(ctx, g, o)
	err = renderReplan(o.replanFlags, err)
	if !o.json {
		return err
	}
	if err != nil {
		result.Error, result.Hint = err.Error(), problem.Hint(err)
	}
	if failed := page.JSON(g.Out, result); failed != nil && err == nil {
		return problem.New(api.Unavailable, "it was applied, but the result could not be written: %w", failed)
	}
	return err
}

func applyAlone(ctx context.Context, g *globals, o applyOptions) (api.Applied, error) {
	j, err := o.at.openJob(g, settings.Apply)
	if err == nil {
		err = o.at.checkPlanArgument(ctx, j.Config, o.file)
	}
	if err != nil {
		return run.NewResult(), err
	}
	g.warnUnenforced(j.Config, j.Key)
	ctx, printer, stop := g.attachJob(ctx, j, o.json)
	defer stop()
	j.Stack.SkipFinalState = !o.json
	if o.quiet {
		printer.holdOutput()
	}
	summarize := g.watchAlone(j, api.StackApplied)
	result, err := j.Apply(ctx, o.toLocal())
	summarize(err)
	printer.releaseOutput(err)
	if problem.Code(err) == api.NotFound && o.file == "" {
		err = explainNoPlan(j, err)
	}
	err = o.explainOverrides(renderAction(problem.Apply, o.command, err))
	if isDenial(err) { // the error of a policy denial is reduced to an exit code below, so print its links now
		g.printRefusalLinks(err)
	}
	return result, asExitCode(err)
}

// explainNoPlan links the error of a stack without a saved plan to its cause, as far as the last rollout knows it.
func explainNoPlan(j *checkout.Job, err error) error {
	if _, missing := j.SavedRun(""); problem.Code(missing) != api.NotFound {
		return err
	}
	explained := problem.New(api.NotFound, "%w", err)
	last, _ := checkout.LastRollout(j.Config.Root) // without a last rollout, the cause is unknown
	if rollout.WasDenied(rollout.Find(&last, j.Key)) {
		return rollout.AdviseAfterDenial(explained)
	}
	return explained.WithRefusal("no_plan").WithHintOf(err)
}

// applyMany applies the last rollout, or the named stacks of it.
func applyMany(cmd *cobra.Command, g *globals, c stackSelection, o applyOptions) error {
	if err := cmp.Or(c.validate(), refuseFlags(cmd, "override")); err != nil {
		return err
	}
	c.destroys = lastRolloutDestroys
	var instead *checkout.Ambiguity
	err := g.withRollout(cmd.Context(), c, o.json, func(ctx context.Context, r *rolloutCommand) error {
		if err := r.lockForPolicies(o.policies); err != nil {
			return err
		}
		if err := r.checkServedRollout(); err != nil {
			return err
		}
		keys, err := r.Resume(c.args)
		if err != nil {
			return err
		}

		if len(c.skip) > 0 {
			if keys, err = r.narrowApply(keys); err != nil {
				return err
			}
			if !slices.ContainsFunc(keys, r.Unfinished) {
				return r.finishEmpty("The selection leaves nothing to apply.")
			}
		}
		if a, found := r.FindAmbiguity(keys); found && len(c.args) == 0 && !c.all {
			newest, err := g.chooseApply(ctx, a, c.dir, " --all"+c.commandArgs())
			if newest {
				instead = &a
			}
			if newest || err != nil {
				return err
			}
		}

		if len(c.args) == 0 {
			if err := r.NoteChosen(); err != nil {
				return err
			}
			for _, k := range r.PlannedSince() {
				report.Problem(g.Err, "warning", fmt.Sprintf("%s has a saved plan that is not part of the last rollout; run assize apply%s", k, stackRef{c.dir, k.String()}.commandArgs()))
			}
		}
		finished := !slices.ContainsFunc(keys, r.Unfinished)
		switch {
		case finished && r.Incomplete():
			return r.finishEmpty("The last rollout has nothing to apply, but " + incompleteRollout + ".")
		case len(keys) == 0:
			return r.finishEmpty("The last rollout has no stacks; there is nothing to apply.")
		case finished:
			return r.finishEmpty("The last rollout has been applied; there is nothing left to do.")
		case r.Incomplete():
			g.printWarnings(incompleteRollout)
		}
		return r.applyStacks(ctx, keys, o)
	})
	if instead != nil { // apply the newest plan only now that the rollout's record is released
		return applyNewest(cmd, g, c, o, *instead)
	}
	return err
}

func (r *rolloutCommand) applyStacks(ctx context.Context, keys []stack.Key, o applyOptions) error {
	r.g.warnUnenforced(r.Repository.Config, keys...)
	r.hints = o
	return r.finishRollout(r.Apply(ctx, keys, o.toLocal()))
}
