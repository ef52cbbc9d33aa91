package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/internal/checkout"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file states a command's request to [rollout.Admit], and tells a plan's reader what an apply would refuse.

const emergencyMax = 500 // characters

func (g *globals) addEmergencyFlag(cmd *cobra.Command) {
	usage := fmt.Sprintf("apply despite requirements or an outdated branch, and log `REASON` (up to %d characters)", emergencyMax)
	cmd.Flags().Func("emergency", usage, func(reason string) error {
		g.emergency = strings.TrimSpace(reason)
		// A leading hyphen is the next flag, which has taken the place of a missing reason.
		if g.emergency == "" || g.emergency[0] == '-' || utf8.RuneCountInString(g.emergency) > emergencyMax {
			return fmt.Errorf("the reason must have 1 to %d characters, and not start with -", emergencyMax)
		}
		return nil
	})
}

func (g *globals) describeRequest() rollout.ApplyRequest {
	if g.exchange != nil {
		return rollout.ApplyRequest{From: rollout.Assistant}
	}
	return rollout.ApplyRequest{From: rollout.Laptop, Emergency: g.emergency}
}

// askServerForApply is [globals.askServer], and says what an emergency leaves unchecked.
func (g *globals) askServerForApply(ctx context.Context, cfg repo.Config) checkout.ServerView {
	server := g.askServer(ctx, cfg)
	if server.Err != nil && g.emergency != "" {
		g.printWarnings("going on because of --emergency, although " + rollout.DescribeSilentServer(server.Address, server.Err))
	}
	return server
}

// admitPlans returns the refusals that an apply of new plans would meet.
func admitPlans(ctx context.Context, d *checkout.Driver, cfg repo.Config, keys []stack.Key, o planOptions) map[stack.Key]error {
	refused := d.Admit(ctx, cfg, keys, o.out, &o.policies.PolicyOptions)
	for _, err := range refused {
		if slices.Contains(run.RefusalCodes(err), "server_state") {
			o.forecast.NoteOtherState()
		}
	}
	return refused
}

func describeRefusal(key string, refusal error) string {
	return page.Visible(key+" cannot be applied from here: "+refusal.Error()) + "\n"
}

// suggestApply returns the step after a rollout's plans: the command that applies all that it can, with flags.
func (r *rolloutCommand) suggestApply(keys []stack.Key, refused map[stack.Key]error, flags string) string {
	held, free := r.SplitAtRefused(keys, refused)
	if len(held) == 0 {
		return "Next: " + rolloutApplyCommand(r.choice.dir) + flags
	}
	var text, next string
	for _, k := range keysWhere(keys, func(k stack.Key) bool { return held[k.String()] != nil }) {
		text += describeRefusal(k.String(), held[k.String()])
		next = cmp.Or(next, problem.Hint(refused[k]))
	}
	if len(free) > 0 && !r.Repository.Config.Destroying {
		next = "assize apply" + quoteAll(keyNames(free)...) + flags
	}
	return text + "Next: " + page.Visible(next)
}
