package servercmd

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/problem"
)

func newUserCmd(g *globals) *cobra.Command {
	return command.NewGroup("user", "List, disable and enable the server's users", newUserListCmd(g), newUserDisableCmd(g), newUserEnableCmd(g))
}

func (r *connection) listUsers(ctx context.Context) ([]v1.User, error) {
	return listItems[v1.User](ctx, r, 0, func(p v1.Paging) httpbind.Request { return v1.ListUsers{Paging: p} })
}

// findUser looks up a user by name, email address or ID.
func (r *connection) findUser(ctx context.Context, name string) (v1.User, error) {
	all, err := r.listUsers(ctx)
	if err != nil {
		return v1.User{}, err
	}
	var found []v1.User
	for _, u := range all {
		if matchesMember(v1.Member{User: u.ID, Name: u.Name, Email: u.Email}, name) {
			found = append(found, u)
		}
	}
	switch len(found) {
	case 0:
		return v1.User{}, problem.New(api.NotFound, "user %s not found", page.Visible(name)).WithHint("assize user list")
	case 1:
		return found[0], nil
	}
	return v1.User{}, problem.New(api.Invalid, "%s matches several users", page.Visible(name)).WithHint("use an ID from assize user list")
}

func newUserListCmd(g *globals) *cobra.Command {
	return g.newCommand(commandSpec{
		use: "list", short: "List all users of the server", args: cobra.NoArgs, site: true,
		long:    `Requires a site administrator.`,
		example: `  assize user list`,
		do: func(ctx context.Context, r *connection, _ []string) error {
			all, err := r.listUsers(ctx)
			if err != nil {
				return err
			}
			return printTable(g, r, all, "NAME,EMAIL,STATUS,ID", func(u v1.User) []string {
				status := "active"
				if u.Disabled {
					status = "disabled"
				}
				return []string{u.Name, u.Email, status, u.ID}
			})
		},
	})
}

func newUserDisableCmd(g *globals) *cobra.Command {
	var created bool
	cmd := g.newCommand(commandSpec{
		use: "disable USER", short: "Block a user's sign-in and revoke their tokens", site: true,
		args: command.RequireOneArg("user", "assize user disable bob"),
		long: `Requires a site administrator. USER is a name, email address or ID. This also revokes
the team, organisation and agent tokens that the user created. Those that they
created for other users expire, so that you can give those users new ones.`,
		example: `  assize user disable bob@example.com`,
		do: func(ctx context.Context, r *connection, args []string) error {
			u, err := r.findUser(ctx, args[0])
			if err != nil {
				return err
			}
			var done v1.DisabledUser
			if err := r.Ask(ctx, v1.DisableUser{User: u.ID, RevokeCreated: created}, &done); err != nil {
				return err
			}
			err = printResult(g, r, done, "Disabled %s. Tokens revoked: %d.", u.Name, len(done.Revoked))
			if err != nil || r.JSON || len(done.Remaining) == 0 {
				return err
			}
			fmt.Fprintln(g.Out, "The tokens that the user created for other users have expired. To give those users new ones, run:")
			var owners []string
			for _, t := range done.Remaining {
				if !slices.Contains(owners, t.Owner) {
					owners = append(owners, t.Owner)
					fmt.Fprintf(g.Out, "  assize token create renewed --owner %s\n", t.Owner)
				}
			}
			return nil
		},
	})
	cmd.Flags().BoolVar(&created, "revoke-created", false, "delete the tokens that the user created for other users, who then cannot be given new ones")
	return cmd
}

func newUserEnableCmd(g *globals) *cobra.Command {
	return g.newCommand(commandSpec{
		use: "enable USER", short: "Let a disabled user sign in again", site: true,
		args: command.RequireOneArg("user", "assize user enable bob"),
		long: `Requires a site administrator. The user regains their roles, but not their
tokens or site administrator status.`,
		example: `  assize user enable bob@example.com`,
		do: func(ctx context.Context, r *connection, args []string) error {
			u, err := r.findUser(ctx, args[0])
			if err != nil {
				return err
			}
			if err := r.Ask(ctx, v1.EnableUser{User: u.ID}, nil); err != nil {
				return err
			}
			u.Disabled = false
			return printResult(g, r, u, "Enabled %s.", u.Name)
		},
	})
}
