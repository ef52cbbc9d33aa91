package forge

import (
	"context"
	"net/url"
	"strings"
)

// A SignInFlow is one browser's OAuth flow with a forge.
type SignInFlow struct {
	Callback string // URL on this server
	Verifier string // the PKCE code verifier
}

// An IdentityProvider signs users in with a connection's OAuth client.
type IdentityProvider interface {
	// SignInURL returns the forge's authorization page.
	SignInURL(flow SignInFlow, state string) string
	// SignedInUser redeems a code. The user's token is not kept.
	SignedInUser(ctx context.Context, flow SignInFlow, code string) (User, error)
}

// A User is an account on a forge.
type User struct {
	ID     int64 // unlike the login, it is never reused
	Login  string
	Emails []Email

	// Alias is an address that the login alone proves, on a forge whose addresses prove nothing. It receives no mail.
	Alias string
}

// MayNotConfirmEmails reports whether the forge calls every address verified by default. Its API does not tell users
// whether it asks for a confirmation, so an address counts only if the connection trusts them.
func (c Connection) MayNotConfirmEmails() bool {
	return c.Kind == Gitea || c.Kind == GitLab && c.URL != GitLabURL
}

// AliasOf returns the [User.Alias] of a login, or "".
func (c Connection) AliasOf(login string) string {
	web, err := url.Parse(c.URL)
	if err != nil || !c.MayNotConfirmEmails() {
		return ""
	}
	return strings.ToLower(login + "@noreply." + web.Hostname())
}

// An Email is an address of a [User].
type Email struct {
	Address           string
	Primary, Verified bool
}

// Addresses returns the verified addresses, or all if they are trusted, the primary one first.
func (u User) Addresses(trusted bool) (addresses []string) {
	for _, e := range u.Emails {
		switch {
		case !e.Verified && !trusted:
		case e.Primary:
			addresses = append([]string{e.Address}, addresses...)
		default:
			addresses = append(addresses, e.Address)
		}
	}
	return addresses
}

// CallbackPath returns the path to which a kind of forge sends a signed-in browser.
func CallbackPath(kind string) string { return "/auth/" + kind + "/callback" }
