package servercmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/problem"
)

func newWhoamiCmd(g *globals) *cobra.Command {
	return g.newCommand(commandSpec{
		use: "whoami", short: "Show your identity and roles", args: cobra.NoArgs, site: true,
		long:    `Use --json to include each role's permissions, or see docs/operations/identity.md.`,
		example: `  assize whoami`,
		do: func(ctx context.Context, r *connection, _ []string) error {
			var me v1.Caller
			if err := r.Ask(ctx, v1.Whoami{}, &me); err != nil {
				return err
			}
			if r.JSON {
				return page.JSON(g.Out, me)
			}
			return g.printWhoami(r, me)
		},
	})
}

func (g *globals) printWhoami(r *connection, me v1.Caller) error {
	p := page.New(g.PageOptions())
	p.Line(0, page.Visible(me.Name)+" on "+r.Address())
	p.Line(2, "id     "+me.ID)
	if me.Email != "" {
		p.Line(2, "email  "+page.Visible(me.Email))
	}
	if me.SiteAdmin {
		p.Line(2, "site administrator: assize organisation create, assize administrator list")
	}
	if len(me.Grants) == 0 {
		p.Line(2, "no roles yet: send the ID above to an organisation owner to get one")
	}
	if _, err := p.WriteTo(g.Out); err != nil || len(me.Grants) == 0 {
		return err
	}
	return printTable(g, r, me.Grants, "ROLE,WHERE,THROUGH", func(g v1.Grant) []string {
		through := ""
		if g.Holder.ID != me.ID {
			through = formatHolder(g.Holder)
		}
		return []string{formatRole(g), formatScope(g.Place), through}
	})
}

func newAdministratorCmd(g *globals) *cobra.Command {
	return command.NewGroup("administrator", "Manage site administrators",
		newAdministratorListCmd(g), newAdministratorAppointCmd(g), newAdministratorDismissCmd(g))
}

func newAdministratorListCmd(g *globals) *cobra.Command {
	return g.newCommand(commandSpec{
		use: "list", short: "List site administrators", args: cobra.NoArgs, site: true,
		example: `  assize administrator list`,
		do: func(ctx context.Context, r *connection, _ []string) error {
			all, err := r.listAdministrators(ctx)
			if err != nil {
				return err
			}
			return printTable(g, r, all, "NAME,ID", func(p v1.Principal) []string { return []string{p.Name, p.ID} })
		},
	})
}

func (r *connection) listAdministrators(ctx context.Context) ([]v1.Principal, error) {
	return listItems[v1.Principal](ctx, r, 0, func(p v1.Paging) httpbind.Request { return v1.ListAdministrators{Paging: p} })
}

func newAdministratorAppointCmd(g *globals) *cobra.Command {
	const example = "assize administrator appoint bob"
	return g.newCommand(commandSpec{
		use: "appoint USER", short: "Add a site administrator", args: command.RequireOneArg("user", example),
		long: `USER is the ID from the user's "assize whoami", or the name or email address of
a member of your organisation.`,
		example: "  " + example,
		do: func(ctx context.Context, r *connection, args []string) error {
			who := holder{args[0], args[0]}
			if !identity.IsID(identity.UserID, args[0]) {
				in, err := r.ResolveOrganisation(ctx)
				if err != nil {
					return err
				}
				if who, err = r.findHolder(ctx, in, args[0]); err != nil {
					return err
				}
			}
			if err := r.Ask(ctx, v1.AppointAdministrator{User: who.id}, nil); err != nil {
				return err
			}
			return printResult(g, r, v1.Named{ID: who.id, Name: who.name}, "%s is now a site administrator.", who.name)
		},
	})
}

func newAdministratorDismissCmd(g *globals) *cobra.Command {
	const example = "assize administrator dismiss bob"
	return g.newCommand(commandSpec{
		use: "dismiss USER", short: "Remove a site administrator", args: command.RequireOneArg("user", example), site: true,
		long: `USER is a name or ID from "assize administrator list". The last administrator
cannot be removed.`,
		example: "  " + example,
		do: func(ctx context.Context, r *connection, args []string) error {
			all, err := r.listAdministrators(ctx)
			if err != nil {
				return err
			}
			for _, p := range all {
				if p.ID != args[0] && p.Name != args[0] {
					continue
				}
				if err := r.Ask(ctx, v1.DismissAdministrator{User: p.ID}, nil); err != nil {
					return err
				}
				return printResult(g, r, p, "%s is no longer a site administrator.", p.Name)
			}
			return problem.New(api.NotFound, "site administrator %s not found", page.Visible(args[0])).WithHint("assize administrator list")
		},
	})
}
