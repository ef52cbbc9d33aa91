package control

import (
	"context"
	"strconv"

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

// SignInForgeUser redeems the code of a forge's OAuth flow. It admits only invited users: a
// forge keeps an address verified after its owner has left the company, so its domain proves nothing.
func (c *Control) SignInForgeUser(ctx context.Context, f OpenForge, flow forge.SignInFlow, code string) (identity.Principal, error) {
	user, err := f.Host.SignedInUser(ctx, flow, code)
	if err != nil {
		return identity.Principal{}, err
	}
	if user.ID <= 0 {
		return identity.Principal{}, problem.New(api.Unavailable, "%s did not identify your account", f.Product)
	}
	addresses := user.Addresses(f.Secrets.TrustEmails)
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
	return c.SignIn(ctx, external, func(string) bool { return false })
}

// CheckTrustEmails refuses to trust unverified email addresses, except for sign-in with GitHub Enterprise Server.
func CheckTrustEmails(c forge.Connection, trust bool) error {
	if trust && (!c.SignIn || !c.IsEnterpriseServer()) {
		return problem.New(api.Invalid, "unverified email addresses can be trusted only for sign-in with GitHub Enterprise Server").
			WithHint("see docs/reference/forges.md#sign-in")
	}
	return nil
}
