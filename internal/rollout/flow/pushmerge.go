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
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/approval"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/stack"
)

// A mergedSource is the merged pull request in which a pending stack had exactly the code that
// it has at the branch's tip. That pull request's approvals can count for the branch's plan.
type mergedSource struct {
	PullRequest int    `json:"pull_request"`
	Title       string `json:"title,omitempty"`
	URL         string `json:"url,omitempty"`
	Author      string `json:"author"`
	Head        string `json:"head"`
	Run         string `json:"run,omitempty"` // the ID of the run that planned the stack in the pull request
	VoidReviews int    `json:"void_reviews,omitempty"`

	Standing   []forge.Review   `json:"standing,omitempty"`
	Ledger     *approval.Ledger `json:"ledger,omitempty"`    // nil if the merge was read by an older release that had no ledger of approvals
	SameCode   []string         `json:"same_code,omitempty"` // the pull request's head commits in which the stack has the same code as in Head
	Pushers    []string         `json:"pushers,omitempty"`
	Requesters []string         `json:"requesters,omitempty"` // the users who asked for operations, and the account that reviewed for a rule
	Rule       *ruleApproval    `json:"rule,omitempty"`

	// TakesCommands means that the pull request is applied on merge, and still offers to apply the stack itself.
	TakesCommands bool `json:"takes_commands,omitempty"`

	// These fields describe the operation with which the pull request planned the stack.
	Edits   string `json:"edits,omitempty"`   // digest of the imports and state removals
	Deletes bool   `json:"deletes,omitempty"` // the plan used -replace or -destroy, which the branch's plan does not inherit from a merge
}

// hasOperationOf reports whether the pull request's plan had the same imports and state removals as the operation
// o, and neither -replace nor -destroy. It ignores -target, whose effect shows when the two plans are compared.
func (s *mergedSource) hasOperationOf(o *api.Operation) bool {
	return !s.Deletes && s.Edits == digestEdits(o)
}

// A Contributor is the stored record of another pull request. A branch or pull request reads it to learn what that pull
// request has applied or is about to apply.
type Contributor struct {
	*Record
	RolloutID string
	Due       bool // the server is processing that pull request or has queued it, so the pull request's record may be out of date
	Failures  int

	// The caller loads the following fields only when a method needs them, as [Branch.DeductPullRequests] does.
	Rollout   *hosted.Rollout // empty if the pull request has no rollout
	Merged    []string        // the keys of the stacks that the merge commit affects; read only if [Branch.IsUnplannedMerge]
	Objectors []string        // the users who requested changes at the merge; read only if [Branch.LeavesChanges]
	Commits   []string        // the commits that its merge has added; read only if [Branch.MeetsHolds]
	Same      []string        // the keys of the stacks in Rollout whose code is the same at the branch's tip
}

// describeSource returns what a branch's gate needs to know about how this pull request reviewed the stack m.
func (c Contributor) describeSource(m *hosted.Member) *mergedSource {
	pr := c.PullRequest
	s := &mergedSource{
		PullRequest: pr.Number,
		Title:       pr.Title,
		URL:         pr.URL,
		Author:      pr.Author,
		Head:        pr.Head,
		Run:         m.Run,
		Pushers:     c.Pushers,
		Edits:       digestEdits(m.Operation),
		Deletes:     m.Destroys() || (m.Operation != nil && len(m.Operation.Replace) > 0),
		Requesters:  c.listNonApprovers(),
		Standing:    c.Standing,
		Rule:        c.describeRule(m),
	}
	s.TakesCommands = c.Rollout.Rules.OnMerge && !c.Rollout.Retired() && slices.Contains(c.Rollout.Unfinished(), m.Key) && !m.IsSkipped()
	if c.Ledger != nil {
		s.Ledger = c.Ledger.ForStack(m.Key)
		s.SameCode = c.listHeads(pr.Head, m.Key)
	} else {
		s.VoidReviews = c.countVoid()
	}
	return s
}

// FindUnread returns a pull request that may have been merged although the server has not
// handled the merge yet, or nil. If it finds one, it schedules another pass.
func (st *State) FindUnread(all []Contributor, open []forge.PullRequest) *Contributor {
	for i, c := range all {
		pr := c.PullRequest
		unread := pr.Number == 0 || (pr.Open && !slices.ContainsFunc(open, func(other forge.PullRequest) bool { return other.Number == pr.Number }))
		mergeDue := pr.Merged && c.Due
		if c.Failures < attemptsMax && (unread || mergeDue) {
			st.ScheduleAfter(time.Second)
			return &all[i]
		}
	}
	return nil
}

// SelectContributors returns the pull requests that may have applied the branch's pending stacks: the
// pull requests merged into the branch, and the unmerged pull requests that hold a pending stack's
// lock. The latter count because a forge may report a merge's push before the merge itself.
func (st *State) SelectContributors(all []Contributor) []Contributor {
	holders := map[int]bool{}
	for key := range st.Push.Pending {
		holders[st.Stacks[key].LockedBy] = true
	}
	return slices.DeleteFunc(all, func(c Contributor) bool {
		return c.PullRequest.Base != st.pushedBranch() || (!c.PullRequest.Merged && !holders[c.PullRequest.Number])
	})
}

// AwaitsMerges reports whether the branch must wait, because a merged pull request is still planning or applying its own stacks.
func (st *State) AwaitsMerges(contributors []Contributor) bool {
	awaits := st.Push.observeMerges(contributors)
	if awaits {
		st.ScheduleAfter(st.Poll) // poll, in case the merged pull request's pass fails before it wakes the branch
	}
	if st.Push.WaitsFor != 0 {
		st.Issues.explainWait(st.Push.WaitsFor)
	}
	return awaits
}

// observeMerges reports whether a merged pull request is still planning or applying. If the runs of such a pull request
// are held up, it notes the pull request's number for the branch's commit status.
func (b *Branch) observeMerges(contributors []Contributor) (awaits bool) {
	b.WaitsFor = 0
	for _, c := range contributors {
		working := c.Failures < attemptsMax && c.PullRequest.Merged
		if !working || (!c.MergeApply && !c.Rollout.Busy()) {
			continue
		}
		awaits = true
		if c.Rollout.Members.Waits() {
			b.WaitsFor = c.PullRequest.Number
		}
	}
	return awaits
}

func (b *Branch) isNewMerge(c Contributor) bool {
	return c.PullRequest.Merged && !slices.Contains(b.Merges, c.PullRequest.Number)
}

// IsUnplannedMerge reports whether a newly merged pull request has no valid rollout of its last head and base. The
// caller must then find the affected stacks from the merge commit.
func (b *Branch) IsUnplannedMerge(c Contributor) bool {
	r, pr := c.Rollout, c.PullRequest
	return b.isNewMerge(c) && (r.Head != pr.Head || r.Error != "" || r.BaseBranch(c.DefaultBranch) != pr.Base)
}

// LeavesChanges reports whether a newly merged pull request may have changes that it has not applied.
func (b *Branch) LeavesChanges(c Contributor) bool {
	return b.IsUnplannedMerge(c) || (b.isNewMerge(c) && slices.ContainsFunc(c.Rollout.Members.OwnKeys(), c.mayLeaveChange))
}

// mayLeaveChange reports whether a change of the pull request may wait on the branch. In a held stack that it has left out,
// an edit can pass for the release's.
func (c Contributor) mayLeaveChange(key string) bool {
	m := c.Rollout.Member(key)
	return !c.hasApplied(key) || (m.LeftOut && m.HasEditedInput())
}

// listRenamed returns the keys that a stack has had since a commit which the branch has scanned already.
func (b *Branch) listRenamed(former string) []string {
	return slices.DeleteFunc(sortedKeys(b.Pending), func(key string) bool {
		return cmp.Or(b.Pending[key].RenamedFrom, formerKey(&hosted.Member{RolloutStack: v1.RolloutStack{Key: key}}, b.Removed)) != former
	})
}

// hasApplied reports whether the pull request has applied all of its own last change to a stack.
func (c Contributor) hasApplied(key string) bool {
	m := c.Rollout.Member(key)
	isCurrent := m != nil && c.Rollout.Head == c.PullRequest.Head
	return isCurrent && !departsFromCommit(m) && slices.Contains(c.Rollout.Finished(), key)
}

// HasPending reports whether any stack of a rollout is pending on the branch.
func (b *Branch) HasPending(r *hosted.Rollout) bool {
	return slices.ContainsFunc(r.Members, func(m *hosted.Member) bool { return b.Pending[m.Key] != nil })
}

// DeductPullRequests drops the pending stacks that pull requests have already applied. For each remaining pending
// stack, it finds the merged pull request whose approvals can count. stacks are the server's stacks, by key.
func (b *Branch) DeductPullRequests(stacks map[string]hosted.ServerStack, contributors []Contributor) {
	applied := map[string]bool{}
	sources := map[string]*mergedSource{}
	// moved holds the stack keys whose rename is unfinished. An earlier apply under such a key says nothing about the
	// stack's present state.
	moved := map[string]bool{}
	aliases := newAliasIndex(stacks)
	for _, c := range contributors {
		pr := c.PullRequest
		finished := c.Rollout.Finished()
		// A stack that is pending only because of another commit is not this pull request's to hear about.
		if n := b.Notices[pr.Number]; n != nil && n.Comment == 0 {
			n.Keys = slices.DeleteFunc(n.Keys, func(key string) bool {
				return c.hasApplied(key) && (!slices.Contains(c.Same, key) || len(c.Rollout.Member(key).Holds) > 0)
			})
		}
		for _, m := range c.Rollout.Members {
			if b.Pending[m.Key] == nil || !slices.Contains(c.Same, m.Key) {
				continue
			}
			if pr.Merged && c.Rollout.Commit == pr.Head {
				found := c.describeSource(m)
				edits := &b.Pending[m.Key].Edits
				if first := sources[m.Key]; first == nil || (!first.hasOperationOf(edits) && found.hasOperationOf(edits)) {
					sources[m.Key] = found
				}
			}
			if departsFromCommit(m) || len(m.Holds) > 0 {
				continue
			}
			moved[m.Key] = moved[m.Key] || (m.MovedFrom != "" && !slices.Contains(finished, m.Key))
			lastHolder := aliases.wasLastHolder(m, pr.Number)
			applied[m.Key] = applied[m.Key] || (lastHolder && slices.Contains(finished, m.Key))
		}
	}
	for key, pending := range b.Pending {
		if pending.Requested || moved[key] || len(pending.Holds) > 0 {
			delete(applied, key)
		}
		if holds := b.listHolds(key); len(holds) > 0 && pending.isReviewed() { // what has passed the release had its own review
			sources[key] = holds[len(holds)-1].Source
		}
		if pending.Operation.HasOptions() { // a user requested this replace or destroy on the server, so no pull request has reviewed it
			continue
		}
		if old, found := pending.Source, sources[key]; old == nil || found == nil || !reflect.DeepEqual(old, found) {
			pending.Source = found
			delete(b.Within, key)
		}
	}
	b.dropApplied(applied)
}

// dropApplied removes the applied stacks from the pending stacks. An applied stack stays
// pending while a stack that it depends on is pending.
func (b *Branch) dropApplied(applied map[string]bool) {
	for _, n := range b.Notices {
		n.Keys = slices.DeleteFunc(n.Keys, func(key string) bool { return applied[key] && n.Comment == 0 })
	}
	for changed := true; changed; {
		changed = false
		for key, pending := range b.Pending {
			if applied[key] && slices.ContainsFunc(pending.After, func(up string) bool { return b.Pending[up] != nil && !applied[up] }) {
				applied[key] = false
				changed = true
			}
		}
	}
	maps.DeleteFunc(b.Pending, func(key string, _ *pendingStack) bool { return applied[key] })
}

// ListUntracedCommits returns the unapplied commits of the given stacks that are newer than the branch's rollout r.
func (b *Branch) ListUntracedCommits(r *hosted.Rollout, keys []string) []string {
	return slices.DeleteFunc(b.listUnappliedCommits(keys), func(commit string) bool {
		return r != nil && r.Error == "" && slices.Contains(b.Commits[:slices.Index(b.Commits, commit)+1], r.Commit)
	})
}

// AddObjectors records who has requested changes to a commit, for the pending stacks that it changes.
func (b *Branch) AddObjectors(commit TipChanges, logins []string) {
	for key, pending := range b.Pending {
		if commit.Unknown || key == allStacks || slices.Contains(hosted.Members(commit.Members).Keys(), key) {
			pending.Objectors = rollout.Union(pending.Objectors, logins)
		}
	}
}

// AddMerge makes the stacks of a newly merged pull request pending, and takes over its unapplied imports and state removals.
// This includes the stacks that only a command had named, and the stacks that the pull request applied and then reverted.
func (b *Branch) AddMerge(r *hosted.Rollout, c Contributor) {
	if !b.isNewMerge(c) {
		return
	}
	pr := c.PullRequest
	keys := c.Rollout.Members.OwnKeys()
	if b.IsUnplannedMerge(c) {
		keys = rollout.Union(keys, slices.Concat(c.Merged, c.AppliedAtMerge))
	}
	for _, key := range c.AppliedAtMerge { // add the stacks that earlier commits of the pull request applied, which its last rollout may lack
		if !slices.Contains(keys, key) && !slices.ContainsFunc(c.Rollout.Members, func(m *hosted.Member) bool { return m.MovedFrom == key }) {
			keys = append(keys, key)
		}
	}
	for key, o := range c.Operations {
		if o.EditsState() && !slices.Contains(keys, key) { // the pull request was merged before this import or state removal was planned
			keys = append(keys, key)
		}
	}
	for _, key := range keys {
		pending := b.addPending(r, key)
		pending.Commits = slices.DeleteFunc(pending.Commits, func(commit string) bool {
			return commit == pr.MergeCommit || (len(pending.Holds) > 0 && slices.Contains(c.Commits, commit))
		})
		if c.hasApplied(key) { // the branch's plan may have changes that are gone, as after an apply of an upstream stack on another branch
			outdateStack(r, key, baseChanged)
		}
		for _, now := range append(b.listRenamed(key), key) {
			if p := b.Pending[now]; c.mayLeaveChange(key) {
				p.Authors = rollout.Union(p.Authors, slices.Concat([]string{pr.Author}, c.Pushers, c.listRequesters()))
				p.Objectors = rollout.Union(p.Objectors, c.Objectors)
			}
		}
		b.observeMerge(c, key)
		pending.Approvals = max(pending.Approvals, c.Consent.Stacks[key].Approvals)
		before := digestEdits(&pending.Edits)
		// Drop the pending imports and state removals that the pull request chose to plan without. The import of a
		// resource that no longer exists would otherwise fail every plan.
		if before == c.DeclinedEdits[key] {
			pending.Edits = api.Operation{}
		}
		o := c.Operations[key]
		if o.EditsState() {
			pending.Edits = mergeStateEdits(pending.Edits, o.Operation)
		}
		if o.EditsState() || before != digestEdits(&pending.Edits) {
			outdateStack(r, key, editsLeft)
		}
	}
	b.Merges, _ = rollout.Limit(append([]int{pr.Number}, b.Merges...), CommitsMax)
	// Do not report again the deleted stacks that the pull request has already reported, renamed or destroyed.
	b.Removed = slices.DeleteFunc(b.Removed, func(gone api.RemovedStack) bool {
		if c.Rollout.Head != pr.Head {
			return false
		}
		destroyed := slices.ContainsFunc(keys, func(key string) bool {
			return stack.Selects(gone.Key, key) && slices.Contains(c.Rollout.Finished(), key)
		})
		return gone.RenamedTo != "" || slices.Contains(c.Rollout.Removed, gone) || destroyed
	})
	takesCommands := c.Rollout.Rules.OnMerge && !c.Rollout.Retired()
	if takesCommands { // it offers the others itself
		keys = c.Rollout.Members.SkippedKeys()
	}
	if len(keys) > 0 {
		if b.Notices == nil {
			b.Notices = map[int]*notice{}
		}
		b.Notices[pr.Number] = &notice{Keys: keys}
	}
}
