package control

import (
	"context"
	"slices"
	"strconv"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// Commenter returns the user who signs in with the forge account that has the given ID. The user's ID is "" if there
// is none. signIn says whether the server accepts sign-ins from the repository's forge at all.
func (c *Control) Commenter(ctx context.Context, repository forge.Repository, account int64) (who identity.Principal, signIn bool, err error) {
	own, err := c.store.FindConnections(ctx, postgres.ConnectionFilter{ID: repository.Connection})
	if err != nil || len(own) == 0 {
		return who, false, err
	}
	trusted, err := c.store.FindConnections(ctx, postgres.ConnectionFilter{SignIn: true})
	signIn = slices.ContainsFunc(trusted, func(t forge.Connection) bool { return t.URL == own[0].URL })
	if err != nil || !signIn || account == 0 {
		return who, signIn, err
	}
	who, err = c.store.LinkedUser(ctx, own[0].URL, strconv.FormatInt(account, 10))
	// The commenter counts as signed in with SSO, because the forge has authenticated the comment as it would a
	// sign-in.
	who.SSO = true
	return who, true, err
}
