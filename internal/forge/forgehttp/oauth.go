package forgehttp

import (
	"context"
	"net/http"

	"golang.org/x/oauth2"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/support/problem"
)

// An OAuth is a connection's OAuth client.
type OAuth struct {
	AuthURL, TokenURL string
	Secrets           forge.Credentials
	Scopes            []string
	Transport         http.RoundTripper
}

func (o OAuth) oauthConfig(flow forge.SignInFlow) *oauth2.Config {
	return &oauth2.Config{ClientID: o.Secrets.ClientID, ClientSecret: o.Secrets.ClientSecret, RedirectURL: flow.Callback, Scopes: o.Scopes,
		Endpoint: oauth2.Endpoint{AuthURL: o.AuthURL, TokenURL: o.TokenURL, AuthStyle: oauth2.AuthStyleInParams}}
}

// SignInURL returns the forge's authorization page.
func (o OAuth) SignInURL(flow forge.SignInFlow, state string) string {
	return o.oauthConfig(flow).AuthCodeURL(state, oauth2.S256ChallengeOption(flow.Verifier))
}

// RedeemCode returns the access token of the user who signed in.
func (o OAuth) RedeemCode(ctx context.Context, flow forge.SignInFlow, code string) (string, error) {
	ctx = context.WithValue(ctx, oauth2.HTTPClient, Client(o.Transport))
	token, err := o.oauthConfig(flow).Exchange(ctx, code, oauth2.VerifierOption(flow.Verifier))
	if err != nil {
		refused := problem.New(api.Forbidden, "the forge did not sign you in").WithHint("try again; see the server log for details")
		refused.Cause = err
		return "", refused
	}
	return token.AccessToken, nil
}
