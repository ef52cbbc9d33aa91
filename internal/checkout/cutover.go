package checkout

import (
	"context"
	"maps"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/stack"
)

// This file finds the dependencies that a change removes (docs/reference/rollouts.md#removed-dependencies).

// carryFormerDependencies returns the removed dependencies that a new rollout of keys inherits from the last rollout,
// keyed by the stack that used to read them. If that stack's apply has failed, only the stored rollout may still know
// these dependencies, because the stack's state already shows what it reads now.
func (r *Rollout) carryFormerDependencies(keys []stack.Key) map[string][]string {
	last, _ := LastRollout(r.Repository.Config) // if the last rollout cannot be read, treat it as empty
	former := map[string][]string{}
	for reader, dependencies := range last.FormerDependencies {
		k, _ := stack.ParseKey(reader) // an invalid key is not in the graph, so it is skipped below
		_, exists := r.Repository.Graph.Stack(k)
		result := rollout.Find(&last, k)
		pending := exists && result.Status != "" && rollout.Unfinished(result)
		// Forget a successfully planned reader that the new rollout leaves out, because its plan may have been applied
		// from another checkout.
		abandoned := result.Status.Good() && !slices.Contains(keys, k)
		if !pending || abandoned {
			continue
		}
		for _, kept := range r.Repository.Graph.Dependencies(k) {
			dependencies = slices.DeleteFunc(dependencies, func(key string) bool { return key == kept.String() })
		}
		if len(dependencies) > 0 {
			former[reader] = dependencies
		}
	}
	return former
}

// recordFormerDependencies stores the dependencies that the change removes in the rollout's record. It finds them in the
// planned stacks' states and at the base commit. It scans the base only if a stack may destroy objects or remove outputs.
func (r *Rollout) recordFormerDependencies(ctx context.Context, keys []stack.Key, results []api.StackResult, observed map[stack.Key]stack.Observed) error {
	if r.record.isDestroy() {
		return nil
	}
	found := map[string][]string{}
	if slices.ContainsFunc(results, mayHaveLosses) {
		ofBase, err := r.Driver.compareDependencies(ctx, r.Repository, r.BaseRef, keys)
		if err != nil {
			return err
		}
		maps.Copy(found, ofBase)
	}
	for k, seen := range observed {
		if stored := r.Repository.Graph.FormerReads(k, seen.StoredReads, seen.Reads); len(stored) > 0 {
			found[k.String()] = rollout.Union(found[k.String()], stored)
		}
	}
	if len(found) == 0 {
		return nil
	}

	return r.record.update(func(all *api.Rollout) {
		for reader, carried := range all.FormerDependencies {
			found[reader] = rollout.Union(found[reader], carried)
		}
		all.FormerDependencies = found
	})
}

func (d *Driver) compareDependencies(ctx context.Context, r *repo.Repository, ref string, selected []stack.Key) (map[string][]string, error) {
	history, err := d.readMoveHistory(ctx, r.Config, ref)
	if err != nil {
		return nil, err
	}
	return r.FormerDependencies(ctx, history, selected)
}

// mayHaveLosses reports whether an unfinished stack may destroy objects or remove outputs. It is true for a
// stack without a plan, because a later plan of that stack can still join the rollout.
func mayHaveLosses(result api.StackResult) bool {
	return rollout.Unfinished(result) && (result.Summary == nil || result.Summary.Destroy+result.RemovedOutputs > 0)
}

// addAwaitedReaders records, for each stack, the stacks that used to read it and must be applied before it. Nothing is
// known about a former reader outside the rollout, so a stack that the user has named does not wait for such a reader.
func (s *survey) addAwaitedReaders() {
	if s.last.Kind == api.RolloutDestroy {
		return
	}
	isMember := func(key string) bool { return s.stacks[key] != nil && s.stacks[key].result.Status != "" }
	facts := rollout.CutoverFacts{
		FormerDependencies: s.last.FormerDependencies,
		HasLeft:            func(reader string) bool { return isMember(reader) && !s.stacks[reader].isPending() },
		HasLosses:          func(key string) bool { return s.stacks[key] != nil && s.stacks[key].hasLosses() },
		Predecessors:       s.repository.Graph.Predecessors,
	}
	for key, readers := range facts.AwaitedReaders() {
		st := s.stacks[key]
		if st.Named {
			readers = slices.DeleteFunc(readers, func(reader string) bool { return !isMember(reader) })
		}
		st.AwaitedReaders = rollout.Union(st.AwaitedReaders, readers)
	}
}

// addStoredReaders finds the former readers of the stacks to destroy, because a destroy does not plan those readers.
// A stack whose code no longer reads a destroyed stack counts as a reader while its state still shows the read.
func (s *survey) addStoredReaders(ctx context.Context, ref string) error {
	if s.driver.IgnoreDependents {
		return nil
	}
	former, err := s.driver.compareDependencies(ctx, s.repository, ref, nil)
	isDestroyed := func(key string) bool {
		return s.stacks[key] != nil && s.stacks[key].Applies && s.stacks[key].DestroysAll
	}
	for reader, keys := range former {
		if s.stacks[reader] == nil || isDestroyed(reader) || !slices.ContainsFunc(keys, isDestroyed) {
			continue
		}
		// If the state is unreadable, assume that the reader still uses all its former dependencies.
		if stored, err := s.readFormerReads(ctx, s.stacks[reader].key); err == nil {
			keys = stored
		}
		for _, key := range keys {
			if isDestroyed(key) {
				s.stacks[key].AwaitedReaders = append(s.stacks[key].AwaitedReaders, reader)
			}
		}
	}
	return err
}

// readFormerReads returns the stacks that k reads according to its state, but no longer according to its code.
func (s *survey) readFormerReads(ctx context.Context, k stack.Key) ([]string, error) {
	j, err := s.openSilently(k)
	if err != nil {
		return nil, err
	}
	state, err := j.pullState(ctx)
	if err != nil {
		return nil, err
	}
	return s.repository.Graph.FormerReads(k, j.Stack.StoredReads(state), nil), nil
}

func (st *surveyedStack) hasLosses() bool {
	if st.DestroysAll && st.IgnoreDependents {
		return false
	}
	return st.Applies && st.Changes.Destroy+st.result.RemovedOutputs > 0
}

// listAwaitedReaders returns, for each stack, the stacks that used to read its outputs and must be applied before it.
// The result has the form that [stack.Graph.WithOrder] takes.
func (s *survey) listAwaitedReaders() map[string][]string {
	awaited := map[string][]string{}
	for key, st := range s.stacks {
		if len(st.AwaitedReaders) > 0 {
			awaited[key] = st.AwaitedReaders
		}
	}
	return awaited
}

// formerReaderHint tells the user how to continue after a [rollout.FormerReader] violation.
func (s *survey) formerReaderHint(v rollout.Violation) string {
	others := stack.Abbreviate(v.Others, rollout.NamesMax)
	if slices.ContainsFunc(v.Others, func(key string) bool { return s.stacks[key] != nil && s.stacks[key].isPending() }) {
		return "apply " + others + " first, or in the same command"
	}
	if s.stacks[v.Stack].DestroysAll {
		return "plan and apply " + others + " first; to go on regardless, add --ignore-dependents"
	}
	return "plan " + others + " in the same rollout; if that change is already applied: assize apply" + shellWords([]string{v.Stack})
}
