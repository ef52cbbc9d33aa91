package cli

import (
	"cmp"
	"context"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/local"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
)

const applyHelp = `Apply the plans that assize plan has saved, and no others.

In the directory of a stack, its saved plan is applied; elsewhere, what the last
assize plan over several stacks has planned, wave by wave. Nobody is asked: the plans
were shown when they were made.

A stack that depends on one that was applied is planned again. If it would do what
was judged, it goes on; else it stops (exit 3) and shows the difference, and the next
assize apply goes on with the new plan. An apply that was cut short goes on where it
stood. What fails blocks what depends on it, and nothing else.

The apply is refused (exit 3) when the plan file, the configuration, the lock file,
the variables, the settings, the tool, the workspace or the state are not those of the
plan's warrant. Then the policies that are named here judge the plan again (exit 5
when it violates one); without a policy flag, those of assize.yaml that bind the stack.
What a soft-mandatory policy denies needs an override that still holds (assize override).

Where the plan came from is known from its warrant. --kind, --commit and the flags
like them need not be said again, and must not say otherwise.

A saved plan can be applied once. Ctrl-C asks the tool to stop in its own order; a
second Ctrl-C makes it stop at once, and what it did last may be lost.

  assize apply
  assize apply infra/network:prod
  assize apply review.tfplan -C infra/prod --policy policy/rules.json
  assize apply review.tfplan infra/network:prod     a file in the directory of the stack
`

type applyOptions struct {
	policies policyFlags
	from     provenanceFlags
	at       where
	file     string
	override []string
	labels   plan.Labels
	json     bool
	again    string // the flags of a plan that would take the place of this one, for hints
	command  string // this command, for hints
}

func (o applyOptions) local() local.ApplyOptions {
	return local.ApplyOptions{
		Policies: o.policies.PolicyOptions, Provenance: o.from.Provenance, Labels: o.labels,
		File: o.file, Overrides: o.override, Command: commandLine(),
	}
}

func newApplyCmd(g *Globals) *cobra.Command {
	var o applyOptions
	var c choice
	cmd := &cobra.Command{
		Use:   "apply [FILE [STACK] | STACK...]",
		Short: "Apply exactly the plans that were judged",
		Long:  applyHelp + exitHelp,
		RunE: func(cmd *cobra.Command, args []string) error {
			c.args, o.policies.BaseDir = args, c.dir
			if fileOf(c.dir, args) {
				c.args = args[1:]
			}
			if !c.one() {
				return applyMany(cmd, g, c, o)
			}
			if err := c.loud(); err != nil {
				return err
			}
			o.at, o.file = savedPlan(c.dir, args)
			if key, ok := o.planAgain(g); ok {
				c.args = []string{key} // to be planned again and compared, as a stack of many is
				return applyMany(cmd, g, c, o)
			}
			o.again = hintFlags(cmd, o.at, o.file)
			o.command = applying(o.file, o.at.named(), o.override...) + chosen(cmd, everyName())
			return runApply(cmd.Context(), g, o)
		},
	}
	c.register(cmd)
	cmd.Flags().BoolVar(&c.all, "all", false, "all that the last plan over several stacks has planned, in the directory of a stack, too")
	o.policies.register(cmd)
	o.from.register(cmd)
	registerLabels(cmd, &o.labels)
	cmd.Flags().StringArrayVar(&o.override, "override", nil, "take the overrides of `FILE` (repeatable; default the file beside the warrant, if there is one)")
	cmd.Flags().BoolVar(&o.json, "json", false, "print what the apply came to, or events, on standard output, and nothing else")
	return cmd
}

// planAgain reports whether assize.yaml wants no saved plan to be applied as it is,
// and of which stack (docs/rollouts.md, rule 23).
func (o applyOptions) planAgain(g *Globals) (key string, ok bool) {
	quiet := *g
	quiet.Err = io.Discard // what is wrong is said when it is applied
	j, err := o.at.open(&quiet, settings.Apply)
	if err != nil {
		return "", false
	}
	return j.Key.String(), o.file == "" && !j.Config.Settings.Apply.FromPlan.Value
}

// runApply applies the plan of one stack. It prints the result as JSON whatever
// it is, so that a program need not read words.
func runApply(ctx context.Context, g *Globals, o applyOptions) error {
	result, err := applyAlone(ctx, g, o)
	err = retyped(o.again, err)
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

func applyAlone(ctx context.Context, g *Globals, o applyOptions) (api.Applied, error) {
	j, err := o.at.open(g, settings.Apply)
	if err != nil {
		return run.NewResult(), err
	}
	g.warnUnenforced(j.Config)
	ctx, _, stop := g.attach(ctx, j, o.json)
	defer stop()
	j.Stack.SkipFinalState = !o.json
	result, err := j.Apply(ctx, o.local())
	return result, reported(o.explainOverrides(typed("assize apply", o.command, err)))
}

// applyMany applies the last rollout, or the named stacks of it.
func applyMany(cmd *cobra.Command, g *Globals, c choice, o applyOptions) error {
	if err := cmp.Or(c.valid(), refuseFlags(cmd, "override")); err != nil {
		return err
	}
	return g.withRollout(cmd.Context(), c, o.json, func(ctx context.Context, r *rolloutCommand) error {
		if err := r.Lock(); err != nil {
			return err
		}
		keys, err := r.Resume(c.args)
		switch {
		case err != nil:
			return err
		case len(keys) == 0:
			return r.nothing("The last plan was of no stack; there is nothing to apply.")
		case !slices.ContainsFunc(keys, r.Unfinished):
			return r.nothing("What was planned has been applied; there is nothing left to do.")
		}
		return r.apply(ctx, keys, o)
	})
}

func (r *rolloutCommand) apply(ctx context.Context, keys []stack.Key, o applyOptions) error {
	r.g.warnUnenforced(r.Repository.Config)
	r.hints = o
	return r.finish(r.Apply(ctx, keys, o.local()))
}
