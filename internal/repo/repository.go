package repo

import (
	"cmp"
	"context"
	"os"
	"strings"
	"sync"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Repository is the scanned stacks under one assize.yaml, or in one checkout, with
// their dependency graph.
type Repository struct {
	Config   Config
	Scan     scan.Result
	Graph    stack.Graph
	Base     git.Base         // set by [Repository.Affected]
	Warnings []string         // warnings from selecting stacks; the graph has its own warnings
	Notices  []problem.Notice // the typed form of the warnings about removed stacks and left-out directories

	// ReadsDeletedStates is set by the caller of [Repository.Affected]; see [stack.Changes].
	ReadsDeletedStates bool

	// HasUnplanned is set by [Repository.Affected] if configuration outside all stacks has changed.
	HasUnplanned bool
	// LeftStates is set by [Repository.Affected]; see [stack.Graph.StatesLeftBehind].
	LeftStates map[stack.Key]stack.State
	// FormerDirs is set by [Repository.Affected]. It maps each renamed directory to its former path.
	FormerDirs map[string]string

	// PatternErr is set by [Load] if a policy, check or exception misses its stacks; see [PatternProblem.Err].
	PatternErr error

	checkout *git.Checkout // nil outside a Git checkout
	gitErr   error         // explains a nil checkout
	event    git.Event
	early    *gitChanges // Git changes read while the scan runs, for the first call of [Repository.Affected]
	changed  []string    // changed paths; nil before [Repository.Affected]
	paths    []string    // the changed paths, including the ignored ones

	ownBases  map[stack.Key]string // each stack's base commit, from the last call of [Repository.AffectedSince]
	appliedAt map[stack.Key]string // like ownBases, but accumulated over all calls

	// Set by [Repository.IncludeUnreadable].
	unreadable map[string]*unreadableDirectory
	standIns   []stack.Stack
}

// Open scans the repository that contains dir. Outside a Git checkout everything
// works except comparison with a base.
func Open(ctx context.Context, dir string) (*Repository, error) {
	cfg, err := Settings(dir)
	if err != nil {
		return nil, err
	}
	return Load(ctx, cfg)
}

// OpenSince is like [Open], for a caller that will go on to call [Repository.Affected] with ref. It has Git compare the
// checkout with ref while the scan runs.
func OpenSince(ctx context.Context, dir, ref string) (*Repository, error) {
	cfg, err := Settings(dir)
	if err != nil {
		return nil, err
	}
	return loadRepository(ctx, cfg, &ref)
}

// Load scans the stacks that cfg governs.
func Load(ctx context.Context, cfg Config) (*Repository, error) { return loadRepository(ctx, cfg, nil) }

func loadRepository(ctx context.Context, cfg Config, ref *string) (*Repository, error) {
	for _, entry := range os.Environ() {
		name, value, _ := strings.Cut(entry, "=")
		cfg.External.AddEnvironment(cfg.Root, name, value)
	}
	cfg.local = true
	r := &Repository{Config: cfg}
	var err error
	if r.event, err = git.ReadEvent(os.Getenv); err != nil {
		return nil, err
	}
	name := r.event.Repo
	if r.checkout, r.gitErr = git.Open(ctx, r.Config.Root); r.gitErr == nil && name == "" {
		name = r.checkout.Repo(ctx)
	}
	if ref != nil && r.gitErr == nil {
		var comparing sync.WaitGroup
		defer comparing.Wait()
		comparing.Go(func() { r.early = r.readChanges(ctx, *ref) })
	}
	if r.Scan, err = r.Config.Stacks(name); err != nil {
		return nil, err
	}
	warnings, patternErr := r.LintPatterns(Config.listUnseenFiles)
	r.Scan.Warnings, r.PatternErr = append(r.Scan.Warnings, warnings...), patternErr
	r.Graph, err = stack.Build(r.Scan.Scanned)
	return r, err
}

// Stacks returns the stacks defined in this repository.
func (r *Repository) Stacks() []api.Stack {
	own := []api.Stack{}
	for _, s := range r.Graph.Shape().Stacks {
		if !s.External && !s.Unknown {
			own = append(own, s)
		}
	}
	return own
}

// Diagnostics returns the problems of the scan with their source lines.
func (r *Repository) Diagnostics() []api.Diagnostic { return r.Diagnose(r.Scan.Problems) }

// Keys returns the keys of [Repository.Stacks].
func (r *Repository) Keys() []stack.Key {
	var keys []stack.Key
	for _, s := range r.Stacks() {
		keys = append(keys, stack.Key{Path: s.Path, Instance: s.Instance})
	}
	return keys
}

// Effective returns the settings of a stack, including environment variable overrides.
func (c Config) Effective(key stack.Key) (out settings.Effective, warnings []string, err error) {
	aboutUnit, err := c.checkUnit(key.Path)
	if err != nil {
		return out, nil, err
	}
	directory, err := c.Directory(key.Path)
	if err := cmp.Or(err, c.checkSettingsName(key.Path)); err != nil {
		return out, nil, err
	}
	matched, err := c.MatchVarFiles(key.Path)
	if err != nil {
		return out, nil, err
	}
	out, warnings, err = settings.ResolveKey(settings.Lookup{Root: c.Settings, Directory: directory, Matched: matched}, key)
	if err != nil {
		return out, nil, err
	}
	return out, append(warnings, aboutUnit...), out.Override(os.Getenv)
}
