package flow

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
)

// AdoptRollout makes r the current rollout. It records how often each stack has been unlocked, so that later passes can
// tell whether another pull request or branch has held the stack's lock since.
func (st *State) AdoptRollout(r *hosted.Rollout, id, url string) {
	r.Begin(hosted.Beginning{ID: id, URL: url, Kind: st.Kind, Repository: st.Repository, Branch: st.branchOf(r), Head: st.PullRequest.Head, At: st.Now})
	aliases := st.indexAliases()
	for _, m := range r.Members {
		m.Begin(st.startersOf(m), st.Stacks, aliases.countUnlocks(m))
	}
	for _, m := range r.DestroyPreview.Members {
		m.Begin(m.Starters, st.Stacks, 0)
	}

	st.Requests.keepGoneHolds(st.PullRequest, st.Rollout, r)
	st.Rollout = r
	st.SavedStatus = ""
	st.Propagated = 0
	st.Requests.observeNewRollout()
	st.TakeoverAllowed = false
	if st.Kind == v1.RolloutPush {
		st.Push.markHeld(r, nil)
	}
	if st.Kind == v1.RolloutPullRequest {
		st.Renames = slices.ContainsFunc(r.Members, func(m *hosted.Member) bool { return m.Renames })
		st.Requests.followSkips(st.Stacks, r)
		r.Members.SetSkips(st.Skips)
		r.ObserveAbandons(st.Abandons)
		st.keepCancelled(r)
		st.describePullRequest()
	}
}

// StopRollout keeps the current rollout from starting more runs. It reports false if there is no rollout, or if the
// rollout has already ended.
func (st *State) StopRollout() bool {
	r := st.Rollout
	if r == nil || r.Retired() {
		return false
	}
	r.Stop(string(replaced))
	return true
}

// EndRollout gives a rollout its final status, after [State.StopRollout] has stopped it. It does nothing
// and reports false while an apply is running, because interrupting an apply could lose state.
func (st *State) EndRollout(status string) bool {
	r := st.Rollout
	if len(r.Keys(api.StackApplying)) > 0 {
		return false
	}

	st.closeApply()
	r.End(status)
	return true
}

// branchOf returns the branch that a rollout's commit was read from.
func (st *State) branchOf(r *hosted.Rollout) string {
	switch {
	case st.Kind == v1.RolloutMergeGroup:
		return strings.TrimPrefix(st.Subject, v1.RolloutMergeGroup+"/refs/heads/")
	case st.Kind == v1.RolloutPullRequest && r.Commit == st.PullRequest.Head:
		return st.PullRequest.Branch
	}
	return r.BaseBranch(st.DefaultBranch)
}

// NoteStarter remembers the user who asked through the API for the next rollout, because that rollout may begin only in a later pass.
func (rq *Requests) NoteStarter(r *hosted.Rollout, commands []hosted.Command) {
	if r != nil && r.Status == v1.RolloutApplying {
		return // a request for new plans is refused during an apply
	}
	for _, c := range commands {
		if c.By != nil && c.Push == nil {
			rq.Starter = c.By
		}
	}
}

// startersOf returns the users who asked for a stack's plan. The user who asked most recently comes last.
func (st *State) startersOf(m *hosted.Member) (all []run.Actor) {
	if pending := st.Push.Pending[m.Key]; pending != nil && pending.Requested && pending.By != nil {
		all = append(all, *pending.By)
	}
	if st.Starter != nil {
		all = append(all, *st.Starter)
	}
	return all
}
