package cli

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/ci"
	"github.com/assize-iac/assize/internal/cli/command"
)

const driftHelp = `List the resources and attributes that were changed outside the configuration, and
configuration that has not been applied. No plan is saved and no policy is checked.
Changes that ignore_changes covers are listed as ignored, and are not drift.
In a stack's directory, checks that stack; elsewhere, all stacks.

Exit code: 2 if a stack has drifted.`

func newDriftCmd(g *globals) *cobra.Command {
	c := stackSelection{deployed: true}
	var json bool
	cmd := &cobra.Command{
		Use:   "drift [STACK...]",
		Short: "Detect outside changes and unapplied configuration",
		Long:  driftHelp,
		Example: `  assize drift
  assize drift infra/network:prod 'infra/dns*'`,
		RunE: func(cmd *cobra.Command, args []string) error {
			c.args = slices.Concat(args, c.flagged)
			return runDrift(cmd.Context(), g, c, json)
		},
	}
	c.addFlags(cmd)
	c.addStackFlag(cmd)
	g.addToolFlags(cmd, append(runningFlags, "upgrade")...)
	cmd.Flags().BoolVar(&c.all, "all", false, "select every stack in the repository")
	cmd.Flags().BoolVar(&json, "json", false, "print only JSON events on standard output")
	return cmd
}

func runDrift(ctx context.Context, g *globals, c stackSelection, json bool) error {
	if err := c.validate(); err != nil {
		return err
	}
	return g.withRollout(ctx, c, json, func(ctx context.Context, r *rolloutCommand) error {
		keys, err := c.namedOrHere(r.Repository)
		if err != nil {
			return err
		}
		if len(c.environments) > 0 {
			keys = r.selectUnits(keys)
		} else if len(keys) == 0 || c.all {
			keys = r.selectUnits(r.Repository.Keys())
		}
		if len(keys) == 0 {
			return r.finishWithoutStacks()
		}
		if keys, err = g.narrow(c, r.Repository, keys); err != nil {
			return err
		}
		if len(keys) == 0 {
			return r.finishEmpty("Every stack was skipped; there is nothing to check.")
		}
		defer r.warnRootOnly("not checked", "assize drift --all")
		result, err := r.Drift(ctx, keys)
		if err := r.finishRollout(result, err); err != nil || result.Counts.Drifted == 0 {
			return err
		}
		if !json {
			fmt.Fprintln(g.Out, driftNextStep(result, c.dir))
		}
		return &command.Exit{Code: command.ExitUnknown}
	})
}

// driftNextStep returns the hint that ends a drift check. The hint names the drifted stacks, because they may have no
// change in Git that would select them for a plan.
func driftNextStep(r api.Rollout, dir string) string {
	var drifted []string
	for _, s := range r.Stacks {
		if s.Status == api.StackDrifted {
			drifted = append(drifted, s.Stack)
		}
	}
	if ci.InKnownService(os.Getenv) {
		return "Next: merge any change that you want to keep into the code; to undo the others, start a manual run with stacks set to " + strings.Join(drifted, " ")
	}
	return "Next: put any change that you want to keep into the code, then run assize plan" + quoteAll(drifted...) + inDir(dir)
}
