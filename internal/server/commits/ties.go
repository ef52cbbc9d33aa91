package commits

import (
	"cmp"
	"path/filepath"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/inventory"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/stack"
)

// addTies gives each member its import blocks, its dependents, its former dependencies, and the stacks that have its state.
func (r *selector) addTies() {
	g := r.head.Graph
	members := map[string]*draft{}
	unreadable := r.head.ListUnreadableSettings()
	// No directories are passed as unreadable, because the graph has a placeholder for each unreadable stack.
	former := g.FormerDependencies(r.former.Graph, r.head.FormerDirs, nil)
	for _, m := range r.drafts {
		members[m.Key] = m
		m.FormerDependencies = former[m.Key]
		m.Ties.UnreadableSettings = unreadable
		k, _ := stack.ParseKey(m.Key)
		s, _ := g.Stack(k)
		dir := filepath.Join(r.head.Config.Root, k.Path)
		m.Ties.Encrypted = rootmodule.Load(dir, cmp.Or(s.Tool, "tofu")).Encrypted
		for _, i := range rootmodule.ReadImports(dir) {
			m.Ties.ImportBlocks = append(m.Ties.ImportBlocks, rollout.Import{Type: i.Type, Object: inventory.Resource{Type: i.Type, ID: i.ID}.Object()})
		}
		m.Ties.StateSharers = sharersOnServer(m, k, g.StateSharers(k))
		m.Ties.PossibleSharers = sharersOnServer(m, k, g.PossibleSharers(k))
	}

	for _, s := range r.head.Scan.Stacks {
		if isUnlocated(s) {
			r.out.Unlocated = append(r.out.Unlocated, s.Key.String())
		}
	}
	for _, e := range g.Shape().Edges {
		if m := members[e.To]; m != nil && e.From != e.To && e.Kind != api.UsesModule {
			s, _ := g.Find(e.From)
			onlyServer := hosted.StateFile(s.State) != "" && !r.hasCommittedState(s.State) && !r.Claims.coversStack(e.From, s.State)
			m.Ties.Dependents = append(m.Ties.Dependents, hosted.Dependent{Key: e.From, OnlyServer: onlyServer})
		}
	}
}

// isUnlocated reports whether the repository's files do not determine the address of a stack's state.
func isUnlocated(s stack.Stack) bool {
	return s.State.ID == "" || s.State.Store == stack.UnknownStore(s.Key)
}

// sharersOnServer returns the keys of the sharers that would still share the state of stack k on the server. It omits
// the other instances of a directory with the local backend, because the server keeps a separate state for each
// instance.
func sharersOnServer(m *draft, k stack.Key, sharers []stack.Key) (keys []string) {
	for _, other := range sharers {
		if hosted.StateFile(m.State) == "" || other.Path != k.Path {
			keys = append(keys, other.String())
		}
	}
	return keys
}

// readsOtherState reports whether a stack reads another state, or has a dependency through which it could read one.
func readsOtherState(g stack.Graph, k stack.Key) bool {
	s, found := g.Stack(k)
	return found && (len(s.Reads) > 0 || len(g.Dependencies(k)) > 0)
}
