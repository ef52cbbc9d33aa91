package control

import (
	"context"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file applies the forge and the repositories in a server's settings. Unlike the API's requests, these functions
// write nothing and do not contact the forge if the database already matches.

// EnsureForge adds a forge or replaces its credentials, and returns its name. A stored forge with the same kind, URL
// and App counts as the same forge. A new forge is named after its kind. in.URL must come from [ForgeURL].
func (c *Control) EnsureForge(ctx context.Context, who identity.Principal, in v1.SaveForge) (name string, _ error) {
	all, err := c.Connections(ctx, who, in.Organisation)
	if err != nil {
		return "", err
	}

	in.Name = in.Kind
	var matching []string
	for _, connection := range all {
		if connection.Kind != in.Kind || connection.URL != in.URL || connection.AppID != in.AppID {
			continue
		}
		f, err := c.openForge(ctx, connection)
		if err != nil {
			return "", err
		}
		sameSecret := in.WebhookSecret == "" || in.WebhookSecret == f.Secrets.WebhookSecret
		if f.Secrets.Token == in.Token && f.Secrets.PrivateKey == in.PrivateKey && sameSecret {
			return f.Name, nil
		}
		matching = append(matching, f.Name)
	}
	namesake := slices.IndexFunc(all, func(f forge.Connection) bool { return strings.EqualFold(f.Name, in.Name) })
	switch {
	case len(matching) == 1:
		in.Name = matching[0]
	case len(matching) > 1:
		return "", problem.New(api.Conflict, "the forges %s are all at %s, and none has these credentials", strings.Join(matching, " and "), in.URL).
			WithHint("replace the credentials of one with: assize forge add --name NAME")
	case namesake >= 0:
		return "", problem.New(api.Conflict, "forge %s already exists, for %s at %s", in.Name, all[namesake].Account, all[namesake].URL).
			WithHint("correct --forge-url, or add the other forge with: assize forge add --name NAME")
	}
	_, err = c.SaveForge(ctx, who, in)
	return in.Name, err
}

// EnsureRepository connects a repository. If a repository of that name is already connected, it keeps its project and
// options. A refused webhook is not an error, because most servers first start on localhost, and GitLab refuses a
// webhook to localhost.
func (c *Control) EnsureRepository(ctx context.Context, who identity.Principal, in v1.ConnectRepository) (forge.Repository, error) {
	var connected []forge.Repository
	err := c.View(ctx, func(v *postgres.View) error {
		o, err := v.Home(ctx, who, in.Organisation)
		if err == nil {
			connected, err = v.Repositories(ctx, who, o.ID)
		}
		return err
	})
	if err != nil {
		return forge.Repository{}, err
	}
	for _, r := range connected {
		if strings.EqualFold(r.Name, in.Name) {
			return r, nil
		}
	}
	return c.connectRepository(ctx, who, in, false)
}
