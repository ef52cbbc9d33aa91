package ci

import (
	"context"
	"slices"

	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/stack"
)

// Awaited are the pending stacks that a job leaves to other jobs.
type Awaited struct {
	Keys []stack.Key

	since map[string]laterCommits // by the base of one of the job's own stacks
}

// laterCommits are what the commits after a base have changed.
type laterCommits struct {
	affected           []stack.Key
	formerDependencies map[string][]string // by the key of the stack that has lost them
}

// FindAwaited returns the pending stacks among others. selected are the job's own stacks.
func (j *Job) FindAwaited(ctx context.Context, r *repo.Repository, h History, selected, others []stack.Key) (a Awaited, err error) {
	if len(others) == 0 {
		return a, nil
	}
	if a.Keys, _, err = j.FindPending(ctx, r, h, others); err != nil {
		return a, err
	}
	a.Keys, _ = r.WithoutSkipped(a.Keys)

	a.since = map[string]laterCommits{}
	for _, k := range selected {
		later, _ := r.Graph.Stack(k)
		isEarlier := func(other stack.Key) bool {
			s, _ := r.Graph.Stack(other)
			return s.Stage.Precedes(later.Stage)
		}
		base := h.Base(k.String())
		if _, compared := a.since[base]; compared || base == "" || !slices.ContainsFunc(a.Keys, isEarlier) {
			continue
		}
		var found laterCommits
		if found.affected, err = r.AffectedKeys(ctx, base); err != nil {
			return a, err
		}
		if found.formerDependencies, _, err = r.CompareDependencies(ctx, base); err != nil {
			return a, err
		}
		a.since[base] = found
	}
	return a, nil
}

// goesFirst reports whether an awaited stack of an earlier environment shares a change with k, whose last apply was at
// base. A stack that k has stopped reading does not go first, because it may have to wait for k.
func (a Awaited) goesFirst(earlier, k stack.Key, base string) bool {
	since, compared := a.since[base]
	return !compared || (slices.Contains(since.affected, earlier) && !slices.Contains(since.formerDependencies[k.String()], earlier.String()))
}
