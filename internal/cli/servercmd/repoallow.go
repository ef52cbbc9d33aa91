package servercmd

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/support/problem"
)

func newRepoAllowCmd(g *globals) *cobra.Command {
	const example = "assize repo allow acme/infra acme/modules"
	return g.newCommand(commandSpec{
		use: "allow OWNER/NAME SOURCE...", short: "Allow a repository to fetch modules, submodules and LFS files from others", args: repositoryAndSources(example),
		long: "SOURCE is OWNER/NAME or OWNER/* on the same forge, or a URL.\n" +
			"Everyone who can push to the repository can then read every commit of these sources.",
		example: "  " + example + "\n  assize repo allow acme/infra 'https://github.com/terraform-aws-modules/*'",
		do: func(ctx context.Context, r *connection, args []string) error {
			out, err := r.changeSources(ctx, args[0], v1.ChangeRepositorySources{Allow: args[1:]})
			if err != nil {
				return err
			}
			return printResult(g, r, out, "%s may read %s.\nComment \"assize plan\" on pull requests that were refused.", args[0], strings.Join(out.Sources, ", "))
		},
	})
}

func newRepoDisallowCmd(g *globals) *cobra.Command {
	const example = "assize repo disallow acme/infra acme/modules"
	return g.newCommand(commandSpec{
		use: "disallow OWNER/NAME SOURCE...", short: "Remove sources from a repository's allow list", args: repositoryAndSources(example),
		long: "Existing plans can still be applied.", example: "  " + example,
		do: func(ctx context.Context, r *connection, args []string) error {
			out, err := r.changeSources(ctx, args[0], v1.ChangeRepositorySources{Disallow: args[1:]})
			if err != nil {
				return err
			}
			if len(out.Sources) == 0 {
				return printResult(g, r, out, "%s may read no other repository.", args[0])
			}
			return printResult(g, r, out, "%s may still read %s.", args[0], strings.Join(out.Sources, ", "))
		},
	})
}

func newRepoAllowedCmd(g *globals) *cobra.Command {
	const example = "assize repo allowed acme/infra"
	return g.newCommand(commandSpec{
		use: "allowed OWNER/NAME", short: "List the allowed sources of a repository's modules, submodules and LFS files", args: command.RequireOneArg("repository", example),
		example: "  " + example,
		do: func(ctx context.Context, r *connection, args []string) error {
			found, err := r.findRepository(ctx, args[0])
			if err != nil {
				return err
			}
			var out v1.RepositorySources
			if err := r.Ask(ctx, v1.ShowRepositorySources{Repository: found.ID}, &out); err != nil {
				return err
			}
			return printTable(g, r, out.Sources, "SOURCE", func(source string) []string { return []string{source} })
		},
	})
}

func repositoryAndSources(example string) cobra.PositionalArgs {
	return func(_ *cobra.Command, args []string) error {
		if len(args) < 2 {
			return problem.New(api.Invalid, "name a connected repository and at least one source").WithHint("%s", example)
		}
		return nil
	}
}

func (r *connection) changeSources(ctx context.Context, repository string, in v1.ChangeRepositorySources) (out v1.RepositorySources, _ error) {
	found, err := r.findRepository(ctx, repository)
	if err != nil {
		return out, err
	}
	in.Repository = found.ID
	err = r.Ask(ctx, in, &out)
	return out, err
}
