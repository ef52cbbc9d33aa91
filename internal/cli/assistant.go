package cli

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/checkout"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/page"
	reportshow "github.com/assize-iac/assize/internal/report/show"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file lets a person work on the saved plans of an AI assistant (docs/reference/mcp.md#whose-plans).

const assistantFlag = "assistant"

// withAssistantFlag adds the flag that selects the assistant's plans.
func withAssistantFlag(g *globals, cmd *cobra.Command) *cobra.Command {
	cmd.Flags().BoolFunc(assistantFlag, "use the saved plans of the AI assistant (assize mcp) instead of your own", func(value string) error {
		enabled, err := strconv.ParseBool(value)
		g.owner = stack.Person
		if enabled {
			g.owner = stack.Assistant
		}
		return err
	})
	return cmd
}

// loadSettings returns the settings that govern dir, for the plans that the command works on.
func (g *globals) loadSettings(dir string) (repo.Config, error) {
	cfg, err := repo.Settings(dir)
	cfg.PlanOwner = g.owner
	return cfg, err
}

var ownedCommand = lazy.Regexp(`\bassize (plan|apply|show|status|override|discard)\b`)

// addOwnerFlag makes the commands that a hint suggests work on the same plans as this command. Every hint passes
// through it, because without the flag, a command that is meant for the assistant's plan would apply the person's.
func (g *globals) addOwnerFlag(hint string) string {
	if g.owner == stack.Person {
		return hint
	}
	return ownedCommand().ReplaceAllString(hint, "$0 --"+assistantFlag)
}

// withOwnerFlags returns a result whose texts have passed through [globals.addOwnerFlag].
func (g *globals) withOwnerFlags(r api.StackResult) api.StackResult {
	r.Hint = g.addOwnerFlag(r.Hint)
	r.Error = g.addOwnerFlag(r.Error)
	r.Warnings = slices.Clone(r.Warnings)
	for i, warning := range r.Warnings {
		r.Warnings[i] = g.addOwnerFlag(warning)
	}
	return r
}

// noteOtherPlans follows the error of a person's command that has found no plan.
func (g *globals) noteOtherPlans(ctx context.Context, cmd *cobra.Command, failure error) {
	if problem.Code(failure) != api.NotFound || g.owner != stack.Person {
		return
	}
	if cmd.Flag(assistantFlag) != nil && cmd.Name() != "plan" {
		g.noteAssistantPlans(ctx, workingDir(cmd))
	}
}

// noteAssistantPlans names the stacks for which the assistant has work left, if there are any.
func (g *globals) noteAssistantPlans(ctx context.Context, dir string) {
	cfg, err := repo.Settings(dir)
	if err != nil {
		return
	}
	cfg.PlanOwner = stack.Assistant
	repository, err := repo.Load(ctx, cfg)
	if err != nil { // the note is only a courtesy
		return
	}
	inRollout, alone := checkout.Unapplied(repository)
	if keys := keyNames(slices.Concat(inRollout, alone)); len(keys) > 0 {
		report.Problem(g.Err, "note", "the assistant has its own plans of "+stack.Abbreviate(keys, 10)+"; for those, add --"+assistantFlag)
	}
}

// reviewAssistantPlans shows a person the assistant's plans of the stacks for which isPending is true, and asks for
// confirmation. It then limits the apply to those plans, because the assistant may plan again at any time. It does
// nothing for a person's own plans, for the assistant's own apply, or with --yes.
func (g *globals) reviewAssistantPlans(ctx context.Context, o *applyOptions, cfg repo.Config, keys []stack.Key, isPending func(stack.Key) bool) error {
	if g.owner != stack.Assistant || g.exchange != nil || o.yes {
		return nil
	}
	var digests []string
	shown := 0
	refused := g.newDriver().Admit(ctx, cfg, keys, o.file, &o.policies.PolicyOptions)
	for _, k := range keys {
		j, err := g.newDriver().Open(cfg, k, settings.Plan)
		if err != nil {
			return err
		}
		digest := j.FindPlanDigest(o.file)
		if digest == "" || refused[k] != nil && isPending(k) { // the apply explains why the stack cannot be applied
			continue
		}
		digests = append(digests, digest)
		if !isPending(k) {
			continue
		}
		shown++
		if err := g.showAssistantPlan(ctx, stackRef{dir: cfg.Root, key: k.String()}, o.file); err != nil {
			return err
		}
	}

	g.printWarnings(checkout.DescribeObstacles(cfg, keys)...)

	o.confirm = nil // the question below covers destroy plans too
	o.checkShown = func(k stack.Key, digest string) error {
		if slices.Contains(digests, digest) {
			return nil
		}
		return problem.New(api.Stale, "the assistant has planned %s again since you were shown its plan", k).
			WithRefusal("unseen_plan").
			WithHint("run this command again, to review the new plan")
	}
	question := "\nApply the assistant's " + problem.Count(shown, "plan", "plans") + "?"
	if shown == 0 || g.canAsk(false) && g.Confirm(ctx, question) {
		return nil
	}
	return problem.New(api.Refused, "nothing was applied: the assistant's plans were not confirmed, and are still saved").
		WithRefusal("unseen_plan").
		WithHint("run this command at a terminal and enter yes, or add --yes")
}

// showAssistantPlan prints to standard error, beside the question, because --json reserves standard output.
func (g *globals) showAssistantPlan(ctx context.Context, at stackRef, file string) error {
	display := *g
	display.Globals = new(*g.Globals)
	display.Out = g.Err
	fmt.Fprintf(display.Out, "── %s ──\n", page.Visible(at.key))
	o := showOptions{Options: reportshow.Options{Options: display.PageOptions(), FullCommand: g.addOwnerFlag("assize show --full") + quoteAll(file, at.key)}}
	if file != "" {
		return display.showFile(ctx, at, file, o)
	}
	return display.showSaved(ctx, at, o)
}

// chooseOverrideOwner selects the assistant's plans if one of them needs an override and none of the person's does.
func (g *globals) chooseOverrideOwner(cfg repo.Config, keys ...stack.Key) {
	needsOverride := func(owner stack.PlanOwner) bool {
		cfg.PlanOwner = owner
		return slices.ContainsFunc(keys, func(k stack.Key) bool {
			j, err := g.newDriver().Open(cfg, k, settings.Plan)
			if err != nil { // the override reports the error
				return false
			}
			saved, err := j.SavedRun("")
			return err == nil && len(saved.SoftFailures()) > 0
		})
	}
	if g.owner == stack.Person && !needsOverride(stack.Person) && needsOverride(stack.Assistant) {
		g.owner = stack.Assistant
		report.Problem(g.Err, "note", "the override is for the assistant's plan, because no plan of yours needs one")
	}
}
