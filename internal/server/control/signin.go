package control

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

const codeLife = 2 * time.Minute

// SignIn returns the user that an identity provider authenticated; see [postgres.Store.SignIn].
func (c *Control) SignIn(ctx context.Context, v postgres.ExternalIdentity, open func(email string) bool) (identity.Principal, error) {
	return c.store.SignIn(ctx, v, open)
}

// A LoginRequest is a CLI's request, approved in the browser, to act as the user (RFC 6749 and
// 7636).
type LoginRequest struct {
	Client    string
	Redirect  string // the client's redirect URI
	Challenge string // the PKCE challenge: the SHA-256 of a verifier that only the CLI knows
}

var challenge = lazy.Regexp(`^[0-9A-Za-z_-]{43}$`)

// AllowLogin returns a short-lived, single-use code that the verifier's holder can exchange for a
// user token (docs/operations/server.md#browser-login).
func (c *Control) AllowLogin(ctx context.Context, who identity.Principal, r LoginRequest) (code string, err error) {
	switch {
	case who.Kind != identity.Person:
		return "", problem.New(api.Forbidden, "login requires a user token, not a team or organisation token").
			WithHint("paste a user token; team and organisation tokens work without a login")
	case !challenge().MatchString(r.Challenge):
		return "", problem.New(api.Invalid, "invalid login request: a PKCE challenge is required")
	}
	code = rand.Text() + rand.Text()
	kept := postgres.LoginCode{Digest: artifact.Digest([]byte(code)), Client: r.Client, Redirect: r.Redirect, Challenge: r.Challenge,
		Expires: time.Now().Add(codeLife)}
	return code, c.Update(ctx, func(u *postgres.Update) error { return u.PutLoginCode(ctx, who, kept) })
}

// Login exchanges a login code and its verifier for a CLI token. A code is valid for one attempt,
// successful or not.
func (c *Control) Login(ctx context.Context, r LoginRequest, code, verifier string) (identity.Token, identity.Credential, error) {
	no := problem.New(api.Unauthenticated, "the login code is invalid, expired or already used").WithHint("run tofu login again")
	who, kept, err := c.store.TakeLoginCode(ctx, artifact.Digest([]byte(code)))
	if problem.Code(err) == api.NotFound {
		return identity.Token{}, identity.Credential{}, no
	}
	if err != nil {
		return identity.Token{}, identity.Credential{}, err
	}
	sum := sha256.Sum256([]byte(verifier))
	shown := base64.RawURLEncoding.EncodeToString(sum[:])
	if subtle.ConstantTimeCompare([]byte(shown), []byte(kept.Challenge)) != 1 || r.Client != kept.Client || r.Redirect != kept.Redirect || !time.Now().Before(kept.Expires) {
		return identity.Token{}, identity.Credential{}, no
	}
	var token identity.Token
	var created identity.Credential
	err = c.Update(ctx, func(u *postgres.Update) (err error) {
		token, created, err = u.CreateToken(ctx, who, postgres.TokenRequest{Owner: who.ID, Description: "tofu login, " + time.Now().UTC().Format(time.DateOnly)})
		return err
	})
	return token, created, err
}
