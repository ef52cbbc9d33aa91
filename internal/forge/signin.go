package forge

import "context"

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
