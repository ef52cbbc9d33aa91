package cli

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/checkout"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

const destroyHelp = `Plan the destruction of stacks, check the plans against policy, ask for confirmation,
and destroy dependents before their dependencies. If any plan fails or is denied,
nothing is destroyed. To review in between, use assize plan --destroy and assize apply.

Exit codes: 3 if a stack is protected, a dependent that has resources is not included,
or confirmation is declined, 5 if a policy denies a plan.`

type destroyOptions struct {
	plan planOptions
	yes  bool
}

func newDestroyCmd(g *globals) *cobra.Command {
	c := stackSelection{deployed: true, destroys: func(repo.Config) bool { return true }}
	var o destroyOptions
	cmd := &cobra.Command{
		Use:   "destroy [STACK...]",
		Short: "Destroy stacks in reverse dependency order",
		Long:  destroyHelp,
		Example: `  assize destroy 'infra/*:dev'
  assize destroy --all --yes`,
		RunE: func(cmd *cobra.Command, args []string) error {
			c.args, o.plan.policies.BaseDir = args, c.dir
			if !c.isSingleStack() {
				if err := refuseFlags(cmd, "target", "exclude"); err != nil {
					return err
				}
			}
			g.selection = c
			return runDestroy(cmd.Context(), g, c, o)
		},
	}
	c.addFlags(cmd)
	c.addDependentsFlag(cmd)
	g.addEmergencyFlag(cmd)
	o.plan.policies.AddFlags(cmd)
	o.plan.from.addFlags(cmd)
	flags := cmd.Flags()
	flags.BoolVar(&c.all, "all", false, "select every stack in the repository")
	flags.BoolVar(&o.yes, "yes", false, "skip confirmation; required without a terminal")
	flags.BoolVar(&o.yes, "auto-approve", false, "same as --yes")
	flags.StringArrayVar(&o.plan.flags.Targets, "target", nil, "destroy only `ADDRESS` and its dependents (repeatable)")
	flags.StringArrayVar(&o.plan.flags.Exclude, "exclude", nil, "keep `ADDRESS` and its dependencies (repeatable; OpenTofu only)")
	g.addToolFlags(cmd, planningFlags...)
	flags.BoolVar(&o.plan.json, "json", false, "print only JSON events on standard output")
	return cmd
}

func runDestroy(ctx context.Context, g *globals, c stackSelection, o destroyOptions) error {
	if err := c.validate(); err != nil {
		return err
	}
	if err := c.refuseRelativeKeys(); err != nil {
		return err
	}
	if c.quiet && !o.yes && !o.plan.json {
		return problem.New(api.Invalid, "--quiet requires --yes, because it hides the plans to confirm").WithHint("omit --quiet, or skip confirmation with --yes")
	}
	return g.withRollout(ctx, c, o.plan.json, func(ctx context.Context, r *rolloutCommand) error { return r.destroyStacks(ctx, o) })
}

func (r *rolloutCommand) destroyStacks(ctx context.Context, o destroyOptions) error {
	g := r.g
	if err := r.lockForPolicies(o.plan.policies); err != nil {
		return err
	}
	keys, err := r.choice.toDestroy(r.Repository)
	if err != nil {
		return err
	}
	if r.choice.all {
		keys = r.selectUnits(keys)
	}
	if keys, err = g.narrow(r.choice, r.Repository, keys); err != nil {
		return err
	}

	o.plan.flags.Destroy, r.Driver.Destroy = true, true
	if err := checkout.RefuseDestroy(keys, r.Driver.Admit(ctx, r.Repository.Config, keys, "", &o.plan.policies.PolicyOptions)); err != nil {
		return err
	}
	err = r.checkDestroy(ctx, keys)
	// With --target or --exclude, do not suggest naming the dependents, which would destroy them completely.
	if scope := scopeArgs(o.plan.flags); problem.Code(err) == api.Conflict && scope != "" && len(keys) == 1 {
		return problem.New(problem.Code(err), "%w", err).
			WithHint("if they do not need these resources: assize plan --destroy%s%s, then assize apply%[1]s", quoteAll(keys[0].String()), scope)
	}
	if err != nil {
		return err
	}
	r.warnRootOnly("not destroyed", "assize destroy --all")
	if !o.yes && !g.CanPrompt() {
		return problem.New(api.Invalid, "cannot ask for confirmation: standard input is not a terminal").
			WithHint("--yes, or in two steps: assize plan --destroy%s, then assize apply%[1]s", r.choice.commandArgs())
	}
	r.continues = true
	planned, err := r.planStacks(ctx, keys, o.plan)
	r.continues = false
	// The destroy was refused before it replaced the last rollout, so there are no plans to discard.
	if err != nil && len(keys) > 0 && len(planned.Stacks) == 0 {
		return err
	}
	finishScan := func() error {
		g.summarizeScanProblems(r.Repository.Scan.Problems)
		return g.finishScan(r.Repository, nil)
	}
	if err != nil {
		_ = finishScan() // call it only to print the scan's problems; the earlier error is returned
		outcome, discardErr := r.discardPlans(keys)
		fmt.Fprintln(g.Err, "assize: "+outcome)
		return errors.Join(err, discardErr)
	}
	changing := 0
	for _, result := range planned.Stacks {
		if rollout.Unfinished(result) {
			changing++
		}
	}
	if changing == 0 {
		return finishScan()
	}
	if !o.yes && !g.Confirm(ctx, "\nDestroy the planned resources in "+problem.Count(changing, "stack", "stacks")+"?") {
		outcome, err := r.discardPlans(keys)
		return errors.Join(err, problem.New(api.Refused, "%s", outcome))
	}
	return r.applyStacks(ctx, keys, applyOptions{policies: o.plan.policies, from: o.plan.from, json: o.plan.json})
}

// discardPlans removes the plans of a destroy that will not run, and describes the outcome.
func (r *rolloutCommand) discardPlans(keys []stack.Key) (outcome string, err error) {
	remaining, err := r.AbandonDestroy(keys)
	r.g.printWarnings(remaining...)
	switch {
	case err != nil:
		return "nothing was destroyed, but the destroy is still pending", err
	case len(remaining) > 0:
		return "nothing was destroyed; the plans were removed from this checkout, but not from the server", nil
	}
	return "nothing was destroyed, and the plans were discarded", nil
}

// scopeArgs repeats --target and --exclude, ready to be typed.
func scopeArgs(f plan.Flags) (args string) {
	for _, address := range f.Targets {
		args += formatFlag("--target", address)
	}
	for _, address := range f.Exclude {
		args += formatFlag("--exclude", address)
	}
	return args
}

// toDestroy returns the stacks to destroy.
func (c stackSelection) toDestroy(r *repo.Repository) ([]stack.Key, error) {
	if c.all && len(c.environments) == 0 {
		return r.Keys(), nil
	}
	keys, err := c.namedOrHere(r)
	if err != nil {
		return nil, err
	}
	if len(keys) == 0 {
		return nil, problem.New(api.Invalid, "no stack was named").WithHint("assize stacks lists them; --all selects every stack")
	}
	return keys, nil
}

// checkDestroy refuses a destroy before it is planned. With --all, the only stacks left out are units
// that Terragrunt skips too.
func (r *rolloutCommand) checkDestroy(ctx context.Context, keys []stack.Key) error {
	if err := r.CheckDestroy(ctx, keys); err != nil || r.choice.all && len(r.choice.environments) == 0 || r.choice.ignoreDependents {
		return err
	}
	if err := r.Repository.CheckExcludedDependents(keys); err != nil {
		return err.WithHint("remove the exclude block and name the unit too; if it has no resources, add --ignore-dependents")
	}
	return nil
}

func keyNames(keys []stack.Key) []string {
	var out []string
	for _, k := range keys {
		out = append(out, k.String())
	}
	return out
}
