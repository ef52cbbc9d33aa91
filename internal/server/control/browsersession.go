package control

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"slices"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

const (
	// BrowserSessionLife caps every session, whatever its organisations allow.
	BrowserSessionLife = 30 * 24 * time.Hour

	defaultSessionMinutes = 14 * 24 * 60 // as in HCP Terraform
	signInLinkLife        = time.Hour
	activityInterval      = 10 * time.Second
)

func newSessionSecret() (secret, digest string) {
	secret = rand.Text()
	return secret, artifact.Digest([]byte(secret))
}

// StartBrowserSession returns a session's secret for a user whom an identity provider authenticated.
func (c *Control) StartBrowserSession(ctx context.Context, who identity.Principal, method string) (string, error) {
	secret, digest := newSessionSecret()
	return secret, c.store.CreateBrowserSession(ctx, who, postgres.NewBrowserSession{Digest: digest, Method: method, Life: BrowserSessionLife})
}

// StartTokenSession returns the secret of a session that ends no later than the user's token.
// With single sign-on, only the built-in administrator may bypass the identity provider.
func (c *Control) StartTokenSession(ctx context.Context, token string, sso bool) (string, error) {
	return c.createTokenSession(ctx, token, sso, postgres.NewBrowserSession{Method: "token", Life: BrowserSessionLife})
}

// CreateSignInLink returns a secret that starts one session for the administrator within an hour.
func (c *Control) CreateSignInLink(ctx context.Context, token string) (string, error) {
	return c.createTokenSession(ctx, token, true, postgres.NewBrowserSession{Link: true, Life: signInLinkLife})
}

func (c *Control) createTokenSession(ctx context.Context, text string, adminOnly bool, n postgres.NewBrowserSession) (secret string, err error) {
	token, err := identity.ParseToken(text)
	if err != nil {
		return "", err
	}
	if token.Kind() != identity.UserToken {
		return "", problem.New(api.Forbidden, "sign-in requires a user token").WithHint("team and organisation tokens work only with the API")
	}
	who, err := c.store.Authenticate(ctx, token)
	if err != nil {
		return "", err
	}
	if adminOnly {
		if admin, err := c.store.Installed(ctx); err != nil || admin != who.ID {
			return "", cmp.Or[error](err, problem.New(api.Forbidden, "only the built-in administrator can sign in with a token").WithHint("sign in with SSO"))
		}
	}
	secret, n.Digest = newSessionSecret()
	n.TokenDigest = token.Digest()
	return secret, c.store.CreateBrowserSession(ctx, who, n)
}

// RedeemSignInLink exchanges a link's secret for a session's.
func (c *Control) RedeemSignInLink(ctx context.Context, link string) (string, error) {
	secret, digest := newSessionSecret()
	err := c.store.RedeemSignInLink(ctx, artifact.Digest([]byte(link)), digest, BrowserSessionLife)
	if problem.Code(err) == api.NotFound {
		return "", problem.New(api.Unauthenticated, "this sign-in link has expired or was already used").
			WithHint("paste the token from the file admin-token in the server's data directory")
	}
	return secret, err
}

// BrowserSession authenticates a browser. active is true for a request that the user made, as opposed to a live update.
// Only such a request postpones the idle timeout.
func (c *Control) BrowserSession(ctx context.Context, secret string, active bool) (postgres.BrowserSession, error) {
	ended := problem.New(api.Unauthenticated, "your session has ended").WithHint("sign in again")
	digest := artifact.Digest([]byte(secret))
	s, err := c.store.BrowserSession(ctx, digest)
	switch {
	case problem.Code(err) == api.NotFound:
		return postgres.BrowserSession{}, ended
	case err != nil:
		return postgres.BrowserSession{}, err
	case slices.ContainsFunc(s.Organisations, func(o postgres.Organisation) bool { return sessionTimedOut(s, o) }):
		return postgres.BrowserSession{}, cmp.Or[error](c.store.DeleteBrowserSession(ctx, digest), ended)
	case active && time.Since(s.Active) > activityInterval:
		c.store.TouchBrowserSession(ctx, digest)
	}
	return s, nil
}

func sessionTimedOut(s postgres.BrowserSession, o postgres.Organisation) bool {
	var limits struct {
		Idle  float64 `json:"session-timeout"`
		Total float64 `json:"session-remember"`
	}
	exceeds := func(since time.Time, minutes float64) bool {
		return time.Since(since).Minutes() > cmp.Or(max(minutes, 0), defaultSessionMinutes)
	}
	return json.Unmarshal(o.Settings, &limits) != nil || exceeds(s.Active, limits.Idle) || exceeds(s.Created, limits.Total)
}

// EndBrowserSession signs a browser out.
func (c *Control) EndBrowserSession(ctx context.Context, secret string) error {
	return c.store.DeleteBrowserSession(ctx, artifact.Digest([]byte(secret)))
}
