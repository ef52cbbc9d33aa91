package servercmd

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/problem"
)

func newGrantCmd(g *globals) *cobra.Command {
	return command.NewGroup("grant", "Grant and revoke roles",
		newGrantListCmd(g), newGrantGiveCmd(g), newGrantTakeCmd(g))
}

// A grantScope holds the flags that select where a role applies.
type grantScope struct {
	stack, project string
	everywhere     bool
}

func (s *grantScope) addFlags(cmd *cobra.Command) {
	cmd.Flags().StringVar(&s.stack, "stack", "", "limit the scope to `STACK`")
	cmd.Flags().StringVar(&s.project, "project", "", "limit the scope to `PROJECT` and its stacks")
}

// resolve returns the selected organisation, and the ID of the project or stack that the flags name.
func (s *grantScope) resolve(ctx context.Context, r *connection) (in, project, stack string, err error) {
	if s.stack != "" && s.project != "" {
		return "", "", "", problem.New(api.Invalid, "--stack cannot be combined with --project").WithHint("use only --stack; it determines the project")
	}
	var named v1.Stack
	if s.stack != "" {
		if named, err = r.enterStack(ctx, s.stack); err != nil {
			return "", "", "", err
		}
	}
	if in, err = r.ResolveOrganisation(ctx); err != nil {
		return "", "", "", err
	}
	if s.project != "" {
		found, err := r.findProject(ctx, in, s.project)
		return in, found.ID, "", err
	}
	return in, "", named.ID, nil
}

func (r *connection) listGrants(ctx context.Context, of v1.ListGrants) ([]v1.Grant, error) {
	return listItems[v1.Grant](ctx, r, 0, func(p v1.Paging) httpbind.Request { of.Paging = p; return of })
}

// formatScope formats the scope of a grant, such as "acme", "acme/network" or "acme, project networks".
func formatScope(p v1.Place) string {
	switch {
	case p.Stack != nil:
		return page.Visible(p.Organisation.Name + "/" + p.Stack.Name)
	case p.Project != nil:
		return page.Visible(p.Organisation.Name + ", project " + p.Project.Name)
	}
	return page.Visible(p.Organisation.Name)
}

// formatRole returns a grant's role, followed by the permissions in which the grant differs from that role.
func formatRole(g v1.Grant) string { return strings.TrimSpace(g.Role + " " + g.Differences) }

// formatHolder returns the display name of a role's holder.
func formatHolder(h v1.Holder) string {
	if h.Kind == "user" {
		return h.Name
	}
	return h.Kind + " " + h.Name
}

func newGrantListCmd(g *globals) *cobra.Command {
	var at grantScope
	cmd := g.newCommand(commandSpec{
		use: "list", short: "List the roles granted on an organisation, project or stack", args: cobra.NoArgs,
		long: `Roles are inherited, so a stack's list includes the project and organisation
grants that you can view. Use "assize team show" for team members, and see
docs/operations/identity.md for each role's permissions.`,
		example: `  assize grant list
  assize grant list --stack network-prod`,
		do: func(ctx context.Context, r *connection, _ []string) error {
			in, project, stack, err := at.resolve(ctx, r)
			if err != nil {
				return err
			}
			all, err := r.listGrants(ctx, v1.ListGrants{Organisation: in, Project: project, Stack: stack})
			if err != nil {
				return err
			}
			return printTable(g, r, all, "ROLE,WHO,WHERE,ID", func(g v1.Grant) []string {
				return []string{formatRole(g), formatHolder(g.Holder), formatScope(g.Place), g.Holder.ID}
			})
		},
	})
	at.addFlags(cmd)
	return cmd
}

const givingHelp = `ROLE is reader, state-reader, planner, applier, maintainer or owner. Each role
includes the previous role's permissions. GRANTEE is a team name, a member's
name or email address, or a team or user ID. To add single permissions, write
ROLE as applier+variable:write.

Set the scope with --stack, --project or --everywhere. You cannot grant or
revoke a role higher than your own in that scope.`

// newRoleCommand returns a command that grants or revokes a role.
func newRoleCommand(g *globals, a commandSpec, example string, do func(ctx context.Context, r *connection, in v1.GiveGrant, to holder) error) *cobra.Command {
	var at grantScope
	a.args = requireTwoArgs("a role", "a user or a team", example)
	a.do = func(ctx context.Context, r *connection, args []string) error {
		name, _, _ := strings.Cut(args[0], "+")
		if role := identity.Role(strings.TrimSpace(name)); !role.Grantable() && role != identity.Custom {
			return problem.New(api.Invalid, "invalid role %s: must be reader, state-reader, planner, applier, maintainer or owner", page.Visible(args[0])).
				WithHint("the role is the first argument: %s", example)
		}
		if !at.everywhere && at.stack == "" && at.project == "" {
			return problem.New(api.Invalid, "a scope is required").WithHint("use --stack STACK, --project PROJECT, or --everywhere for the whole organisation")
		}
		in, project, stack, err := at.resolve(ctx, r)
		if err != nil {
			return err
		}
		to, err := r.findHolder(ctx, in, args[1])
		if err != nil {
			return err
		}
		return do(ctx, r, v1.GiveGrant{Organisation: in, Role: args[0], Holder: to.id, Project: project, Stack: stack}, to)
	}
	cmd := g.newCommand(a)
	at.addFlags(cmd)
	cmd.Flags().BoolVar(&at.everywhere, "everywhere", false, "use the whole organisation as the scope")
	cmd.MarkFlagsMutuallyExclusive("stack", "project", "everywhere")
	return cmd
}

func newGrantGiveCmd(g *globals) *cobra.Command {
	const example = "assize grant give applier developers --stack network-prod"
	return newRoleCommand(g, commandSpec{
		use: "give ROLE GRANTEE", short: "Grant a role to a user or team, replacing their role in that scope",
		long:    givingHelp,
		example: "  " + example + "\n  assize grant give planner bob --project networks",
	}, example, func(ctx context.Context, r *connection, in v1.GiveGrant, to holder) error {
		var given v1.Grant
		if err := r.Ask(ctx, in, &given); err != nil {
			return err
		}
		return printResult(g, r, given, "Granted %s the %s role on %s.", to.name, formatRole(given), formatScope(given.Place))
	})
}

func newGrantTakeCmd(g *globals) *cobra.Command {
	const example = "assize grant take applier developers --stack network-prod"
	return newRoleCommand(g, commandSpec{
		use: "take ROLE GRANTEE", short: "Revoke a role from a user or team",
		long:    givingHelp,
		example: "  " + example,
	}, example, func(ctx context.Context, r *connection, in v1.GiveGrant, to holder) error {
		err := r.Ask(ctx, v1.TakeGrant(in), nil)
		if problem.Code(err) == api.NotFound {
			return problem.New(api.NotFound, "%s has no %s role in this scope, or you do not have access", page.Visible(to.name), in.Role).
				WithHint("see the current roles with assize grant list")
		}
		if err != nil {
			return err
		}
		return printResult(g, r, in, "%s no longer has the %s role in this scope.", to.name, in.Role)
	})
}
