package repo

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"sync"

	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/rootmodule"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/statemove"
)

// Moves are all the moved entries of a repository, past and present. Their methods are safe for concurrent use.
type Moves struct {
	Entries []statemove.Entry // the declared ones first

	repository *Repository
	history    *MoveHistory
	commits    map[string][]string               // by key: those in which a stack that entries name may have another state
	backends   sync.Map                          // the results of [Moves.scanBackends]
	formerDirs func() (map[string]string, error) // as in [Repository], also if the command names its stacks
}

// ListMoves combines the entries of the work tree with those of its history.
func (r *Repository) ListMoves(ctx context.Context, h *MoveHistory) (*Moves, error) {
	m := &Moves{Entries: r.Graph.Moves(), repository: r, history: h, commits: map[string][]string{}}
	m.formerDirs = sync.OnceValues(func() (map[string]string, error) {
		compared := *r // the command's own selection and warnings stay
		_, err := compared.Affected(ctx, h.base())
		return compared.FormerDirs, err
	})

	var base fs.FS
	if len(m.Entries)+len(h.versions) > 0 && h.HasBase() {
		tree, err := h.checkout.Tree(ctx, h.base())
		if err != nil {
			return nil, err
		}
		defer tree.Close()
		base = tree
	}

	m.markSettled(base)
	m.addDropped(m.listUnscanned())
	m.addDropped(m.listPast())
	if err := cmp.Or(m.unsettleUnknownSources(ctx), m.addRenamedTargets(ctx)); err != nil {
		return nil, err
	}
	if err := m.addSuccessors(ctx, base); err != nil {
		return nil, err
	}
	return m, m.markExisted(ctx)
}

// parseMoves returns the entries of a settings file, for its own instances and the directory's present ones.
// An invalid file has none, because nothing could be applied with it.
func (r *Repository) parseMoves(name string, data []byte) (entries []statemove.Entry) {
	if len(data) > settingsMax || !bytes.Contains(data, []byte(movedKey)) {
		return nil
	}
	d, err := settings.ParseDirectory(name, data)
	if err != nil {
		return nil
	}

	dir := path.Dir(name)
	keys := r.Graph.In(dir)
	if len(keys) == 0 && r.Config.Settings.Stacks.FromVarFiles.Value != "" { // its files may have declared any
		keys = r.Keys()
	}
	var instances []string
	for _, k := range keys {
		instances = append(instances, k.Instance)
	}
	own, _, _ := settings.Instances(r.Config.Settings, dir, d, nil)
	for _, in := range own {
		if in.Name != "" || len(keys) == 0 {
			instances = append(instances, in.Name)
		}
	}

	for _, instance := range sortedSet(instances) {
		resolved, _ := settings.Resolve(r.Config.Settings, dir, d, instance, "")
		for _, e := range resolved.Moved {
			entries = append(entries, r.Graph.ResolveMove(stack.Key{Path: dir, Instance: instance}, e))
		}
	}
	return entries
}

// readMoves is [Repository.parseMoves] for a file that need not exist.
func (r *Repository) readMoves(files fs.FS, name string) []statemove.Entry {
	data, _ := scan.ReadFile(files, name)
	return r.parseMoves(name, data)
}

func parseKey(key string) stack.Key {
	k, _ := stack.ParseKey(key) // the settings have checked it
	return k
}

// isNewDirectory reports whether the base, which may be nil, is known to lack a stack's directory.
func isNewDirectory(base fs.FS, key string) bool {
	if base == nil {
		return false
	}
	_, err := fs.Stat(base, parseKey(key).Path)
	return err != nil
}

// markSettled marks the entries that were applied or that the base has. They may since have gained
// an instance, followed a renamed directory, or been copied with both their stacks.
func (m *Moves) markSettled(base fs.FS) {
	var older []statemove.Entry
	for _, applied := range m.history.Applied {
		older = append(older, applied.Entry)
	}
	if base != nil {
		names := slices.Clone(m.history.current)
		for _, v := range m.history.versions {
			names = append(names, v.Path)
		}
		for _, name := range sortedSet(names) {
			older = append(older, m.repository.readMoves(base, name)...)
		}
	}

	for i, e := range m.Entries {
		hasNewSource := !e.Gone && isNewDirectory(base, e.Source)
		m.Entries[i].Settled = slices.ContainsFunc(older, func(old statemove.Entry) bool {
			if old.From != e.From || old.To != e.To {
				return false
			}
			was, now := parseKey(old.Source), parseKey(e.Source)
			if instance := parseKey(e.Destination).Instance; now.Instance != "" && now.Instance != instance { // it names another instance
				return was == now && parseKey(old.Destination).Instance == instance
			}
			return hasNewSource || was.Path == now.Path
		})
	}
}

// unsettleUnknownSources treats an entry as new for as long as it names a directory that had no stack when it was added.
func (m *Moves) unsettleUnknownSources(ctx context.Context) error {
	for i, e := range m.Entries {
		if commits := m.commits[e.Source]; e.Settled && e.Gone && e.From != "" && len(commits) > 0 {
			stacks, err := m.scanBackends(ctx, commits[len(commits)-1], parseKey(e.Source).Path)
			if err != nil {
				return err
			}
			m.Entries[i].Settled = len(stacks) > 0
		}
	}
	return nil
}

// addRenamedTargets repeats the dropped entries with the addresses that moved blocks give their objects on other branches.
func (m *Moves) addRenamedTargets(ctx context.Context) error {
	dropped := slices.DeleteFunc(slices.Clone(m.Entries), func(e statemove.Entry) bool { return !e.Dropped || e.To == "" })
	if len(dropped) == 0 {
		return nil
	}
	for _, tip := range m.history.tips {
		tree, err := m.history.checkout.Tree(ctx, tip)
		if err != nil {
			return err
		}
		renamed, byDir := slices.Clone(dropped), map[string]*rootmodule.Declarations{}
		for i, e := range renamed {
			dir := parseKey(e.Destination).Path
			if byDir[dir] == nil {
				byDir[dir] = rootmodule.ReadDeclarations(tree, dir, m.repository.Config.Settings.Tool.Value)
			}
			renamed[i].To = byDir[dir].FindRenamed(e.To)
		}
		m.addDropped(renamed)
		if err := tree.Close(); err != nil {
			return err
		}
	}
	return nil
}

// markExisted marks the new entries whose source is spelt as at the base, or as before the commit
// that added them: an environment's base can be older than the object.
func (m *Moves) markExisted(ctx context.Context) error {
	bySource := map[string][]*statemove.Entry{}
	for i, e := range m.Entries {
		if !e.Settled && !e.Dropped && m.history.HasBase() {
			bySource[e.Source] = append(bySource[e.Source], &m.Entries[i])
		}
	}
	for source, entries := range bySource {
		for _, commit := range append([]string{m.history.base()}, m.commits[source]...) {
			if err := m.markExistedIn(ctx, commit, parseKey(source), entries); err != nil {
				return err
			}
		}
	}
	return nil
}

func (m *Moves) markExistedIn(ctx context.Context, commit string, source stack.Key, entries []*statemove.Entry) error {
	tree, err := m.history.checkout.Tree(ctx, commit)
	if err != nil {
		return err
	}
	defer tree.Close()

	s, _ := m.repository.Graph.Stack(source)
	declarations := rootmodule.ReadDeclarations(tree, source.Path, s.Tool)
	for _, e := range entries {
		switch {
		case e.Existed:
		case e.TakesFormerState():
			backend, _, err := m.findBackend(ctx, commit, e.Source)
			if err != nil {
				return err
			}
			e.Existed = backend.ID != "" && !m.isContested(e.Source)
		case !e.Gone:
			e.Existed = declarations.Find(e.From) == statemove.Present
		}
	}
	return nil
}

// addDropped adds the entries that are not known yet.
func (m *Moves) addDropped(entries []statemove.Entry) {
	known := map[statemove.Entry]bool{}
	for _, e := range m.Entries {
		known[e.Bare()] = true
	}
	for _, e := range entries {
		if !known[e.Bare()] {
			known[e.Bare()], e.Dropped = true, true
			m.Entries = append(m.Entries, e)
		}
	}
}

// listUnscanned returns the entries of directories that are no stacks, as after a syntax error.
func (m *Moves) listUnscanned() (entries []statemove.Entry) {
	r, names := m.repository, slices.Clone(m.history.current)
	for _, dir := range r.Scan.Broken {
		names = append(names, path.Join(dir, DirectoryConfigName))
	}
	for _, name := range names {
		if len(r.Graph.In(path.Dir(name))) > 0 || m.isForeign(name) {
			continue
		}
		for _, e := range r.readMoves(os.DirFS(r.Config.Root), name) {
			e.Missing, e.Position = false, e.Position+", in a directory that assize stacks does not list" // its configuration counts
			entries = append(entries, e)
		}
	}
	return entries
}

// isForeign reports whether a file belongs to another root, whose keys mean other stacks.
func (m *Moves) isForeign(name string) bool {
	return slices.ContainsFunc(m.repository.Scan.Foreign, func(root string) bool { return isInside(root, name) })
}

// listPast returns the entries of the history, each at its oldest position, and notes where to look for their stacks.
func (m *Moves) listPast() (entries []statemove.Entry) {
	seen, parsed := map[statemove.Entry]bool{}, map[[2]string][]statemove.Entry{}
	newest := map[string]string{} // commits, by key
	for _, v := range slices.Backward(m.history.versions) {
		file := [2]string{v.Path, v.Content}
		if _, done := parsed[file]; !done && !m.isForeign(v.Path) {
			parsed[file] = m.repository.parseMoves(v.Path, []byte(v.Content))
		}
		for _, e := range parsed[file] {
			newest[e.Destination] = v.Commit
			if !seen[e.Bare()] {
				seen[e.Bare()] = true
				e.Position += fmt.Sprintf(" in commit %.8s", v.Commit)
				entries = append(entries, e)
				m.noteCommit(e.Source, v.Parent)
			}
		}
	}
	for key, commit := range newest {
		m.noteCommit(key, commit)
	}

	for _, applied := range m.history.Applied {
		entries = append(entries, m.repository.Graph.ResolveMove(parseKey(applied.Entry.Destination), applied.Entry))
	}
	return entries
}

func (m *Moves) noteCommit(key, commit string) {
	if commit != "" && !slices.Contains(m.commits[key], commit) {
		m.commits[key] = slices.Insert(m.commits[key], 0, commit)
	}
}

// addSuccessors repeats the entries of a stack that is gone for those that may be its new name.
func (m *Moves) addSuccessors(ctx context.Context, base fs.FS) error {
	var renamed []statemove.Entry
	for _, e := range m.Entries {
		if e.From == "" || e.Gone == e.Missing {
			continue
		}
		former := e.Source
		if e.Missing {
			former = e.Destination
		}
		successors, err := m.listSuccessors(ctx, base, former)
		if err != nil {
			return err
		}
		for _, key := range successors {
			renamed = append(renamed, e.Renamed(former, key))
		}
	}
	m.addDropped(renamed)
	return nil
}

// listSuccessors returns the stack with a former key's state or else, if this change removes that key, the stacks that it adds.
func (m *Moves) listSuccessors(ctx context.Context, base fs.FS, former string) (keys []string, _ error) {
	for backend, err := range m.listBackends(ctx, former) {
		if user := m.findUser(backend); user != "" || err != nil {
			return []string{user}, err
		}
		break // the newest decides
	}
	if isNewDirectory(base, former) {
		return nil, nil
	}
	for _, k := range m.repository.Keys() {
		if k.Instance == parseKey(former).Instance && isNewDirectory(base, k.String()) {
			keys = append(keys, k.String())
		}
	}
	return keys, nil
}

// ListUnreadableSettings returns the settings files that are invalid, and so may hide an entry.
func (r *Repository) ListUnreadableSettings() (names []string) {
	for _, dir := range sortedSet(slices.AppendSeq(slices.Clone(r.Scan.Broken), maps.Keys(r.Scan.Faults))) {
		if _, _, err := r.Config.instanceSettings(dir); err != nil {
			names = append(names, path.Join(dir, DirectoryConfigName))
		}
	}
	return names
}
