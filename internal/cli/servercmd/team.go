package servercmd

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/problem"
)

func newTeamCmd(g *globals) *cobra.Command {
	return command.NewGroup("team", "Manage teams and their members",
		newTeamListCmd(g), newTeamShowCmd(g), newTeamCreateCmd(g), newTeamDeleteCmd(g), newTeamAddCmd(g), newTeamRemoveCmd(g), newTeamMapCmd(g))
}

func newTeamListCmd(g *globals) *cobra.Command {
	return g.newCommand(commandSpec{
		use: "list", short: "List the teams of an organisation", args: cobra.NoArgs,
		long: `ROLE is the team's organisation-wide role. For project and stack roles, use
"assize grant list".`,
		example: `  assize team list`,
		do: func(ctx context.Context, r *connection, _ []string) error {
			in, err := r.ResolveOrganisation(ctx)
			if err != nil {
				return err
			}
			all, err := r.listTeams(ctx, in)
			if err != nil {
				return err
			}
			return printTable(g, r, all, "NAME,ROLE,MEMBERS,ID", func(t v1.Team) []string {
				return []string{t.Name, t.Role, fmt.Sprint(len(t.Members)), t.ID}
			})
		},
	})
}

// withTeam returns a command's action, which looks up the team in the first argument and passes it to do.
func withTeam(do func(ctx context.Context, r *connection, in string, t v1.Team, args []string) error) func(context.Context, *connection, []string) error {
	return func(ctx context.Context, r *connection, args []string) error {
		in, err := r.ResolveOrganisation(ctx)
		if err != nil {
			return err
		}
		t, err := r.findTeam(ctx, in, args[0])
		if err != nil {
			return err
		}
		return do(ctx, r, in, t, args)
	}
}

func newTeamShowCmd(g *globals) *cobra.Command {
	return g.newCommand(commandSpec{
		use: "show TEAM", short: "Show a team's members and roles",
		args:    command.RequireOneArg("team", "assize team show developers"),
		example: `  assize team show developers`,
		do: withTeam(func(ctx context.Context, r *connection, in string, t v1.Team, _ []string) error {
			if r.JSON {
				return page.JSON(g.Out, t)
			}
			grants, err := r.listGrants(ctx, v1.ListGrants{Organisation: in})
			if err != nil {
				return err
			}
			p := page.New(g.PageOptions())
			p.Line(0, page.Visible(t.Name))
			p.Line(2, "id       "+t.ID)
			if t.Group != "" {
				p.Line(2, "group    "+page.Visible(t.Group))
			}
			for i, m := range t.Members {
				p.Line(2, []string{"members  ", "         "}[min(i, 1)]+principalName(m.Name, m.Email, m.Invited))
			}
			mine := 0
			for _, g := range grants {
				if g.Holder.ID == t.ID {
					p.Line(2, []string{"roles    ", "         "}[min(mine, 1)]+formatRole(g)+" of "+formatScope(g.Place))
					mine++
				}
			}
			_, err = p.WriteTo(g.Out)
			return err
		}),
	})
}

// principalName returns a member's display name.
func principalName(name, email string, invited bool) string {
	switch {
	case invited:
		return page.Visible(email) + " (invited)"
	case email == "" || strings.EqualFold(name, email):
		return page.Visible(name)
	}
	return page.Visible(name + " <" + email + ">")
}

func newTeamCreateCmd(g *globals) *cobra.Command {
	return g.newCommand(commandSpec{
		use: "create NAME", short: "Create a team",
		args: command.RequireOneArg("team", "assize team create developers"),
		example: `  assize team create developers
  assize team add developers bob
  assize grant give planner developers --project networks`,
		do: func(ctx context.Context, r *connection, args []string) error {
			in, err := r.ResolveOrganisation(ctx)
			if err != nil {
				return err
			}
			var t v1.Team
			if err := r.Ask(ctx, v1.CreateTeam{Organisation: in, Name: args[0]}, &t); err != nil {
				return err
			}
			return printResult(g, r, t, "Created %s: %s", t.Name, t.ID)
		},
	})
}

func newTeamDeleteCmd(g *globals) *cobra.Command {
	return g.newCommand(commandSpec{
		use: "delete TEAM", short: "Delete a team with its roles and its tokens",
		args:    command.RequireOneArg("team", "assize team delete developers"),
		long:    `Its members stay members of the organisation.`,
		example: `  assize team delete developers`,
		do: withTeam(func(ctx context.Context, r *connection, _ string, t v1.Team, _ []string) error {
			if err := r.Ask(ctx, v1.DeleteTeam{Team: t.ID}, nil); err != nil {
				return err
			}
			return printResult(g, r, t, "Deleted %s.", t.Name)
		}),
	})
}

func newTeamAddCmd(g *globals) *cobra.Command {
	const example = "assize team add developers bob"
	return g.newCommand(commandSpec{
		use: "add TEAM USER", short: "Add a user to a team", args: requireTwoArgs("a team", "a user", example),
		long: `USER is a member's name, email address or ID. To add a non-member to both the
team and the organisation, use the ID from their "assize whoami".`,
		example: "  " + example,
		do: withTeam(func(ctx context.Context, r *connection, in string, t v1.Team, args []string) error {
			m := v1.Member{ID: args[1], Name: args[1]}
			if !identity.IsID(identity.UserID, args[1]) {
				var err error
				if m, err = r.findMember(ctx, in, args[1]); err != nil {
					return err
				}
			}
			if err := r.Ask(ctx, v1.AddToTeam{Team: t.ID, Member: m.ID}, nil); err != nil {
				return err
			}
			return g.teamNow(ctx, r, t, principalName(m.Name, m.Email, m.Invited)+" is in "+t.Name)
		}),
	})
}

// teamNow reports a change to a team's members by printing done. With --json, it fetches and prints the updated team instead.
func (g *globals) teamNow(ctx context.Context, r *connection, t v1.Team, done string) error {
	if r.JSON {
		if err := r.Ask(ctx, v1.ShowTeam{Team: t.ID}, &t); err != nil {
			return err
		}
	}
	return printResult(g, r, t, "%s.", done)
}

func newTeamRemoveCmd(g *globals) *cobra.Command {
	const example = "assize team remove developers bob"
	return g.newCommand(commandSpec{
		use: "remove TEAM USER", short: "Remove a user from a team", args: requireTwoArgs("a team", "a user", example),
		long:    `The user remains a member of the organisation.`,
		example: "  " + example,
		do: withTeam(func(ctx context.Context, r *connection, _ string, t v1.Team, args []string) error {
			for _, m := range t.Members {
				if !matchesMember(v1.Member{ID: m.ID, User: m.User, Name: m.Name, Email: m.Email}, args[1]) {
					continue
				}
				if err := r.Ask(ctx, v1.RemoveFromTeam{Team: t.ID, Member: m.ID}, nil); err != nil {
					return err
				}
				if t.Group != "" {
					fmt.Fprintf(g.Err, "A user of the group %s joins again at the next sign-in. Remove them from that group, or run assize member remove.\n", page.Visible(t.Group))
				}
				return g.teamNow(ctx, r, t, principalName(m.Name, m.Email, m.Invited)+" is no longer in "+t.Name)
			}
			return problem.New(api.NotFound, "%s is not a member of team %s", page.Visible(args[1]), page.Visible(t.Name)).
				WithHint("assize team show %s", args[0])
		}),
	})
}

func newTeamMapCmd(g *globals) *cobra.Command {
	const example = "assize team map developers platform-engineers"
	return g.newCommand(commandSpec{
		use: "map TEAM GROUP", short: "Map a single sign-on group to a team", args: requireTwoArgs("a team", "a group", example),
		long: `Users join or leave the team when they next sign in. GROUP must equal a value in
the identity provider's groups claim. Pass "" to remove the mapping.`,
		example: "  " + example,
		do: withTeam(func(ctx context.Context, r *connection, _ string, t v1.Team, args []string) error {
			t.Group = args[1]
			if err := r.Ask(ctx, v1.MapTeam{Team: t.ID, Group: t.Group}, nil); err != nil {
				return err
			}
			if t.Group == "" {
				return printResult(g, r, t, "No group is mapped to %s.", t.Name)
			}
			return printResult(g, r, t, "Users in %s join %s at their next sign-in.\nWhen one of them leaves, end their sessions and tokens with: assize member remove USER", t.Group, t.Name)
		}),
	})
}
