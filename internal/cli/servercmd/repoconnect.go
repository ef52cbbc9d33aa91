package servercmd

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/problem"
)

func newRepoCmd(g *globals) *cobra.Command {
	return command.NewGroup("repo", "Connect repositories for pull request automation", newRepoConnectCmd(g), newRepoListCmd(g), newRepoDisconnectCmd(g),
		newRepoAllowCmd(g), newRepoDisallowCmd(g), newRepoAllowedCmd(g), newRepoLinkCmd(g), newRepoUnlinkCmd(g), newRepoLinksCmd(g), newRepoTakeoverCmd(g))
}

const repoConnectHelp = `A plan runs the pull request's code. Choose which secrets that code gets before
another writer approves the commit; a plan that needs others waits:

  --secrets chosen          Those that were stored with --pull-requests.
  --secrets always          All. Everyone who can push a branch can read them.
  --secrets after-approval  None, nor a Vault role or another stack's state.
                            Every apply needs an approval too.

Plans never get variables that were set with --apply-only.
Repeat the command to change --secrets or --executor, or after a transfer to
another owner.`

func explainSecrets(r v1.Repository) string {
	switch r.Secrets {
	case v1.SecretsAfterApproval:
		return "Stacks with sensitive variables are planned once the pull request is approved."
	case v1.SecretsAlways:
		return "Plans get sensitive variables before any review, so everyone who can push a branch can read them."
	}
	return "Until a pull request is approved, its plans get only the secrets that you store with --pull-requests."
}

func newRepoConnectCmd(g *globals) *cobra.Command {
	const example = "assize repo connect acme/infra"
	var in v1.ConnectRepository
	var at grantScope
	var planOnly, apply bool
	cmd := g.newCommand(commandSpec{
		use: "connect OWNER/NAME", short: "Plan and apply a repository's pull requests", args: command.RequireOneArg("repository", example),
		long:    repoConnectHelp,
		example: "  " + example + "\n  " + example + " --project networks --forge gitea --secrets after-approval",
		do: func(ctx context.Context, r *connection, args []string) (err error) {
			if in.Organisation, in.Project, _, err = at.resolve(ctx, r); err != nil {
				return err
			}
			in.Name = args[0]
			if planOnly || apply {
				in.PlanOnly = &planOnly
			}
			var out v1.Repository
			if err := r.Ask(ctx, in, &out); err != nil {
				return err
			}
			if strings.HasPrefix(r.Address(), "http://") {
				report.Problem(g.Err, "warning", "pull request plans need HTTPS, and fail unless this server has TLS or an https:// --public-url")
			}
			if out.PlanOnly {
				return printResult(g, r, out, "Connected %s for plans only: it takes no lock, fails no check and never applies.\n"+
					"To turn applies on, stop the other tool and run: assize repo connect %[1]s --apply\n"+explainSecrets(out), out.Name)
			}
			if in.PlanOnly != nil {
				report.Problem(g.Err, "note", "applies are on; open pull requests are planned again, and merges during a trial count as applied")
			}
			return printResult(g, r, out, "Connected %s. Require the checks assize/plan and assize/apply on its default branch (GitLab: \"Pipelines must succeed\").\n"+
				"It takes over an existing stack only if that stack's maintainer allows it; see: assize repo takeover list\n"+
				explainSecrets(out)+r.explainLinks(ctx, out.Name), out.Name)
		},
	})
	cmd.Flags().StringVar(&at.project, "project", "", "`PROJECT` for its stacks (default: the default project)")
	cmd.Flags().StringVar(&in.Forge, "forge", "", "`NAME` of the forge, if there are several")
	cmd.Flags().StringVar(&in.Executor, "executor", "", "`EXECUTOR` of its stacks: sandbox (default) or actions")
	cmd.Flags().StringVar(&in.Secrets, "secrets", "", "`WHICH` secrets unapproved pull requests get: chosen (default), always or after-approval")
	cmd.Flags().BoolVar(&planOnly, "plan-only", false, "only plan and comment, for a trial beside another tool")
	cmd.Flags().BoolVar(&apply, "apply", false, "end the trial, and turn applies on")
	cmd.MarkFlagsMutuallyExclusive("plan-only", "apply")
	return cmd
}

func (r *connection) listRepositories(ctx context.Context) ([]v1.Repository, error) {
	in, err := r.ResolveOrganisation(ctx)
	if err != nil {
		return nil, err
	}
	return listItems[v1.Repository](ctx, r, 0, func(p v1.Paging) httpbind.Request { return v1.ListRepositories{Organisation: in, Paging: p} })
}

// findRepository finds a connected repository by its owner/name or ID.
func (r *connection) findRepository(ctx context.Context, name string) (v1.Repository, error) {
	all, err := r.listRepositories(ctx)
	if err != nil {
		return v1.Repository{}, err
	}
	for _, found := range all {
		if found.ID == name || strings.EqualFold(found.Name, name) {
			return found, nil
		}
	}
	return v1.Repository{}, problem.New(api.NotFound, "repository %q is not connected", name).WithHint("run: assize repo list")
}

func newRepoListCmd(g *globals) *cobra.Command {
	return g.newCommand(commandSpec{
		use: "list", short: "List connected repositories", args: cobra.NoArgs, example: "  assize repo list",
		long: "WEBHOOK is the time of the last webhook. If none arrives, a note says why.",
		do: func(ctx context.Context, r *connection, _ []string) error {
			all, err := r.listRepositories(ctx)
			if err != nil {
				return err
			}
			err = printTable(g, r, all, "NAME,STATUS,EXECUTOR,URL,ID,SECRETS,WEBHOOK", func(c v1.Repository) []string {
				status := "connected"
				if c.Inaccessible {
					status = "inaccessible"
				} else if c.PlanOnly {
					status = "plan-only"
				}
				return []string{c.Name, status, c.Executor, c.URL, c.ID, c.Secrets, command.FormatTime(c.LastWebhook)}
			})
			if err != nil || r.JSON {
				return err
			}
			for _, p := range command.GroupWebhookProblems(all) {
				report.Problem(g.Err, "note", p.Message)
				report.Problem(g.Err, "hint", p.Hint)
			}
			return nil
		},
	})
}

func newRepoDisconnectCmd(g *globals) *cobra.Command {
	const example = "assize repo disconnect acme/infra"
	var force bool
	cmd := g.newCommand(commandSpec{
		use: "disconnect OWNER/NAME", short: "Stop automating a repository and delete its rollouts", args: command.RequireOneArg("repository", example),
		long: "Its stacks, runs and state remain. Variables set with --repository return when\nyou connect it again.", example: "  " + example,
		do: func(ctx context.Context, r *connection, args []string) error {
			found, err := r.findRepository(ctx, args[0])
			if err == nil {
				err = r.Ask(ctx, v1.DisconnectRepository{Repository: found.ID, Force: force}, nil)
			}
			if err != nil {
				return err
			}
			return printResult(g, r, found, "Disconnected %s.", found.Name)
		},
	})
	cmd.Flags().BoolVar(&force, "force", false, "disconnect even if pull requests hold locks")
	return cmd
}
