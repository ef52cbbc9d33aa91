package control

import (
	"cmp"
	"context"
	"errors"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// ForgeClient returns the client of a repository, without contacting the forge.
func (c *Control) ForgeClient(ctx context.Context, r forge.Repository) (forge.Client, error) {
	found, err := c.OpenForges(ctx, postgres.ConnectionFilter{ID: r.Connection})
	if err != nil {
		return nil, err
	}
	if len(found) == 0 || r.Inaccessible {
		return nil, problem.New(api.Refused, "the forge no longer gives access to %s", r.Name).
			WithAction(problem.ConnectRepo.For("OWNER/NAME").Between("restore the access, then run: ", ""))
	}
	return found[0].Host.Client(r), nil
}

// ConnectRepository connects a repository that the organisation's own credentials can
// access. The caller never chooses the installation.
func (c *Control) ConnectRepository(ctx context.Context, who identity.Principal, in v1.ConnectRepository) (forge.Repository, error) {
	return c.connectRepository(ctx, who, in, true)
}

// connectRepository connects a repository and creates its webhook. If the forge refuses the webhook, it fails, unless
// needsWebhook is false, in which case the server polls the forge.
func (c *Control) connectRepository(ctx context.Context, who identity.Principal, in v1.ConnectRepository, needsWebhook bool) (r forge.Repository, _ error) {
	f, err := c.namedForge(ctx, who, in.Organisation, in.Forge)
	if err != nil {
		return r, err
	}
	executor := cmp.Or(in.Executor, forge.Sandbox)
	if executor != forge.Sandbox && (executor != forge.Actions || f.Kind != forge.GitHub) {
		return r, problem.New(api.Invalid, "invalid executor %.40q: must be sandbox or, on GitHub, actions", executor)
	}
	if !slices.Contains([]string{"", v1.SecretsChosen, v1.SecretsAlways, v1.SecretsAfterApproval}, in.Secrets) {
		return r, problem.New(api.Invalid, "invalid secrets %.40q: must be chosen, always or after-approval", in.Secrets)
	}
	listed, err := f.Host.Repositories(ctx)
	if err != nil {
		return r, err
	}
	i := slices.IndexFunc(listed, func(r forge.Repository) bool { return strings.EqualFold(r.Name, in.Name) })
	if i < 0 {
		return r, problem.New(api.NotFound, "%s cannot access a repository %.200q at %s", f.Account, in.Name, f.URL).
			WithHint("use OWNER/NAME, and install the App on it or give the account access; assize forge sync lists the accessible repositories")
	}
	hook, errHook := f.Host.Subscribe(ctx, listed[i], c.runs.URL, "")
	if errHook != nil && (needsWebhook || problem.Code(errHook) != api.Refused) {
		return r, errHook
	}
	err = c.Update(ctx, func(u *postgres.Update) error {
		r = listed[i]
		o, err := u.Home(ctx, who, in.Organisation)
		if err != nil {
			return err
		}
		all, err := u.Repositories(ctx, who, o.ID)
		if err != nil {
			return err
		}
		old := forge.Repository{Organisation: o.ID, Connection: f.ID, RemoteID: r.RemoteID, Executor: forge.Sandbox}
		if i := slices.IndexFunc(all, func(other forge.Repository) bool { return other.Connection == f.ID && other.RemoteID == r.RemoteID }); i >= 0 {
			old = all[i]
		} else if old, err = u.FormerRepository(ctx, who, old); err != nil {
			return err
		}
		r.ID, r.Organisation, r.Connection = old.ID, o.ID, f.ID
		r.Project, r.Executor = cmp.Or(in.Project, old.Project, o.Project), cmp.Or(in.Executor, old.Executor)
		r.WithholdsSecrets = in.Secrets == v1.SecretsAfterApproval || in.Secrets == "" && old.WithholdsSecrets
		r.SharesSecrets = in.Secrets == v1.SecretsAlways || in.Secrets == "" && old.SharesSecrets
		if r.PlanOnly = *cmp.Or(in.PlanOnly, &old.PlanOnly); r.PlanOnly && old.ID != "" && !old.PlanOnly {
			return problem.New(api.Conflict, "%s already applies its pull requests, which may hold locks and unmerged changes", r.Name).
				WithHint("assize repo disconnect allows it, but leaves its drift issues for you to close")
		}
		if _, err = u.Project(ctx, who, r.Project); err == nil {
			r, err = u.ConnectRepository(ctx, who, r)
		}
		return err
	})
	if err != nil {
		return r, err
	}
	return r, errors.Join(c.saveWebhook(ctx, f, r, hook, errHook), c.QueueReconcile(ctx, r.ID, forge.Hint{}))
}

// SyncForge syncs a forge now and lists the repositories that it can access.
func (c *Control) SyncForge(ctx context.Context, who identity.Principal, in v1.SyncForge) (v1.ForgeSync, error) {
	out := v1.ForgeSync{Repositories: []string{}}
	f, err := c.namedForge(ctx, who, in.Organisation, in.Forge)
	if err != nil {
		return out, err
	}
	listed, err := c.syncRepositories(ctx, f)
	for _, r := range listed {
		out.Repositories = append(out.Repositories, r.Name)
	}
	slices.Sort(out.Repositories)
	return out, err
}

func (c *Control) runForgeSync(ctx context.Context, job postgres.SyncForge) error {
	found, err := c.OpenForges(ctx, postgres.ConnectionFilter{ID: job.Connection})
	if len(found) > 0 {
		_, err = c.syncRepositories(ctx, found[0])
	}
	return err
}

// syncRepositories follows renames and reinstallations, and points the webhooks at this server. It deletes nothing, because a
// repository's rollouts and locks must outlive a mistaken uninstall.
func (c *Control) syncRepositories(ctx context.Context, f OpenForge) (listed []forge.Repository, err error) {
	var connected []forge.Repository
	err = c.View(ctx, func(v *postgres.View) error {
		connected, err = v.Repositories(ctx, postgres.Server(), f.Organisation)
		return err
	})
	if err == nil {
		listed, err = f.Host.Repositories(ctx)
	}
	if err != nil {
		return nil, err
	}
	for _, old := range connected {
		r := old
		i := slices.IndexFunc(listed, func(now forge.Repository) bool { return now.RemoteID == r.RemoteID && sameOwner(r, now) })
		r.Inaccessible = i < 0
		if i >= 0 {
			r.Name, r.URL, r.Installation = listed[i].Name, listed[i].URL, listed[i].Installation
		}
		if r.Connection == f.ID && r != old {
			err = errors.Join(err, c.store.RefreshRepository(ctx, r), c.QueueReconcile(ctx, r.ID, forge.Hint{}))
		}
		if r.Connection == f.ID && !r.Inaccessible {
			err = errors.Join(err, c.refreshWebhook(ctx, f, r))
		}
	}
	return listed, err
}

// sameOwner reports whether two repositories have the same owner on the forge. It is false after a transfer to another
// owner, who must not get the project's variables.
func sameOwner(a, b forge.Repository) bool {
	return a.Installation != 0 && a.Installation == b.Installation || strings.EqualFold(path.Dir(a.Name), path.Dir(b.Name))
}

// MaintainForges queues a sync of every forge and forgets old webhook deliveries.
func (c *Control) MaintainForges(ctx context.Context) error {
	all, err := c.store.FindConnections(ctx, postgres.ConnectionFilter{All: true})
	for _, f := range all {
		err = errors.Join(err, c.store.QueueForgeSync(ctx, f.ID))
	}
	return errors.Join(err, c.store.ExpireWebhooks(ctx))
}
