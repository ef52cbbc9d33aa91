package repo

import (
	"cmp"
	"context"
	"iter"
	"maps"
	"os"
	"slices"
	"sync"

	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/state/statemove"
)

// This file finds the addresses that states had in other commits.

// addressEditsMax limits how many of a stack's latest edits are searched for its former state address.
const addressEditsMax = 10

// scanBackends returns the backends of a directory's stacks in a commit, or in the work tree if that is "".
func (m *Moves) scanBackends(ctx context.Context, commit, dir string) (map[stack.Key]statemove.Backend, error) {
	type scanning = func() (map[stack.Key]statemove.Backend, error)
	once, _ := m.backends.LoadOrStore([2]string{commit, dir}, sync.OnceValues(func() (map[stack.Key]statemove.Backend, error) {
		cfg := m.repository.Config
		if commit == "" {
			files, err := scan.Checkout(cfg.Root)
			if err != nil {
				return nil, err
			}
			return scan.BackendsIn(files, cfg.optionsFor(files), dir)
		}

		tree, err := m.history.checkout.Tree(ctx, commit)
		if err != nil {
			return nil, err
		}
		defer tree.Close()
		cfg, invalid := cfg.withRootOf(tree)
		if invalid != nil || isNewDirectory(tree, dir) && !terragrunt.IsGenerated(dir) {
			return nil, nil
		}
		return scan.BackendsIn(tree, cfg.optionsFor(tree), dir)
	}))
	return once.(scanning)()
}

// findBackend returns the backend that a stack key had in a commit. If the key names an instance, its directory had no
// instances in that commit, and only this instance takes over the directory's state, the result is the directory's
// backend.
func (m *Moves) findBackend(ctx context.Context, commit, key string) (_ statemove.Backend, found bool, _ error) {
	k := parseKey(key)
	backends, err := m.scanBackends(ctx, commit, k.Path)
	takers := m.listTakers(func(source stack.Key) bool { return source.Path == k.Path })
	if _, exact := backends[k]; !exact && len(takers) == 1 && takers[0].Source == key {
		k.Instance = ""
	}
	backend, found := backends[k]
	return backend, found, err
}

// listTakers returns the declared moved entries that take over the former state of a stack whose key matches.
func (m *Moves) listTakers(matches func(stack.Key) bool) (entries []statemove.Entry) {
	for _, e := range m.Entries {
		if e.TakesFormerState() && !e.Dropped && matches(parseKey(e.Source)) {
			entries = append(entries, e)
		}
	}
	return entries
}

func (m *Moves) listTakersOf(key string) []statemove.Entry {
	return m.listTakers(func(source stack.Key) bool { return source.String() == key })
}

// isContested reports whether the moved entries would give the former state of a stack key to several stacks.
func (m *Moves) isContested(key string) bool {
	takers := m.listTakersOf(key)
	return slices.ContainsFunc(takers, func(e statemove.Entry) bool { return e.Destination != takers[0].Destination })
}

// FindCurrentBackend returns a stack's backend in the work tree.
func (m *Moves) FindCurrentBackend(ctx context.Context, key string) (statemove.Backend, error) {
	if _, exists := m.repository.Graph.Stack(parseKey(key)); !exists {
		return statemove.Backend{}, nil
	}
	backend, _, err := m.findBackend(ctx, "", key)
	return backend, err
}

// listBackends yields the backends that a stack key has had, the likeliest first. Finding each one may need a scan of a
// commit.
func (m *Moves) listBackends(ctx context.Context, key string) iter.Seq2[statemove.Backend, error] {
	return func(yield func(statemove.Backend, error) bool) {
		for _, applied := range m.history.Applied {
			if applied.Entry.Destination == key && !yield(applied.Backend, nil) {
				return
			}
		}
		if !m.history.HasBase() {
			return
		}

		edits, err := m.listBeforeEdits(ctx, parseKey(key))
		if err != nil {
			yield(statemove.Backend{}, err)
			return
		}
		for _, commit := range slices.Concat([]string{m.baseOf(parseKey(key))}, m.history.tips, m.commits[key], edits) {
			backend, found, err := m.findBackend(ctx, commit, key)
			if (found || err != nil) && !yield(backend, err) {
				return
			}
		}
	}
}

// listBeforeEdits returns the commits before a stack's last edits. A branch that is ahead of the base counts too,
// because its newest address may not be applied yet.
func (m *Moves) listBeforeEdits(ctx context.Context, k stack.Key) (commits []string, _ error) {
	s, _ := m.repository.Graph.Stack(k)
	paths := append([]string{k.Path, ConfigName}, s.WatchPaths...)
	for _, tip := range slices.Compact(append([]string{m.history.base()}, m.history.tips...)) {
		edits, err := m.history.checkout.ListBeforeEdits(ctx, tip, addressEditsMax, paths...)
		if err != nil {
			return nil, err
		}
		commits = append(commits, edits...)
	}
	return commits, nil
}

func (m *Moves) baseOf(k stack.Key) string { return cmp.Or(m.repository.ownBases[k], m.history.base()) }

// findUser returns the stack that has a backend's state now, or "".
func (m *Moves) findUser(b statemove.Backend) string {
	for _, s := range m.repository.Scan.Stacks {
		if b.ID != "" && s.State.Address() == stack.StateIn(b) {
			return s.Key.String()
		}
	}
	return ""
}

// isLeft reports whether the state in b is left behind: no stack uses it, and no stack declares it abandoned. current
// is the present backend of the stack that had b.
func (m *Moves) isLeft(b, current statemove.Backend) bool {
	abandons := func(s stack.Stack) bool { return slices.Contains(s.Abandons, b.ID) }
	return b.ID != "" && stack.StateIn(b) != stack.StateIn(current) && m.findUser(b) == "" && !slices.ContainsFunc(m.repository.Scan.Stacks, abandons)
}

// Locate yields the possible addresses of a state, the likeliest first.
func (m *Moves) Locate(ctx context.Context, side statemove.Side) iter.Seq2[statemove.Backend, error] {
	return func(yield func(statemove.Backend, error) bool) {
		current, err := m.FindCurrentBackend(ctx, side.Key)
		if !side.Former || err != nil {
			yield(current, err)
			return
		}
		if m.isContested(side.Key) {
			return
		}
		taken := len(m.listTakersOf(side.Key)) > 0
		if taken && m.mayStillBeStack(parseKey(side.Key).Path) {
			yield(statemove.Backend{}, nil) // yield an empty backend, which makes the runner refuse the move
			return
		}

		existed, seen := false, map[stack.State]bool{}
		for b, err := range m.listBackends(ctx, side.Key) {
			isNext := !seen[stack.StateIn(b)] && m.isLeft(b, current)
			if (isNext || err != nil) && !yield(b, err) {
				return
			}
			existed = true
			if b.ID != "" {
				seen[stack.StateIn(b)] = true
			}
		}
		received := slices.ContainsFunc(m.Entries, func(e statemove.Entry) bool { return e.Missing && e.Destination == side.Key })
		if len(seen) == 0 && (taken || existed && received) {
			yield(statemove.Backend{Unknown: !taken}, nil)
		}
	}
}

// mayStillBeStack reports whether the graph may lack a directory only because it is excluded or has errors.
func (m *Moves) mayStillBeStack(dir string) bool {
	r, files := m.repository, os.DirFS(m.repository.Config.Root)
	if len(r.Graph.In(dir)) > 0 || slices.ContainsFunc(r.Scan.Modules, func(module stack.Module) bool { return module.Path == dir }) {
		return slices.Contains(r.Scan.Broken, dir)
	}
	return scan.Inspect(files, dir, r.Config.Settings.Tool.Value).Configuration || r.Config.hasUnitFile(files, dir)
}

// FindLeftState returns the state that a stack had at the base, and its key there, if the change leaves that
// state behind. Otherwise the backend has no ID.
func (m *Moves) FindLeftState(ctx context.Context, k stack.Key) (former string, _ statemove.Backend, _ error) {
	if !m.history.HasBase() {
		return "", statemove.Backend{}, nil
	}
	dir, err := m.findFormerDir(ctx, k)
	if err != nil {
		return "", statemove.Backend{}, err
	}
	backends, err := m.scanBackends(ctx, m.baseOf(k), dir)
	if err != nil {
		return "", statemove.Backend{}, err
	}
	was := stack.Key{Path: dir, Instance: k.Instance}
	if _, existed := backends[was]; !existed {
		was = m.findReplacedInstance(backends, k.Path)
	}
	if s, _ := m.repository.Graph.Stack(k); s.State.ID == "" || !m.isLeft(backends[was], statemove.Backend{}) {
		return "", statemove.Backend{}, nil
	}
	// Look up the current backend in the files, because the graph's state address may come from an earlier init.
	current, err := m.FindCurrentBackend(ctx, k.String())
	if !m.isLeft(backends[was], current) {
		return "", statemove.Backend{}, err
	}
	return was.String(), backends[was], err
}

// findReplacedInstance returns the former instance of dir that no longer exists and whose state no moved entry takes
// over. It returns the zero key unless there is exactly one such instance.
func (m *Moves) findReplacedInstance(former map[stack.Key]statemove.Backend, dir string) stack.Key {
	lost := slices.DeleteFunc(slices.Collect(maps.Keys(former)), func(k stack.Key) bool {
		_, remains := m.repository.Graph.Stack(stack.Key{Path: dir, Instance: k.Instance})
		return remains || k.Instance == "" || len(m.listTakersOf(k.String())) > 0
	})
	if len(lost) != 1 {
		return stack.Key{}
	}
	return lost[0]
}

// findFormerDir returns a stack's directory at the base.
func (m *Moves) findFormerDir(ctx context.Context, k stack.Key) (string, error) {
	if dir := m.repository.FormerDirs[k.Path]; dir != "" {
		return dir, nil
	}
	if stacks, err := m.scanBackends(ctx, m.baseOf(k), k.Path); len(stacks) > 0 || err != nil {
		return k.Path, err
	}
	dirs, err := m.formerDirs()
	return cmp.Or(dirs[k.Path], k.Path), err
}
