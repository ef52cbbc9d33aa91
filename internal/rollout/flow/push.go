package flow

import (
	"cmp"
	"maps"
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/approval"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/rollout/require"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/state/statemove"
)

const (
	CommitsMax      = 500 // the most commits of a branch that are searched for merged pull requests
	stackCommitsMax = 20  // the most commits whose pushers are looked up for one pending stack
	allStacks       = "**"
)

// Branch is the part of a [Record] that tracks the changes on the default branch, or on an environment branch, that may
// not be applied yet. Only the record of a branch uses it, not that of a pull request.
type Branch struct {
	Tip     string                   `json:"tip,omitempty"`
	Scanned string                   `json:"scanned,omitempty"` // the branch's newest commit that could be scanned; the next push is compared with it
	Pending map[string]*pendingStack `json:"pending,omitempty"` // the stacks that have changed and are not known to be applied, by key
	Due     bool                     `json:"due,omitempty"`     // the pending stacks may differ from the rollout's stacks, so the branch may need a new rollout

	facts   PushFacts             // as read in this pass; not stored
	reviews []hosted.MergedReview // the approvals and checks of the merged pull requests, as counted in this pass; not stored
	// The branch's newest changes, which its stored record does not reflect yet. The field is set only in a pull
	// request's copy of the record, and is not stored.
	unread TipChanges

	KnowsHolds bool       `json:"knows_holds,omitempty"` // the skips of Merges have become holds; false in the record of an earlier release
	Promotion  *promotion `json:"promotion,omitempty"`
	HoldEnded  bool       `json:"hold_ended,omitempty"` // the open pull requests have not been woken since

	// These fields are handed to the branch's next rollout.
	Removed   []api.RemovedStack `json:"removed,omitempty"`
	Warning   string             `json:"warning,omitempty"`
	Requested bool               `json:"requested,omitempty"` // a user has asked for the next rollout, so it begins even if it has no stacks

	// These fields list the commits and merges since the branch last had no pending stacks.
	Commits []string `json:"commits,omitempty"`
	Merges  []int    `json:"merges,omitempty"` // the numbers of the merged pull requests whose stacks have been made pending

	Summaries map[string]hosted.CommitSummary `json:"summaries,omitempty"` // of the newest unapplied commits, for the issues

	Within    map[string]bool     `json:"within,omitempty"`    // by stack key, whether the branch's plan stays within the plan of the merged pull request
	Requester *hosted.PushRequest `json:"requester,omitempty"` // the request that started the branch's last apply

	WaitsFor int `json:"waits_for,omitempty"` // the number of a merged pull request whose own runs are held up, and for which the branch waits

	Status    string          `json:"status,omitempty"`    // the digest of the branch's commit status as last written
	Unsettled bool            `json:"unsettled,omitempty"` // the commit status as last written is not a success, so a later rollout must replace it
	Notices   map[int]*notice `json:"notices,omitempty"`   // the comments about unapplied changes, by the number of the merged pull request
	Askers    []int           `json:"askers,omitempty"`    // the merged pull requests on which assize plan awaits its answer
	Replies   []pushReply     `json:"replies,omitempty"`   // the replies to merged pull requests that have not been sent yet
}

// observeStart remembers the request that has started the branch's apply, so that later replies go to its author.
func (b *Branch) observeStart(request *hosted.PushRequest) { b.Requester = request }

// observeRestore voids the approvals of all pending stacks after a restore from a backup, because applies since the
// backup may have used them. If followsBranch is set, the branch's tip must also be read again, because the server may
// have written the status of a newer commit since the backup.
func (b *Branch) observeRestore(followsBranch bool) {
	for key := range b.Pending {
		b.spend(key, approval.Spent{All: true})
	}
	b.Due = followsBranch
}

// A pendingStack is a stack that has changed on the branch, and is not known to be applied.
type pendingStack struct {
	// The code owners of the stack's changed files, and the apply requirements that the stack's unapplied changes have
	// lowered.
	require.Set

	After         []string               `json:"after,omitempty"`
	FormerBackend statemove.Backend      `json:"former_backend,omitzero"` // the backend that holds FormerState, if a runner can read that backend
	RenamedFrom   string                 `json:"renamed_from,omitempty"`
	FormerState   stack.State            `json:"former_state,omitzero"` // the stack's state address before the first unapplied change to that address
	Source        *mergedSource          `json:"source,omitempty"`
	Spent         map[int]approval.Spent `json:"spent,omitempty"` // by merged pull request, the approved changes that the branch's applies have already made

	Holds    []hold `json:"holds,omitempty"`    // oldest first
	Bypassed bool   `json:"bypassed,omitempty"` // a pull request was merged without applying or holding its change of the stack

	// These fields order the stack among those of other environments.
	Environment      string   `json:"environment,omitempty"`
	EnvironmentOrder int      `json:"environment_order,omitempty"`
	Promoted         bool     `json:"promoted,omitempty"`
	Pushes           []string `json:"pushes,omitempty"` // the tips with which the stack has changed

	// These fields tell who has written the unapplied changes, and so cannot approve them on an issue.
	Commits []string `json:"commits,omitempty"` // the newest commits that may have changed the stack, without the merges of pull requests
	Authors []string `json:"authors,omitempty"` // the authors of those pull requests

	Objectors []string `json:"objectors,omitempty"` // the users whose request for changes stood when one of those pull requests was merged

	FormerDependencies []string `json:"former_dependencies,omitempty"` // the keys of the stacks that this stack depended on before its unapplied changes

	Requested bool          `json:"requested,omitempty"` // a user asked to plan the stack on the branch, so it stays pending even if a pull request has applied it
	By        *run.Actor    `json:"by,omitempty"`        // the user who asked for the plan
	Operation api.Operation `json:"operation,omitzero"`
	// Unknown are the addresses that Operation replaces, and that a failed apply may have replaced already.
	Unknown []string `json:"unknown,omitempty"`

	// Edits are the imports and state removals that merged pull requests have left unapplied. Without them, the branch's plan
	// would create the resources that were to be imported, and destroy the resources that were to be removed from the state.
	Edits api.Operation `json:"edits,omitzero"`
}

// spend marks changes of a pending stack as applied, so that the approvals of its merged pull request do not cover them a second time.
func (b *Branch) spend(key string, used approval.Spent) {
	if p := b.pendingOf(key); p.Source != nil {
		p.Spent = maps.Collect(maps.All(p.Spent))
		p.Spent[p.Source.PullRequest] = p.Spent[p.Source.PullRequest].Add(used)
	}
}

// pendingOf returns the branch's record of a stack's unapplied changes. The result is empty if the stack has none.
func (b *Branch) pendingOf(key string) *pendingStack { return cmp.Or(b.Pending[key], &pendingStack{}) }

// pushNeedsForge reports whether a branch's pass must read the forge. The mere progress of plans is no reason to read it.
func (st *State) pushNeedsForge() bool {
	r := st.Rollout
	hasNews := st.Hinted || len(st.Commands) > 0
	if hasNews || st.Push.Due || st.Diverged || st.hasUnsettledIssues() || st.Rollout.HasQueuedApply() {
		return true
	}
	if r == nil {
		return false
	}
	replan, apply := r.NextApplies()
	justFinished := !r.Busy() && st.SavedStatus != r.Status
	return r.Stale || justFinished || len(replan)+len(apply) > 0
}

// readPushCommands consumes a branch's queued commands. It returns the requests that later
// steps of the pass must answer: approvals, applies, cancels and requests to plan one stack.
func (st *State) readPushCommands() (requests []hosted.Command) {
	s := &st.Push
	r := st.Rollout
	for _, c := range st.Commands {
		c.Push = cmp.Or(c.Push, c.Cancel)
		fromPullRequest := c.Push != nil && c.Push.PullRequest != 0
		switch {
		case c.Push != nil && c.Push.Since != "":
			s.startFrom(c.Push.Since)
		case c.Verb == verbReopened:
			st.Issues.observeReopen(c.Reopened, c.Stacks)
		case c.Verb == verbRecheck:
			s.recheck(r, c.Stacks)
		case c.Push != nil && c.Push.Operation != nil:
			requests = append(requests, c)
		case fromPullRequest && (r == nil || s.Notices[c.Push.PullRequest] == nil):
			st.queueReply(closedReply)
		case c.Verb == hosted.VerbPlan && r != nil && r.Status == v1.RolloutApplying:
			st.queueReply("**Command refused:** an apply is in progress. Wait for it to end.")
		case c.Verb == hosted.VerbPlan && r != nil:
			s.replan(r)
			s.noteAsker(c.Push)
		case c.Push != nil:
			requests = append(requests, c)
		}
		st.RedirectReplies(c.Push)
	}
	st.Consumed = len(st.Commands)
	return requests
}

// startFrom sets the commit with which the branch's first push is compared. It does nothing once the branch has such a commit.
func (b *Branch) startFrom(commit string) {
	if b.Scanned == "" {
		b.Tip = commit
		b.Scanned = commit
	}
}

// recheck makes stacks pending again, so that the branch plans them unless a pull request has applied their current code.
func (b *Branch) recheck(r *hosted.Rollout, keys []string) {
	for _, key := range keys {
		b.addPending(r, key)
	}
	b.Due = true
}

// replan has every stack of the branch's rollout planned again. A tip that could not be scanned is tried again too.
func (b *Branch) replan(r *hosted.Rollout) {
	promotion := b.Promotion
	for _, key := range r.Keys() {
		b.addPending(r, key)
	}
	if slices.ContainsFunc(r.Members, (*hosted.Member).FailedInApply) { // the rest of the release must not wait for the next one
		b.Promotion = promotion
	}
	outdate(r, requested)
	b.Tip = b.Scanned
}

// dropFinished removes the pending stacks that the branch's current rollout has applied or found unchanged.
func (b *Branch) dropFinished(r *hosted.Rollout) {
	if r == nil || r.Retired() {
		return
	}
	b.Due = b.Due || (!b.KnowsHolds && len(b.Pending) > 0)
	b.endHolds(r)
	finished := r.Finished()
	switch {
	case r.Stale:
	case b.Promotion != nil: // the tip has further changes
		b.Promotion.Keys = slices.DeleteFunc(b.Promotion.Keys, func(key string) bool { return slices.Contains(finished, key) })
		if len(b.Promotion.Keys) == 0 {
			b.leavePromotion(r)
		}
	default:
		for _, key := range finished {
			delete(b.Pending, key)
		}
	}
}

// listPushes returns the pushes whose changes an apply of the stack would receive, or nil if they are not known.
func (p *pendingStack) listPushes(key string) []string {
	switch {
	case len(p.Pushes)+len(p.Commits)+len(p.Authors) == 0: // it only differs from the branch
		return []string{key}
	case len(p.Pushes) == stackCommitsMax:
		return nil
	}
	return p.Pushes
}

// addPending makes a stack pending if it is not yet, and returns its entry. r is the branch's current rollout, or nil.
func (b *Branch) addPending(r *hosted.Rollout, key string) *pendingStack {
	b.leavePromotion(r)
	if b.Pending == nil {
		b.Pending = map[string]*pendingStack{}
	}
	if b.Pending[key] == nil {
		b.Pending[key] = &pendingStack{}
		// A newly pending stack needs a new plan. Otherwise its earlier result in the rollout would count as having
		// applied the new changes.
		outdateStack(r, key, baseChanged)
	}
	return b.Pending[key]
}

// ObservePush begins a branch's pass. It forgets the pending stacks that are finished, and consumes the queued
// commands. It returns the requests that later steps must answer, and whether the pass must read the forge.
func (st *State) ObservePush() (requests []hosted.Command, needsForge bool) {
	if st.Repository.PlanOnly { // the repository is connected for plans only, so another tool applies the branch's commits
		st.Consumed = len(st.Commands)
		return nil, false
	}

	s := &st.Push
	st.RedirectReplies(s.Requester)
	s.completeRequests(st.Rollout)
	s.dropFinished(st.Rollout)
	requests = st.readPushCommands()
	if st.Rollout.HasQueuedApply() {
		st.ScheduleAfter(st.Poll)
	}
	return requests, s.Scanned != "" && st.pushNeedsForge()
}

// pendingOf returns the record of a stack's unapplied changes on this branch or, for a pull request, on its base
// branch. The result is empty if the stack has none.
func (st *State) pendingOf(key string) *pendingStack {
	return cmp.Or(st.Push.Pending[key], st.base.Pending[key], &pendingStack{})
}

// InheritPending gives a rollout's stacks what follows from the unapplied changes on their
// branch: stricter requirements, and their former keys, state addresses and dependencies.
func (st *State) InheritPending(r *hosted.Rollout) {
	st.inheritCutovers(r)
	if st.PullRequest.Merged && st.Rollout != nil {
		r.InheritFromMerged(st.Rollout)
	}
	for _, m := range r.Members {
		m.ObserveObjectors(rollout.Union(st.pendingOf(m.Key).Objectors, st.pendingOf(formerKey(m, r.Removed)).Objectors))
	}
	if len(st.Push.Pending)+len(st.base.Pending) == 0 {
		return
	}
	aliases := st.indexAliases()
	for _, m := range r.Members {
		own := st.pendingOf(m.Key)
		former := st.pendingOf(formerKey(m, r.Removed))
		m.InheritPending(hosted.PendingChange{
			Requires:      combinePending(st.pendingOf, aliases, r, m),
			RenamedFrom:   cmp.Or(own.RenamedFrom, former.RenamedFrom),
			FormerState:   cmp.Or(former.FormerState, own.FormerState),
			FormerBackend: own.FormerBackend,
		})
	}
}

// inheritCutovers records in a rollout the dependencies that the branch's unapplied changes take
// away from stacks. For a pull request, it includes the base branch's pending stacks that the pull
// request does not plan. A branch's own rollout already has every pending stack that still exists.
func (st *State) inheritCutovers(r *hosted.Rollout) {
	cutovers := map[string][]string{}
	for key, pending := range st.base.Pending {
		isDeleted := slices.ContainsFunc(r.Removed, func(gone api.RemovedStack) bool { return r.CoversRemoved(gone, key) })
		if len(pending.FormerDependencies) > 0 && !isDeleted {
			cutovers[key] = pending.FormerDependencies
		}
	}
	for _, m := range r.Members {
		if keys := rollout.Union(st.pendingOf(m.Key).FormerDependencies, st.pendingOf(formerKey(m, r.Removed)).FormerDependencies); len(keys) > 0 {
			cutovers[m.Key] = keys
		}
	}
	r.InheritCutovers(cutovers)
}

// combinePending returns the strictest requirements that the branch's unapplied changes put
// on a stack, under its own key, its aliases and its former keys.
func combinePending(pendingOf func(key string) *pendingStack, aliases aliasIndex, r *hosted.Rollout, m *hosted.Member) (all require.Set) {
	for _, key := range append(aliases.listKeys(m), formerKey(m, r.Removed)) {
		all = all.Strictest(pendingOf(key).Set)
	}
	return all
}

// hasEndedRequirements reports whether the rollout has inherited a requirement from a change
// on the base branch that is no longer pending.
func (st *State) hasEndedRequirements() bool {
	aliases := st.indexAliases()
	return slices.ContainsFunc(st.Rollout.Members, func(m *hosted.Member) bool {
		left := combinePending(st.pendingOf, aliases, st.Rollout, m)
		return !m.Inherits.LoweredBy(left).IsZero() || len(left.Owners) < len(m.Inherits.Owners)
	})
}

// PushSubject returns the name under which the server processes the pushes to an environment branch. For "", it returns
// the name for the default branch.
func PushSubject(envBranch string) string {
	if envBranch == "" {
		return v1.RolloutPush
	}
	return v1.RolloutPush + "/" + envBranch
}

// pushedBranch returns the name of the branch whose pushes are being planned: an environment branch, or else the
// default branch.
func (st *State) pushedBranch() string {
	if st.Rollout != nil && st.Rollout.EnvBranch.Name != "" {
		return st.Rollout.EnvBranch.Name
	}
	return cmp.Or(st.EnvBranch.Name, st.DefaultBranch)
}

// PushedTip returns the newest fetched commit of the environment branch in f.EnvBranch, or of the default branch if
// there is no environment branch.
func (f Facts) PushedTip() string { return cmp.Or(f.EnvBranch.Tip, f.FetchedTip) }
