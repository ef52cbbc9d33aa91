package cli

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/checkout"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/cli/servercmd"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/repo/git"
	drawing "github.com/assize-iac/assize/internal/report/board"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/runner/planstore"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

const planHelp = `Plan stacks, check each plan against policy, and save it with a warrant that records
its inputs. A new plan replaces the saved one.

In a stack's directory, plans that stack. Elsewhere, or with --affected, plans the
stacks affected by changes since the default branch, in dependency order. STACK is
path or path:instance from the directory of assize.yaml, a glob, or a directory with
stacks below it. In a stack, :instance is enough. With --base or --affected, STACK
narrows the affected stacks.

A stack that reads the outputs of a changing stack is previewed against the planned
outputs, or deferred if its for_each or count needs them.

Without a policy flag, the policies in assize.yaml apply. A denied plan is not
saved, unless all its failures are soft-mandatory and can be overridden.

Exit codes: 2 for changes with --detailed-exitcode, 3 if refused, 5 if a policy
denies the plan or cannot be used, 6 for an invalid specification.`

type planOptions struct {
	policies command.PolicyFlags
	from     provenanceFlags
	at       stackRef
	out      string
	flags    plan.Flags
	json     bool
	quiet    bool
	detailed bool
	reserve  checkout.Reserver

	forecast      *checkout.Forecast
	backUpMoves   bool
	compared      bool // the plan will be compared with the plans that pull requests showed for review
	showSensitive bool
	apply         string // apply flags that select the same policies, for the hint
}

func (o planOptions) toLocal() checkout.PlanOptions {
	return checkout.PlanOptions{Policies: o.policies.PolicyOptions, Provenance: o.from.Provenance, Flags: o.flags, File: o.out, Reserve: o.reserve, BackUpMoves: o.backUpMoves, Compared: o.compared,
		Forecast: o.forecast}
}

func newPlanCmd(g *globals) *cobra.Command {
	var o planOptions
	var c stackSelection
	var reserve servercmd.ReserveFlag
	cmd := &cobra.Command{
		Use:   "plan [STACK...]",
		Short: "Plan stacks and check the plans against policy",
		Long:  planHelp,
		Example: `  assize plan --base main
  assize plan --base main '**:dev' --skip infra/dns
  assize plan infra/network:prod 'infra/dns*'
  assize plan envs/dev
  assize plan --environment staging
  assize plan -C infra/prod --var-file prod.tfvars --policy policy/no-delete.cue
  assize plan -C infra/prod --json --out review.tfplan >document.json`,
		RunE: func(cmd *cobra.Command, args []string) error {
			cmd.SetContext(git.WithMemo(cmd.Context()))
			o.apply = repeatFlags(cmd, append(evaluationFlagNames(), forgottenNames()...))
			c.args = slices.Concat(args, c.flagged)
			o.policies.BaseDir = c.dir
			o.reserve = reserve.NewReserver(g.Globals)
			c.literal = g.servesOneStack()
			g.passDisabledFlags(cmd, "destroy", "refresh-only")
			if err := g.notePlanCommand(cmd); err != nil {
				return err
			}
			if cfg, err := g.loadSettings(c.dir); err == nil { // if the settings are invalid, the plan reports the error later
				o.forecast = checkout.NewForecast(cmd.Context(), cfg, c.base)
			}
			if c.ignoreDependents {
				o.apply += " --ignore-dependents"
			}
			if o.flags.Destroy {
				if err := c.refuseRelativeKeys(); err != nil {
					return err
				}
			}
			g.selection = c
			if !c.isSingleStack() {
				return planMany(cmd, g, c, o)
			}
			defer g.printWarnings(c.unplannedWarnings(cmd.Context(), o.flags.Destroy)...)
			o.quiet = c.quiet
			o.at = c.singleStack()
			return renderReplan(hintFlags(cmd, o.at, o.out), runPlan(cmd.Context(), g, o))
		},
	}
	c.addFlags(cmd)
	c.addStackFlag(cmd)
	c.addDependentsFlag(cmd)
	c.affectedFlags(cmd)
	o.policies.AddFlags(cmd)
	o.from.addFlags(cmd)
	registerLabels(cmd, &o.flags.Labels)
	flags := cmd.Flags()
	flags.StringVar(&o.out, "out", "", "save the plan in `FILE` and its warrant in FILE.warrant.json (default "+planstore.DefaultFile+")")
	flags.BoolVar(&o.flags.Destroy, "destroy", false, "plan to destroy everything")
	flags.BoolVar(&o.flags.RefreshOnly, "refresh-only", false, "plan only to update the state")
	flags.StringArrayVar(&o.flags.Targets, "target", nil, "plan only `ADDRESS` and its dependencies (repeatable)")
	flags.StringArrayVar(&o.flags.Replace, "replace", nil, "plan to replace `ADDRESS` (repeatable)")
	flags.StringArrayVar(&o.flags.Exclude, "exclude", nil, "leave out `ADDRESS` and its dependents (repeatable; OpenTofu only)")
	flags.Var(onceFlag{&o.flags.Invoke}, "invoke", "plan only to run the action `ADDRESS` (Terraform 1.14 or later)")
	g.addToolFlags(cmd, planningFlags...)
	g.addExchangeFlag(cmd)
	flags.Var(&reserve, "reserve", "keep other users from locking each planned stack on the server for `DURATION`, such as 30m")
	flags.BoolVar(&o.json, "json", false, "print only JSON on standard output: the plan document, or events for several stacks")
	flags.BoolVar(&o.showSensitive, "show-sensitive", false, "with --json: do not mask sensitive values")
	flags.BoolVar(&o.detailed, "detailed-exitcode", false, "exit 2 when there are changes")
	return cmd
}

// runPlan plans one stack and prints the next step.
func runPlan(ctx context.Context, g *globals, o planOptions) error {
	j, err := o.at.openJob(g, settings.Plan)
	if err != nil {
		return err
	}
	g.printWarnings(j.Config.IgnoredSettings(j.Key.Path)...)
	ctx, printer, stop := g.attachJob(ctx, j, o.json)
	defer stop()
	if o.json {
		printer.document = func(p *plan.Plan) error {
			p.Flags.Warnings = j.Warnings
			return printDocument(g, p, j.Stack.Console.Stopwatch.Timings(), o)
		}
	}
	if o.quiet {
		printer.holdOutput()
	}
	summarize := g.watchAlone(j, api.StackPlanned)
	r, err := j.Plan(ctx, o.toLocal())
	summarize(err)
	printer.releaseOutput(err)
	printer.progress.StartStep("")
	if !r.Saved {
		if r.Voided {
			fmt.Fprintln(g.Err, "assize: the previously saved plan has been removed")
		}
		if isDenial(err) && !o.json {
			fmt.Fprintln(g.Err, fixErrorsHint)
		}
		return asExitCode(err)
	}
	refused := admitPlans(ctx, g.newDriver(), j.Config, []stack.Key{j.Key}, o)
	if r.Refusal != nil {
		return r.Refusal
	}
	file := o.at.fromHere(j, cmp.Or(o.out, j.Stack.Plans.DefaultFile()))
	if err != nil {
		return errors.Join(printSoft(g, r.SoftFailures(), file, o), asExitCode(err))
	}
	fmt.Fprintf(j.Stack.Session().Out(), "\n%s\n%s%s\n", planConclusion(r, file, o), o.describeForecast(), g.addOwnerFlag(nextStepAlone(j, r, o, refused[j.Key])))
	if o.detailed && r.Changes {
		return &command.Exit{Code: command.ExitUnknown}
	}
	return nil
}

// planMany plans several stacks as a rollout.
func planMany(cmd *cobra.Command, g *globals, c stackSelection, o planOptions) error {
	if err := cmp.Or(c.validate(), refuseFlags(cmd, "out", "target", "exclude", "replace", "invoke", "show-sensitive")); err != nil {
		return err
	}
	c.destroys = func(repo.Config) bool { return o.flags.Destroy }
	return g.withRollout(cmd.Context(), c, o.json, func(ctx context.Context, r *rolloutCommand) error {
		if err := r.lockForPolicies(o.policies); err != nil {
			return err
		}
		keys, err := r.selectToPlan(ctx, o.flags.Destroy)
		if err != nil {
			return err
		}
		if o.flags.Destroy {
			if err := r.checkDestroy(ctx, keys); err != nil {
				return err
			}
		} else if err := r.checkEarlierEnvironments(keys); err != nil {
			return err
		}
		r.printsNext = !o.json
		planned, err := r.planStacks(ctx, keys, o)
		refused := admitPlans(ctx, r.Driver, r.Repository.Config, keys, o)
		if err == nil && o.json {
			fmt.Fprint(g.Err, o.describeForecast())
		} else if err == nil {
			fmt.Fprint(g.Out, o.describeForecast())
		}
		if r.printsNext && len(keys) > 0 && onlyStacksFailed(err) {
			fmt.Fprintln(g.Out, g.addOwnerFlag(chooseNextStep(planned, r.suggestApply(keys, refused, o.apply))))
		}
		if err != nil {
			return err
		}
		hasChanges := func(s api.StackResult) bool { return rollout.Unfinished(s) && !s.OnlyHooks }
		if o.detailed && slices.ContainsFunc(planned.Stacks, hasChanges) {
			return &command.Exit{Code: command.ExitUnknown}
		}
		return nil
	})
}

// describeForecast returns the line that says whether an approval rule would approve the plans, or "".
func (o planOptions) describeForecast() string {
	if text := o.forecast.Describe(); text != "" {
		return page.Visible(text) + "\n"
	}
	return ""
}

// finishWithoutStacks ends a command that has found no stack. The exit code is 0, so the warning goes to standard error,
// where a script's log has it even with --json.
func (r *rolloutCommand) finishWithoutStacks() error {
	if !hasDisabledUnits(r.Repository) { // disabled Terragrunt units get a warning of their own
		r.g.printWarnings("nothing was checked, because there is no stack in " + r.Repository.Config.Root + "; for another repository, use -C DIR")
	}
	return r.finishEmpty(explainNoStacks(r.Repository))
}

func hasDisabledUnits(r *repo.Repository) bool {
	return len(r.Scan.Terragrunt) > 0 && !r.Config.Settings.Terragrunt.Enabled.Value
}

func explainNoStacks(r *repo.Repository) string {
	if hasDisabledUnits(r) {
		return "No stacks found.\nRun assize init, which makes the Terragrunt units stacks."
	}
	return "No stacks found.\nA stack needs a backend block, a cloud block or a lock file, or an entry in stacks.include of assize.yaml."
}

func (r *rolloutCommand) planStacks(ctx context.Context, keys []stack.Key, o planOptions) (api.Rollout, error) {
	r.planning = true
	planned, err := r.Plan(ctx, keys, o.toLocal())
	switch {
	case err != nil || len(keys) > 0:
		return planned, r.finishRollout(planned, err)
	case len(r.Repository.Scan.Problems) > 0:
		return planned, r.finishEmpty("Nothing was planned, and the scan is incomplete.")
	case len(r.Repository.Keys()) == 0:
		return planned, r.finishWithoutStacks()
	case r.choice.narrows() || r.choice.filtersAffected():
		return planned, r.finishEmpty("The selection leaves no stack; there is nothing to plan.")
	case r.publish != nil:
		return planned, r.finishEmpty("No stack is affected; there is nothing to plan.")
	case r.choice.all:
		return planned, r.finishEmpty("Every stack was skipped; there is nothing to plan.")
	}
	return planned, r.finishEmpty("No stack is affected; there is nothing to plan.\nCompared with " + page.Visible(planned.Base) + "; use --base REF for another base, or --all." + r.suggestStacksBelow())
}

// suggestStacksBelow returns a line with the command that plans the stacks below the working directory, or "".
func (r *rolloutCommand) suggestStacksBelow() string {
	here, err := r.Repository.Config.RelativeDir(r.choice.dir)
	isBelow := func(k stack.Key) bool { return strings.HasPrefix(k.Path, here+"/") }
	if err != nil || holdsConfiguration(r.choice.dir) || !slices.ContainsFunc(r.Repository.Keys(), isBelow) {
		return ""
	}
	return "\nTo plan every stack below this directory, run assize plan" + page.Visible(stackRef{r.choice.dir, here}.commandArgs())
}

// rolloutApplyCommand returns the command that applies the whole rollout from dir.
func rolloutApplyCommand(dir string) string {
	if holdsConfiguration(dir) {
		return "assize apply --all"
	}
	return "assize apply"
}

// printDocument prints a plan as JSON. It runs before the policy verdict, so that a refused plan can be inspected too;
// the exit code tells whether the plan was refused.
func printDocument(g *globals, p *plan.Plan, timings *api.Timings, o planOptions) error {
	document := p.MaskedJSON(p.Flags.Labels)
	if o.showSensitive {
		document = p.DocumentJSON(p.Flags.Labels)
	}
	// Add the timings only to the printed document, because the input of a policy must not vary from run to run.
	if extra, err := json.Marshal(timings); err == nil && timings != nil {
		document = fmt.Appendf(bytes.TrimSuffix(document, []byte("}")), `,"timings":%s}`, extra)
	}
	if _, err := fmt.Fprintf(g.Out, "%s\n", document); err != nil {
		return problem.New(api.Unavailable, "the document could not be written: %w", err)
	}
	return nil
}

// planConclusion names the saved file and the evaluated policies.
func planConclusion(m checkout.PlanResult, file string, o planOptions) string {
	message := m.EmptyReason + ": the plan was not checked"
	if m.CloudRun {
		message = m.EmptyReason + ": only the server's policies, if any, checked the plan"
	}
	if n := countPolicyVerdicts(m.Warrant.Verdicts); n > 0 {
		message = "passed " + problem.Count(n, "policy", "policies")
		hasFailed := func(v api.Verdict) bool { return v.Outcome == api.Failed && v.Enforcement == api.Advisory }
		if passed := countPolicyVerdicts(slices.DeleteFunc(slices.Clone(m.Warrant.Verdicts), hasFailed)); passed < n {
			message = fmt.Sprintf("passed %d of %s; advisory failures do not block", passed, problem.Count(n, "policy", "policies"))
		}
	}
	if m.Overridden {
		message = "its soft-mandatory failures are overridden"
	}
	if o.quiet && m.Changes { // the tool's own summary is hidden
		message += ".\nChanges: " + drawing.ChangeCounts(m.Warrant.Summary)
	}
	return fmt.Sprintf("The plan is saved in %s; %s.", file, message)
}

// nextStepAlone returns the hint that ends the output of a single stack's plan.
func nextStepAlone(j *checkout.Job, m checkout.PlanResult, o planOptions, refusal error) string {
	if refusal != nil && m.NeedsApply() {
		return describeRefusal(j.Key.String(), refusal) + "Next: " + page.Visible(problem.Hint(refusal))
	}
	if advice := j.AdviseAfterSeparatePlan(m); advice != "" {
		return "Next: " + page.Visible(advice) + inDir(o.at.dir)
	}
	if m.NeedsApply() {
		return "Next: " + applyCommandLine(o.out, o.at.withoutDir()) + o.apply
	}
	return "There is nothing to apply."
}
