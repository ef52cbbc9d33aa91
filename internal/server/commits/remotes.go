package commits

import (
	"context"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/lfs"
	"github.com/assize-iac/assize/internal/forge/source"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

const (
	submoduleTimeout = 5 * time.Minute
	// fetchRetries is how often a temporary failure is retried before it fails the plan.
	fetchRetries = 3
)

// remotes implements [git.Remotes] with a repository's allow list and its organisation's forges.
type remotes struct {
	reader  *reader
	allowed []string
	forges  []control.OpenForge
	urls    source.Forges
	refused []string // the refused repositories, as arguments for assize repo allow
}

// fetchSnapshot fetches the submodules and LFS files of a commit. missing explains an
// incomplete snapshot.
func (rd *reader) fetchSnapshot(ctx context.Context, m *mirror, commit string) (s *git.Snapshot, missing, err error) {
	return rd.snapshotWith(ctx, m.Snapshot, commit)
}

type snapshotFunc func(ctx context.Context, url, commit string, remotes git.Remotes) (*git.Snapshot, error)

func (rd *reader) snapshotWith(ctx context.Context, take snapshotFunc, commit string) (s *git.Snapshot, missing, err error) {
	r := &remotes{reader: rd}
	err = rd.Store.View(ctx, func(v *postgres.View) (err error) {
		r.allowed, err = v.RepositorySources(ctx, postgres.Server(), rd.repository.ID)
		return err
	})
	if err != nil {
		return nil, nil, err
	}
	if r.forges, r.urls, err = rd.Control.RepositoryForges(ctx, rd.repository); err != nil {
		return nil, nil, err
	}
	if s, err = take(ctx, rd.repository.URL+".git", commit, r); err != nil || len(s.Missing) == 0 {
		return s, nil, err
	}
	return s, r.explainError(s.Missing), nil
}

// explainError chooses which error to report among the errors from fetching a commit's submodules and LFS files. If
// access to other repositories was refused, the hint gives the command that allows all of them.
func (r *remotes) explainError(missing []error) error {
	if i := slices.IndexFunc(missing, func(err error) bool { return problem.Code(err) == api.Forbidden }); i >= 0 {
		return problem.New(api.Refused, "%w", missing[i]).
			WithHint("an organisation administrator can allow it with: assize repo allow %s %s", r.reader.repository.Name, strings.Join(r.refused, " "))
	}
	err := missing[0]
	if control.Retryable(err) && r.reader.failures >= fetchRetries {
		return problem.New(api.Refused, "%s", control.Describe(err))
	}
	return err
}

func (r *remotes) Resolve(parent, reference string) (string, error) {
	url, err := r.urls.Resolve(parent, reference)
	if err != nil || source.Same(url, r.reader.repository.URL) || source.Allowed(r.allowed, url) {
		return url, err
	}
	name := r.urls.Name(url)
	if !slices.Contains(r.refused, name) {
		r.refused = append(r.refused, name)
	}
	return "", problem.New(api.Forbidden, "%s is not allowed to read %s", r.reader.repository.Name, name)
}

func (r *remotes) remoteFor(ctx context.Context, url string) (forge.Remote, error) {
	if source.Same(url, r.reader.repository.URL) {
		return r.reader.client.Remote(ctx)
	}
	return control.SourceRemote(ctx, r.forges, url)
}

func (r *remotes) Fetch(ctx context.Context, url string, fetch func(address string) error) error {
	remote, err := r.remoteFor(ctx, url)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, submoduleTimeout)
	defer cancel()
	relay, err := r.reader.startRelay(ctx, remote)
	if err != nil {
		return err
	}
	defer relay.stop()
	err = fetch(relay.address)
	if failure := relay.failure.Load(); failure != nil && problem.Code(err) == api.Unavailable {
		return *failure
	}
	return err
}

func (r *remotes) Download(ctx context.Context, endpoint string, sizes map[string]int64, save func(string, io.Reader) error) error {
	client := lfs.Client{Transport: r.reader.Outbound, Endpoint: endpoint}
	if repository, ok := strings.CutSuffix(endpoint, "/info/lfs"); ok {
		remote, err := r.remoteFor(ctx, repository)
		if err != nil {
			return err
		}
		client.Endpoint = remote.URL + "/info/lfs"
		client.Authorization = remote.Authorization
	}
	return client.Download(ctx, sizes, save)
}
