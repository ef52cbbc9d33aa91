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

// ownerFlag returns the flag with which a suggested command works on the same plans, or "".
func (g *globals) ownerFlag() string {
	if g.owner == stack.Assistant {
		return " --" + assistantFlag
	}
	return ""
}

// noteOwner follows the hints of a failed command, which do not say whose plans they mean.
func (g *globals) noteOwner(ctx context.Context, cmd *cobra.Command, failure error) {
	switch {
	case failure == nil || cmd == nil || cmd.Flag(assistantFlag) == nil:
	case g.owner == stack.Assistant:
		g.noteAssistantHints()
	case problem.Code(failure) == api.NotFound && cmd.Name() != "plan":
		g.noteAssistantPlans(ctx, workingDir(cmd))
	}
}

func (g *globals) noteAssistantHints() {
	report.Problem(g.Err, "note", "these are the assistant's plans; to run a suggested command on them, add --"+assistantFlag)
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
	for _, k := range keys {
		j, err := g.newDriver().Open(cfg, k, settings.Plan)
		if err != nil {
			return err
		}
		digest := j.FindPlanDigest(o.file)
		if digest == "" { // the apply explains why the stack has no plan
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
	o := reportshow.Options{Options: display.PageOptions(), FullCommand: "assize show --full" + quoteAll(file, at.key) + g.ownerFlag()}
	if file != "" {
		return display.showFile(ctx, at, file, o)
	}
	return display.showSaved(ctx, at, o, false)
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
