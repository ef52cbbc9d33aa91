package flow

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/stack"
)

// PreviewRenames returns the server's stacks by key, as they will be after the pull request's renames are merged. A new key that
// has no state of its own takes over the server stack of its former key. It adds a warning to the rollout for each such takeover.
func (st *State) PreviewRenames(r *hosted.Rollout, renamed map[string]string, withState []string) map[string]hosted.ServerStack {
	stacks := maps.Clone(st.Stacks)
	for _, m := range r.Members {
		from := renamed[m.Key]
		// For a renamed stack whose state is not local, use the server stack of its old key only while the pull request
		// is open. The merge swaps the server stacks of the old and new keys, and nothing tells whether that swap has
		// happened yet.
		renamesRemote := m.Renames && m.State.Type != "local" && st.PullRequest.Open
		takesStack := renamesRemote && stacks[m.Key].Stack != "" && !slices.Contains(withState, from)
		takesState := m.State.Type == "local" && slices.Contains(withState, from)
		succeeds := stacks[from].Stack != "" && (takesStack || takesState)
		if !succeeds || slices.Contains(withState, m.Key) {
			continue
		}
		m.SucceedStack(from)
		stacks[m.Key] = stacks[from]
		delete(stacks, from)
		if takesState {
			former, _ := stack.ParseKey(from)
			r.Retract(stack.Moved, former.Path)
		}
		taken := "the variables, history and access"
		if takesState {
			taken = "the state"
		}
		r.AddWarnings(fmt.Sprintf("%s takes over %s of %s when this is merged", m.Key, taken, from))
	}
	r.SettleRemovals(func(s api.RemovedStack) bool {
		left := slices.ContainsFunc(withState, func(key string) bool { return stack.Selects(s.Key, key) && stacks[key].Stack != "" })
		return !left && slices.ContainsFunc(withState, func(key string) bool { return stack.Selects(s.Key, key) })
	})
	return stacks
}

// SelectRenames returns the renamed stacks of a merged pull request that must now take over the
// server stack of their former key. It replies about each rename that cannot be completed safely.
func (st *State) SelectRenames() (renamed []*hosted.Member) {
	r := st.Rollout
	if r == nil || st.PullRequest.Base != r.BaseBranch(st.DefaultBranch) {
		return nil
	}
	for _, m := range r.Members {
		switch {
		case m.Renames && r.Head == st.PullRequest.Head && st.usesFormerStack(m):
			renamed = append(renamed, m)
		case !st.awaitsRename(m), m.DeclaresRename(): // nothing to do, or a declared rename, which [State.SelectLateRenames] completes
		// Do not move the state to the stack's new key if the merged commit was not planned, or if its plan has
		// changes, which suggests that the state belongs to a different stack.
		case r.Head != st.PullRequest.Head || m.HasPlan() || m.Is(api.StackRefused):
			st.ReportUnmoved(m)
		default:
			renamed = append(renamed, m)
		}
	}
	return renamed
}

// SelectLateRenames returns the members whose declared rename of a local state must be completed because their commit
// has reached its branch. After a direct push or an unplanned merge, nothing else would complete these renames. It
// returns none unless the commit is the branch's tip, because a later commit may have reverted the rename.
func (st *State) SelectLateRenames(commit string, members []*hosted.Member) []*hosted.Member {
	if (st.Kind != v1.RolloutPush && !st.IsMergedIntoApplyBase()) || commit != st.PushedTip() {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(members), func(m *hosted.Member) bool { return m.State.Type != "local" || !m.DeclaresRename() })
}

// MayHaveRenamed reports whether another pull request renames stacks, and may have been merged without the server
// having handled the merge. Until the server has, the new keys lack their stacks' variables, locks and records.
func (st *State) MayHaveRenamed(c Contributor) bool {
	mergeUnread := !c.MergeSeen && c.Failures < attemptsMax
	return c.Renames && mergeUnread && c.PullRequest.Number != st.PullRequest.Number
}

// ReportUnmoved replies that a renamed stack has not received the state of its former key, and says how to copy that state.
func (st *State) ReportUnmoved(m *hosted.Member) {
	st.queueReply("**The state of " + report.Code(m.MovedFrom) + " was not moved:** the merged commit was not planned, its plan had changes, or " + report.Code(m.Key) +
		" has its own state. Copy it with `assize state pull` and `assize state push`.")
}

// awaitsRename reports whether a renamed member has a local state that the server still stores under the member's former key.
func (st *State) awaitsRename(m *hosted.Member) bool {
	return m.State.Type == "local" && st.usesFormerStack(m)
}

func (st *State) usesFormerStack(m *hosted.Member) bool {
	hasFormerStack := m.Stack != "" && m.Stack == st.Stacks[m.MovedFrom].Stack
	return hasFormerStack && (m.State.Type == "local" || st.Stacks[m.Key].Stack != "")
}

// serverStackOf returns the server stack in which a member's runs execute. Until a rename is
// completed, that is the stack of the member's former key.
func (st *State) serverStackOf(m *hosted.Member) hosted.ServerStack {
	if former := st.Stacks[m.MovedFrom]; m.Stack != "" && m.Stack == former.Stack {
		return former
	}
	return st.Stacks[m.Key]
}

// ObserveRenames outdates the unapplied plans of a merged pull request that has renamed stacks. The merge has swapped
// the server stacks of the old and new keys, along with their locks and names, so the plans must be made again.
func (st *State) ObserveRenames() {
	if st.Rollout == nil {
		return
	}
	for _, m := range st.Rollout.Members {
		if m.Renames && st.Rollout.Rules.OnMerge && len(st.Rollout.Unapplied()) > 0 {
			outdate(st.Rollout, replaced)
		}
	}
}

// RefuseMissedRename returns a failed rollout instead of r if the pull request renames a stack, but was merged
// before the rename was planned. The new key then has no state, and applying it would create every resource again.
func (st *State) RefuseMissedRename(r *hosted.Rollout) *hosted.Rollout {
	i := slices.IndexFunc(r.Members, st.awaitsRename)
	if i < 0 {
		return r
	}
	message := fmt.Sprintf("the state of %s was not moved to %s, because the merged commit had no plan without changes; copy it with assize state pull and assize state push",
		r.Members[i].MovedFrom, r.Members[i].Key)
	if !r.Rules.OnMerge { // this repository applies before merging, so no rollout will show the error; reply instead
		st.queueReply("**Rename incomplete:** " + report.Prose(message))
	}
	return &hosted.Rollout{Baseline: hosted.Baseline{Tip: r.Tip, EnvBranch: r.EnvBranch, Rules: r.Rules}, Rollout: v1.Rollout{Commit: r.Commit, BaseCommit: r.BaseCommit, Error: message}}
}

// forgetFinishedRenames lets an open pull request's stacks forget the former keys that they have inherited from the
// base branch, once that branch has no unapplied changes to them. A new rollout would not have those keys either.
func (st *State) forgetFinishedRenames() {
	for _, m := range st.Rollout.Members {
		if st.PullRequest.Open && !st.base.mayBeUnapplied(m.Key) {
			m.ObserveFinishedRename()
		}
	}
}

// HasPendingRename reports whether any stack of a rollout has been renamed on its branch, and has not been applied since.
func (st *State) HasPendingRename(r *hosted.Rollout) bool {
	return slices.ContainsFunc(r.Members, func(m *hosted.Member) bool { return st.pendingOf(m.Key).RenamedFrom != "" })
}

// FailUnmovedStacks fails the renamed stacks that have not received the state of their former key, because
// an apply would create every resource again. withState are the keys for which the server holds a state.
func (st *State) FailUnmovedStacks(r *hosted.Rollout, withState []string) {
	for _, m := range r.Members {
		if from := st.pendingOf(m.Key).RenamedFrom; slices.Contains(withState, from) && !slices.Contains(withState, m.Key) {
			m.FailUnmoved(from)
		}
	}
}

// formerKey returns the key that a stack had before a change renamed it, or "" if the change does not rename the stack.
func formerKey(m *hosted.Member, removed []api.RemovedStack) string {
	directory, _, _ := strings.Cut(m.Key, ":")
	for _, gone := range removed {
		if gone.RenamedTo == directory && m.MovedFrom == "" {
			return gone.Key + strings.TrimPrefix(m.Key, directory)
		}
	}
	return m.MovedFrom
}
