package servercmd

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/httpbind"
)

func newOrganisationCmd(g *globals) *cobra.Command {
	cmd := command.NewGroup("organisation", "Manage organisations",
		newOrganisationListCmd(g), newOrganisationShowCmd(g), newOrganisationCreateCmd(g), newOrganisationDeleteCmd(g))
	cmd.Aliases = []string{"organization"}
	return cmd
}

func newOrganisationListCmd(g *globals) *cobra.Command {
	return g.newCommand(commandSpec{
		use: "list", short: "List the organisations that you have a role in", args: cobra.NoArgs, site: true,
		example: `  assize organisation list`,
		do: func(ctx context.Context, r *connection, _ []string) error {
			all, err := listItems[v1.Organisation](ctx, r, 0, func(p v1.Paging) httpbind.Request { return v1.ListOrganisations{Paging: p} })
			if err != nil {
				return err
			}
			return printTable(g, r, all, "NAME,ID,SINCE", func(o v1.Organisation) []string { return []string{o.Name, o.ID, command.FormatTime(o.Created)} })
		},
	})
}

func newOrganisationShowCmd(g *globals) *cobra.Command {
	return g.newCommand(commandSpec{
		use: "show [NAME]", short: "Show one organisation", args: cobra.MaximumNArgs(1),
		example: `  assize organisation show acme`,
		do: func(ctx context.Context, r *connection, args []string) error {
			in, err := r.namedOrganisation(ctx, args)
			if err != nil {
				return err
			}
			return g.organisationShow(ctx, r, in)
		},
	})
}

// namedOrganisation returns the organisation in the command's argument. Without an argument, it selects the organisation as
// every other command does.
func (r *connection) namedOrganisation(ctx context.Context, args []string) (string, error) {
	if name := command.OptionalArg(args, 0); name != "" {
		return name, nil
	}
	return r.ResolveOrganisation(ctx)
}

func (g *globals) organisationShow(ctx context.Context, r *connection, in string) error {
	var o v1.Organisation
	if err := r.Ask(ctx, v1.ShowOrganisation{Organisation: in}, &o); err != nil {
		return err
	}
	if r.JSON {
		return page.JSON(g.Out, o)
	}
	projects, err := r.listProjects(ctx, in)
	if err != nil {
		return err
	}
	teams, err := r.listTeams(ctx, in)
	if err != nil {
		return err
	}
	members, err := r.listMembers(ctx, in)
	if err != nil {
		return err
	}
	p := page.New(g.PageOptions())
	p.Line(0, page.Visible(o.Name))
	p.Line(2, "id        "+o.ID)
	p.Line(2, "created   "+command.FormatTime(o.Created))
	p.Line(2, fmt.Sprintf("members   %d: assize member list", len(members)))
	p.Line(2, fmt.Sprintf("teams     %d: assize team list", len(teams)))
	p.Line(2, fmt.Sprintf("projects  %d: assize project list", len(projects)))
	_, err = p.WriteTo(g.Out)
	return err
}

func newOrganisationCreateCmd(g *globals) *cobra.Command {
	return g.newCommand(commandSpec{
		use: "create NAME", short: "Create an organisation", site: true,
		args: command.RequireOneArg("organisation", "assize organisation create acme"),
		long: `You must be a site administrator. You become the first member of the owners
team.`,
		example: `  assize organisation create acme`,
		do: func(ctx context.Context, r *connection, args []string) error {
			var o v1.Organisation
			if err := r.Ask(ctx, v1.CreateOrganisation{Name: args[0]}, &o); err != nil {
				return err
			}
			return printResult(g, r, o, "Created %s: %s\nTo select it: export %s=%s", o.Name, o.ID, command.OrganisationVariable, o.Name)
		},
	})
}

func newOrganisationDeleteCmd(g *globals) *cobra.Command {
	return g.newCommand(commandSpec{
		use: "delete NAME", short: "Delete an organisation and its contents", site: true,
		args:    command.RequireOneArg("organisation", "assize organisation delete acme"),
		long:    `The command fails while any stack has state. Delete those stacks first.`,
		example: `  assize organisation delete acme`,
		do: func(ctx context.Context, r *connection, args []string) error {
			var o v1.Organisation
			if err := r.Ask(ctx, v1.ShowOrganisation{Organisation: args[0]}, &o); err != nil {
				return err
			}
			if err := r.Ask(ctx, v1.DeleteOrganisation{Organisation: args[0]}, nil); err != nil {
				return err
			}
			return printResult(g, r, o, "Deleted %s.", o.Name)
		},
	})
}

func newProjectCmd(g *globals) *cobra.Command {
	return command.NewGroup("project", "Manage projects",
		newProjectListCmd(g), newProjectCreateCmd(g), newProjectDeleteCmd(g))
}

func newProjectListCmd(g *globals) *cobra.Command {
	return g.newCommand(commandSpec{
		use: "list", short: "List the projects that you can view", args: cobra.NoArgs,
		example: `  assize project list`,
		do: func(ctx context.Context, r *connection, _ []string) error {
			in, err := r.ResolveOrganisation(ctx)
			if err != nil {
				return err
			}
			all, err := r.listProjects(ctx, in)
			if err != nil {
				return err
			}
			return printTable(g, r, all, "NAME,ID", func(p v1.Project) []string { return []string{p.Name, p.ID} })
		},
	})
}

func newProjectCreateCmd(g *globals) *cobra.Command {
	return g.newCommand(commandSpec{
		use: "create NAME", short: "Create a project to group stacks",
		args: command.RequireOneArg("project", "assize project create networks"),
		long: `A role granted on a project applies to all its stacks.`,
		example: `  assize project create networks
  assize stack create network-prod --project networks`,
		do: func(ctx context.Context, r *connection, args []string) error {
			in, err := r.ResolveOrganisation(ctx)
			if err != nil {
				return err
			}
			var p v1.Project
			if err := r.Ask(ctx, v1.CreateProject{Organisation: in, Name: args[0]}, &p); err != nil {
				return err
			}
			return printResult(g, r, p, "Created %s: %s", p.Name, p.ID)
		},
	})
}

func newProjectDeleteCmd(g *globals) *cobra.Command {
	return g.newCommand(commandSpec{
		use: "delete PROJECT", short: "Delete an empty project",
		args:    command.RequireOneArg("project", "assize project delete networks"),
		long:    `PROJECT is a name or ID.`,
		example: `  assize project delete networks`,
		do: func(ctx context.Context, r *connection, args []string) error {
			in, err := r.ResolveOrganisation(ctx)
			if err != nil {
				return err
			}
			p, err := r.findProject(ctx, in, args[0])
			if err != nil {
				return err
			}
			if err := r.Ask(ctx, v1.DeleteProject{Project: p.ID}, nil); err != nil {
				return err
			}
			return printResult(g, r, p, "Deleted %s.", p.Name)
		},
	})
}
