package repo

import (
	"context"
	"io/fs"
	"slices"

	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/state/statemove"
)

// This file distinguishes the moved entries that a change adds from those that existed before it.

// markSettled marks the moved entries that were already applied, or that the base commit has. An entry still counts as
// the same entry if it has since gained an instance, followed a renamed directory, or been copied along with its source
// and destination stacks.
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
			// the source names a different instance from the destination
			if instance := parseKey(e.Destination).Instance; now.Instance != "" && now.Instance != instance {
				return was == now && parseKey(old.Destination).Instance == instance
			}
			return hasNewSource || was.Path == now.Path
		})
	}
}

// unsettleUnknownSources keeps treating a moved entry as new if its source is gone, and the source's directory had no
// stack even when the entry was added.
func (m *Moves) unsettleUnknownSources(ctx context.Context) error {
	for i, e := range m.Entries {
		commits := m.commits[e.Source]
		if !e.Settled || !e.Gone || len(commits) == 0 {
			continue
		}
		before := commits[len(commits)-1]
		dir := parseKey(e.Source).Path
		stacks, err := m.scanBackends(ctx, before, dir)
		if err != nil {
			return err
		}
		m.Entries[i].Settled = len(stacks) > 0

		if len(stacks) == 0 && e.TakesFormerState() { // the directory may have been renamed before the entry was added
			edits, err := m.history.checkout.ListBeforeEdits(ctx, m.history.base(), 1, dir)
			if err != nil {
				return err
			}
			m.Entries[i].Settled = len(edits) > 0
		}
	}
	return nil
}

// markExisted marks the new moved entries whose source existed under that spelling, either at the base or before the
// commit that added the entry. The second check is needed because an environment's base commit can be older than the
// moved object.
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
