package flow

import (
	"cmp"
	"maps"
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/approval"
	"github.com/assize-iac/assize/internal/rollout/remote"
	"github.com/assize-iac/assize/internal/rollout/require"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/statemove"
)

const (
	CommitsMax = 500 // the number of commits that are searched for merged pull requests
	allStacks  = "**"
)

// A Branch tracks changes on the default branch, or an environment branch, that may not be applied yet.
type Branch struct {
	Tip     string                   `json:"tip,omitempty"`
	Scanned string                   `json:"scanned,omitempty"` // the last tip that could be read
	Pending map[string]*pendingStack `json:"pending,omitempty"` // by key
	Due     bool                     `json:"due,omitempty"`     // Pending may differ from the rollout

	reviews []remote.MergedReview // as read by this pass; not stored

	// For the next rollout.
	Removed   []api.RemovedStack `json:"removed,omitempty"`
	Warning   string             `json:"warning,omitempty"`
	Requested bool               `json:"requested,omitempty"` // a user waits for the next rollout, even if it is empty

	// The commits and merges since Pending was last empty.
	Commits []string `json:"commits,omitempty"`
	Merges  []int    `json:"merges,omitempty"` // pull requests whose stacks have been added

	Within    map[string]bool     `json:"within,omitempty"`    // by key: the plan stays within its merged pull request's
	Requester *remote.PushRequest `json:"requester,omitempty"` // of the last apply

	WaitsFor int `json:"waits_for,omitempty"` // a merged pull request whose own apply waits

	Status    string          `json:"status,omitempty"`    // digest of the commit status
	Unsettled bool            `json:"unsettled,omitempty"` // the commit status is not a success
	Notices   map[int]*notice `json:"notices,omitempty"`   // by merged pull request
	Replies   []pushReply     `json:"replies,omitempty"`   // not sent yet
}

// observeStart remembers the request that has started the branch's apply, so that later replies go to its author.
func (b *Branch) observeStart(request *remote.PushRequest) { b.Requester = request }

// observeRestore voids the approvals of all pending stacks after a restore from a backup, because the lost server may have used them.
// A subject that follows a branch must also read its tip again: the lost server may have written the status of a newer commit.
func (b *Branch) observeRestore(followsBranch bool) {
	for key := range b.Pending {
		b.spend(key, approval.Spent{All: true})
	}
	b.Due = followsBranch
}

// A pendingStack has changed on the default branch, and is not known to be applied.
type pendingStack struct {
	require.Set // the owners of its changed files, and the requirements that those changes have lowered

	After         []string               `json:"after,omitempty"`
	FormerBackend statemove.Backend      `json:"former_backend,omitzero"` // of FormerState, if a runner can read it
	RenamedFrom   string                 `json:"renamed_from,omitempty"`
	FormerState   stack.State            `json:"former_state,omitzero"` // before the first change of its address
	Source        *mergedSource          `json:"source,omitempty"`
	Spent         map[int]approval.Spent `json:"spent,omitempty"` // what the branch's applies have used of the approvals, by merged pull request

	FormerDependencies []string `json:"former_dependencies,omitempty"` // of all its unapplied changes

	Requested bool          `json:"requested,omitempty"` // a user asked for the plan, so no pull request's apply replaces it
	By        *run.Actor    `json:"by,omitempty"`        // the user who asked for the plan
	Operation api.Operation `json:"operation,omitzero"`
	// Unknown are the replacements of Operation that a failed apply may have made.
	Unknown []string `json:"unknown,omitempty"`

	// Edits are the imports and state removals that merged pull requests have left unapplied.
	// Without them, the plan would create or destroy those resources.
	Edits api.Operation `json:"edits,omitzero"`
}

// spend marks changes of a pending stack as applied, so that the approvals of its merged pull request do not cover them a second time.
func (b *Branch) spend(key string, used approval.Spent) {
	if p := b.pendingOf(key); p.Source != nil {
		p.Spent = maps.Collect(maps.All(p.Spent))
		p.Spent[p.Source.PullRequest] = p.Spent[p.Source.PullRequest].Add(used)
	}
}

// pendingOf returns what the branch has pending for a stack. The result is empty if the stack is not pending.
func (b *Branch) pendingOf(key string) *pendingStack { return cmp.Or(b.Pending[key], &pendingStack{}) }

// pushNeedsForge reports whether the pass must read the forge. Mere progress of plans is no reason to.
func (st *State) pushNeedsForge() bool {
	r := st.Rollout
	hasNews := st.Hinted || len(st.Commands) > 0
	if hasNews || st.Push.Due || st.Diverged {
		return true
	}
	if r == nil {
		return false
	}
	replan, apply := r.NextApplies()
	justFinished := !r.Busy() && st.SavedStatus != r.Status
	return r.Stale || justFinished || len(replan)+len(apply) > 0
}

// readPushCommands consumes the commands, and returns those for the gate.
func (st *State) readPushCommands() (requests []remote.Command) {
	s := &st.Push
	r := st.Rollout
	for _, c := range st.Commands {
		fromPullRequest := c.Push != nil && c.Push.PullRequest != 0
		switch {
		case c.Push != nil && c.Push.Since != "":
			s.startFrom(c.Push.Since)
		case c.Verb == verbRecheck:
			s.recheck(r, c.Stacks[0])
		case c.Push != nil && c.Push.Operation != nil:
			requests = append(requests, c)
		case fromPullRequest && (r == nil || s.Notices[c.Push.PullRequest] == nil):
			st.queueReply(closedReply)
		case c.Verb == remote.VerbPlan && r != nil && r.Status == v1.RolloutApplying:
			st.queueReply("**Command refused:** an apply is in progress. Wait for it to end.")
		case c.Verb == remote.VerbPlan && r != nil:
			s.replan(r)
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

// recheck makes a stack pending again, so that the branch plans it unless a pull request has applied its current code.
func (b *Branch) recheck(r *remote.Rollout, key string) {
	b.addPending(r, key)
	b.Due = true
}

// replan has every stack of the branch's rollout planned again. A tip that could not be scanned is tried again too.
func (b *Branch) replan(r *remote.Rollout) {
	for _, key := range r.Keys() {
		b.addPending(r, key)
	}
	outdate(r, requested)
	b.Tip = b.Scanned
}

// dropFinished removes the pending stacks that the branch's current rollout has applied or found unchanged.
func (b *Branch) dropFinished(r *remote.Rollout) {
	if r != nil && !r.Stale {
		for _, key := range r.Finished() {
			delete(b.Pending, key)
		}
	}
}

// addPending returns the pending stack with a key, which it adds if necessary.
func (b *Branch) addPending(r *remote.Rollout, key string) *pendingStack {
	if b.Pending == nil {
		b.Pending = map[string]*pendingStack{}
	}
	if b.Pending[key] == nil {
		b.Pending[key] = &pendingStack{}
		outdateStack(r, key, baseChanged) // otherwise the stack's earlier result would count as finishing it
	}
	return b.Pending[key]
}

// ObservePush forgets the finished stacks and consumes the commands. It returns those for the gate.
func (st *State) ObservePush() (requests []remote.Command, needsForge bool) {
	if st.Repository.PlanOnly { // the other tool applies these commits
		st.Consumed = len(st.Commands)
		return nil, false
	}

	s := &st.Push
	st.RedirectReplies(s.Requester)
	s.completeRequests(st.Rollout)
	s.dropFinished(st.Rollout)
	requests = st.readPushCommands()
	return requests, s.Scanned != "" && st.pushNeedsForge()
}

// pendingOf returns what the subject's branch, or a pull request's base, has pending for a stack. It may be empty.
func (st *State) pendingOf(key string) *pendingStack {
	return cmp.Or(st.Push.Pending[key], st.basePending[key], &pendingStack{})
}

// InheritPending gives the stacks of a rollout the requirements, former keys, former states and former
// dependencies of their branch's unapplied changes.
func (st *State) InheritPending(r *remote.Rollout) {
	st.inheritCutovers(r)
	if st.PullRequest.Merged && st.Rollout != nil { // later rollouts are not compared with its base
		for _, m := range st.Rollout.Members {
			if was := m.Ties.StateChange.Was; was.ID != "" && r.Member(m.Key) != nil {
				r.Member(m.Key).Ties.StateChange.Was = was
				r.Member(m.Key).Locations.Left = m.Locations.Left
			}
		}
	}
	if len(st.Push.Pending)+len(st.basePending) == 0 {
		return
	}
	aliases := st.indexAliases()
	for _, m := range r.Members {
		m.Inherits = m.Inherits.Strictest(combinePending(st.pendingOf, aliases, r, m))
		m.Requires = m.Inherits.Strictest(m.Requires)
		own := st.pendingOf(m.Key)
		former := st.pendingOf(formerKey(m, r.Removed))

		m.RenamedFrom = cmp.Or(own.RenamedFrom, former.RenamedFrom, m.RenamedFrom)
		m.Ties.StateChange.Was = cmp.Or(former.FormerState, own.FormerState, m.Ties.StateChange.Was)
		if own.FormerBackend.ID != "" {
			m.Locations.Left = own.FormerBackend
		}
	}
}

// inheritCutovers also covers the readers that a pull request does not plan. A branch's rollout has every
// pending stack that still exists.
func (st *State) inheritCutovers(r *remote.Rollout) {
	cutovers := map[string][]string{}
	for key, pending := range st.basePending {
		isDeleted := slices.ContainsFunc(r.Removed, func(gone api.RemovedStack) bool { return coversRemoved(r, gone, key) })
		if len(pending.FormerDependencies) > 0 && !isDeleted {
			cutovers[key] = pending.FormerDependencies
		}
	}
	for _, m := range r.Members {
		if keys := rollout.Union(st.pendingOf(m.Key).FormerDependencies, st.pendingOf(formerKey(m, r.Removed)).FormerDependencies); len(keys) > 0 {
			cutovers[m.Key] = keys
		}
		if st.PullRequest.Merged && st.Rollout != nil && st.Rollout.Member(m.Key) != nil { // later rollouts are not compared with its base
			m.FormerDependencies = rollout.Union(m.FormerDependencies, st.Rollout.Member(m.Key).FormerDependencies)
		}
	}

	r.PendingCutovers = nil
	if len(cutovers) > 0 {
		r.PendingCutovers = cutovers
	}
}

// combinePending returns what the branch's unapplied changes require of a stack, under any of its keys.
func combinePending(pendingOf func(key string) *pendingStack, aliases aliasIndex, r *remote.Rollout, m *remote.Member) (all require.Set) {
	for _, key := range append(aliases.listKeys(m), formerKey(m, r.Removed)) {
		all = all.Strictest(pendingOf(key).Set)
	}
	return all
}

// hasEndedRequirements reports whether the rollout has inherited a requirement from a change that is no longer pending.
func (st *State) hasEndedRequirements() bool {
	aliases := st.indexAliases()
	return slices.ContainsFunc(st.Rollout.Members, func(m *remote.Member) bool {
		left := combinePending(st.pendingOf, aliases, st.Rollout, m)
		return !m.Inherits.LoweredBy(left).IsZero() || len(left.Owners) < len(m.Inherits.Owners)
	})
}

// PushSubject names the subject that follows an environment branch, or the default branch for "".
func PushSubject(envBranch string) string {
	if envBranch == "" {
		return v1.RolloutPush
	}
	return v1.RolloutPush + "/" + envBranch
}

// pushedBranch returns the name of the branch that a push subject follows.
func (st *State) pushedBranch() string {
	if st.Rollout != nil && st.Rollout.EnvBranch.Name != "" {
		return st.Rollout.EnvBranch.Name
	}
	return cmp.Or(st.EnvBranch.Name, st.DefaultBranch)
}

// PushedTip returns the fetched tip of the subject's environment branch, or else of the default branch.
func (f Facts) PushedTip() string { return cmp.Or(f.EnvBranch.Tip, f.FetchedTip) }
