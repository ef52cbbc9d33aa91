package control

import (
	"context"
	"strconv"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// SignInForge returns the forge that users sign in with.
func (c *Control) SignInForge(ctx context.Context) (OpenForge, error) {
	found, err := c.OpenForges(ctx, postgres.ConnectionFilter{SignIn: true})
	if err != nil {
		return OpenForge{}, err
	}
	if len(found) == 0 {
		return OpenForge{}, problem.New(api.NotFound, "sign-in with a forge is not enabled")
	}
	return found[0], nil
}

// A ForgeSignIn is the result of a forge's OAuth flow.
type ForgeSignIn struct {
	Who       identity.Principal // zero for an account that is only a guest
	GuestPass string             // "" unless the server admits guests
}

// SignInWithForge redeems the code of a forge's OAuth flow.
func (c *Control) SignInWithForge(ctx context.Context, f OpenForge, flow forge.SignInFlow, code string) (s ForgeSignIn, _ error) {
	user, err := f.Host.SignedInUser(ctx, flow, code)
	if err != nil {
		return s, err
	}
	if user.ID <= 0 {
		return s, problem.New(api.Unavailable, "%s did not identify your account", f.Product)
	}
	s.Who, err = c.signInForgeUser(ctx, f, user)
	isStranger := err != nil && problem.Code(err) == api.Forbidden
	if !c.runs.Guests || (err != nil && !isStranger) {
		return s, err
	}
	s.GuestPass, err = c.IssueGuestPass(ctx, Guest{Forge: f.URL, ID: user.ID, Login: user.Login, SignedIn: time.Now()})
	return s, err
}

// signInForgeUser admits only invited users: a forge keeps an address verified after its owner has left the company, so
// its domain proves nothing.
func (c *Control) signInForgeUser(ctx context.Context, f OpenForge, user forge.User) (_ identity.Principal, err error) {
	addresses := user.Addresses(f.Secrets.TrustEmails)
	if user.Alias != "" {
		addresses = append(addresses, user.Alias)
	}
	if len(addresses) == 0 {
		hint := "verify the invited address in " + f.Product + "'s settings"
		if f.IsEnterpriseServer() {
			hint = "Enterprise Server verifies none; ask a site administrator to use single sign-on, or assize forge add --trust-emails"
		}
		return identity.Principal{}, problem.New(api.Forbidden, "your %s account has no verified email address", f.Product).WithHint("%s", hint)
	}
	external := postgres.ExternalIdentity{Issuer: f.URL, Subject: strconv.FormatInt(user.ID, 10), Verified: true}
	if external.Email, err = c.store.PreferredEmail(ctx, external, addresses); err != nil {
		return identity.Principal{}, err
	}
	external.IsAlias = external.Email == user.Alias
	return c.SignIn(ctx, external, func(string) bool { return false })
}

// CheckTrustEmails refuses to trust unverified email addresses, except for sign-in with a forge that cannot vouch for any.
func CheckTrustEmails(c forge.Connection, trust bool) error {
	if trust && (!c.SignIn || !c.IsEnterpriseServer() && !c.MayNotConfirmEmails()) {
		return problem.New(api.Invalid, "unverified email addresses can be trusted only for sign-in with GitHub Enterprise Server, self-managed GitLab or Gitea").
			WithHint("see docs/reference/forges.md#sign-in")
	}
	return nil
}
