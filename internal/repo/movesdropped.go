package repo

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"

	"github.com/assize-iac/assize/internal/state/statemove"
	"github.com/assize-iac/assize/internal/tfconfig/rootmodule"
)

// This file finds the moved entries that no current stack declares. They move nothing, but still protect their objects.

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
			// The destination is not missing, because the directory's configuration still counts.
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

// listSuccessors returns the stack with a former key's state or else, if this change removes that key, the stacks that it adds.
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
