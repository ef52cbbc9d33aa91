package forge

import (
	"cmp"
	"context"
	"net/http"
	"strings"
)

// A Connection is one organisation's GitHub App, or its account on another forge.
type Connection struct {
	ID           string
	Organisation string // the organisation's ID
	Name         string
	Kind         string
	URL          string // the address of the web interface, without a trailing slash
	AppID        int64
	Account      string // the App's slug, or the login
	SignIn       bool   // users of this server sign in with it
	Sealed       []byte // encrypted [Credentials]
}

// Credentials are a connection's secrets.
type Credentials struct {
	Token         string `json:"token,omitempty"`
	PrivateKey    string `json:"private_key,omitempty"`
	WebhookSecret string `json:"webhook_secret"`
	ClientID      string `json:"client_id,omitempty"`
	ClientSecret  string `json:"client_secret,omitempty"`
	TrustEmails   bool   `json:"trust_emails,omitempty"` // sign-in accepts unverified addresses
}

// A Host accesses a forge with one connection's credentials.
type Host interface {
	IdentityProvider
	// Account verifies the credentials and returns [Connection.Account].
	Account(ctx context.Context) (string, error)
	// Repositories returns the Name, URL, RemoteID and Installation of every accessible
	// repository. It never returns a partial list.
	Repositories(ctx context.Context) ([]Repository, error)
	// Subscribe makes sure that a repository sends webhooks to the URL server, and to no earlier address of that
	// server. former is the server's address at the last call, or "". Subscribe writes nothing if the webhook is up to
	// date.
	Subscribe(ctx context.Context, r Repository, server, former string) (Webhook, error)
	// VerifyWebhook reports whether the forge has sent a webhook, and returns an ID that its repetitions share.
	VerifyWebhook(header http.Header, body []byte) (delivery string, ok bool)
	// Event interprets a webhook that has been verified.
	Event(header http.Header, body []byte) (Event, error)
	Client(Repository) Client
}

// An Event is the relevant part of a webhook. The zero value is ignored.
type Event struct {
	Repository int64 // RemoteID; if it is not 0, Hint applies
	Hint       Hint
	Sync       bool // repositories were added, removed or renamed

	Rerun, RerunBy string // a commit whose checks are requested again, and the login that asked
	Checked        string // a commit whose pipeline has changed
}

// GitHubURL is the default [Connection.URL] of a GitHub App.
const GitHubURL = "https://github.com"

// GitLabURL is the address of the GitLab that its makers host.
const GitLabURL = "https://gitlab.com"

// IsEnterpriseServer reports whether c is a GitHub that its owner hosts.
func (c Connection) IsEnterpriseServer() bool {
	hosted := c.URL == GitHubURL || strings.HasPrefix(c.URL, "https://") && strings.HasSuffix(c.URL, ".ghe.com")
	return cmp.Or(c.Kind, GitHub) == GitHub && !hosted
}
