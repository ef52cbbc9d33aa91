package repo

import (
	"context"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Affected returns the stacks affected by the changes since ref, or since the default
// branch if ref is "".
func (r *Repository) Affected(ctx context.Context, ref string) (api.Affected, error) {
	if r.gitErr != nil {
		return api.Affected{}, problem.New(api.Invalid, "cannot detect changes: %w", r.gitErr).
			WithHint("name the stacks or pass --all; list them with assize stacks")
	}
	found := r.early
	r.early = nil
	if found == nil || found.ref != ref {
		found = r.readChanges(ctx, ref)
	}
	r.Base = found.base
	if found.err != nil {
		return api.Affected{}, found.err
	}
	changes := found.changes
	r.reportAbsent(changes)
	c := stack.Changes{Paths: changes.Paths, Copies: changes.Copies, Committed: changes.Committed, Ignore: r.Config.Ignores, Only: !r.Config.Settings.Propagate.Dependents.Value}
	for _, rename := range changes.Renamed {
		c.Renamed = append(c.Renamed, stack.Rename(rename))
	}
	c.ReadsDeletedStates = r.ReadsDeletedStates
	c.Directories = r.filterDirectories(changes.Paths)
	warnings, err := r.compareBase(ctx, &c)
	if err != nil {
		return api.Affected{}, err
	}
	a, err := stack.Affected(r.Graph, c)
	if err != nil {
		return a, err
	}
	if r.Base.Unknown {
		const reason = "this CI job is on the default branch and names no earlier commit, so only uncommitted changes can be seen"
		if len(a.Stacks) == 0 {
			return a, problem.New(api.Invalid, reason).WithHint("pass --base with the last applied commit, or use assize ci plan")
		}
		warnings = append(warnings, reason)
	}
	r.changed, r.paths = c.CountedPaths(), changes.Paths
	leftOut, err := r.leftOutChanges()
	r.LeftStates = r.Graph.StatesLeftBehind(a.Removed, c.Former)
	r.Notices = slices.Concat(r.Graph.ListRemovalNotices(a.Removed, c), r.leftOutByScan(), leftOut)
	unplanned := r.unplannedChanges(changes.Paths)
	r.HasUnplanned = len(unplanned) > 0
	a.Warnings = append(a.Warnings, slices.Concat(warnings, problem.Messages(leftOut), unplanned, r.opaqueReads(a))...)
	r.FormerDirs = map[string]string{}
	for _, s := range a.Removed {
		if from, err := stack.ParseKey(s.Key); err == nil && s.RenamedTo != "" {
			a.Warnings = r.Config.NoteLostPolicies(a.Warnings, from.Path, s.RenamedTo)
			r.FormerDirs[s.RenamedTo] = from.Path
		}
	}
	general := r.Graph.Warnings(r.KeysOf(a), r.changed)
	r.Warnings = slices.DeleteFunc(slices.Clone(a.Warnings), func(w string) bool { return slices.Contains(general, w) })
	return a, err
}

// LostPolicy returns the path of a mandatory policy that checks the directory from but not to, or "".
func (c Config) LostPolicy(from, to string) string {
	for _, file := range c.governingConfigs() {
		within := func(dir string) stack.Key { return stack.Key{Path: path.Join(c.rootFrom(file), dir)} }
		if lost, _ := file.Settings.ListEscaped(within(from), file.Settings, within(to)); len(lost) > 0 {
			return lost[0].Path
		}
	}
	return ""
}

// NoteLostPolicies appends a warning for each policy or check that stops applying to a stack when its directory moves.
// It does not repeat a warning that is already in warnings.
func (c Config) NoteLostPolicies(warnings []string, from, to string) []string {
	for _, p := range c.Settings.Policies {
		remains := slices.ContainsFunc(c.Settings.Policies, func(other settings.Policy) bool { return other.Path == p.Path && other.Binds(to) })
		warning := "policy " + p.Path + " checked " + from + " and will not check " + to + "; add the new directory to its stacks in " + ConfigName
		if p.Binds(from) && !remains && !slices.Contains(warnings, warning) {
			warnings = append(warnings, warning)
		}
	}
	for _, check := range c.Settings.Checks {
		warning := "check " + check.Name + " covered " + from + " and will not cover " + to + "; add the new directory to its stacks in " + ConfigName
		if check.Binds(from) && !check.Binds(to) && !slices.Contains(warnings, warning) {
			warnings = append(warnings, warning)
		}
	}
	return warnings
}

// gitChanges holds the differences between the work tree and its merge base with ref.
type gitChanges struct {
	ref     string
	base    git.Base
	changes git.Changes
	err     error
}

func (r *Repository) readChanges(ctx context.Context, ref string) *gitChanges {
	base, err := r.checkout.Base(ctx, ref, r.event)
	if err != nil {
		return &gitChanges{ref: ref, err: err}
	}
	changes, err := r.checkout.Changes(ctx, base)
	return &gitChanges{ref, base, changes, err}
}

// Changed reports whether the last call of [Repository.Affected] found a change to a
// path, even an ignored one.
func (r *Repository) Changed(name string) bool { return slices.Contains(r.paths, name) }

// filterDirectories returns the paths that are directories, such as submodules.
func (r *Repository) filterDirectories(paths []string) (dirs []string) {
	for _, name := range paths {
		if info, err := os.Stat(filepath.Join(r.Config.Root, name)); err == nil && info.IsDir() {
			dirs = append(dirs, name)
		}
	}
	return dirs
}

// AffectedKeys returns the sorted keys of [Repository.Affected], including those
// that a cycle blocks.
func (r *Repository) AffectedKeys(ctx context.Context, base string) ([]stack.Key, error) {
	a, err := r.Affected(ctx, base)
	return r.KeysOf(a), err
}

// KeysOf returns the keys of the affected stacks, including those that a cycle blocks.
func (r *Repository) KeysOf(a api.Affected) []stack.Key {
	affected := map[string]bool{}
	for _, s := range a.Stacks {
		affected[s.Key] = true
	}
	for _, s := range a.Blocked {
		affected[s.Key] = true
	}
	return slices.DeleteFunc(r.Keys(), func(k stack.Key) bool { return !affected[k.String()] })
}

// WarningsFor returns the grouped warnings that are relevant to the given stacks
// and to the last call of [Repository.Affected].
func (r *Repository) WarningsFor(keys ...stack.Key) []string {
	return append(r.Graph.Warnings(keys, r.changed), r.Warnings...)
}

// reportAbsent records a problem for files that are not checked out: their stacks may
// be affected, and are not deleted (docs/concepts/scan.md#changed-paths).
func (r *Repository) reportAbsent(changes git.Changes) {
	absent := slices.DeleteFunc(changes.Absent, func(name string) bool { return !r.Config.definesStack(name) || r.Config.Ignores(name) })
	if len(absent) > 0 {
		r.Scan.Problems = append(r.Scan.Problems, problem.New(api.Invalid, "the checkout is sparse and leaves out configuration (%s), which may be affected",
			strconv.Quote(absent[0])).WithHint("git sparse-checkout disable"))
	}
	for _, name := range absent {
		r.Scan.Broken = append(r.Scan.Broken, path.Dir(name))
	}
	for _, name := range changes.Empty {
		if !r.Config.Ignores(name) {
			r.Scan.Problems = append(r.Scan.Problems, problem.New(api.Invalid, "the submodule %s has changed and is not checked out; stacks in it may be affected",
				strconv.Quote(name)).WithHint("git submodule update --init --recursive, or with actions/checkout submodules: recursive; or name it in stacks.ignore"))
		}
	}
}
