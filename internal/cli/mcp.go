package cli

import (
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/checkout"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/cli/mcp"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/runner/privatedir"
	"github.com/assize-iac/assize/internal/support/problem"
)

const mcpHelp = `Run a Model Context Protocol server on standard input and output. An AI assistant can
use it to plan stacks, apply saved plans, query state and test policies.

Every plan is checked against the policies and checks of assize.yaml, and also against
the --policy files, which are loaded once at startup. The assistant cannot change those
files through the server. An assistant with shell access can still run assize without
them; see docs/reference/mcp.md.

Exits with code 5 if a policy is missing or unusable, or the server fails.`

func newMCPCmd(g *globals) *cobra.Command {
	var dir string
	var policies []string
	cmd := &cobra.Command{
		Use:     "mcp",
		Short:   "Run an MCP server for AI assistants",
		Long:    mcpHelp,
		Example: `  assize mcp --policy /etc/assize/no-delete.cue`,
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			program, err := os.Executable()
			if err != nil {
				return problem.New(api.Unavailable, "cannot locate the assize executable: %w", err)
			}
			at, err := filepath.Abs(dir)
			if err != nil {
				return problem.New(api.Invalid, "%w", err)
			}
			err = mcp.Serve(cmd.Context(), mcp.Options{Program: program, Dir: at, Policies: policies, Version: g.Version, PrivateDir: privatedir.Of,
				LastRollout: func() (string, error) { return findRolloutID(at) },
				Usable: func(paths []string) error {
					policies, err := g.loadPolicies(at, command.PolicyFlags{PolicyOptions: repo.PolicyOptions{Any: paths}})
					if err != nil {
						return err
					}
					return policies.Validate(cmd.Context())
				}})
			if err != nil && cmd.Context().Err() == nil {
				return &command.Exit{Code: command.ExitPolicy, Err: err}
			}
			return nil
		},
	}
	cmd.Flags().StringVarP(&dir, "chdir", "C", ".", "work in `DIR`")
	cmd.Flags().StringArrayVar(&policies, "policy", nil, "also check every plan against the policy at `ABSOLUTE_PATH` (repeatable)")
	return cmd
}

func findRolloutID(dir string) (string, error) {
	cfg, err := repo.Settings(dir)
	if err != nil {
		return "", err
	}
	if rel, _ := cfg.RelativeDir(dir); rel != "." {
		return "", problem.New(api.Refused, "a rollout could include stacks outside the server's working directory").WithHint("ask the server's operator to start it in %s", cfg.Root)
	}
	last, _ := checkout.LastRollout(cfg.Root) // a new plan replaces an unreadable one
	return last.ID, nil
}
