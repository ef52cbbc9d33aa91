package pullrequest

import (
	"context"
	"maps"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/inventory"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/state/statemove"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file gathers the facts of the rollout check (docs/reference/rollouts.md#the-rollout-check).

// checkDestroys orders a new rollout's destroys, if it has any.
func (p *planReader) checkDestroys(ctx context.Context, r *hosted.Rollout) error {
	if !slices.ContainsFunc(r.Members, (*hosted.Member).Destroys) {
		return nil
	}
	if err := p.observeDependents(ctx, r); err != nil {
		return err
	}
	r.OrderDestroys()
	r.FailImpossibleDestroys()
	return nil
}

// observeTies reads the facts that can change between a plan and its apply.
func (p *planReader) observeTies(ctx context.Context) error {
	r := p.state.Rollout
	if !r.Appliable() || r.Stale {
		return nil
	}

	var destroyed []string
	for _, m := range r.Members {
		if err := p.observeObjects(ctx, m); err != nil {
			return err
		}
		if m.HasPlan() {
			destroyed = slices.AppendSeq(destroyed, maps.Keys(m.Ties.Destroyed))
		}
	}

	if err := p.observeKeepers(ctx, destroyed); err != nil {
		return err
	}
	return p.observeDependents(ctx, r)
}

func (p *planReader) observeDependents(ctx context.Context, r *hosted.Rollout) error {
	for _, m := range r.Members {
		if !m.DestroysAll() || m.Is(api.StackApplied, api.StackUnchanged) {
			continue
		}

		for i, d := range m.Ties.Dependents {
			if r.Member(d.Key) != nil { // the dependent's own plan decides
				continue
			}
			empty, err := p.isEmpty(ctx, d)
			if err != nil {
				return err
			}
			m.Ties.Dependents[i].Empty = empty
		}
	}
	return nil
}

func (p *planReader) isEmpty(ctx context.Context, d hosted.Dependent) (bool, error) {
	if id := p.state.Stacks[d.Key].Stack; id != "" {
		empty, seen, err := p.Control.StateIsEmpty(ctx, id)
		return empty || (!seen && d.OnlyServer), err
	}

	// The dependent's state may be in a stack that the repository has not been allowed to take over.
	withheld, err := p.Store.WithheldStacks(ctx, p.state.Repository, map[string]string{d.Key: ""})
	return d.OnlyServer && len(withheld) == 0, err
}

// observeObjects reads a new plan again only if objects enter or leave its state.
func (p *planReader) observeObjects(ctx context.Context, m *hosted.Member) error {
	t := &m.Ties
	planned := m.HasPlan() || m.Is(api.StackRefused, api.StackUnchanged)
	if t.ObjectsRun == m.Run || m.Summary == nil || !planned {
		return nil
	}

	var objects inventory.Objects
	if m.Summary.Destroy+m.Summary.Import+m.Summary.Forget > 0 {
		release, err := p.Control.Heavy(ctx)
		if err != nil {
			return err
		}
		defer release()

		if planned, err := p.readPlan(ctx, m.Run); err == nil {
			objects = inventory.ObjectsOfPlan(planned.Plan)
		} else if problem.Code(err) != api.NotFound { // an expired plan cannot be applied
			return err
		}
	}

	if m.SummaryOnly { // instance keys are values
		for object, address := range objects.Destroyed {
			objects.Destroyed[object] = rollout.WithoutKeys(address)
		}
		for i, name := range objects.Names {
			objects.Names[i].Address = rollout.WithoutKeys(name.Address)
		}
	}
	t.Names = objects.Names
	t.ObjectsRun = m.Run
	t.Destroyed = objects.Destroyed
	t.Imported = objects.Imported
	t.Forgotten = objects.Forgotten
	return nil
}

// suggestMoves reads the plans again, because their values may be secret, and a rollout must not store them.
// It warns even if it fails, because a new rollout is saved regardless.
func (p *planReader) suggestMoves(ctx context.Context) (failed error) {
	var stacks []statemove.Turnover
	for _, m := range p.state.SelectMoveCandidates() {
		turnover, err := p.readTurnover(ctx, m)
		if isTemporary(ctx, err) {
			failed = err
		}
		stacks = append(stacks, turnover)
	}
	p.state.Rollout.SuggestMoves(stacks)
	return failed
}

// readTurnover returns the stored addresses together with any error.
func (p *planReader) readTurnover(ctx context.Context, m *hosted.Member) (statemove.Turnover, error) {
	release, err := p.Control.Heavy(ctx)
	if err != nil {
		return m.Turnover(nil), err
	}
	defer release()
	planned, err := p.readPlan(ctx, m.Run)
	return m.Turnover(planned.Plan), err
}

// observeKeepers looks the objects up in the Explorer's index.
func (p *planReader) observeKeepers(ctx context.Context, objects []string) error {
	r := p.state.Rollout
	if len(objects) == 0 {
		r.Keepers = nil
		return nil
	}

	managers, err := p.Store.ObjectManagers(ctx, p.state.Repository.Organisation, "", objects)
	if err != nil {
		return err
	}
	keys, err := p.keysByStack(ctx)
	if err != nil {
		return err
	}

	r.Keepers = map[string][]string{}
	for _, object := range slices.Sorted(maps.Keys(managers)) {
		for _, id := range managers[object] {
			key, own := keys[id]
			if !own { // show only the ID, because the repository's readers may not be allowed to see the stack's name
				key = id
			}
			if m := r.Member(key); key != "" && (m == nil || m.Ties.Destroyed[object] == "") {
				r.Keepers[key] = append(r.Keepers[key], object)
			}
		}
	}
	return nil
}

// keysByStack maps the IDs of the repository's stacks to their keys, or to "" for those that were
// renamed or deleted. The index still has their last objects.
func (p *planReader) keysByStack(ctx context.Context) (map[string]string, error) {
	present := map[string]bool{}
	for _, commit := range []string{p.state.Rollout.Commit, ""} { // a branch lacks the newest stacks of the default one
		found, err := p.Control.RepositoryGraph(ctx, postgres.Server(), p.state.Repository.ID, commit)
		if err != nil && problem.Code(err) != api.NotFound {
			return nil, err
		}
		for _, s := range found.Graph.Stacks {
			present[s.Key] = true
		}
	}

	keys := map[string]string{}
	for key, s := range p.state.Stacks {
		keys[s.Stack] = ""
		// A stack that the branch lacks still counts if it was applied, by the pull request that adds it.
		if present[key] || s.Applied {
			keys[s.Stack] = key
		}
	}
	for _, m := range p.state.Rollout.Members {
		keys[m.Stack] = m.Key
	}
	return keys, nil
}
