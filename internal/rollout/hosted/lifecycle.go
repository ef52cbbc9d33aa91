package hosted

import (
	"slices"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/run/wait"
)

// A Beginning is what a resolved rollout gets when it becomes the current one of its pull request or branch.
type Beginning struct {
	ID, URL, Kind string
	Repository    forge.Repository
	Branch        string // the branch that the rollout's commit was read from
	Head          string // the head of the pull request, if there is one
	At            time.Time
}

// Begin gives a resolved rollout its identity.
func (r *Rollout) Begin(b Beginning) {
	r.ID = b.ID
	r.URL = b.URL
	r.Kind = b.Kind
	r.Created = b.At.UTC()
	r.Repository = b.Repository.ID
	r.RepositoryName = b.Repository.Name
	r.PlanOnly = b.Repository.PlanOnly
	r.Branch = b.Branch
	r.EnvironmentBranch = r.EnvBranch.Name
	if b.Kind == v1.RolloutPullRequest {
		r.Head = b.Head
	}
}

// Begin records who has asked for the stack's plan, and the state of its locks, when its rollout begins. stacks are
// the server's stacks by key, and aliasUnlocks is as in [UnlockCounts].
func (m *Member) Begin(starters []run.Actor, stacks map[string]ServerStack, aliasUnlocks int) {
	former := stacks[m.MovedFrom]
	m.Starters = starters
	m.LocksFormer = m.Stack != "" && m.Stack == former.Stack
	m.UnlockCounts = UnlockCounts{Unlocks: stacks[m.Key].Unlocks, FormerUnlocks: former.Unlocks, AliasUnlocks: aliasUnlocks}
}

// ObservePullRequest records the pull request as the forge now reports it.
func (r *Rollout) ObservePullRequest(pr forge.PullRequest) {
	r.PullRequest = &v1.PullRequest{Number: pr.Number, Title: pr.Title, URL: pr.URL, Author: pr.Author, Merged: pr.Merged}
}

// QueueReplan marks a new rollout as one that no user has asked for. Its plans wait for the pull requests in ahead.
func (r *Rollout) QueueReplan(ahead []int) {
	r.Automatic = true
	r.YieldsTo = slices.Sorted(slices.Values(ahead))
}

// AdvanceQueue ends the wait for the first pull request that the plans wait for.
func (r *Rollout) AdvanceQueue() { r.YieldsTo = r.YieldsTo[1:] }

// StopYielding ends the wait for all other pull requests.
func (r *Rollout) StopYielding() { r.YieldsTo = nil }

// Outdate marks the rollout as stale, so that a new rollout replaces it. The first cause stays.
func (r *Rollout) Outdate(cause string) {
	if !r.Stale {
		r.Stale = true
		r.StaleCause = cause
	}
}

// Stop outdates the rollout, and keeps its apply from starting more stacks.
func (r *Rollout) Stop(cause string) {
	r.Selected = nil
	r.Outdate(cause)
}

// End gives a stopped rollout its final status, unless its result still stands, and skips its unfinished plans.
func (r *Rollout) End(status string) {
	if r.Status != v1.RolloutApplied && (r.Busy() || r.Appliable()) {
		r.Status = status
	}
	for _, m := range r.Members {
		m.SetWait(wait.Wait{})
		if m.Is(v1.StackPending, v1.StackPlanning) {
			m.Status = api.StackSkipped
		}
	}
}
