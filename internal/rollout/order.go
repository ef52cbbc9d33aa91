package rollout

import (
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/stack"
)

// An Order has the facts that decide which stacks wait for a failed, refused or held one
// (docs/reference/rollouts.md#order-and-status). Every driver asks it: a checkout, a pipeline and a server. K is the
// type of the driver's keys.
type Order[K comparable] struct {
	// Dependencies returns a stack's direct and indirect dependencies. Predecessors also returns the stacks that are
	// only ordered before it, by an after setting or by their environment.
	Dependencies, Predecessors func(K) []K
	// HasChanges is nil during an apply, in which any stack may be planned again and so get changes.
	HasChanges func(K) bool
}

// NewOrder returns the order of a rollout's stacks, in which a destroy reverses all but the environments.
func NewOrder(g stack.Graph, kind api.RolloutKind) Order[stack.Key] {
	before := stack.Graph.Dependencies
	if kind == api.RolloutDestroy {
		before = stack.Graph.Dependents
	}
	ordered := orderedFor(g, kind)
	return Order[stack.Key]{
		Dependencies: func(k stack.Key) []stack.Key { return before(g, k) },
		Predecessors: func(k stack.Key) []stack.Key { return before(ordered, k) },
	}
}

// orderedFor returns the graph whose edges order a rollout. A plan waits only for its dependencies.
func orderedFor(g stack.Graph, kind api.RolloutKind) stack.Graph {
	switch kind {
	case api.RolloutDrift:
		return g.IgnoringCycles()
	case api.RolloutPlan:
		return g
	case api.RolloutDestroy:
		return g.OrderedForDestroy()
	}
	return g.Ordered()
}

// ListAwaited returns the stacks that k cannot go without. A stack with changes waits for all its predecessors. One
// without waits only for its dependencies, and for the stacks that those wait for. No stack waits for any other.
func (o Order[K]) ListAwaited(k K) []K {
	if o.HasChanges == nil || o.HasChanges(k) {
		return o.Predecessors(k)
	}
	awaited := slices.Clone(o.Dependencies(k))
	for _, dependency := range o.Dependencies(k) {
		if o.HasChanges(dependency) {
			awaited = append(awaited, o.Predecessors(dependency)...)
		}
	}
	return awaited
}

// FindAwaited returns the first of the stacks that k waits for and that is held.
func (o Order[K]) FindAwaited(k K, isHeld func(K) bool) (first K, waits bool) {
	for _, awaited := range o.ListAwaited(k) {
		if isHeld(awaited) {
			return awaited, true
		}
	}
	return first, false
}
