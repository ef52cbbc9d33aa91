package flow

import (
	"maps"
	"slices"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
)

// Requests is the part of a [Record] that holds what users have asked the next plans to do, such as adding, skipping or
// destroying stacks.
type Requests struct {
	Requested   []string   `json:"requested,omitempty"`    // the keys and globs of the stacks that commands have added to the plans
	ForkScanned string     `json:"fork_scanned,omitempty"` // the head commit that a maintainer last asked to plan; a fork's head is scanned only after such a request
	Starter     *run.Actor `json:"starter,omitempty"`      // the user who asked for the next rollout

	Cancelled *cancelledPlans `json:"cancelled,omitempty"` // set until a user asks for plans again, pushes or merges

	// The options, imports and state removals that users have requested, by stack key.
	Operations    map[string]pendingOperation `json:"operations,omitempty"`
	Skips         map[string]v1.StackSkip     `json:"skips,omitempty"`          // by stack key
	Abandons      map[string]v1.StackSkip     `json:"abandons,omitempty"`       // the skips of deleted stacks, by key
	Overridden    map[string]string           `json:"overridden,omitempty"`     // by stack key, the ID of the last run in which a policy failure was overridden
	ForceUnlocks  map[string]string           `json:"force_unlocks,omitempty"`  // by stack key, the ID of the backend's lock that the next plan must release
	DeclinedEdits map[string]string           `json:"declined_edits,omitempty"` // by stack key, the digest of the [unappliedEdits] that a user has asked to plan without

	Promotes map[string][]int `json:"promotes,omitempty"` // by name of a requested stack, the releases that its plan includes
	// GoneHolds are the holds of a merged pull request for the stacks that its later rollouts lack, as after a rename. By stack key.
	GoneHolds map[string]hosted.Hold `json:"gone_holds,omitempty"`

	commanded bool // a user has asked for new plans in this pass
}

// listRequesters returns the logins of the users who asked for an operation, such as a destroy or an import.
func (rq *Requests) listRequesters() (logins []string) {
	for _, o := range rq.Operations {
		logins = rollout.Union(logins, o.RequestedBy)
	}
	return logins
}

// noteReplan records that a maintainer has asked for new plans of a head commit.
func (rq *Requests) noteReplan(head string) {
	rq.ForkScanned = head
	rq.commanded = true
	rq.resumePlans()
}

// observeNewRollout forgets the requests that hold for only one rollout, once that rollout has begun.
func (rq *Requests) observeNewRollout() {
	rq.ForceUnlocks = nil
	rq.Starter = nil
}

func (rq *Requests) addRequested(names []string) { rq.Requested = append(rq.Requested, names...) }

// setPromotes replaces the releases that the plans of the named stacks include. No name stands for all.
func (rq *Requests) setPromotes(names []string, releases []int) {
	kept := map[string][]int{}
	if len(names) > 0 {
		maps.Copy(kept, rq.Promotes)
	}
	for _, name := range names {
		kept[name] = releases
	}
	maps.DeleteFunc(kept, func(_ string, numbers []int) bool { return len(numbers) == 0 })
	rq.Promotes = kept
}

// reset withdraws the operations of the stacks with the given keys, and removes the given names from the requested stacks.
func (rq *Requests) reset(keys, names []string) {
	for _, key := range keys {
		delete(rq.Operations, key)
	}
	maps.DeleteFunc(rq.Promotes, func(name string, _ []int) bool { return slices.Contains(names, name) })
	rq.setRequested(slices.DeleteFunc(rq.Requested, func(name string) bool { return slices.Contains(names, name) }))
}

// withdrawOperation removes a stack's operation, and the request to plan that stack.
func (rq *Requests) withdrawOperation(key string) {
	delete(rq.Operations, key)
	rq.Requested = slices.DeleteFunc(rq.Requested, func(name string) bool { return name == key })
}

// destroyFrom sets the commit from which the destroy of a deleted stack is planned. That commit must still have the stack.
func (rq *Requests) destroyFrom(key, commit string) {
	o := rq.Operations[key]
	o.BaseCommit = commit
	rq.Operations[key] = o
}

// addSkips records one command's skips of planned stacks and of deleted ones.
func (rq *Requests) addSkips(planned, deleted []string, skip v1.StackSkip) {
	add := func(skips map[string]v1.StackSkip, keys []string) map[string]v1.StackSkip {
		skips = maps.Collect(maps.All(skips))
		for _, key := range keys {
			skips[key] = skip
		}
		return skips
	}
	rq.Skips = add(rq.Skips, planned)
	rq.Abandons = add(rq.Abandons, deleted)
}

func (rq *Requests) dropSkips(keys []string) {
	for _, key := range keys {
		delete(rq.Skips, key)
		delete(rq.Abandons, key)
		delete(rq.GoneHolds, key)
	}
}

// noteOverride remembers a stack's run that has a policy override, so that a later plan with the same changes can inherit the override.
func (rq *Requests) noteOverride(key, runID string) {
	if rq.Overridden == nil {
		rq.Overridden = map[string]string{}
	}
	rq.Overridden[key] = runID
}

// setForceUnlock makes a stack's next plan release a lock of its state backend. It replaces any earlier request to release a lock.
func (rq *Requests) setForceUnlock(key, lockID string) {
	rq.ForceUnlocks = map[string]string{key: lockID}
}

// declineEditsOf leaves the imports and state removals that a stack has inherited from merged pull requests out of its next plans.
func (rq *Requests) declineEditsOf(m *hosted.Member) {
	if rq.DeclinedEdits == nil {
		rq.DeclinedEdits = map[string]string{}
	}
	rq.DeclinedEdits[m.Key] = m.InheritedEdits
}
