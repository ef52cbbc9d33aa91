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
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

const mcpHelp = `Run a Model Context Protocol server on standard input and output. An AI assistant can
use it to plan stacks, apply saved plans, detect drift, query state and test policies.

Every plan is checked against the policies and checks of assize.yaml, and also against
the --policy files, which are loaded once at startup. The assistant cannot change those
files through the server. An assistant with shell access can still run assize without
them; see docs/reference/mcp.md.

The assistant has its own saved plans, which never replace yours; review and apply them
with assize apply --assistant. It can apply only the plans that it was shown. A plan or
an apply runs to its end even if its call times out, and an apply even if the client exits.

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
			err = mcp.Serve(cmd.Context(), mcp.Options{Program: program, Dir: at, Policies: policies, Version: g.Version, Err: g.Err, ExitCode: command.ExitCode,
				FindStack:   func(key string, owner stack.PlanOwner) (mcp.Stack, error) { return g.findServedStack(at, key, owner) },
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

// findServedStack resolves a key for the MCP server whose working directory is dir.
func (g *globals) findServedStack(dir, key string, owner stack.PlanOwner) (mcp.Stack, error) {
	if key == "" && !holdsConfiguration(dir) {
		return mcp.Stack{}, problem.New(api.Invalid, "no stack was named, and the server's working directory is not a stack").WithHint("pass stack; the graph tool lists the stacks")
	}
	args := []string{key}
	if err := expandInPlace(dir, args); err != nil {
		return mcp.Stack{}, err
	}
	served := *g // calls run concurrently
	served.owner = owner
	j, err := stackRef{dir: dir, key: args[0]}.openQuietly(&served, settings.Plan)
	if err != nil {
		return mcp.Stack{}, err
	}
	if !disk.IsInside(dir, disk.RealPath(j.Stack.Dir())) {
		return mcp.Stack{}, problem.New(api.Refused, "%s is outside the server's working directory", j.Key).
			WithHint("keys start at %s; for this stack, ask the server's operator to start the server in that directory", j.Config.Root)
	}

	found := mcp.Stack{Key: j.Key.String(), Dir: j.Stack.Dir(), PrivateDir: j.Stack.Work.PrivateDir()}
	found.PlanFile, found.WarrantFile = j.Stack.Plans.Files("")
	found.FindDigest = j.FindPlanDigest
	return found, nil
}

func findRolloutID(dir string) (string, error) {
	cfg, err := repo.Settings(dir)
	if err != nil {
		return "", err
	}
	if rel, _ := cfg.RelativeDir(dir); rel != "." {
		return "", problem.New(api.Refused, "a rollout could include stacks outside the server's working directory").WithHint("ask the server's operator to start it in %s", cfg.Root)
	}
	cfg.PlanOwner = stack.Assistant
	last, _ := checkout.LastRollout(cfg) // ignore an unreadable last rollout, because a new plan replaces it
	return last.ID, nil
}
