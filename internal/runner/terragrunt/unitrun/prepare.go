package unitrun

import (
	"context"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"sync"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/support/filelock"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu"
)

// This file readies the directories that Terragrunt uses for a unit.

// hasOwnState reports whether Terragrunt can read the unit's outputs from its remote_state
// block alone. Otherwise Terragrunt evaluates the whole unit, and writes to the unit's cache.
func (u *Unit) hasOwnState() bool {
	blocks := u.findBlocks("remote_state")
	for _, block := range blocks {
		if block.Body.Attributes["disable_dependency_optimization"] != nil {
			return false
		}
	}
	return len(blocks) > 0 && len(u.Blocks["remote_state"]) == 0
}

// upstreamUnits returns the unit's direct and indirect dependencies, by directory. It skips
// a unit that cannot be read, which Terragrunt reports later.
func (u *Unit) upstreamUnits() map[string]*Unit {
	if u.upstream != nil {
		return u.upstream
	}
	u.upstream = map[string]*Unit{}
	for queue := []*Unit{u}; len(queue) > 0; queue = queue[1:] {
		for _, d := range queue[0].Dependencies {
			for _, dir := range possibleDirs(d) {
				if d.Name == "" || dir == u.Dir || u.upstream[dir] != nil {
					continue
				}
				if other, err := Load(dir, u.options); err == nil {
					u.upstream[dir] = other
					queue = append(queue, other)
				}
			}
		}
	}
	return u.upstream
}

// readsIndirectly reports whether Terragrunt may read the outputs of the unit in dir while
// it evaluates one of u's dependencies.
func (u *Unit) readsIndirectly(dir string) bool {
	for _, other := range u.upstreamUnits() {
		if !other.hasOwnState() && slices.Contains(other.Upstreams(), dir) {
			return true
		}
	}
	return false
}

// generations makes this process run terragrunt stack generate only once for each stack file. A second run
// would rewrite the files of units that are running. The keys are the directories of the stack files.
var generations sync.Map

// generateUnits runs terragrunt stack generate for each terragrunt.stack.hcl that defines the unit or one of its upstreams.
func (r *Run) generateUnits(ctx context.Context) error {
	files := map[string]bool{}
	for _, u := range append(slices.Collect(maps.Values(r.unit.upstreamUnits())), r.unit) {
		if u.Generated != nil {
			files[u.Generated.StackFile] = true
		}
	}
	for _, file := range slices.Sorted(maps.Keys(files)) {
		session := r.session.WithDir(r.unit.absolutePath(path.Dir(file)))
		once, _ := generations.LoadOrStore(session.Dir(), sync.OnceValue(func() error {
			r.unit.removeValues(file)
			return session.RunProgram(ctx, "terragrunt stack generate", r.Program, []string{"stack", "generate"}, r.env)
		}))
		if err := once.(func() error)(); err != nil {
			return r.explainFailure(err)
		}
	}

	if g := r.unit.Generated; g != nil && g.Autoinclude != nil && !isSigned(r.unit.absolutePath(path.Join(r.unit.Dir, terragrunt.AutoincludeName)), autoincludeSignature) {
		return problem.New(api.Invalid, "%s: this Terragrunt ignores the unit's autoinclude block", g.Position).WithHint("use Terragrunt 1.1 or later")
	}
	return nil
}

// lockCaches keeps other runs out of the caches that Terragrunt is about to write.
func (r *Run) lockCaches(ctx context.Context) error {
	modes := r.unit.findLockModes(r.unit.Upstreams())
	modes[r.unit.Dir] = filelock.Exclusive
	return r.lockDirs(ctx, modes)
}

// findLockModes returns the lock that each unit directory needs while Terragrunt reads the outputs of the upstreams in dirs.
func (u *Unit) findLockModes(dirs []string) map[string]filelock.Mode {
	modes := map[string]filelock.Mode{}
	for queue := slices.Clone(dirs); len(queue) > 0; queue = queue[1:] {
		dir, other := queue[0], u.upstreamUnits()[queue[0]]
		if _, seen := modes[dir]; seen || other == nil {
			continue
		}
		modes[dir] = filelock.Shared
		if !other.hasOwnState() {
			modes[dir] = filelock.Exclusive
			queue = append(queue, other.Upstreams()...)
		}
	}
	return modes
}

// lockDirs locks the given unit directories. Every process locks them in sorted order, which prevents deadlocks.
func (r *Run) lockDirs(ctx context.Context, modes map[string]filelock.Mode) error {
	for _, dir := range slices.Sorted(maps.Keys(modes)) {
		shared := r.sharesCache(dir)
		if shared {
			modes[dir] = filelock.Exclusive
		}
		unlock, err := tofu.LockAs(ctx, r.unit.absolutePath(dir), modes[dir])
		switch {
		case ctx.Err() != nil && err != nil:
			return err
		case err != nil: // continue without a lock on a file system that has no locks
		case dir == r.unit.Dir:
			r.untilEnd = append(r.untilEnd, unlock)
		default:
			r.untilPause = append(r.untilPause, unlock)
		}

		if !shared {
			continue
		}
		if err := r.occupyCache(dir); err != nil {
			return problem.New(api.Unavailable, "cannot prepare the cache of %s: %w", dir, err).WithHint("remove its %s", terragrunt.CacheDir)
		}
	}
	return nil
}

// hideProviders renames the provider directories in the unit's cache until Terragrunt first pauses. That makes
// Terragrunt call init, which it skips in a directory with providers. Only the init call has the backend's settings,
// and it comes before the hooks of an apply. hideProviders also removes stale generated files from the cache.
func (r *Run) hideProviders() {
	_ = filepath.WalkDir(r.cache, func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil || !entry.IsDir():
			return nil
		case entry.Name() == ".git", entry.Name() == parkedDir:
			return fs.SkipDir
		case entry.Name() != ".terraform":
			return nil
		}
		r.unit.removeStaleFiles(filepath.Dir(name))
		providers := filepath.Join(name, "providers")
		hidden := providers + ".assize"
		_ = os.RemoveAll(hidden) // a killed process may have left this directory; init installs the providers again
		if os.Rename(providers, hidden) == nil {
			r.untilPause = append(r.untilPause, func() { _ = os.Rename(hidden, providers) })
		}
		return fs.SkipDir
	})
}

// CopyRoot returns the directory into which Terragrunt has copied the source of a working directory.
func CopyRoot(unitDir, workingDir string) string {
	cache := filepath.Join(unitDir, terragrunt.CacheDir)
	for filepath.Dir(filepath.Dir(workingDir)) != cache && filepath.Dir(workingDir) != workingDir {
		workingDir = filepath.Dir(workingDir)
	}
	return workingDir
}
