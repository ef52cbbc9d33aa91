// Package commits reads the commits of connected repositories. It keeps their Git mirrors, scans them in a confined
// process, and finds the stacks, approval requirements and policies of a commit's rollout.
package commits

import (
	"context"
	"log/slog"
	"net/http"
	"sync"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/settings"
)

// An Origin describes a repository as its forge does.
type Origin struct {
	DefaultBranch string
	Private       bool
}

// A Source reads one repository. It is not safe for concurrent use.
type Source interface {
	// Fetch returns what the forge says about the repository, and the commits of the given full refs followed by the
	// commit of the default branch.
	Fetch(ctx context.Context, refs ...string) (origin Origin, commits []string, err error)
	// FetchRef returns the commit of one full ref, which may be a tag.
	FetchRef(ctx context.Context, ref string) (string, error)
	// MergeGroups returns the commits of the merge queue's branches, by full ref.
	MergeGroups(ctx context.Context) (map[string]string, error)

	// The following methods behave like the methods of [git.Mirror] with the same names.
	ListRefs(ctx context.Context) (defaultBranch string, refs git.Refs, err error)
	Tips(ctx context.Context, branches []string) (map[string]string, error)
	Parent(ctx context.Context, commit string) (string, error)
	MergeBase(ctx context.Context, a, b string) (string, error)
	Merge(ctx context.Context, base, head string) (git.Merge, error)
	AlignCode(ctx context.Context, base, earlier, current string) (string, error)
	StillHas(ctx context.Context, tip, parent, commit string) (bool, error)
	SameFiles(ctx context.Context, a, b string) (bool, error)
	Graft(ctx context.Context, commit, parent string) (string, error)
	ChangedPaths(ctx context.Context, from, to string) ([]string, error)
	ReadEdits(ctx context.Context, from, to string, wanted func(name string) bool, limit int) ([]git.ChangedFile, error)
	CommitsSince(ctx context.Context, from, to string, limit int) ([]string, error)
	Summarise(ctx context.Context, commit string) (hosted.CommitSummary, error)
	Archive(ctx context.Context, commit string, skipSubmodules bool) ([]byte, error)

	// Rules returns the rules of a commit's assize.yaml. If that file is broken, its last readable version is used.
	Rules(ctx context.Context, commit string) (hosted.Rules, error)
	// FindAlias returns the keys, out of the given list, of the stacks that declare alias.
	FindAlias(ctx context.Context, commit, alias string, keys []string) ([]string, error)
	// Settings returns the settings of each directory. It fails if the commit's assize.yaml is broken.
	Settings(ctx context.Context, commit string, directories ...string) ([]settings.Effective, error)
	// LinkObstacle says why the settings of a commit of the default branch rule out a linked stack in dir, or returns "".
	LinkObstacle(ctx context.Context, commit, dir string) (string, error)

	// ScanBranch scans a commit of the default branch.
	ScanBranch(ctx context.Context, commit string, claims Claims) (Branch, error)
	// Compare returns the stacks that a commit affects, without preparing their runs.
	Compare(ctx context.Context, s hosted.Selection, defaultBranch string, claims Claims) (Result, error)
	// Resolve fills in a new rollout, as far as it gets before an error.
	Resolve(ctx context.Context, request Request, r *hosted.Rollout) error
	// DescribeFault returns an error and its hint for the commit's author.
	DescribeFault(err error) string
}

// Mirrors are one replica's copies of the connected repositories. Set the exported fields before use.
type Mirrors struct {
	Control  *control.Control
	Store    *postgres.Store
	Outbound http.RoundTripper // the transport for Git's requests
	Policies []policy.Engine
	Log      *slog.Logger
	Dir      string

	mirrors  sync.Map // by repository ID
	scanners [scannersMax]scanner
}

// A reader implements [Source] with a mirror.
type reader struct {
	*Mirrors
	repository forge.Repository
	client     forge.Client
	failures   int
	request    Request           // the request that is being resolved
	otherTips  map[string]string // as in [scanRequest]
}

// Open returns the source of a repository. failures is the number of the caller's failed attempts so far. After
// [fetchRetries] failures, a submodule that cannot be fetched counts as a fault of its commit, and is not retried.
func (all *Mirrors) Open(repository forge.Repository, client forge.Client, failures int) Source {
	return &reader{Mirrors: all, repository: repository, client: client, failures: failures}
}

// Close ends the scan processes.
func (all *Mirrors) Close() {
	for i := range all.scanners {
		all.scanners[i].close()
	}
}
