package gitea

import (
	"context"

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
	u := forge.User{ID: account.ID, Login: account.Login, Alias: h.connection.AliasOf(account.Login)}
	for _, e := range emails {
		if e.Verified {
			u.Emails = append(u.Emails, forge.Email{Address: e.Email, Primary: e.Primary, Verified: !h.connection.MayNotConfirmEmails()})
		}
	}
	return u, nil
}
