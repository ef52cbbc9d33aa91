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
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

const applyHelp = `Apply the plans saved by assize plan. Each plan is checked against policy again
and can be applied once. A plan made with --destroy asks for confirmation, but only
on a terminal outside CI.

Applies the named stacks, or in a stack's directory, that stack. Elsewhere, applies
the plans that your last assize plan showed, or their unapplied rest. After a later
plan, even a failed one, name the stacks of an earlier plan, or pass --all for the
last rollout. A failed stack blocks only its dependents.

With --assistant, shows the plans of an AI assistant and asks before it applies them.

After its dependencies are applied, a stack is planned again. If the new plan
differs, or the stack was deferred, it stops for review; run the same command again
to apply the new plan.

A stack is refused if it has requirements that a checkout cannot check, if a
mandatory policy would be skipped, if the branch is behind its base for it, or if your
server has locked or paused it.

Ctrl-C stops the tool gracefully. A second Ctrl-C stops it at once and may lose state.

Exit codes: 3 if refused, as when an input changed or a new plan needs review, 5 if a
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
	yes         bool
	confirm     func([]checkout.SavedDestroy) error // may be nil
	replanFlags string                              // flags for replanning, used in hints
	command     string                              // this command, for hints

	checkShown func(stack.Key, string) error // may be nil
}

func (o applyOptions) toLocal() checkout.ApplyOptions {
	return checkout.ApplyOptions{
		Policies: o.policies.PolicyOptions, Provenance: o.from.Provenance, Labels: o.labels,
		File: o.file, Overrides: o.override, Command: commandLine(), Confirm: o.confirm,
		CheckShown: o.checkShown,
	}
}

func newApplyCmd(g *globals) *cobra.Command {
	var o applyOptions
	var c stackSelection
	cmd := &cobra.Command{
		Use:   "apply [FILE [STACK] | STACK...]",
		Short: "Apply the saved plans in dependency order",
		Long:  applyHelp,
		Example: `  assize apply
  assize apply infra/network:prod
  assize apply --stack infra/network:prod --plan-file review.tfplan
  assize apply review.tfplan infra/network:prod --policy policy/rules.json`,
		RunE: func(cmd *cobra.Command, args []string) error {
			cmd.SetContext(git.WithMemo(cmd.Context()))
			o.policies.BaseDir = c.dir
			c.literal = g.servesOneStack()
			at, file, err := c.selectForApply(args, o.file)
			if err != nil {
				return err
			}
			g.selection = c
			o.yes = o.yes || g.tool.Enabled("-auto-approve", false)
			o.confirm = g.confirmDestroy(cmd.Context(), o.yes)
			o.checkShown = g.checkShown
			if at == nil {
				return applyMany(cmd, g, c, o)
			}
			o.at = *at
			o.file = file
			return applyOne(cmd, g, c, o)
		},
	}
	c.addFlags(cmd)
	c.addStackFlag(cmd)
	cmd.Flags().Var(onceFlag{&o.file}, "plan-file", "apply the plan that assize plan --out saved in `FILE`")
	c.addDependentsFlag(cmd)
	cmd.Flags().BoolVar(&c.unnamed, "unnamed", false, "for assize mcp, whose every request has a key: do not take that for naming the stack")
	cmd.Flag("unnamed").Hidden = true
	g.addExchangeFlag(cmd)
	g.addEmergencyFlag(cmd)
	cmd.Flags().BoolVar(&c.all, "all", false, "apply the whole last rollout, even after a later plan or from a stack's directory")
	o.policies.AddFlags(cmd)
	o.from.addFlags(cmd)
	registerLabels(cmd, &o.labels)
	g.addToolFlags(cmd, append(runningFlags, "auto-approve")...)
	cmd.Flags().StringArrayVar(&o.override, "override", nil, "read overrides from `FILE` (repeatable; default: the file beside the warrant)")
	cmd.Flags().BoolVar(&o.yes, "yes", false, "do not ask before applying a destroy plan or an assistant's plans")
	cmd.Flags().BoolVar(&o.json, "json", false, "print only JSON on standard output: the result, or events for several stacks")
	return cmd
}

// applyOne applies the stack o.at.
func applyOne(cmd *cobra.Command, g *globals, c stackSelection, o applyOptions) error {
	j, _ := o.at.openQuietly(g, settings.Apply) // the apply itself reports warnings and errors
	defer g.printWarnings(c.unappliedWarning(cmd.Context(), g.owner))
	o.quiet = c.quiet
	if j != nil && o.file == "" && !j.Config.Settings.Apply.FromPlan.Value && !savesInvocation(j) {
		c.args = []string{settings.QuoteGlob(j.Key.String())} // replan and compare, as in a rollout (docs/reference/rollouts.md#applying)
		return applyMany(cmd, g, c, o)
	}

	if j != nil {
		always := func(stack.Key) bool { return true }
		if err := g.reviewAssistantPlans(cmd.Context(), &o, j.Config, []stack.Key{j.Key}, always); err != nil {
			return err
		}
	}
	o.replanFlags = hintFlags(cmd, o.at, o.file)
	o.command = applyCommandLine(o.file, o.at.withoutDir(), o.override...) + repeatFlags(cmd, everyName())
	return runApply(cmd.Context(), g, o)
}

// savesInvocation reports whether the stack's saved plan only invokes an action. Such a plan is applied as it is, because
// a rollout would refuse it whenever the stack has other work left, or the action has failed before.
func savesInvocation(j *checkout.Job) bool {
	saved, _ := j.SavedRun("") // the apply reports a plan that cannot be read
	return rollout.Invokes(saved.Warrant)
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
		result.Error, result.Hint = err.Error(), g.addOwnerFlag(problem.Hint(err))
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
	last, _ := checkout.LastRollout(j.Config) // without a last rollout, the cause is unknown
	if rollout.WasDenied(rollout.Find(&last, j.Key)) {
		return rollout.AdviseAfterDenial(explained)
	}
	return explained.WithRefusal("no_plan").WithHintOf(err)
}

// applyMany applies the last plan, or the selected stacks of the last rollout.
func applyMany(cmd *cobra.Command, g *globals, c stackSelection, o applyOptions) error {
	if err := cmp.Or(c.validate(), refuseFlags(cmd, "override")); err != nil {
		return err
	}
	if cfg, err := g.loadSettings(c.dir); err == nil && c.meansLastPlan() { // the rollout reports invalid settings
		if later, found := checkout.ReadLaterPlan(cfg); found {
			return applyLaterPlan(cmd, g, c, o, cfg, later)
		}
	}
	c.destroys = lastRolloutDestroys
	return g.withRollout(cmd.Context(), c, o.json, func(ctx context.Context, r *rolloutCommand) error {
		if err := r.lockForPolicies(o.policies); err != nil {
			return err
		}
		if err := r.checkServedRollout(); err != nil {
			return err
		}
		return r.resumeRollout(ctx, o)
	})
}

// resumeRollout applies the selected stacks of the last rollout.
func (r *rolloutCommand) resumeRollout(ctx context.Context, o applyOptions) error {
	c := r.choice
	named := c.args
	if len(c.environments) > 0 { // the arguments then only choose among the environment's stacks
		named = nil
	}
	keys, err := r.Resume(named)
	if err != nil {
		return err
	}

	if c.narrows() {
		if keys, err = r.narrowApply(keys); err != nil {
			return err
		}
		if !slices.ContainsFunc(keys, r.Unfinished) {
			return r.finishEmpty("The selection leaves nothing to apply.")
		}
	}
	return r.applyResumed(ctx, keys, o)
}

func (r *rolloutCommand) applyResumed(ctx context.Context, keys []stack.Key, o applyOptions) error {
	if r.choice.all {
		for _, k := range r.PlannedSince() {
			r.g.printWarnings(fmt.Sprintf("%s has a saved plan that is not part of the last rollout; run assize apply%s", k, stackRef{r.choice.dir, k.String()}.commandArgs()))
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
		r.g.printWarnings(incompleteRollout)
	}
	if err := r.g.reviewAssistantPlans(ctx, &o, r.Repository.Config, keys, r.Unfinished); err != nil {
		return err
	}
	return r.applyStacks(ctx, keys, o)
}

func (r *rolloutCommand) applyStacks(ctx context.Context, keys []stack.Key, o applyOptions) error {
	r.hints = o
	return r.finishRollout(r.Apply(ctx, keys, o.toLocal()))
}
