package pullrequest

import (
	"context"
	"maps"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/inventory"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/state/statemove"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file gathers the facts that the rollout check evaluates (docs/reference/rollouts.md#the-rollout-check).

// checkDestroys orders the stacks that a new rollout destroys by their dependents, and fails those that cannot be
// destroyed.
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

// observeTies reads the facts about other stacks that can change between a plan and its apply, such as which of them
// manage the objects that the plan destroys.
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

		for _, d := range m.Ties.Dependents {
			if r.Member(d.Key) != nil { // the dependent stack is in this rollout, so its own plan decides
				continue
			}
			empty, err := p.isEmpty(ctx, d)
			if err != nil {
				return err
			}
			d.Empty = empty
			m.ObserveDependent(d)
		}
	}
	return nil
}

func (p *planReader) isEmpty(ctx context.Context, d hosted.Dependent) (bool, error) {
	if id := p.state.Stacks[d.Key].Stack; id != "" {
		empty, seen, err := p.Control.StateIsEmpty(ctx, id)
		return empty || (!seen && d.OnlyServer), err
	}

	// The dependent stack's state may be in an existing server stack that the repository has not been allowed to take
	// over. In that case it does not count as empty.
	withheld, err := p.Store.WithheldStacks(ctx, p.state.Repository, map[string]string{d.Key: ""})
	return d.OnlyServer && len(withheld) == 0, err
}

// observeObjects records the cloud objects that a stack's new plan destroys, imports or forgets. It reads the plan only
// if the summary shows any.
func (p *planReader) observeObjects(ctx context.Context, m *hosted.Member) error {
	planned := m.HasPlan() || m.Is(api.StackRefused, api.StackUnchanged)
	if m.Ties.ObjectsRun == m.Run || m.Summary == nil || !planned {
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
		} else if problem.Code(err) != api.NotFound { // a missing plan has expired and cannot be applied, so it can be ignored
			return err
		}
	}

	m.ObserveObjects(objects)
	return nil
}

// suggestMoves adds warnings about resources that appear to move between stacks. It reads the plans again, because
// their values may be secret and a rollout must not store them. It adds the warnings even if it returns an error,
// because a new rollout is saved regardless.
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

// readTurnover returns the resources that a stack's plan creates and destroys. If the plan cannot be read, it returns
// the addresses stored in the rollout together with the error.
func (p *planReader) readTurnover(ctx context.Context, m *hosted.Member) (statemove.Turnover, error) {
	release, err := p.Control.Heavy(ctx)
	if err != nil {
		return m.Turnover(nil), err
	}
	defer release()
	planned, err := p.readPlan(ctx, m.Run)
	return m.Turnover(planned.Plan), err
}

// observeKeepers records which stacks manage the given cloud objects, according to the Explorer's index.
func (p *planReader) observeKeepers(ctx context.Context, objects []string) error {
	r := p.state.Rollout
	if len(objects) == 0 {
		r.ObserveKeepers(nil, nil)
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

	r.ObserveKeepers(managers, keys)
	return nil
}

// keysByStack maps the IDs of the repository's stacks to their keys, or to "" for those that were renamed or deleted.
// The Explorer's index still lists the objects that those stacks last managed.
func (p *planReader) keysByStack(ctx context.Context) (map[string]string, error) {
	present := map[string]bool{}
	// also read the default branch's graph, since the rollout's commit may lack its newest stacks
	for _, commit := range []string{p.state.Rollout.Commit, ""} {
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
		// A stack that is missing from the branch keeps its key if it has been applied, as by an unmerged pull request
		// that adds it.
		if present[key] || s.Applied {
			keys[s.Stack] = key
		}
	}
	for _, m := range p.state.Rollout.Members {
		keys[m.Stack] = m.Key
	}
	return keys, nil
}
