package control

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/sealed"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A URLTokenUse is the purpose of a temporary URL token.
type URLTokenUse string

// The uses of URL tokens.
const (
	ToUpload   URLTokenUse = "upload"
	ToDownload URLTokenUse = "download"
	ToReadLog  URLTokenUse = "log"

	toReadReview URLTokenUse = "review" // such a token acts as no principal
)

// urlTokenLifetime is the lifetime of a temporary URL token. It is short because URLs end up in logs.
const urlTokenLifetime = time.Hour

// logURLTokenLifetime covers a wait for approvals and a long apply: clients never renew a log URL.
const logURLTokenLifetime = 72 * time.Hour

// urlToken is the payload of a temporary URL token.
type urlToken struct {
	Who     identity.Principal `json:"who"`
	Expires time.Time          `json:"expires"`
}

// IssueURLToken returns a temporary URL token whose bearer acts as who, for one use of one object. Clients
// send archives without their API token, so the URL carries this one
// (docs/reference/protocol.md#archives). It is encrypted for that use and object, so it cannot be
// forged or reused for another.
func (c *Control) IssueURLToken(ctx context.Context, who identity.Principal, use URLTokenUse, id string) (string, error) {
	lifetime := urlTokenLifetime
	if use == ToReadLog {
		lifetime = logURLTokenLifetime
	}
	return c.encryptURLToken(ctx, urlToken{Who: who, Expires: time.Now().Add(lifetime).UTC()}, use, id)
}

func (c *Control) encryptURLToken(ctx context.Context, t urlToken, use URLTokenUse, id string) (string, error) {
	text, err := json.Marshal(t)
	if err != nil {
		return "", err
	}
	ciphertext, err := sealed.Encrypt(ctx, c.keys, urlTokenLocation(use, id), text)
	return base64.RawURLEncoding.EncodeToString(ciphertext), err
}

func urlTokenLocation(use URLTokenUse, id string) sealed.Location {
	return sealed.Location{ID: id, Field: "ticket." + string(use)}
}

// RedeemURLToken returns the principal of a temporary URL token. Permissions are checked at use, so
// revoking a role takes effect immediately.
func (c *Control) RedeemURLToken(ctx context.Context, use URLTokenUse, id, shown string) (identity.Principal, error) {
	ciphertext, err := base64.RawURLEncoding.DecodeString(shown)
	if err != nil {
		return identity.Principal{}, invalidURLTokenError(err)
	}
	text, err := sealed.Open(ctx, c.keys, urlTokenLocation(use, id), ciphertext)
	if problem.Code(err) == api.Unavailable {
		return identity.Principal{}, err
	}
	var t urlToken
	if err != nil || json.Unmarshal(text, &t) != nil || !time.Now().Before(t.Expires) {
		return identity.Principal{}, invalidURLTokenError(err)
	}
	return t.Who, nil
}

// invalidURLTokenError does not reveal why the token is invalid.
func invalidURLTokenError(cause error) *problem.Error {
	p := problem.New(api.NotFound, "this URL is invalid or has expired").WithHint("request a new URL")
	p.Cause = cause
	return p
}
