package forge

import (
	"context"
	"net/url"
	"strings"
	"time"

	"github.com/assize-iac/assize/internal/support/loopback"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Webhook is a repository's subscription on the forge, as [Host.Subscribe] has left it.
type Webhook struct {
	ID       int64
	URL      string
	Changed  bool // the call has created the webhook or changed its URL
	Disabled bool // the forge sends nothing to it
}

// WebhookTester is implemented by a [Host] whose forge can send an event on request.
type WebhookTester interface {
	TestWebhook(ctx context.Context, r Repository, hook Webhook) error
}

// WebhookPath returns the path on the server that receives the webhooks of a connection with an account's token.
// The path has the connection's ID, so it identifies a webhook whatever the server's address was.
func (c Connection) WebhookPath(kind string) string { return "/webhooks/" + kind + "/" + c.ID }

// SelectWebhook picks the webhook to keep among all of a repository's, and the surplus ones to delete. It
// considers only those whose URL ends with path. It prefers one that already has the server's address, and
// otherwise the oldest, so that replicas agree. keep is nil if the repository has no such webhook.
func SelectWebhook(all []Webhook, server, path string) (keep *Webhook, surplus []Webhook) {
	isBetter := func(a, b Webhook) bool {
		if (a.URL == server+path) != (b.URL == server+path) {
			return a.URL == server+path
		}
		return a.ID < b.ID
	}
	for _, hook := range all {
		switch {
		case !strings.HasSuffix(hook.URL, path):
		case keep == nil:
			keep = &hook
		case isBetter(hook, *keep):
			surplus = append(surplus, *keep)
			keep = &hook
		default:
			surplus = append(surplus, hook)
		}
	}
	return keep, surplus
}

// A DeliveryFailure is the reason why the server has not accepted a forge's request. The values are stored.
type DeliveryFailure string

// The failures that the server can observe.
const (
	RejectedCertificate DeliveryFailure = "certificate"
	InvalidSignature    DeliveryFailure = "signature"
)

// WebhookStatus is what the server has observed of one repository's webhooks.
type WebhookStatus struct {
	Repository string // the repository's ID
	Server     string // the address with which the webhook was last set up; "" if it never was
	SetupError string // why the last attempt to set it up has failed
	Disabled   bool
	Received   *time.Time      // when the last event arrived at Server
	Failure    DeliveryFailure // the last failed delivery since the time in Received
}

// WebhookFacts holds the facts needed to diagnose why a repository's webhooks do not arrive.
type WebhookFacts struct {
	WebhookStatus
	Forge     Connection
	Name      string // the repository's name
	ServerURL string
	Authority string // the file of the server's own certificate authority, if that has issued the certificate
}

const webhookHelp = "see docs/reference/forges.md#webhooks"

// ExplainWebhook returns why no webhook arrives, or nil if the last one has arrived. The message names an observed
// failure if there is one, and otherwise the most likely cause.
func ExplainWebhook(f WebhookFacts) *problem.Notice {
	explain := func(message, hint string) *problem.Notice {
		return &problem.Notice{Message: message, Hint: hint + "; " + webhookHelp}
	}
	trust := "use a certificate that the forge trusts for " + f.ServerURL
	if f.Authority != "" {
		trust = "make the forge trust " + f.Authority + ", or set --tls-cert and --tls-key"
	}

	switch {
	case f.Failure == InvalidSignature:
		return explain("the last webhook had an invalid signature", describeSecretRepair(f))
	case f.Failure == RejectedCertificate:
		return explain("a client at the forge's address has rejected the server's certificate", trust)
	case f.Disabled && f.Forge.Kind == GitLab:
		return explain("GitLab has disabled the webhook, and a test event has not enabled it", "check that GitLab can reach "+f.ServerURL+", then run: assize forge sync")
	case f.Disabled:
		return explain("the forge has disabled the webhook", "enable it in the repository's settings, then run: assize forge sync")
	case f.Received != nil:
		return nil
	case isLoopbackURL(f.ServerURL) && !isLoopbackURL(f.Forge.URL):
		return explain("a forge on another machine cannot reach "+f.ServerURL, "set --listen and --public-url to an address that it can reach")
	case f.SetupError != "":
		return explain("the server cannot set up the webhook: "+f.SetupError, "correct that, then run: assize forge sync")
	case f.Forge.Kind == Gitea: // it gets a test event with each new webhook, and a rejected certificate would have been observed
		return explain("no webhook has arrived, and Gitea sends none to a private address by default", describeGiteaAllowance(f))
	case f.Authority != "":
		return explain("no webhook has arrived, and the server's certificate is from its own authority", trust)
	}
	return explain("no webhook has arrived", "push a commit, and check that the forge may send requests to "+f.ServerURL)
}

func describeGiteaAllowance(f WebhookFacts) string {
	host := f.ServerURL
	if u, err := url.Parse(f.ServerURL); err == nil {
		host = u.Hostname()
	}
	hint := "list " + host + " in [webhook] ALLOWED_HOST_LIST of Gitea's app.ini, restart Gitea, and push a commit"
	if f.Authority != "" {
		hint += "; Gitea must also trust " + f.Authority
	}
	return hint
}

func describeSecretRepair(f WebhookFacts) string {
	if f.Forge.Kind == GitHub {
		return "give the App and the server the same webhook secret"
	}
	return "delete the webhook on the forge, then run: assize repo connect " + problem.ShellWord(f.Name)
}

func isLoopbackURL(address string) bool {
	u, err := url.Parse(address)
	return err == nil && loopback.Host(u.Hostname())
}
