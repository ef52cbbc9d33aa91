package httpapi

import (
	"context"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func (s *server) forgeEndpoints() []endpoint {
	return []endpoint{
		newEndpoint("Add a forge, or replace its credentials", identity.ForgeAdmin, s.saveForge),
		newEndpoint("List forges by name", identity.ForgeAdmin, s.listForges),
		newEndpoint("Delete a forge that has no connected repositories", identity.ForgeAdmin, s.deleteForge),
		newEndpoint("Sync a forge and list the repositories that it can access", identity.ForgeAdmin, s.control.SyncForge),
		newCreateEndpoint("Connect a repository to a project", identity.OrganisationAdmin, s.connectRepository),
		newEndpoint("List connected repositories by name", identity.RunRead, s.listRepositories),
		newEndpoint("Disconnect a repository and delete its rollouts", identity.OrganisationAdmin, s.disconnectRepository),
		newEndpoint("List the allowed sources of a repository's modules, submodules and LFS files", identity.RunRead, s.showRepositorySources),
		newEndpoint("Allow or disallow sources of a repository's modules, submodules and LFS files", identity.OrganisationAdmin, s.changeRepositorySources),
	}
}

func forgeDocument(c forge.Connection) v1.Forge {
	return v1.Forge{ID: c.ID, Name: c.Name, Kind: c.Kind, URL: c.URL, Account: c.Account, SignIn: c.SignIn}
}

func repositoryDocument(r forge.Repository) v1.Repository {
	secrets := v1.SecretsChosen
	if r.WithholdsSecrets {
		secrets = v1.SecretsAfterApproval
	} else if r.SharesSecrets {
		secrets = v1.SecretsAlways
	}
	return v1.Repository{ID: r.ID, Name: r.Name, URL: r.URL, Forge: r.Connection, Project: r.Project, Executor: r.Executor, Inaccessible: r.Inaccessible, Secrets: secrets, PlanOnly: r.PlanOnly}
}

func (s *server) saveForge(ctx context.Context, who identity.Principal, in v1.SaveForge) (v1.Forge, error) {
	c, err := s.control.SaveForge(ctx, who, in)
	return forgeDocument(c), err
}

func (s *server) listForges(ctx context.Context, who identity.Principal, in v1.ListForges) (out v1.Page[v1.Forge], _ error) {
	c, err := parsePaging(in.Paging)
	if err != nil {
		return out, err
	}
	all, err := s.control.Connections(ctx, who, in.Organisation)
	key := func(f forge.Connection) string { return f.Name }
	return buildPage(c, itemsAfter(c, all, key), key, forgeDocument), err
}

func (s *server) deleteForge(ctx context.Context, who identity.Principal, in v1.DeleteForge) (nothing, error) {
	return nothing{}, s.control.DeleteForge(ctx, who, in)
}

func (s *server) connectRepository(ctx context.Context, who identity.Principal, in v1.ConnectRepository) (v1.Repository, error) {
	r, err := s.control.ConnectRepository(ctx, who, in)
	return repositoryDocument(r), err
}

func (s *server) listRepositories(ctx context.Context, who identity.Principal, in v1.ListRepositories) (out v1.Page[v1.Repository], _ error) {
	c, err := parsePaging(in.Paging)
	if err != nil {
		return out, err
	}
	var all []forge.Repository
	err = s.control.View(ctx, func(v *postgres.View) error {
		o, err := v.Home(ctx, who, in.Organisation)
		if err == nil {
			all, err = v.Repositories(ctx, who, o.ID)
		}
		return err
	})
	if err != nil {
		return out, err
	}
	webhooks, err := s.control.WebhookReports(ctx, all)
	document := func(r forge.Repository) v1.Repository {
		doc, webhook := repositoryDocument(r), webhooks[r.ID]
		if webhook.Received != nil {
			doc.LastWebhook = webhook.Received.UTC()
		}
		if webhook.Problem != nil {
			doc.WebhookProblem, doc.WebhookHint = webhook.Problem.Message, webhook.Problem.Hint
		}
		return doc
	}
	key := func(r forge.Repository) string { return r.Name }
	return buildPage(c, itemsAfter(c, all, key), key, document), err
}

func (s *server) disconnectRepository(ctx context.Context, who identity.Principal, in v1.DisconnectRepository) (nothing, error) {
	return nothing{}, s.control.Update(ctx, func(u *postgres.Update) error {
		if in.Force {
			return u.ForceDisconnectRepository(ctx, who, in.Repository)
		}
		return u.DisconnectRepository(ctx, who, in.Repository)
	})
}

func (s *server) showRepositorySources(ctx context.Context, who identity.Principal, in v1.ShowRepositorySources) (v1.RepositorySources, error) {
	sources, err := control.Read(ctx, s.control, who, (*postgres.View).RepositorySources, in.Repository)
	return v1.RepositorySources{Sources: sources}, err
}

func (s *server) changeRepositorySources(ctx context.Context, who identity.Principal, in v1.ChangeRepositorySources) (v1.RepositorySources, error) {
	sources, err := s.control.ChangeRepositorySources(ctx, who, in)
	return v1.RepositorySources{Sources: sources}, err
}
