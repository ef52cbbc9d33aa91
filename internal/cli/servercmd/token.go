package servercmd

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/problem"
)

func newTokenCmd(g *globals) *cobra.Command {
	return command.NewGroup("token", "Manage API tokens",
		newTokenListCmd(g), newTokenCreateCmd(g), newTokenRevokeCmd(g), newTokenLifetimeCmd(g))
}

func newTokenListCmd(g *globals) *cobra.Command {
	r := newConnection(g)
	var owner, creator string
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List API tokens",
		Long: `List your tokens, or those of a team or organisation. Token values are not
shown.`,
		Example: `  assize token list
  assize token list --owner acme
  assize token list --created-by bob`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			owner, err := r.findOwner(cmd.Context(), owner)
			if err != nil {
				return err
			}
			creator, err := r.findCreator(cmd.Context(), creator)
			if err != nil {
				return err
			}
			tokens, err := listItems[v1.Token](cmd.Context(), r, 0, func(p v1.Paging) httpbind.Request {
				return v1.ListTokens{Owner: owner, CreatedBy: creator, Paging: p}
			})
			if err != nil {
				return err
			}
			return showTokens(g, r, tokens)
		},
	}
	r.AddFlags(cmd)
	r.AddJSONFlag(cmd)
	cmd.Flags().StringVar(&owner, "owner", "", "name or ID of the team or organisation that is the token `OWNER` (default: you)")
	cmd.Flags().StringVar(&creator, "created-by", "", "list the tokens that this `USER` created, for any owner")
	return cmd
}

func showTokens(g *globals, r *connection, tokens []v1.Token) error {
	return printTable(g, r, tokens, "ID,KIND,CREATED,EXPIRES,DESCRIPTION", func(t v1.Token) []string {
		return []string{t.ID, t.Kind, command.FormatTime(t.Created), command.FormatTime(t.Expires), t.Description}
	})
}

// findCreator resolves a user's name to an ID. Only site administrators can list all users,
// so other callers search the organisation's members.
func (r *connection) findCreator(ctx context.Context, name string) (string, error) {
	if name == "" || isOwnerID(name) {
		return name, nil
	}
	u, err := r.findUser(ctx, name)
	if problem.Code(err) != api.Forbidden {
		return u.ID, err
	}
	in, err := r.ResolveOrganisation(ctx)
	if err != nil {
		return "", err
	}
	h, err := r.findHolder(ctx, in, name)
	return h.id, err
}

func isOwnerID(text string) bool {
	return identity.IsID(identity.UserID, text) || identity.IsID(identity.TeamID, text) || identity.IsID(identity.OrganisationID, text)
}

func newTokenCreateCmd(g *globals) *cobra.Command {
	r := newConnection(g)
	var in v1.CreateToken
	var lasts tokenLifetime
	cmd := &cobra.Command{
		Use:   "create DESCRIPTION",
		Short: "Create an API token",
		Long: `Create a token and print it once, on standard output. A user token acts as you.
A team or organisation token has its own identity in the audit log.

If all tokens of a user without single sign-on have expired, a site
administrator who owns the user's organisations can pass the user's ID as
--owner.`,
		Example: `  assize token create "for the nightly job" --expires-in 720h > token
  assize token create "CI" --owner acme --role applier
  assize token create "CI" --owner developers`,
		Args: command.RequireOneArg("token description", `assize token create "for the nightly job"`),
		RunE: func(cmd *cobra.Command, args []string) error {
			in.Description = args[0]
			var err error
			if in.Expires, err = lasts.expiry(g); err != nil {
				return err
			}
			return g.tokenCreate(cmd.Context(), r, in)
		},
	}
	r.AddFlags(cmd)
	r.AddJSONFlag(cmd)
	cmd.Flags().StringVar(&in.Owner, "owner", "", "name or ID of the team or organisation that is the token `OWNER` (default: you)")
	cmd.Flags().StringVar(&in.Role, "role", "", "`ROLE` of an organisation token: reader, state-reader, planner, applier, maintainer or owner, and any +PERMISSION")
	lasts.addFlag(cmd, "90 days for a user, otherwise a year")
	return cmd
}

// A tokenLifetime is the flag --expires-in.
type tokenLifetime struct {
	cmd   *cobra.Command
	lasts time.Duration
}

func (l *tokenLifetime) addFlag(cmd *cobra.Command, byDefault string) {
	l.cmd = cmd
	cmd.Flags().Func("expires-in", "token lifetime as a `duration`, such as 30d or 12h (default: "+byDefault+")", l.parse)
}

func (l *tokenLifetime) parse(text string) (err error) {
	days, inDays := strings.CutSuffix(text, "d")
	if !inDays {
		l.lasts, err = time.ParseDuration(text)
		return err
	}
	count, err := strconv.ParseUint(days, 10, 16)
	if err != nil {
		return errors.New("must be a whole number of days, at most 65535")
	}
	l.lasts = time.Duration(count) * 24 * time.Hour
	return nil
}

// expiry returns the chosen expiry, or zero for the server's default.
func (l *tokenLifetime) expiry(g *globals) (time.Time, error) {
	switch {
	case !l.cmd.Flags().Changed("expires-in"):
		return time.Time{}, nil
	case l.lasts <= 0:
		return time.Time{}, problem.New(api.Invalid, "invalid --expires-in %s: must be greater than 0", l.lasts).WithHint("--expires-in 720h")
	}
	return g.Now().Add(l.lasts), nil
}

// printExpiry tells the creator of a token when it expires. An older server may have set no expiry.
func printExpiry(g *globals, expires time.Time) {
	if !expires.IsZero() {
		fmt.Fprintf(g.Err, "The token expires at %s.\n", command.FormatTime(expires))
	}
}

func (g *globals) tokenCreate(ctx context.Context, r *connection, in v1.CreateToken) error {
	var err error
	if in.Owner, err = r.findOwner(ctx, in.Owner); err != nil {
		return err
	}
	var created v1.Token
	if err := r.Ask(ctx, in, &created); err != nil {
		return err
	}
	if r.JSON {
		return page.JSON(g.Out, created)
	}
	printExpiry(g, created.Expires)
	fmt.Fprintf(g.Err, "Created token %s. It is shown only once:\n", created.ID)
	_, err = fmt.Fprintln(g.Out, created.Token)
	return err
}

// findOwner resolves an ID, organisation name or team name to an ID. Organisations take precedence; use
// the ID for a team with the same name.
func (r *connection) findOwner(ctx context.Context, called string) (string, error) {
	if err := r.Connect(); err != nil {
		return "", err
	}
	if called == "" || isOwnerID(called) {
		return called, nil
	}
	all, err := listItems[v1.Organisation](ctx, r, 0, func(p v1.Paging) httpbind.Request { return v1.ListOrganisations{Paging: p} })
	if err != nil {
		return "", err
	}
	for _, o := range all {
		if strings.EqualFold(o.Name, called) {
			return o.ID, nil
		}
	}
	if id, err := r.teamOwner(ctx, called); id != "" || err != nil {
		return id, err
	}
	return "", problem.New(api.NotFound, "organisation or team %s not found, or you do not have access", page.Visible(called)).
		WithHint("--owner takes a name or ID from assize organisation list or assize team list")
}

// teamOwner returns the ID of the team with this name, or "" if the user can see no such team.
func (r *connection) teamOwner(ctx context.Context, called string) (string, error) {
	in, err := r.ResolveOrganisation(ctx)
	if err != nil {
		return "", err
	}
	teams, err := r.listTeams(ctx, in)
	if code := problem.Code(err); err != nil && code != api.Forbidden && code != api.NotFound {
		return "", err
	}
	for _, t := range teams {
		if strings.EqualFold(t.Name, called) {
			return t.ID, nil
		}
	}
	return "", nil
}

func newTokenRevokeCmd(g *globals) *cobra.Command {
	r := newConnection(g)
	cmd := &cobra.Command{
		Use:     "revoke ID",
		Short:   "Revoke a token",
		Long:    `Revoke a token immediately. Find its ID with "assize token list".`,
		Example: `  assize token revoke tok_1V0c...`,
		Args:    command.RequireOneArg("token", "assize token revoke tok_1V0c..."),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := r.Connect(); err != nil {
				return err
			}
			if err := r.Ask(cmd.Context(), v1.RevokeToken{Token: args[0]}, nil); err != nil {
				return err
			}
			_, err := fmt.Fprintf(g.Out, "Revoked %s.\n", args[0])
			return err
		},
	}
	r.AddFlags(cmd)
	return cmd
}

func newTokenLifetimeCmd(g *globals) *cobra.Command {
	return g.newCommand(commandSpec{
		use: "max-lifetime [DURATION]", short: "Show or set the maximum lifetime of all tokens", args: cobra.MaximumNArgs(1), site: true,
		long: `Requires a site administrator. DURATION is 1h to 87600h, or 0 for no limit.
Existing tokens, including yours, expire at most DURATION from now. Raising the
limit later does not extend them.`,
		example: `  assize token max-lifetime 2160h`,
		do: func(ctx context.Context, r *connection, args []string) error {
			var request httpbind.Request = v1.ShowTokenPolicy{}
			if len(args) == 1 {
				limit, err := time.ParseDuration(args[0])
				if err != nil || limit%time.Second != 0 {
					return problem.New(api.Invalid, "invalid duration %q", args[0]).WithHint("use hours, such as 2160h for 90 days")
				}
				request = v1.SetTokenPolicy{MaxLifetimeSeconds: int64(limit / time.Second)}
			}
			var policy v1.TokenPolicy
			if err := r.Ask(ctx, request, &policy); err != nil {
				return err
			}
			limit := time.Duration(policy.MaxLifetimeSeconds) * time.Second
			switch {
			case limit == 0:
				return printResult(g, r, policy, "Token lifetime is not limited.")
			case policy.Shortened > 0:
				return printResult(g, r, policy, "Maximum token lifetime: %s. Existing tokens shortened: %d.", limit, policy.Shortened)
			}
			return printResult(g, r, policy, "Maximum token lifetime: %s.", limit)
		},
	})
}
