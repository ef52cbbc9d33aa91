package servercmd

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/problem"
)

func newRepoTakeoverCmd(g *globals) *cobra.Command {
	return command.NewGroup("takeover", "Decide which existing stacks a repository may plan and apply",
		newTakeoverListCmd(g), newTakeoverAllowCmd(g), newTakeoverDenyCmd(g))
}

func newTakeoverListCmd(g *globals) *cobra.Command {
	return g.newCommand(commandSpec{
		use: "list", short: "List the existing stacks that repositories ask for", args: cobra.NoArgs, example: "  assize repo takeover list",
		do: func(ctx context.Context, r *connection, _ []string) error {
			in, err := r.ResolveOrganisation(ctx)
			if err != nil {
				return err
			}

			all, err := listItems[v1.Takeover](ctx, r, 0, func(p v1.Paging) httpbind.Request { return v1.ListTakeovers{Organisation: in, Paging: p} })
			if err != nil {
				return err
			}
			return printTable(g, r, all, "REPOSITORY,STACK,KEY", func(t v1.Takeover) []string { return []string{t.Repository, t.StackName, t.Key} })
		},
	})
}

func newTakeoverAllowCmd(g *globals) *cobra.Command {
	return takeoverDecisionCmd(g, commandSpec{
		use: "allow OWNER/NAME STACK...", short: "Allow a repository to plan and apply existing stacks",
		long: "Everyone who can push to the repository can then plan with the stacks' variables\n" +
			"and state, and apply under the repository's rules. Requires stack:admin.",
		example: "  assize repo takeover allow acme/infra payments-live",
	}, "%s may plan and apply %s. Waiting pull requests are planned again.", func(stack, repository string) httpbind.Request {
		return v1.AllowTakeover{Stack: stack, Repository: repository}
	})
}

func newTakeoverDenyCmd(g *globals) *cobra.Command {
	return takeoverDecisionCmd(g, commandSpec{
		use: "deny OWNER/NAME STACK...", short: "Dismiss a repository's requests, or take stacks back from it",
		long:    "The stacks keep their state and runs. Requires stack:admin.",
		example: "  assize repo takeover deny acme/infra payments-live",
	}, "%s may not plan or apply %s.\nTo keep it from asking again, list the directories under stacks.exclude in its assize.yaml.", func(stack, repository string) httpbind.Request {
		return v1.DenyTakeover{Stack: stack, Repository: repository}
	})
}

// takeoverDecisionCmd builds the command that allows or denies a repository's takeover of stacks. The command finds all the
// named stacks first, and then sends one request for each.
func takeoverDecisionCmd(g *globals, spec commandSpec, result string, request func(stack, repository string) httpbind.Request) *cobra.Command {
	spec.args = func(_ *cobra.Command, args []string) error {
		if len(args) < 2 {
			return problem.New(api.Invalid, "name a connected repository and at least one stack").WithHint("%s", strings.TrimSpace(spec.example))
		}
		return nil
	}

	spec.do = func(ctx context.Context, r *connection, args []string) error {
		var stacks []v1.Stack
		for _, name := range args[1:] {
			s, err := r.findStack(ctx, name)
			if err != nil {
				return err
			}
			stacks = append(stacks, s)
		}

		for i, s := range stacks {
			if err := r.Ask(ctx, request(s.ID, args[0]), nil); err != nil {
				return fmt.Errorf("stopped at %s, after %d of %d stacks: %w", s.Name, i, len(stacks), err)
			}
		}
		return printResult(g, r, stacks, result, args[0], strings.Join(args[1:], ", "))
	}
	return g.newCommand(spec)
}
