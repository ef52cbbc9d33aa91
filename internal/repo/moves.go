package repo

import (
	"bytes"
	"cmp"
	"context"
	"io/fs"
	"maps"
	"path"
	"slices"
	"sync"

	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/state/statemove"
)

// Moves are all the moved entries of a repository, past and present. Their methods are safe for concurrent use.
type Moves struct {
	Entries []statemove.Entry // the moved entries, starting with those that current stacks declare

	repository *Repository
	history    *MoveHistory
	// commits holds, for each stack key that a moved entry names, the commits in which that stack may have had a
	// different state address.
	commits    map[string][]string
	backends   sync.Map                          // the results of [Moves.scanBackends]
	formerDirs func() (map[string]string, error) // computes Repository.FormerDirs, even if the command names its stacks
}

// ListMoves combines the moved entries of the work tree with those of its Git history.
func (r *Repository) ListMoves(ctx context.Context, h *MoveHistory) (*Moves, error) {
	m := &Moves{Entries: r.Graph.Moves(), repository: r, history: h, commits: map[string][]string{}}
	m.formerDirs = sync.OnceValues(func() (map[string]string, error) {
		compared := *r // work on a copy, so that the command's own stack selection and warnings are not overwritten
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

// parseMoves returns the moved entries of a settings file, for the instances that the file declares and those that its
// directory has now. An invalid file has no entries, because nothing could be applied with it.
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
	// If the directory has no stacks now, its var files may once have declared any instance, so try the instance names
	// of all stacks.
	if len(keys) == 0 && r.Config.Settings.Stacks.FromVarFiles.Value != "" {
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

// ListUnreadableSettings returns the settings files that are invalid, and so may hide an entry.
func (r *Repository) ListUnreadableSettings() (names []string) {
	for _, dir := range sortedSet(slices.AppendSeq(slices.Clone(r.Scan.Broken), maps.Keys(r.Scan.Faults))) {
		if _, _, err := r.Config.instanceSettings(dir); err != nil {
			names = append(names, path.Join(dir, DirectoryConfigName))
		}
	}
	return names
}
