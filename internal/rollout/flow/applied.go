package flow

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/state/statemove"
)

// This file tracks the changes that pull requests have applied without being merged (docs/reference/pull-requests.md#unmerged-applies).

const unmergedAddressesMax = 200 // the most resource addresses that are stored for one pull request's applies to one stack

// recordUnmerged adds to a run of an open pull request the commit, resource addresses and moves that the pull request
// will have applied. When the server grants the run's apply, it stores them on the stack as an unmerged apply.
func (st *State) recordUnmerged(x *run.Remote) {
	if !st.PullRequest.Open {
		return
	}

	m := st.Rollout.Member(x.Rollout.Key)
	before, repeated := st.indexAliases().collectUnmerged(m)[st.PullRequest.Number]
	addresses := rollout.Union(before.Addresses, m.ListAddresses())
	tooMany := m.ChangesOmitted > 0 || len(addresses) > unmergedAddressesMax
	earlierUnknown := repeated && before.Addresses == nil
	if tooMany || earlierUnknown {
		addresses = nil
	} else if addresses == nil {
		addresses = []string{}
	}
	x.Rollout.Unmerged = &run.UnmergedApply{Commit: x.Request.Commit, Addresses: addresses, Added: m.Added && (before.Added || !repeated)}
	earlier := slices.DeleteFunc(slices.Clone(before.Moves), func(move api.StateMove) bool { return statemove.Includes(m.Moves, move) })
	x.Rollout.Unmerged.Moves = append(earlier, m.Moves...)
	if repeated {
		x.Rollout.UnmergedBefore = &before
	}
}

// ListPastMoves returns the moves between stacks that concern a member although its commit does not declare them
// for it. They are the member's DroppedMoves, and the moves that pull requests have applied without being merged.
func (st *State) ListPastMoves(m *hosted.Member) (entries []statemove.Entry) {
	for _, s := range st.Stacks {
		for number, applied := range s.Unmerged {
			for _, move := range applied.Moves {
				e := statemove.EntryOf(move, "applied by "+hosted.HolderName(number)).Renamed(m.MovedFrom, m.Key)
				if !e.Names(m.Key) || slices.ContainsFunc(m.Moved, func(own statemove.Entry) bool { return own.Bare() == e.Bare() }) {
					continue
				}
				if e.Gone && e.Source == m.Key { // the planned commit still has the move's source stack, and lacks its destination
					e.Gone = false
					e.Missing = true
				}
				e.Dropped = true
				e.Applied = true
				entries = append(entries, e)
			}
		}
	}
	slices.SortFunc(entries, func(a, b statemove.Entry) int { return cmp.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
	return slices.Concat(m.DroppedMoves, slices.Compact(entries))
}

// ownApplies returns the keys of the stacks to which the pull request has applied unmerged
// changes, whether or not it still holds their locks.
func (st *State) ownApplies() []string {
	keys := st.appliedStacks()
	for key, s := range st.Stacks {
		if _, applied := s.Unmerged[st.PullRequest.Number]; applied {
			keys = append(keys, key)
		}
	}
	return rollout.Union(keys, nil)
}

// noteUndoneApplies adds a warning for each plan that changes a resource which another pull request has applied without being merged.
func (st *State) noteUndoneApplies() {
	r := st.Rollout
	aliases := st.indexAliases()
	for _, m := range r.Members {
		unmerged := aliases.collectUnmerged(m)
		if len(unmerged)+len(m.Undoes) == 0 || (!m.HasPlan() && !m.Is(api.StackUnchanged, api.StackRefused, api.StackDrifted)) {
			continue
		}

		var numbers []int
		var parts []string
		for _, number := range slices.Sorted(maps.Keys(unmerged)) {
			applied := unmerged[number].Addresses
			touched := slices.DeleteFunc(m.ListAddresses(), func(address string) bool { return applied != nil && !slices.Contains(applied, address) })
			if number == st.PullRequest.Number || len(touched)+m.ChangesOmitted == 0 {
				continue
			}
			part := fmt.Sprintf("what #%d applied without being merged", number)
			if applied != nil && len(touched) > 0 && !m.SummaryOnly {
				part += " (" + stack.Abbreviate(touched, 5) + ")"
			}
			numbers = append(numbers, number)
			parts = append(parts, part)
		}

		r.ObserveUndoneApplies(m, numbers, parts)
	}
}

// isMergedFor reports whether the pull request has been merged into the branch that a stack is applied from.
func (st *State) isMergedFor(key string) bool {
	branch := cmp.Or(st.Rollout, &hosted.Rollout{}).Rules.BranchOf(key, st.DefaultBranch)
	return st.PullRequest.Merged && st.PullRequest.Base == cmp.Or(branch, st.DefaultBranch)
}

// departsFromCommit reports whether a stack's operation, such as a destroy, -target or a
// state removal, leaves the stack's resources different from its configuration.
func departsFromCommit(m *hosted.Member) bool {
	o := m.Operation
	return o != nil && (o.Destroy || len(o.Targets)+len(o.Remove) > 0)
}

// SelectMergedApplies returns the records of unmerged applies that the server can now forget,
// as pull request numbers by stack key. A merged pull request's own record ends with the merge.
// The records of all other pull requests end once the stack matches a merged commit.
func (st *State) SelectMergedApplies() map[string][]int {
	r := st.Rollout
	pr := st.PullRequest
	merged := map[string][]int{}
	onBranch := pr.Merged || st.Kind == v1.RolloutPush
	if r == nil || r.Busy() || !onBranch {
		return nil
	}

	aliases := st.indexAliases()
	for key, s := range st.Stacks {
		if len(s.Unmerged) == 0 || (pr.Merged && !st.isMergedFor(key)) {
			continue
		}
		m := findMember(r, s)
		hasMergedCode := m != nil && st.matchesMergedCommit(m)
		matches := hasMergedCode && !st.isRelinked(m) && aliases.wasLastHolder(m, st.LockHolder())
		for number := range s.Unmerged {
			if matches || number == pr.Number {
				merged[key] = append(merged[key], number)
			}
		}
	}
	return merged
}

// matchesMergedCommit reports whether the rollout has finished a stack, and left its resources as the merged commit declares them.
func (st *State) matchesMergedCommit(m *hosted.Member) bool {
	r := st.Rollout
	pr := st.PullRequest
	if m.Incomplete || m.LeftOut || !slices.Contains(r.Finished(), m.Key) {
		return false
	}
	// An operation such as a destroy leaves the stack different from the commit. The exception is the destroy of a
	// stack that the commit deletes, which is recognised by its BaseCommit.
	if departsFromCommit(m) && m.Operation.BaseCommit == "" {
		return false
	}
	return !pr.Merged || r.Head == pr.Head
}
