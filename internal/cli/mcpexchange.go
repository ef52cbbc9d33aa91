package cli

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/checkout"
	"github.com/assize-iac/assize/internal/cli/mcp"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/set"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file holds the behaviour of a command that assize mcp has started with an [mcp.Exchange].

func (g *globals) addExchangeFlag(cmd *cobra.Command) {
	cmd.Flags().Func(mcp.ExchangeFlag, "for assize mcp: exchange the digests of plans through `DIR`", func(dir string) (err error) {
		if g.exchange, err = mcp.OpenExchange(dir); err != nil {
			return err
		}
		g.owner = g.exchange.Owner
		return nil
	})
	cmd.Flag(mcp.ExchangeFlag).Hidden = true
}

// servesOneStack reports whether the MCP server has started the command for a single stack.
func (g *globals) servesOneStack() bool { return g.exchange != nil && g.exchange.Stack != "" }

// servesRollout reports whether the MCP server has started the command to apply a rollout.
func (g *globals) servesRollout() bool { return g.exchange != nil && g.exchange.Rollout != "" }

// reportPlan tells the MCP server, if there is one, that the output shows the warrant's plan.
func (g *globals) reportPlan(w api.Warrant) error {
	if g.exchange == nil {
		return nil
	}
	return g.exchange.ReportPlan(w)
}

// checkShown refuses a plan that the AI assistant, if there is one, was not shown.
func (g *globals) checkShown(k stack.Key, planDigest string) error {
	if g.exchange == nil || slices.Contains(g.exchange.Allowed, planDigest) {
		return nil
	}
	return problem.New(api.Stale, "the saved plan of %s is not the plan that this client was shown", k).
		WithRefusal("unseen_plan").
		WithHint("review it with the show_plan tool, or replace it with the plan tool; then apply again")
}

// checkServedRollout repeats the MCP server's check of the rollout's ID, now that the record is locked.
func (r *rolloutCommand) checkServedRollout() error {
	if !r.g.servesRollout() {
		return nil
	}
	last, _ := checkout.LastRollout(r.Repository.Config) // an unreadable record has no ID, and is refused
	return r.g.exchange.CheckRollout(last.ID)
}

// readServedPlan reads a saved plan with the settings of its stack. The tool alone would not find the
// providers of an instance or a Terragrunt unit.
func (g *globals) readServedPlan(ctx context.Context, file string) set.Input {
	in := set.Input{Path: file}
	j, err := g.openServedStack()
	if err != nil {
		in.Err = err
		return in
	}
	ctx, _, stop := g.attachJob(ctx, j, true)
	defer stop()
	in.Plan, in.Err = j.ReadSavedPlan(ctx, file)
	return in
}

func (g *globals) openServedStack() (*checkout.Job, error) {
	return stackRef{dir: ".", key: g.exchange.Stack}.openQuietly(g, settings.Plan)
}

// scopePolicies returns the policies with the run details that they evaluate against. If the MCP server has started the
// command for one stack, the details include that stack's instance.
func (g *globals) scopePolicies(policies set.Set, run policy.Run) set.Set {
	if g.servesOneStack() {
		if j, err := g.openServedStack(); err == nil { // if the stack cannot be opened, reading the plan reports the error
			return j.ScopePolicies(policies, run)
		}
	}
	return policies.WithRun(run)
}
