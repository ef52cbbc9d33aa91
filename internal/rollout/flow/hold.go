package flow

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
)

// This file keeps the holds of a branch (docs/reference/releases.md).
//
// A merged pull request that has skipped a stack is a release, and the stack is held for it. A hold is part of the
// stack's pending changes, so it follows renames and outlasts other pushes. The branch's rollout treats a held stack as
// skipped, except in an apply that the gate has admitted as a promotion; see promotion.go. A pull request plans around
// the holds that it reads here; see [hosted.Rollout.PassHolds].

// A hold keeps one release from one stack.
type hold struct {
	hosted.Hold
	Release v1.Release    `json:"release"`          // without an environment or stacks
	Commit  string        `json:"commit,omitempty"` // the merge commit; "" once the stack may have received something later
	Source  *mergedSource `json:"source,omitempty"` // the release's review of the stack
}

// isForRelease returns a test for the holds of these pull requests.
func isForRelease(numbers ...int) func(hold) bool {
	return func(h hold) bool { return slices.Contains(numbers, h.PullRequest) }
}

// ConcernsHolds reports whether a pull request's merge may make or end holds, so that the caller must load its rollout.
func (c Contributor) ConcernsHolds() bool { return len(c.Skips)+len(c.Promotes) > 0 }

// listHeld returns what the merge of a pull request holds, by stack key. r is its latest rollout.
func (rq *Requests) listHeld(pr forge.PullRequest, r *hosted.Rollout) map[string]hosted.Hold {
	found := map[string]hosted.Hold{}
	if r.Head != pr.Head || r.Error != "" {
		for key := range rq.Skips {
			found[key] = hosted.Hold{PullRequest: pr.Number}
		}
	} else if len(rq.Skips) > 0 {
		found = r.FindHolds()
		maps.Copy(found, rq.GoneHolds)
	}
	return found
}

// findHolds returns the holds that a merged pull request makes, by stack key.
func (c Contributor) findHolds() map[string]hold {
	pr := c.PullRequest
	if !pr.Merged || c.Rollout == nil {
		return nil
	}
	isPlanned := c.Rollout.Head == pr.Head && c.Rollout.Error == ""
	holds := map[string]hold{}
	for key, h := range c.listHeld(pr, c.Rollout) {
		skip, source, m := c.Skips[key], (*mergedSource)(nil), c.Rollout.Member(key)
		if isPlanned && m != nil && m.IsSkipped() {
			skip = *m.Skip
		}
		if isPlanned && m != nil && c.Rollout.Commit == pr.Head {
			source = c.describeSource(m)
		}
		holds[key] = hold{Hold: h, Commit: pr.MergeCommit, Source: source, Release: v1.Release{
			PullRequest: v1.PullRequest{Number: pr.Number, Title: pr.Title, URL: pr.URL, Author: pr.Author, Merged: true},
			By:          skip.By, Reason: skip.Reason, Merged: pr.MergedAt.UTC()}}
	}
	return holds
}

// keepGoneHolds notes the holds of a merged pull request that its next rollout would forget. last may be nil.
func (rq *Requests) keepGoneHolds(pr forge.PullRequest, last, next *hosted.Rollout) {
	if !pr.Merged || last == nil {
		return
	}
	holds := rq.listHeld(pr, last)
	maps.DeleteFunc(holds, func(key string, _ hosted.Hold) bool { return next.Member(key) != nil })
	rq.GoneHolds = holds
}

// AddHolds turns the skips of newly merged pull requests into holds. Call it before [Branch.AddMerge].
func (b *Branch) AddHolds(r *hosted.Rollout, contributors []Contributor) {
	for _, c := range contributors {
		if !b.isNewMerge(c) && b.KnowsHolds {
			b.dropWithdrawn(c)
			continue
		}
		for key, h := range c.findHolds() {
			if !b.isNewMerge(c) { // the merge is older than holds, so other applies may have shipped it
				h.Commit = ""
			}
			if b.isNewMerge(c) || b.Pending[key] != nil {
				b.addHold(r, key, h)
				h.Commit = "" // that commit has the stack under its former key
				for _, renamed := range b.listRenamed(key) {
					b.addHold(r, renamed, h)
				}
			}
		}
	}
	b.KnowsHolds = true
}

func (b *Branch) addHold(r *hosted.Rollout, key string, h hold) {
	p := b.addPending(r, key)
	if !slices.ContainsFunc(p.Holds, isForRelease(h.PullRequest)) {
		p.Holds = append(slices.Clone(p.Holds), h)
		slices.SortStableFunc(p.Holds, func(a, b hold) int { return a.Release.Merged.Compare(b.Release.Merged) })
	}
}

// dropWithdrawn ends the holds whose skips assize reset has withdrawn after the merge.
func (b *Branch) dropWithdrawn(c Contributor) {
	for _, m := range c.Rollout.Members {
		if p := b.Pending[m.Key]; p != nil && !m.IsSkipped() && c.Skips[m.Key] == (v1.StackSkip{}) {
			b.HoldEnded = b.HoldEnded || slices.ContainsFunc(p.Holds, isForRelease(c.PullRequest.Number))
			p.Holds = slices.DeleteFunc(p.Holds, isForRelease(c.PullRequest.Number))
		}
	}
}

// MeetsHolds reports whether a newly merged pull request concerns a held stack. The caller must then list its commits,
// which tells them from direct pushes.
func (b *Branch) MeetsHolds(c Contributor) bool {
	return b.isNewMerge(c) && slices.ContainsFunc(c.Rollout.Members, func(m *hosted.Member) bool { return len(b.pendingOf(m.Key).Holds) > 0 })
}

// dropPromoted removes from a stack's holds those that the pull request has shipped to it. m is its member, or nil.
func (c Contributor) dropPromoted(m *hosted.Member, holds []hold) []hold {
	if m == nil || len(m.Holds) > 0 || !c.hasApplied(m.Key) {
		return holds
	}
	return slices.DeleteFunc(holds, isForRelease(m.Promotes...))
}

// observeMerge notes what another pull request's merge means for the holds of a pending stack.
func (b *Branch) observeMerge(c Contributor, key string) {
	p, m := b.Pending[key], c.Rollout.Member(key)
	p.Holds = c.dropPromoted(m, p.Holds)
	isHeld := slices.ContainsFunc(p.Holds, isForRelease(c.PullRequest.Number))
	onlyReads := m != nil && !m.HasEditedInput() && (m.IsSkipped() || m.Is(api.StackUnchanged))
	if isHeld || (onlyReads && !slices.Contains(c.AppliedAtMerge, m.Key)) {
		return
	}
	p.Bypassed = p.Bypassed || !c.hasApplied(key)
	for i, h := range p.Holds {
		if !h.Release.Merged.After(c.PullRequest.MergedAt) {
			p.Holds[i].Commit = ""
		}
	}
}

// isReviewed reports whether every pending change of the stack is a release, or has been applied by its pull request.
func (p *pendingStack) isReviewed() bool { return len(p.Commits) == 0 && !p.Bypassed }

// exceedsPassedRelease reports whether other work has changed a held stack's code, and its plan now has more than the
// release's. No check of the release has seen that code.
func (b *Branch) exceedsPassedRelease(m *hosted.Member) bool {
	holds := b.listHolds(m.Key)
	return len(holds) > 0 && holds[len(holds)-1].Commit == "" && m.HasPlan() && !b.staysWithin(m)
}

// listHolds returns the holds of a stack whose releases are in the commit that the branch plans, oldest first.
func (b *Branch) listHolds(key string) []hold {
	return slices.DeleteFunc(slices.Clone(b.pendingOf(key).Holds), func(h hold) bool {
		return b.Promotion != nil && h.Release.Merged.After(b.Promotion.Merged)
	})
}

// endHolds ends the holds of the stacks whose promotion has started, or whose plans are empty.
func (b *Branch) endHolds(r *hosted.Rollout) {
	for _, m := range r.Members {
		isEmpty := m.MatchesCode() && r.IsLive() && !b.Due
		p := b.Pending[m.Key]
		if p != nil && m.HasPlan() && r.IsLive() && !b.Due && b.Promotion == nil {
			b.completeHolds(m)
		}
		if p == nil || (!isEmpty && (!m.Granted || m.HoldsEnded)) {
			continue
		}
		m.EndHolds()
		ended := b.listHolds(m.Key)
		p.Holds = p.Holds[len(ended):]
		b.HoldEnded = b.HoldEnded || len(ended) > 0
	}
	b.markHeld(r, r.Selected)
}

// TakeEndedHolds reports, once and only between applies, that a hold of the branch has ended. The caller must then wake
// the branch's open pull requests, whose plans may have left out the release.
func (st *State) TakeEndedHolds() (branch string, ended bool) {
	if !st.Push.HoldEnded || (st.Rollout != nil && st.Rollout.Status == v1.RolloutApplying) {
		return "", false
	}
	st.Push.forgetEndedHolds()
	return st.pushedBranch(), true
}

func (b *Branch) forgetEndedHolds() { b.HoldEnded = false }

// completeHolds gives the addresses of the branch's plan to the holds whose pull requests had no plan of the stack.
func (b *Branch) completeHolds(m *hosted.Member) {
	p := b.Pending[m.Key]
	for i, h := range p.Holds {
		if h.Addresses == nil {
			p.Holds[i].Addresses = m.ListAllAddresses()
		}
	}
}

// markHeld marks the branch's held stacks as skipped, except for those that are promoted.
func (b *Branch) markHeld(r *hosted.Rollout, promoted []string) {
	skips := map[string]v1.StackSkip{}
	for _, m := range r.Members {
		if holds := b.listHolds(m.Key); len(holds) > 0 && !slices.Contains(promoted, m.Key) && !m.Is(api.StackApplying) && !m.Destroys() {
			skips[m.Key] = v1.StackSkip{By: holds[0].Release.By, Reason: holds[0].Release.Reason, Release: holds[0].PullRequest}
		}
	}
	r.Members.SetSkips(skips)
	r.ObserveReleases(b.listReleases())
}

// listReleases returns each release once for every environment that lacks it, by environment and age.
func (b *Branch) listReleases() (releases []v1.Release) {
	keys := sortedKeys(b.Pending)
	slices.SortStableFunc(keys, func(x, y string) int {
		return cmp.Compare(b.Pending[x].EnvironmentOrder, b.Pending[y].EnvironmentOrder)
	})
	for _, key := range keys {
		p := b.Pending[key]
		environment := p.Environment
		if environment == settings.DefaultEnvironment && p.EnvironmentOrder == 0 { // nobody has chosen that name
			environment = ""
		}
		for _, h := range p.Holds {
			i := slices.IndexFunc(releases, func(x v1.Release) bool {
				return x.PullRequest.Number == h.PullRequest && x.Environment == environment
			})
			if i < 0 {
				i = len(releases)
				releases = append(releases, h.Release)
				releases[i].Environment = environment
			}
			releases[i].Stacks = append(releases[i].Stacks, key)
		}
	}
	return releases
}

// ObserveHolds reads the holds of the base branch for a pull request or a drift check. others are the pull requests
// that were merged into it, whose skips the branch may not have read yet. Plans that knew other holds are outdated.
func (st *State) ObserveHolds(branch *Record, others []Contributor) {
	st.holds = map[string][]hold{}
	for key, p := range branch.Push.Pending {
		st.holds[key] = slices.Clone(p.Holds)
	}
	for _, c := range others {
		isNew := branch.Push.isNewMerge(c)
		if !isNew && branch.Push.KnowsHolds {
			continue
		}
		for key, h := range c.findHolds() {
			if isNew || branch.Push.Pending[key] != nil {
				st.holds[key] = append(st.holds[key], h)
			}
		}
		for key, holds := range st.holds {
			if isNew && c.Rollout != nil {
				st.holds[key] = c.dropPromoted(c.Rollout.Member(key), holds)
			}
		}
	}

	r := st.Rollout
	if st.Kind != v1.RolloutPullRequest || !r.IsLive() {
		return
	}
	for _, m := range r.Members {
		if holds, _ := st.findHoldsOf(r, m); !m.Is(api.StackApplying, api.StackApplied) && !reflect.DeepEqual(m.Holds, holds) {
			outdate(r, baseChanged)
		}
	}
}

// AddHolds tells the stacks of a new rollout which releases they are held for.
func (st *State) AddHolds(r *hosted.Rollout) {
	for _, m := range r.Members {
		holds, promoted := st.findHoldsOf(r, m)
		m.ObserveHolds(holds, promoted, followRemovals(r, st.base.listLacking(m.Key, promoted)))
	}
}

// followRemovals returns the keys that stacks of the base branch have in a pull request, without those that it deletes.
func followRemovals(r *hosted.Rollout, keys []string) (kept []string) {
	for _, key := range keys {
		if i := slices.IndexFunc(r.Members, func(m *hosted.Member) bool { return formerKey(m, r.Removed) == key }); i >= 0 {
			kept = append(kept, r.Members[i].Key)
		} else if r.Member(key) != nil || !slices.ContainsFunc(r.Removed, func(gone api.RemovedStack) bool { return stack.Selects(gone.Key, key) }) {
			kept = append(kept, key)
		}
	}
	return kept
}

// findHoldsOf returns the holds of other pull requests whose changes the plan of a stack may have, by number.
// Those that a user has asked to promote with the pull request are returned apart.
func (st *State) findHoldsOf(r *hosted.Rollout, m *hosted.Member) (holds []hosted.Hold, promoted []int) {
	pr := st.PullRequest
	var until time.Time
	if pr.Merged && (r.Commit == pr.Head || r.Commit == pr.MergeCommit) {
		until = pr.MergedAt
	}
	var named []int
	for name, releases := range st.Promotes {
		if stack.Selects(name, m.Key) {
			named = append(named, releases...)
		}
	}
	for _, key := range append(st.indexAliases().listKeys(m), formerKey(m, r.Removed)) {
		for _, h := range st.holds[key] {
			isLater := !until.IsZero() && h.Release.Merged.After(until)
			switch {
			case h.PullRequest == pr.Number || isLater || m.Linked:
			case slices.Contains(named, h.PullRequest):
				promoted = append(promoted, h.PullRequest)
			default:
				holds = append(holds, h.Hold)
			}
		}
	}
	slices.SortStableFunc(holds, func(a, b hosted.Hold) int { return cmp.Compare(a.PullRequest, b.PullRequest) })
	return slices.CompactFunc(holds, func(a, b hosted.Hold) bool { return a.PullRequest == b.PullRequest }), slices.Compact(slices.Sorted(slices.Values(promoted)))
}
