package servercmd

import (
	"context"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/server/daemon"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/worker/job"
)

const agentHelp = `Execute the runs of an agent pool, in sandboxes on this machine or as Kubernetes
Jobs. The agent only makes outbound connections. After SIGTERM or Ctrl-C it
finishes its running attempts; a second signal stops it. See docs/operations/agents.md.

Each flag has an environment variable. Secrets have no flags:
`

func newAgentCmd(g *globals) *cobra.Command {
	settings := daemon.AgentDefaults(os.Getenv)
	table := settings.Table()
	cmd := &cobra.Command{
		Use:     "agent",
		Short:   "Execute runs inside a private network, and manage agent pools",
		Long:    agentHelp + daemon.DescribeVariables(table),
		Example: "  assize agent pool create datacenter\n  assize agent token create datacenter\n  ASSIZE_AGENT_TOKEN=... assize agent --server https://assize.example.com",
		Args:    cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 {
				return command.RejectUnknown(cmd, args)
			}
			// Read the token, and then remove it from the environment. A run without a sandbox has the agent's user ID, and
			// could read the agent's environment.
			if err := daemon.ReadVariables(table, os.Getenv, cmd.Flags().Changed); err != nil {
				return err
			}
			if err := os.Unsetenv(daemon.AgentTokenVariable); err != nil {
				return err
			}
			if err := job.ProtectProcess(); err != nil {
				return err
			}
			return runAgent(cmd.Context(), g, settings)
		},
	}
	tableFlags(cmd, table)
	cmd.AddCommand(newAgentListCmd(g), newAgentPoolCmd(g),
		command.NewGroup("token", "Manage the tokens with which agents join a pool", newAgentTokenCreateCmd(g), newAgentTokenListCmd(g), newAgentTokenRevokeCmd(g)))
	return cmd
}

func runAgent(parent context.Context, g *globals, settings daemon.AgentSettings) error {
	ctx, cancel := context.WithCancel(parent)
	defer cancel()
	claiming, force, stop := command.WatchInterrupts(ctx)
	defer stop()
	go func() {
		select {
		case <-force:
			cancel()
		case <-ctx.Done():
		}
	}()
	return daemon.RunAgent(ctx, claiming, settings, serverLog(g.Err, settings.LogFormat, settings.LogLevel))
}

func newAgentListCmd(g *globals) *cobra.Command {
	return g.newCommand(commandSpec{use: "list [POOL]", short: "List the agents seen in the last day", args: cobra.MaximumNArgs(1), example: "  assize agent list",
		do: func(ctx context.Context, r *connection, args []string) error {
			pools, err := r.agentPools(ctx, args...)
			if err != nil {
				return err
			}
			all, names := []v1.Agent{}, map[string]string{}
			for _, pool := range pools {
				agents, err := listItems[v1.Agent](ctx, r, 0, func(p v1.Paging) httpbind.Request { return v1.ListAgents{Pool: pool.ID, Paging: p} })
				if err != nil {
					return err
				}
				all, names[pool.ID] = append(all, agents...), pool.Name
			}
			return printTable(g, r, all, "NAME,POOL,STATUS,RUNNING,BUILD,LAST SEEN", func(a v1.Agent) []string {
				return []string{a.Name, names[a.Pool], a.Status, fmt.Sprintf("%d/%d", a.Running, a.Capacity), a.Version, command.FormatTime(a.LastSeen)}
			})
		}})
}

func newAgentTokenCreateCmd(g *globals) *cobra.Command {
	var description string
	var lasts tokenLifetime
	cmd := g.poolCommand(commandSpec{use: "create POOL", short: "Create a token and print it once", example: "  assize agent token create datacenter"},
		func(ctx context.Context, r *connection, pool v1.AgentPool) error {
			expires, err := lasts.expiry(g)
			if err != nil {
				return err
			}
			var t v1.AgentToken
			if err := r.Ask(ctx, v1.CreateAgentToken{Pool: pool.ID, Description: description, Expires: expires}, &t); err != nil {
				return err
			}
			if !r.JSON {
				printExpiry(g, t.Expires)
			}
			return printResult(g, r, t, "%s", t.Token)
		})
	cmd.Flags().StringVar(&description, "description", "", "`TEXT` that identifies the token")
	lasts.addFlag(cmd, "a year")
	return cmd
}

func newAgentTokenListCmd(g *globals) *cobra.Command {
	return g.poolCommand(commandSpec{use: "list POOL", short: "List a pool's tokens", example: "  assize agent token list datacenter"},
		func(ctx context.Context, r *connection, pool v1.AgentPool) error {
			all, err := listItems[v1.AgentToken](ctx, r, 0, func(p v1.Paging) httpbind.Request { return v1.ListAgentTokens{Pool: pool.ID, Paging: p} })
			if err != nil {
				return err
			}
			return printTable(g, r, all, "ID,DESCRIPTION,CREATED,EXPIRES", func(t v1.AgentToken) []string {
				return []string{t.ID, t.Description, command.FormatTime(t.Created), command.FormatTime(t.Expires)}
			})
		})
}

func newAgentTokenRevokeCmd(g *globals) *cobra.Command {
	const example = "assize agent token revoke ID"
	return g.newCommand(commandSpec{use: "revoke ID", short: "Revoke a token; its agents finish their attempts and exit", site: true, example: "  " + example, args: command.RequireOneArg("token ID", example),
		do: func(ctx context.Context, r *connection, args []string) error {
			if !strings.HasPrefix(args[0], "agt_") { // a user may pass the secret token by mistake, and it must not go into a URL
				return problem.New(api.Invalid, "invalid token ID: must start with agt_").WithHint("assize agent token list POOL")
			}
			if err := r.Ask(ctx, v1.RevokeAgentToken{Token: args[0]}, nil); err != nil {
				return err
			}
			return printResult(g, r, map[string]string{"id": args[0]}, "Revoked %s.", args[0])
		}})
}
