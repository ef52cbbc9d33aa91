package commits

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A mirror is a local copy of a repository with two work trees: base for the default branch, and head for the commit
// that is planned.
type mirror struct {
	sync.Mutex
	*git.Mirror
	base       repo.Config
	baseDir    string
	baseCommit string
	// baseMissing explains the submodules and LFS files that the base work tree lacks. Their absence does not fail
	// every pull request, because repairing the default branch takes a pull request.
	baseMissing error
	baseVersion int // increases each time that the base work tree is checked out
}

func (rd *reader) withMirror(ctx context.Context, fn func(*mirror) error) error {
	stored, _ := rd.mirrors.LoadOrStore(rd.repository.ID, &mirror{})
	m := stored.(*mirror)
	m.Lock()
	defer m.Unlock()
	if m.Mirror == nil {
		opened, err := git.OpenMirror(ctx, filepath.Join(rd.Dir, rd.repository.ID))
		if err != nil {
			return err
		}
		m.Mirror = opened
	}
	return fn(m)
}

// checkoutBase puts a commit into the base work tree and reads its settings.
func (rd *reader) checkoutBase(ctx context.Context, m *mirror, commit string) error {
	if m.baseCommit == commit && m.baseMissing == nil {
		return nil
	}
	m.baseCommit = ""
	m.baseVersion++
	snapshot, missing, err := rd.fetchSnapshot(ctx, m, commit)
	if err != nil {
		return onDefaultBranch(err)
	}
	m.baseMissing = nil
	if missing != nil {
		m.baseMissing = onDefaultBranch(missing)
	}
	checkout, err := m.Checkout(ctx, "base", snapshot)
	if err != nil {
		return onDefaultBranch(err)
	}
	if m.base, err = repo.Settings(checkout.Dir()); err != nil {
		return brokenSettings{onDefaultBranch(err), checkout}
	}
	m.baseDir = checkout.Dir()
	m.baseCommit = commit
	return nil
}

func onDefaultBranch(err error) error {
	return problem.New(problem.Code(err), "on the default branch: %w", err).WithHint("%s", problem.Hint(err))
}

// withRemote calls fn with the address and description of the repository on its forge.
func (rd *reader) withRemote(ctx context.Context, fn func(m *mirror, address string, origin Origin) error) error {
	remote, err := rd.client.Remote(ctx)
	if err != nil {
		return err
	}
	relay, err := rd.startRelay(ctx, remote)
	if err != nil {
		return err
	}
	defer relay.stop()
	defer forgehttp.ExpireReads(ctx) // no later answer of the API may be older than the refs
	origin := Origin{DefaultBranch: remote.DefaultBranch, Private: remote.Private}
	if err := rd.withMirror(ctx, func(m *mirror) error { return fn(m, relay.address, origin) }); err != nil {
		return problem.New(api.Unavailable, "%s", strings.ReplaceAll(err.Error(), relay.address, remote.URL))
	}
	return nil
}

// Prune removes the copies of disconnected repositories.
func (all *Mirrors) Prune(ctx context.Context) (err error) {
	entries, _ := os.ReadDir(all.Dir) // absent until the first fetch
	for _, entry := range entries {
		_, gone := all.Store.ConnectedRepository(ctx, entry.Name())
		if gone != nil && problem.Code(gone) == api.NotFound {
			all.mirrors.Delete(entry.Name())
			err = errors.Join(err, os.RemoveAll(filepath.Join(all.Dir, entry.Name())))
		}
	}
	return err
}
