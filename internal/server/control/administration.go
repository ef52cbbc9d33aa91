package control

import (
	"context"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Invite invites an email address to an organisation and its teams.
func (c *Control) Invite(ctx context.Context, who identity.Principal, organisation, email string, teams []string) (postgres.Membership, error) {
	return updateResult(ctx, c, func(u *postgres.Update) (postgres.Membership, error) {
		return u.Invite(ctx, who, organisation, email, teams)
	})
}

// CreateMember creates a user without single sign-on and returns their first token.
func (c *Control) CreateMember(ctx context.Context, who identity.Principal, organisation string, n postgres.NewMember) (m postgres.Membership, token identity.Token, err error) {
	err = c.Update(ctx, func(u *postgres.Update) error {
		m, token, err = u.CreateMember(ctx, who, organisation, n)
		return err
	})
	return m, token, err
}

// CreateTeam creates a team without members or roles.
func (c *Control) CreateTeam(ctx context.Context, who identity.Principal, organisation, name string) (postgres.Team, error) {
	return updateResult(ctx, c, func(u *postgres.Update) (postgres.Team, error) { return u.CreateTeam(ctx, who, organisation, name) })
}

// CreateToken returns a new token, which cannot be read again.
func (c *Control) CreateToken(ctx context.Context, who identity.Principal, r postgres.TokenRequest) (token identity.Token, created identity.Credential, err error) {
	err = c.Update(ctx, func(u *postgres.Update) error {
		token, created, err = u.CreateToken(ctx, who, r)
		return err
	})
	return token, created, err
}

// CheckRoleHolder returns an error unless id names a user or a team. A token cannot be granted a role, because its role
// is set when it is created.
func CheckRoleHolder(id string) error {
	if identity.IsID(identity.UserID, id) || identity.IsID(identity.TeamID, id) {
		return nil
	}
	return problem.New(api.Invalid, "invalid holder: must be a user or team ID").
		WithHint("the ID must start with %s or %s; a token's role is set when it is created", identity.UserID, identity.TeamID)
}

// User returns the caller's account.
func (c *Control) User(ctx context.Context, who identity.Principal) (postgres.User, error) {
	return viewResult(ctx, c, func(v *postgres.View) (postgres.User, error) { return v.User(ctx, who) })
}
