package repo

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"

	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/state/statemove"
)

// This file finds the moved entries that no current stack declares. They move nothing, but still protect their objects.

// addRenamedTargets adds a copy of each dropped moved entry whose object is renamed by a moved block on another branch,
// with the object's new address.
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

// addDropped adds the moved entries that m does not have yet, and marks them as dropped: no current stack declares
// them.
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

// listUnscanned returns the moved entries of directories that the scan does not list as stacks, for example because of
// a syntax error.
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
			// The destination stack does not count as missing, because its directory's configuration still exists even
			// though the scan does not list it.
			e.Missing, e.Position = false, e.Position+", in a directory that assize stacks does not list"
			entries = append(entries, e)
		}
	}
	return entries
}

// isForeign reports whether a file belongs to another root, whose keys mean other stacks.
func (m *Moves) isForeign(name string) bool {
	return slices.ContainsFunc(m.repository.Scan.Foreign, func(root string) bool { return isInside(root, name) })
}

// listPast returns the moved entries of the Git history, each with the position at which it first appeared. It also
// records the commits in which to look for the stacks that they name.
func (m *Moves) listPast() (entries []statemove.Entry) {
	seen, parsed := map[statemove.Entry]bool{}, map[[2]string][]statemove.Entry{}
	newest := map[string]string{} // by destination key, the newest commit that has a moved entry for it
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

// addSuccessors copies each entry that names a vanished stack, once for each stack that may be its new name.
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

// listSuccessors returns the stacks that may be the new name of a former stack. That is the stack which now uses the
// former stack's state or, if there is none and this change removes the former stack, the stacks that the change adds.
func (m *Moves) listSuccessors(ctx context.Context, base fs.FS, former string) (keys []string, _ error) {
	for backend, err := range m.listBackends(ctx, former) {
		if user := m.findUser(backend); user != "" || err != nil {
			return []string{user}, err
		}
		break // only the newest backend counts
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
