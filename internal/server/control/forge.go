package control

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"sync"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/server/sealed"
	"github.com/assize-iac/assize/internal/support/loopback"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Forges creates the clients of forges and caches them, with their tokens and rate limits.
type Forges struct {
	Find      func(kind string) (forge.Kind, error)
	Transport func(forge.Connection) http.RoundTripper
	Outbound  http.RoundTripper // see [Control.Outbound]
	opened    sync.Map          // caches each OpenForge by its connection ID
}

// An OpenForge is a connection with its decrypted credentials.
type OpenForge struct {
	forge.Connection
	Secrets forge.Credentials
	Host    forge.Host
	Product string
}

// ForgeKind looks up a kind of forge by its name.
func (c *Control) ForgeKind(name string) (forge.Kind, error) { return c.runs.Forges.Find(name) }

// OpenForges returns forges of any organisation, for work that has no principal.
func (c *Control) OpenForges(ctx context.Context, filter postgres.ConnectionFilter) (all []OpenForge, _ error) {
	found, err := c.store.FindConnections(ctx, filter)
	for _, connection := range found {
		f, err := c.openForge(ctx, connection)
		if err != nil {
			return nil, err
		}
		all = append(all, f)
	}
	return all, err
}

func (c *Control) openForge(ctx context.Context, connection forge.Connection) (OpenForge, error) {
	stored, _ := c.runs.Forges.opened.Load(connection.ID)
	if f, ok := stored.(OpenForge); ok && bytes.Equal(f.Sealed, connection.Sealed) {
		return f, nil
	}
	kind, err := c.ForgeKind(connection.Kind)
	if err != nil {
		return OpenForge{}, err
	}
	f := OpenForge{Connection: connection, Product: kind.Product}
	plain, err := sealed.Open(ctx, c.keys, sealed.Location{ID: f.ID, Field: postgres.ConnectionValue}, f.Sealed)
	if err == nil {
		err = json.Unmarshal(plain, &f.Secrets)
	}
	if err == nil {
		f.Host, err = kind.NewHost(connection, f.Secrets, c.runs.Forges.Transport(connection))
	}
	if err == nil {
		c.runs.Forges.opened.Store(f.ID, f)
	}
	return f, err
}

// PrepareForge validates a connection and checks that the caller may save it, without contacting the forge.
func (c *Control) PrepareForge(ctx context.Context, who identity.Principal, organisation string, in forge.Connection) (out forge.Connection, err error) {
	kind, invalid := c.ForgeKind(in.Kind)
	if invalid == nil {
		in.URL, invalid = ForgeURL(kind, in.URL)
	}
	err = c.View(ctx, func(v *postgres.View) error {
		o, err := v.Home(ctx, who, organisation)
		if err = cmp.Or(err, invalid); err == nil {
			in.Organisation = o.ID
			out, err = v.PrepareConnection(ctx, who, in)
		}
		return err
	})
	return out, err
}

// ForgeURL returns the address of a forge in its stored form. An empty address stands for the kind's hosted service.
func ForgeURL(kind forge.Kind, address string) (string, error) {
	text := cmp.Or(address, kind.DefaultURL)
	u, err := url.Parse(strings.TrimRight(text, "/"))
	if err == nil && u.Hostname() != "" && u.User == nil && !strings.ContainsAny(text, "?#;,'* ") && len(text) <= 255 {
		u.Host = strings.ToLower(u.Host)
		if loopback.Secure(u) {
			return u.String(), nil
		}
	}
	return "", problem.New(api.Invalid, "invalid forge URL: must be https://HOST[/PATH], at most 255 characters, without credentials or a query").
		WithHint("use the address of the forge's web interface; http is accepted only for localhost")
}

func checkCredentials(kind forge.Kind, in v1.SaveForge, s forge.Credentials) error {
	switch {
	case !kind.App && (s.Token == "" || in.AppID != 0 || s.PrivateKey != "" || s.WebhookSecret != ""):
		return problem.New(api.Invalid, "%s requires an access token, and no App ID, private key or webhook secret", kind.Product).WithHint("see docs/guides/forges.md")
	case kind.App && (in.AppID <= 0 || s.PrivateKey == "" || s.WebhookSecret == "" || s.Token != ""):
		return problem.New(api.Invalid, "GitHub requires an App ID, a private key and a webhook secret, and no token").WithHint("to create an App, open /setup on the server")
	case (s.ClientID == "") != (s.ClientSecret == ""):
		return problem.New(api.Invalid, "sign-in requires both a client ID and a client secret")
	}
	return nil
}

// SaveForge verifies credentials with the forge and stores them encrypted. Secrets that
// the request omits keep their stored values.
func (c *Control) SaveForge(ctx context.Context, who identity.Principal, in v1.SaveForge) (forge.Connection, error) {
	connection, err := c.PrepareForge(ctx, who, in.Organisation, forge.Connection{Name: in.Name, Kind: in.Kind, URL: in.URL, AppID: in.AppID, SignIn: in.ClientID != ""})
	if err != nil {
		return connection, err
	}
	kind, _ := c.ForgeKind(in.Kind) // PrepareForge has already validated the kind
	previous, err := c.OpenForges(ctx, postgres.ConnectionFilter{ID: connection.ID})
	var old forge.Credentials
	if len(previous) > 0 {
		old = previous[0].Secrets
		connection.SignIn = connection.SignIn || previous[0].SignIn
	}
	connection.SignIn = connection.SignIn && !in.DisableSignIn
	s := forge.Credentials{Token: cmp.Or(in.Token, old.Token), PrivateKey: cmp.Or(in.PrivateKey, old.PrivateKey),
		WebhookSecret: in.WebhookSecret, ClientID: cmp.Or(in.ClientID, old.ClientID), ClientSecret: cmp.Or(in.ClientSecret, old.ClientSecret)}
	if kind.App {
		s.WebhookSecret = cmp.Or(s.WebhookSecret, old.WebhookSecret)
	}
	// Unverified email addresses stay trusted only if the request does not configure sign-in anew.
	s.TrustEmails = in.TrustEmails || old.TrustEmails && connection.SignIn && in.ClientID == ""
	if err = cmp.Or(err, checkCredentials(kind, in, s), CheckTrustEmails(connection, s.TrustEmails)); err != nil {
		return connection, err
	}
	s.WebhookSecret = cmp.Or(s.WebhookSecret, old.WebhookSecret, rand.Text())
	host, err := kind.NewHost(connection, s, c.runs.Forges.Transport(connection))
	if err == nil {
		connection.Account, err = host.Account(ctx)
	}
	if errors.Is(err, forge.ErrNotFound) || err == nil && connection.Account == "" {
		err = problem.New(api.Invalid, "found no %s account for these credentials at %s", in.Kind, connection.URL).WithHint("check the kind, the App ID, and that the URL is the forge's home page")
	}
	if err != nil {
		return connection, err
	}
	return connection, c.StoreForge(ctx, who, connection, s)
}

// StoreForge encrypts and stores the credentials of a connection from [Control.PrepareForge].
func (c *Control) StoreForge(ctx context.Context, who identity.Principal, connection forge.Connection, s forge.Credentials) error {
	plain, err := json.Marshal(s)
	if err == nil {
		connection.Sealed, err = sealed.Encrypt(ctx, c.keys, sealed.Location{ID: connection.ID, Field: postgres.ConnectionValue}, plain)
	}
	if err != nil {
		return err
	}
	return c.Update(ctx, func(u *postgres.Update) error { return u.SaveConnection(ctx, who, connection) })
}

// Connections lists the forges of the organisation with that name.
func (c *Control) Connections(ctx context.Context, who identity.Principal, organisation string) (all []forge.Connection, err error) {
	err = c.View(ctx, func(v *postgres.View) error {
		o, err := v.Home(ctx, who, organisation)
		if err == nil {
			all, err = v.Connections(ctx, who, o.ID)
		}
		return err
	})
	return all, err
}

// namedForge returns a forge that the caller administers. An empty name selects the only one.
func (c *Control) namedForge(ctx context.Context, who identity.Principal, organisation, name string) (OpenForge, error) {
	all, err := c.Connections(ctx, who, organisation)
	if err != nil {
		return OpenForge{}, err
	}
	for _, f := range all {
		if strings.EqualFold(f.Name, name) || name == "" && len(all) == 1 {
			return c.openForge(ctx, f)
		}
	}
	switch {
	case len(all) == 0:
		return OpenForge{}, problem.New(api.NotFound, "the organisation has no forge").WithHint("open %s/setup, or run: assize forge add --help", c.runs.URL)
	case name == "":
		return OpenForge{}, problem.New(api.Invalid, "the organisation has several forges").WithAction(problem.ListForges.Action().Between("choose one with --forge; see: ", ""))
	}
	return OpenForge{}, problem.New(api.NotFound, "forge %.100q not found", name).WithAction(problem.ListForges.Action().Between("run: ", ""))
}

// DeleteForge deletes a forge and its credentials.
func (c *Control) DeleteForge(ctx context.Context, who identity.Principal, in v1.DeleteForge) error {
	f, err := c.namedForge(ctx, who, in.Organisation, in.Forge)
	if err != nil {
		return err
	}
	defer c.runs.Forges.opened.Delete(f.ID)
	return c.Update(ctx, func(u *postgres.Update) error { return u.DeleteConnection(ctx, who, f.Connection) })
}

// Outbound returns the transport for Git and for forges that are not stored yet.
func (c *Control) Outbound() http.RoundTripper { return c.runs.Forges.Outbound }
