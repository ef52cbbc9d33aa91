package flow

import (
	"slices"
	"strings"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

// This file closes a drift issue as soon as its stack is applied, without waiting for the next drift check.

// verbRepaired is the internal command that tells a drift check which stacks match their branch again.
const verbRepaired = "repaired"

// repairs are the stacks that have been applied since a drift check planned them.
type repairs struct {
	Rollout string   `json:"rollout"` // the ID of the drift check
	Keys    []string `json:"keys"`
}

// RepairCommand returns the command for the drift check of a branch whose stacks match it again.
func RepairCommand(keys []string) hosted.Command {
	return hosted.Command{Verb: verbRepaired, Stacks: keys}
}

// DriftSubject returns the name of the drift check for the branch that is being processed, or that the pull request
// was merged into.
func (st *State) DriftSubject() string {
	branch := st.MergedSubject()
	if st.Kind == v1.RolloutPush {
		branch = st.Subject
	}
	return v1.RolloutDrift + strings.TrimPrefix(branch, v1.RolloutPush)
}

// BranchSubject returns the name under which the server processes the branch of a drift check.
func (st *State) BranchSubject() string {
	return v1.RolloutPush + strings.TrimPrefix(st.Subject, v1.RolloutDrift)
}

// SelectRepaired returns the keys of the stacks that a branch or a merged pull request releases after it has applied
// all of their merged code.
func (st *State) SelectRepaired(released []string) []string {
	onBranch := st.Kind == v1.RolloutPush || st.MergedSubject() != ""
	if !onBranch || st.Rollout == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(released), func(key string) bool {
		m := st.Rollout.Member(key)
		return m == nil || !st.matchesMergedCommit(m)
	})
}

// HasDriftIssue reports whether the record of a drift check has an open issue for one of the stacks.
func (rec *Record) HasDriftIssue(keys []string) bool {
	return slices.ContainsFunc(keys, func(key string) bool { return rec.Published.Issues[key].Number != 0 })
}

func (pub *Publisher) observeRepairs(check *hosted.Rollout, keys []string) {
	if check != nil {
		pub.Repairs = &repairs{Rollout: check.ID, Keys: rollout.Union(pub.listRepaired(check), keys)}
	}
}

func (pub *Publisher) listRepaired(check *hosted.Rollout) []string {
	if pub.Repairs == nil || pub.Repairs.Rollout != check.ID {
		return nil
	}
	return pub.Repairs.Keys
}

// RemainingDrift returns the result of the drift check, without the drift that has been repaired since.
func (st *State) RemainingDrift() *hosted.Rollout {
	return st.Rollout.WithoutDrift(st.Published.listRepaired(st.Rollout))
}
