package gitea

import (
	"context"
	"net/url"
	"strings"

	"github.com/assize-iac/assize/internal/forge"
)

func (h *host) SignInURL(flow forge.SignInFlow, state string) string {
	return h.oauth.SignInURL(flow, state)
}

func (h *host) SignedInUser(ctx context.Context, flow forge.SignInFlow, code string) (forge.User, error) {
	token, err := h.oauth.RedeemCode(ctx, flow, code)
	if err != nil {
		return forge.User{}, err
	}
	visitor := newHost(h.connection, forge.Credentials{Token: token}, h.oauth.Transport)
	var account struct {
		ID    int64
		Login string
	}
	if err := visitor.callAPI(ctx, "GET", "/user", nil, &account); err != nil {
		return forge.User{}, err
	}
	var emails []struct {
		Email             string
		Primary, Verified bool
	}
	if err := visitor.callAPI(ctx, "GET", "/user/emails", nil, &emails); err != nil { // not paginated
		return forge.User{}, err
	}
	web, err := url.Parse(h.connection.URL)
	if err != nil {
		return forge.User{}, err
	}
	u := forge.User{ID: account.ID, Login: account.Login, Alias: strings.ToLower(account.Login + "@noreply." + web.Hostname())}
	// By default Gitea calls every address verified, and its API does not say whether it asks for confirmation. So an
	// address counts only if the connection trusts them.
	for _, e := range emails {
		if e.Verified {
			u.Emails = append(u.Emails, forge.Email{Address: e.Email, Primary: e.Primary})
		}
	}
	return u, nil
}
