package checkout

import (
	"context"
	"maps"
	"path/filepath"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/inventory"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/stack"
)

// This file finds the states and objects that stacks have in common.

func (s *survey) addStateSharers() {
	graph := s.repository.Graph
	unscanned := map[stack.State][]*surveyedStack{} // the stacks whose state is known only from a plan, not from the scan
	for _, st := range s.stacks {
		if scanned, _ := graph.Stack(st.key); scanned.State == (stack.State{}) {
			state := s.footprintOf(st).State
			unscanned[state] = append(unscanned[state], st)
		}
	}
	delete(unscanned, stack.State{})

	for _, st := range s.stacks {
		if !st.Applies {
			continue
		}

		own := s.footprintOf(st)
		for _, k := range s.scannedSharers(st) {
			st.StateSharers = append(st.StateSharers, k.String())
		}
		for _, other := range unscanned[own.State] {
			if other != st && own.hasStateOf(other.footprint) {
				st.StateSharers = append(st.StateSharers, other.Key)
			}
		}
	}
}

func (f *footprint) hasStateOf(other *footprint) bool {
	return f.State != (stack.State{}) && f.State == other.State && (other.Lineage == "" || other.Lineage == f.Lineage)
}

// scannedSharers returns the other stacks that, according to the graph, have the state that the plan of st used.
func (s *survey) scannedSharers(st *surveyedStack) []stack.Key {
	graph, own := s.repository.Graph, s.footprintOf(st)
	scanned, listed := graph.Stack(st.key)
	sharers := graph.StateSharers(st.key)
	if own.State != (stack.State{}) && own.State != scanned.State {
		sharers = graph.StateUsers(own.State, st.key)
	}
	if st.DestroysAll && (own.State == (stack.State{}) || own.State.Address() == scanned.State.Address()) {
		sharers = append(sharers, graph.PossibleSharers(st.key)...)
	}
	if !listed { // PATH:WORKSPACE is another name for PATH with that workspace selected
		sharers = slices.DeleteFunc(sharers, func(k stack.Key) bool { return k.Path == st.key.Path })
	}
	if !s.alone || len(sharers) == 0 {
		return sharers
	}

	// A CI job for each stack may set its own state address, for example in TF_HTTP_ADDRESS. The other stacks then
	// only seem to have that address, so the address in their last plan decides. A stack without a last plan
	// counts as sharing the state only if this plan destroys objects.
	committed, err := s.repository.GraphWithoutEnvironment()
	if err != nil {
		return sharers
	}
	return slices.DeleteFunc(sharers, func(k stack.Key) bool {
		with, _ := graph.Stack(k)
		without, _ := committed.Stack(k)
		certain := without.NamesState(with.State) || st.workspace != "" && slices.Contains(committed.StateSharers(k), st.key)
		if other := s.footprintOf(s.findStack(k)); other.State != (stack.State{}) {
			return !certain && other.State.Address() != with.State.Address()
		}
		return !certain && st.Changes.Destroy == 0
	})
}

// addKeptObjects looks in every stack for the objects that the apply would destroy.
func (s *survey) addKeptObjects(ctx context.Context) {
	destroyed := map[string]string{}
	for _, st := range s.stacks {
		maps.Copy(destroyed, st.Destroys)
	}
	if len(destroyed) == 0 {
		return
	}

	for _, st := range s.stacks {
		f := s.footprintOf(st)
		if st.complete {
			st.Keeps = slices.Concat(f.Kept, f.Imported)
			continue
		}

		st.Keeps = s.storedObjects(ctx, st, destroyed)
		switch {
		case st.isPending() && f.Rollout == s.last.ID, hasPlanFile(s.repository.Config, st.key):
			st.Keeps = slices.DeleteFunc(st.Keeps, func(object string) bool { return slices.Contains(f.Forgotten, object) })
			st.Keeps = append(st.Keeps, f.Imported...)
			if st.Applies && !st.DestroysAll && st.isPending() && f.Run != st.result.Run {
				// A destroy plan or a targeted plan has replaced the rollout's plan, so read the stack's imports from
				// its code.
				st.MayImport = s.readImports(st.key)
			}
		case st.isPending() && s.last.Kind != api.RolloutDestroy:
			st.MayImport = s.readImports(st.key)
		}
	}
	s.addDeclaredImports()
}

// addNames records the objects that are identified only by a plain name. It takes them from the plans to apply and from
// the other plans of the same rollout.
func (s *survey) addNames() {
	for _, st := range s.stacks {
		if st.Applies || st.result.Status != "" && s.footprintOf(st).Rollout == s.last.ID {
			st.Names = s.footprintOf(st).Names
		}
	}
}

// addDeclaredImports adds the objects that import blocks name by a constant ID. A block may be newer
// than its stack's plan, or the stack may not have been planned at all.
func (s *survey) addDeclaredImports() {
	type destruction struct{ dir, object string }
	destroyed, inDestroy := map[destruction]bool{}, false
	for _, st := range s.stacks {
		inDestroy = inDestroy || st.DestroysAll && st.isPending() && s.last.Kind == api.RolloutDestroy
		for object := range st.Destroys {
			destroyed[destruction{st.key.Path, object}] = true
		}
	}

	for _, st := range s.stacks {
		if st.DestroysAll || inDestroy && st.result.Status != "" {
			continue
		}
		for _, i := range s.readImports(st.key) {
			// The instances of a directory share its import blocks, which often remain after the import. So a block does
			// not protect an object that a stack of the same directory destroys.
			if i.Object != "" && !destroyed[destruction{st.key.Path, i.Object}] {
				st.Keeps = append(st.Keeps, i.Object)
			}
		}
	}
}

// storedObjects returns the objects in a stack's state. Reading a remote state takes seconds and needs credentials, so it is
// read only if the stack's last plan had an object that another stack destroys, or if the state was edited after that plan.
func (s *survey) storedObjects(ctx context.Context, st *surveyedStack, destroyed map[string]string) []string {
	destroys := func(k stack.Key) bool { return len(s.findStack(k).Destroys) > 0 }
	if slices.ContainsFunc(s.repository.Graph.StateSharers(st.key), destroys) {
		// Do not read a state that is shared with a destroying stack: it would only show that stack's own objects.
		return nil
	}

	if scanned, _ := s.repository.Graph.Stack(st.key); scanned.State.Type == "local" {
		if data, err := repo.ReadFile(s.repository.Config.Root, scanned.State.ID); err == nil {
			if contents, err := inventory.ReadContents(data); err == nil {
				return contents.Objects
			}
		}
	}

	other := readOtherFootprint(s.repository.Config, st.key)
	known := append(st.footprint.listObjects(), other.listObjects()...)
	edited := st.footprint.Edited || other.Edited
	if !edited && !slices.ContainsFunc(known, func(object string) bool { return destroyed[object] != "" && st.Destroys[object] == "" }) {
		return nil
	}

	j, err := s.openSilently(st.key)
	if err != nil {
		return known
	}
	contents, err := j.readContents(ctx)
	if err != nil {
		return known
	}
	return contents.Objects
}

func (s *survey) readImports(k stack.Key) (imports []rollout.Import) {
	for _, i := range rootmodule.ReadImports(filepath.Join(s.repository.Config.Root, k.Path)) {
		imports = append(imports, rollout.Import{Type: i.Type, Object: inventory.Resource{Type: i.Type, ID: i.ID}.Object()})
	}
	return imports
}
