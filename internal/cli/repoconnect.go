package cli

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/httpbind"
	"github.com/assize-iac/assize/internal/problem"
)

func newRepoCmd(g *Globals) *cobra.Command {
	return group("repo", "Connect repositories for pull request automation", newRepoConnectCmd(g), newRepoListCmd(g), newRepoDisconnectCmd(g),
		newRepoAllowCmd(g), newRepoDisallowCmd(g), newRepoAllowedCmd(g))
}

func newRepoConnectCmd(g *Globals) *cobra.Command {
	const example = "assize repo connect acme/infra"
	var in v1.ConnectRepository
	var at spot
	cmd := g.command(asking{
		use: "connect OWNER/NAME", short: "Plan and apply a repository's pull requests", args: exactlyOne("repository", example),
		long:    "Everyone who can push to the repository can then run code with the project's variables.\nRepeat the command to change the executor, or after a transfer to another owner.",
		example: "  " + example + "\n  " + example + " --project networks --forge gitea",
		do: func(ctx context.Context, r *remote, args []string) (err error) {
			if in.Organisation, in.Project, _, err = at.find(ctx, r); err != nil {
				return err
			}
			in.Name = args[0]
			var out v1.Repository
			if err := r.Ask(ctx, in, &out); err != nil {
				return err
			}
			return say(g, r, out, "Connected %s. Require the checks assize/plan and assize/apply on its default branch.", out.Name)
		},
	})
	cmd.Flags().StringVar(&at.project, "project", "", "`PROJECT` for its stacks (default: the default project)")
	cmd.Flags().StringVar(&in.Forge, "forge", "", "`NAME` of the forge, if there are several")
	cmd.Flags().StringVar(&in.Executor, "executor", "", "`EXECUTOR` of its stacks: sandbox (default) or actions")
	return cmd
}

func (r *remote) repositories(ctx context.Context) ([]v1.Repository, error) {
	in, err := r.in(ctx)
	if err != nil {
		return nil, err
	}
	return gather[v1.Repository](ctx, r, 0, func(p v1.Paging) httpbind.Request { return v1.ListRepositories{Organisation: in, Paging: p} })
}

// repository finds a connected repository by its owner/name or ID.
func (r *remote) repository(ctx context.Context, name string) (v1.Repository, error) {
	all, err := r.repositories(ctx)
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

func newRepoListCmd(g *Globals) *cobra.Command {
	return g.command(asking{
		use: "list", short: "List connected repositories", args: cobra.NoArgs, example: "  assize repo list",
		do: func(ctx context.Context, r *remote, _ []string) error {
			all, err := r.repositories(ctx)
			if err != nil {
				return err
			}
			return show(g, r, all, "NAME,STATUS,EXECUTOR,URL,ID", func(c v1.Repository) []string {
				status := "connected"
				if c.Inaccessible {
					status = "inaccessible"
				}
				return []string{c.Name, status, c.Executor, c.URL, c.ID}
			})
		},
	})
}

func newRepoDisconnectCmd(g *Globals) *cobra.Command {
	const example = "assize repo disconnect acme/infra"
	var force bool
	cmd := g.command(asking{
		use: "disconnect OWNER/NAME", short: "Stop automating a repository and delete its rollouts", args: exactlyOne("repository", example),
		long: "Its stacks, runs and state remain.", example: "  " + example,
		do: func(ctx context.Context, r *remote, args []string) error {
			found, err := r.repository(ctx, args[0])
			if err == nil {
				err = r.Ask(ctx, v1.DisconnectRepository{Repository: found.ID, Force: force}, nil)
			}
			if err != nil {
				return err
			}
			return say(g, r, found, "Disconnected %s.", found.Name)
		},
	})
	cmd.Flags().BoolVar(&force, "force", false, "disconnect even if pull requests hold locks")
	return cmd
}
