package servercmd

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/problem"
)

func newMemberCmd(g *globals) *cobra.Command {
	return command.NewGroup("member", "Manage an organisation's members",
		newMemberListCmd(g), newMemberInviteCmd(g), newMemberCreateCmd(g), newMemberRemoveCmd(g))
}

func newMemberListCmd(g *globals) *cobra.Command {
	return g.newCommand(commandSpec{
		use: "list", short: "List an organisation's members and invitations", args: cobra.NoArgs,
		example: `  assize member list`,
		do: func(ctx context.Context, r *connection, _ []string) error {
			in, err := r.ResolveOrganisation(ctx)
			if err != nil {
				return err
			}
			all, err := r.listMembers(ctx, in)
			if err != nil {
				return err
			}
			return printTable(g, r, all, "NAME,EMAIL,TEAMS,SINCE,ID", func(m v1.Member) []string {
				var teams []string
				for _, t := range m.Teams {
					teams = append(teams, t.Name)
				}
				name := m.Name
				if m.Invited {
					name = "(invited)"
				}
				return []string{name, m.Email, strings.Join(teams, ", "), command.FormatTime(m.Created), m.ID}
			})
		},
	})
}

func newMemberInviteCmd(g *globals) *cobra.Command {
	var teams []string
	cmd := g.newCommand(commandSpec{
		use: "invite EMAIL", short: "Invite a user by email address",
		args: command.RequireOneArg("address", "assize member invite bob@example.com --team developers"),
		long: `The user becomes a member on signing in through the identity provider with this
verified address. Assize sends no email, so tell them yourself. Without single
sign-on, use "assize member create". For sign-in with Gitea or self-managed
GitLab, invite the account as LOGIN@noreply.HOST, with the forge's host name.`,
		example: `  assize member invite bob@example.com --team developers`,
		do: func(ctx context.Context, r *connection, args []string) error {
			if !strings.Contains(args[0], "@") {
				return problem.New(api.Invalid, "invalid email address %s", page.Visible(args[0])).
					WithHint("for an existing user: assize team add TEAM USER; for a new user without single sign-on: assize member create %s", args[0])
			}
			in, err := r.ResolveOrganisation(ctx)
			if err != nil {
				return err
			}
			ids, err := r.teamIDs(ctx, in, teams)
			if err != nil {
				return err
			}
			var m v1.Member
			if err := r.Ask(ctx, v1.InviteMember{Organisation: in, Email: args[0], Teams: ids}, &m); err != nil {
				return err
			}
			return printResult(g, r, m, "%s is invited to %s. If the server has single sign-on, tell them to sign in: tofu login %s\n"+
				"Otherwise, create their user: assize member create NAME", m.Email, in, hostName(r))
		},
	})
	teamsFlag(cmd, &teams)
	return cmd
}

// hostName returns the server's address without its scheme, as "tofu login" expects it.
func hostName(r *connection) string {
	_, host, _ := strings.Cut(r.Address(), "://")
	return host
}

func teamsFlag(cmd *cobra.Command, teams *[]string) {
	cmd.Flags().StringArrayVar(teams, "team", nil, "`TEAM` to join; may be repeated")
}

// teamIDs resolves the named teams to IDs.
func (r *connection) teamIDs(ctx context.Context, in string, called []string) ([]string, error) {
	var ids []string
	for _, name := range called {
		t, err := r.findTeam(ctx, in, name)
		if err != nil {
			return nil, err
		}
		ids = append(ids, t.ID)
	}
	return ids, nil
}

func newMemberCreateCmd(g *globals) *cobra.Command {
	var teams []string
	var lasts tokenLifetime
	cmd := g.newCommand(commandSpec{
		use: "create NAME", short: "Create a user and an initial token",
		args: command.RequireOneArg("user", "assize member create bob --team developers > bob.token"),
		long: `Use this on servers without single sign-on. You must be a site administrator and
an owner of the organisation. The token is printed once, on standard output.
Send it securely to the user, who saves it with "assize login".`,
		example: `  assize member create bob --team developers > bob.token`,
		do: func(ctx context.Context, r *connection, args []string) error {
			expires, err := lasts.expiry(g)
			if err != nil {
				return err
			}
			in, err := r.ResolveOrganisation(ctx)
			if err != nil {
				return err
			}
			ids, err := r.teamIDs(ctx, in, teams)
			if err != nil {
				return err
			}
			var m v1.Member
			if err := r.Ask(ctx, v1.CreateMember{Organisation: in, Name: args[0], Teams: ids, Expires: expires}, &m); err != nil {
				return err
			}
			if r.JSON {
				return page.JSON(g.Out, m)
			}
			fmt.Fprintf(g.Err, "Created user %s in %s: %s\nThe token is shown only once. The user logs in with: assize login %s\n",
				page.Visible(m.Name), page.Visible(in), m.User, r.Address())
			printExpiry(g, m.TokenExpires)
			_, err = fmt.Fprintln(g.Out, m.Token)
			return err
		},
	})
	teamsFlag(cmd, &teams)
	lasts.addFlag(cmd, "90 days")
	return cmd
}

func newMemberRemoveCmd(g *globals) *cobra.Command {
	return g.newCommand(commandSpec{
		use: "remove MEMBER", short: "Remove a member and their roles, or cancel an invitation",
		args: command.RequireOneArg("member", "assize member remove bob"),
		long: `MEMBER is a name, email address or ID. The team, organisation and agent tokens that
this member created are revoked, so replace them first. Find them with
"assize token list --created-by".

A user with no organisation left also loses their sessions and their own tokens.
A mapped group does not bring the user back; a new invitation does.`,
		example: `  assize member remove bob`,
		do: func(ctx context.Context, r *connection, args []string) error {
			in, err := r.ResolveOrganisation(ctx)
			if err != nil {
				return err
			}
			m, err := r.findMember(ctx, in, args[0])
			if err != nil {
				return err
			}
			if err := r.Ask(ctx, v1.RemoveMember{Member: m.ID}, nil); err != nil {
				return err
			}
			return printResult(g, r, m, "Removed %s from %s.\nAny shared tokens that they created there are revoked; assize audit list names them.\n"+
				"A site administrator, or a member of another organisation, keeps that access. To end it: assize user disable USER",
				principalName(m.Name, m.Email, m.Invited), in)
		},
	})
}
