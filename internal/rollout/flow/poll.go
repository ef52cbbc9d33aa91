package flow

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/settings"
)

// Poller is the part of a [Record] that remembers what the last poll of the repository saw, so that the next poll can
// make up for lost webhooks. It also schedules the drift checks. Only the record of the repository as a whole uses it.
type Poller struct {
	Tip       string    `json:"tip,omitempty"`       // the default branch's commit at the last poll
	FirstTip  string    `json:"first_tip,omitempty"` // the first commit of the default branch that the server saw; only later commits count as pushes
	OnTrial   bool      `json:"on_trial,omitempty"`  // at the last poll, the repository was connected for plans only
	Schedule  string    `json:"schedule,omitempty"`
	NextDrift time.Time `json:"next_drift,omitzero"`

	BranchTips map[string]string `json:"branch_tips,omitempty"` // by environment branch, its commit at the last poll, or "" if the branch does not exist
	BranchesAt string            `json:"branches_at,omitempty"` // the default branch's commit whose settings gave the list of environment branches
	FirstTips  map[string]string `json:"first_tips,omitempty"`  // by environment branch, the first commit that the server saw
	StatesAt   map[string]string `json:"states_at,omitempty"`   // by environment branch, the commit from which the state addresses of its stacks were recorded

	MergeGroups map[string]string `json:"merge_groups,omitempty"` // by ref, the commit of each merge group for which a poll has scheduled a pass
}

// ObserveMergeGroups records the merge groups for which a poll has scheduled a pass. commits are by ref.
func (p *Poller) ObserveMergeGroups(commits map[string]string) { p.MergeGroups = commits }

// ObserveRecordedStates notes, for each environment branch, the commit from which the state addresses of its stacks were recorded.
func (p *Poller) ObserveRecordedStates(tips map[string]string) { p.StatesAt = tips }

// ListChangedPullRequests returns the numbers of the pull requests that need a pass, because they have been
// updated or closed since they were last read. It adds every open pull request when a trial starts or ends.
// After a push to the default branch, it adds every open pull request that is not in unaffected.
func (p *Poller) ListChangedPullRequests(f Facts, known, open []forge.PullRequest, unaffected map[int]bool) (changed []int) {
	unlisted := map[int]forge.PullRequest{}
	for _, pr := range known {
		unlisted[pr.Number] = pr
	}
	for _, pr := range open {
		last := unlisted[pr.Number]
		delete(unlisted, pr.Number)
		updated := last.Head != pr.Head || !last.Updated.Equal(pr.Updated)
		affected := p.HasNewTip(f) && !unaffected[pr.Number]
		if updated || affected || p.OnTrial != f.Repository.PlanOnly {
			changed = append(changed, pr.Number)
		}
	}
	changed = slices.AppendSeq(changed, maps.Keys(unlisted))
	slices.Sort(changed)
	return changed
}

// HasNewTip reports whether the default branch has changed since the last poll.
func (p *Poller) HasNewTip(f Facts) bool {
	return f.FetchedTip != "" && f.FetchedTip != p.Tip
}

// DependsOnlyOnFootprint reports whether a push to the default branch can affect an open pull request only through the paths
// that its plans depend on (its footprint). If so, a push that touches none of those paths need not wake the pull request.
func (c Contributor) DependsOnlyOnFootprint() bool {
	r := c.Rollout
	settled := !c.Due && !r.Stale && r.Error == ""
	dependsOnMore := func(m *hosted.Member) bool { return m.Linked || m.Destroys() || !m.Inherits.IsZero() }
	return settled && r.Footprint != nil && !slices.ContainsFunc(r.Members, dependsOnMore)
}

// ObservePoll records the default branch's tip and the trial mode, so that the next poll can detect a change.
func (p *Poller) ObservePoll(f Facts) {
	p.FirstTip = cmp.Or(p.FirstTip, p.Tip, f.FetchedTip)
	p.Tip = f.FetchedTip
	p.OnTrial = f.Repository.PlanOnly
}

// ObserveBranchTips records the tips of the environment branches, so that the next poll can detect a change.
func (p *Poller) ObserveBranchTips(f Facts, tips map[string]string) {
	first := map[string]string{}
	for name, tip := range tips {
		first[name] = cmp.Or(p.FirstTipOf(name), tip)
	}
	p.FirstTips = first
	p.BranchTips = tips
	p.BranchesAt = f.FetchedTip
}

// FirstTipOf returns the first commit that the server saw on an environment branch. For "",
// it returns the first commit that it saw on the default branch.
func (p *Poller) FirstTipOf(envBranch string) string {
	if envBranch == "" {
		return cmp.Or(p.FirstTip, p.Tip)
	}
	return cmp.Or(p.FirstTips[envBranch], p.BranchTips[envBranch])
}

// IsDriftDue reports whether the scheduled drift check must start.
func (p *Poller) IsDriftDue(f Facts) bool {
	return !p.NextDrift.IsZero() && !f.Now.Before(p.NextDrift)
}

// ScheduleDrift stores the schedule of drift checks, and sets the time of the next check from it.
func (p *Poller) ScheduleDrift(f Facts, schedule string) {
	p.Schedule = schedule
	p.NextDrift = settings.NextDrift(schedule, f.Now)
}
