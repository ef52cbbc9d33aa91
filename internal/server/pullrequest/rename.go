package pullrequest

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/stack"
)

// renamedFrom returns the former key of a new stack with local state, or "".
func (r *selector) renamedFrom(s stack.Stack) string {
	if _, existed := r.former.Graph.Stack(s.Key); existed || s.State.Type != "local" {
		return ""
	}
	for _, old := range r.former.Scan.Stacks {
		_, remains := r.head.Graph.Stack(old.Key)
		moved := old.Key.Instance == s.Key.Instance && slices.Contains(r.out.Removed, api.RemovedStack{Key: old.Key.Path, RenamedTo: s.Key.Path})
		if !remains && old.State.Type == "local" && (moved || old.State.Address() == s.State.Address()) {
			return old.Key.String()
		}
	}
	return ""
}

// noteMove warns about what a stack leaves behind: its former state, or the policies of
// the key whose state it takes over. Local state has its own checks.
func (r *selector) noteMove(m *rollout.Member, s stack.Stack) {
	if from, err := stack.ParseKey(m.MovedFrom); err == nil && m.MovedFrom != "" { // Git may not see a rename
		r.out.Warnings = r.head.Config.NoteLostPolicies(r.out.Warnings, from.Path, s.Key.Path)
	}
	old, _ := r.former.Graph.Stack(s.Key)
	if was, now := old.State.Address(), s.State.Address(); was != now && was.ID != "" && now.ID != "" && (was.Type != "local" || now.Type != "local") {
		m.LeavesState = true
		r.out.Warnings = append(r.out.Warnings, fmt.Sprintf("the state of %s changes from %s %s to %s %s, and is not migrated: "+
			"copy it before the apply, or its resources will be created again", s.Key, was.Type, was.ID, now.Type, now.ID))
	}
}

// previewRenames returns the server stacks by key as they will be after the merge: a
// renamed key without state takes over the stack of its former key.
func (p *pass) previewRenames(ctx context.Context, r *rollout.Remote, renamed map[string]string) (map[string]postgres.RepositoryStack, error) {
	if len(renamed) == 0 {
		return p.stacks, nil
	}
	withState, err := p.Store.KeysWithState(ctx, p.repository.ID)
	stacks := maps.Clone(p.stacks)
	for _, m := range r.Members {
		from := renamed[m.Key]
		if stacks[from].Stack == "" || !slices.Contains(withState, from) || slices.Contains(withState, m.Key) {
			continue
		}
		m.MovedFrom, stacks[m.Key] = from, stacks[from]
		delete(stacks, from)
		r.Warnings = append(r.Warnings, fmt.Sprintf("%s takes over the state of %s when this is merged", m.Key, from))
	}
	r.Removed = slices.DeleteFunc(r.Removed, func(s api.RemovedStack) bool {
		left := slices.ContainsFunc(withState, func(key string) bool { return matchesStack(s.Key, key) && stacks[key].Stack != "" })
		if left || !slices.ContainsFunc(withState, func(key string) bool { return matchesStack(s.Key, key) }) {
			return false
		}
		r.Retract(stack.Moved, s.Key)
		return true
	})
	return stacks, err
}

// completeRenames carries out what [pass.previewRenames] announced for a merged pull request.
func (p *pass) completeRenames(ctx context.Context) error {
	if p.rollout == nil || p.PullRequest.Base != p.rollout.BaseBranch(p.DefaultBranch) {
		return nil
	}
	for _, m := range p.rollout.Members {
		if !p.awaitsRename(m) {
			continue
		}
		var moved bool
		var err error
		// A plan with changes suggests that the state is another stack's.
		if p.rollout.Head == p.PullRequest.Head && !m.Is(api.StackPlanned, api.StackConditional, api.StackRefused) {
			moved, err = p.Store.RenameRepositoryStack(ctx, p.repository, p.subject, m.MovedFrom, m.Key)
		}
		if err != nil {
			return err
		}
		if !moved {
			p.queueReply("**The state of " + report.Code(m.MovedFrom) + " was not moved:** the merged commit was not planned, its plan had changes, or " + report.Code(m.Key) +
				" has its own state. Copy it with `assize state pull` and `assize state push`.")
		}
	}
	stacks, err := p.Store.RepositoryStacks(ctx, p.repository.ID)
	p.stacks = stacks
	return err
}

// awaitsRename reports whether a member's state still belongs to its former key.
func (p *pass) awaitsRename(m *rollout.Member) bool {
	return m.State.Type == "local" && m.Stack != "" && m.Stack == p.stacks[m.MovedFrom].Stack
}

// refuseMissedRename fails the rollout of a rename that was merged before it was planned.
// Applying the new key from an empty state would create every resource again.
func (p *pass) refuseMissedRename(r *rollout.Remote) *rollout.Remote {
	i := slices.IndexFunc(r.Members, p.awaitsRename)
	if i < 0 {
		return r
	}
	message := fmt.Sprintf("the state of %s was not moved to %s, because the merged commit had no plan without changes; copy it with assize state pull and assize state push",
		r.Members[i].MovedFrom, r.Members[i].Key)
	if !r.Rules.OnMerge { // no rollout will show the error
		p.queueReply("**Rename incomplete:** " + report.Code(message))
	}
	return &rollout.Remote{Tip: r.Tip, EnvBranch: r.EnvBranch, Rules: r.Rules, Rollout: v1.Rollout{Commit: r.Commit, BaseCommit: r.BaseCommit, Error: message}}
}
