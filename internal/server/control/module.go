package control

import (
	"context"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
	"github.com/assize-iac/assize/internal/forge/source"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// moduleAccess says which repositories a rollout's run may fetch modules from.
type moduleAccess struct {
	repository forge.Repository
	forgeURL   string
	allowed    []string
}

func (c *Control) readModuleAccess(ctx context.Context, r *postgres.Run) (a moduleAccess, err error) {
	err = c.View(ctx, func(v *postgres.View) (err error) {
		if a.repository, err = v.Repository(ctx, postgres.Server(), r.Request.Repository); err != nil {
			return err
		}
		a.allowed, err = v.RepositorySources(ctx, postgres.Server(), a.repository.ID)
		return err
	})
	if err != nil {
		return a, err
	}
	found, err := c.store.FindConnections(ctx, postgres.ConnectionFilter{ID: a.repository.Connection})
	if len(found) > 0 {
		a.forgeURL = found[0].URL
	}
	return a, err
}

// describeModuleAccess adds the repository and its forge to the manifest of a rollout's plan. The runner fetches Git
// modules through the server only once an administrator has allowed a repository on the same forge.
func (c *Control) describeModuleAccess(ctx context.Context, r *postgres.Run, m *attempt.Repository) error {
	a, err := c.readModuleAccess(ctx, r)
	if err != nil {
		if problem.Code(err) == api.NotFound { // the repository has been disconnected since the run was created
			return nil
		}
		return err
	}
	m.Name, m.Forge = a.repository.Name, a.forgeURL
	m.RelaysModules = slices.ContainsFunc(a.allowed, func(url string) bool { return strings.HasPrefix(url, strings.ToLower(a.forgeURL)+"/") })
	return nil
}

// FetchModule sends one request of a plan's init to the repository OWNER/NAME on the run's
// forge. A repository that is not allowed, or that the forge does not list, is not found.
func (c *Control) FetchModule(ctx context.Context, a postgres.Attempt, name string, fetch forgehttp.Fetch) (io.ReadCloser, error) {
	r, err := c.store.AttemptRun(ctx, a)
	if err != nil {
		return nil, err
	}
	// Modules can be fetched only during init. init is over once the runner has stored the run's dependencies, which it
	// does before any provider starts.
	if a.Phase != run.PhasePlan || !r.OfRepositoryStack() || r.Files[run.FileDependencies] != "" {
		return nil, problem.New(api.Forbidden, "only the init of a repository's stack can fetch modules")
	}
	access, err := c.readModuleAccess(ctx, r)
	if err != nil {
		return nil, err
	}
	url, err := source.Forges{access.forgeURL}.Resolve("", access.forgeURL+"/"+name)
	if err != nil || !source.Same(url, access.repository.URL) && !source.Allowed(access.allowed, url) {
		return nil, problem.New(api.NotFound, "%s is not allowed to read %.200q", access.repository.Name, name)
	}
	remote, err := c.moduleRemotes.getRemote(access.repository.Connection+" "+url, func() (forge.Remote, error) {
		forges, err := c.OpenForges(ctx, postgres.ConnectionFilter{ID: access.repository.Connection})
		if err != nil {
			return forge.Remote{}, err
		}
		return SourceRemote(ctx, forges, url)
	})
	if err != nil {
		return nil, err
	}
	if remote.Authorization == "" {
		return nil, problem.New(api.NotFound, "the forge gives no access to %.200q", name)
	}
	return fetch.Send(ctx, c.Outbound(), remote)
}

// SourceRemote returns the remote for a repository's URL. If one of the forges lists the repository, the remote has
// that forge's credentials and the forge's own URL for it. Any other repository is read anonymously.
func SourceRemote(ctx context.Context, forges []OpenForge, url string) (forge.Remote, error) {
	for _, f := range forges {
		if !strings.HasPrefix(strings.ToLower(url), strings.ToLower(f.URL)+"/") {
			continue
		}
		listed, err := f.Host.Repositories(ctx)
		if err != nil {
			return forge.Remote{}, err
		}
		if i := slices.IndexFunc(listed, func(other forge.Repository) bool { return source.Same(other.URL, url) }); i >= 0 {
			return f.Host.Client(listed[i]).Remote(ctx)
		}
	}
	return forge.Remote{URL: url}, nil
}

// remoteLifetime is how long a Git remote is cached. It is well below the time for which the forge's token in the
// remote stays valid.
const remoteLifetime = time.Minute

// A remoteCache caches the Git remotes of module repositories, so that the forge need not list its repositories again
// for each Git request of each stack.
type remoteCache struct{ remotes sync.Map }

func (c *remoteCache) getRemote(key string, find func() (forge.Remote, error)) (forge.Remote, error) {
	if known, ok := c.remotes.Load(key); ok {
		return known.(forge.Remote), nil
	}
	remote, err := find()
	if err == nil && remote.Authorization != "" {
		c.remotes.Store(key, remote)
		time.AfterFunc(remoteLifetime, func() { c.remotes.Delete(key) })
	}
	return remote, err
}
