package forgehttp

import (
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"net/http"
	"strconv"

	"github.com/assize-iac/assize/internal/forge"
)

// Hub implements the conventions of GitHub that Gitea shares.
type Hub struct{ WebhookSecret string }

// VerifyWebhook implements [forge.Host].
func (h Hub) VerifyWebhook(header http.Header, body []byte) (delivery string, ok bool) {
	mac := hmac.New(sha256.New, []byte(h.WebhookSecret))
	mac.Write(body)
	return header.Get("X-GitHub-Delivery"), hmac.Equal(fmt.Appendf(nil, "sha256=%x", mac.Sum(nil)), []byte(header.Get("X-Hub-Signature-256")))
}

// HeadRef implements [forge.Client].
func (Hub) HeadRef(pr forge.PullRequest) string {
	return "refs/pull/" + strconv.Itoa(pr.Number) + "/head"
}

// HubOAuth returns an OAuth client with GitHub's endpoints.
func HubOAuth(c forge.Connection, secrets forge.Credentials, transport http.RoundTripper, scopes ...string) OAuth {
	return OAuth{AuthURL: c.URL + "/login/oauth/authorize", TokenURL: c.URL + "/login/oauth/access_token", Secrets: secrets, Scopes: scopes, Transport: transport}
}
