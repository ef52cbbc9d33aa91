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
		left := slices.ContainsFunc(withState, func(key string) bool { return stack.Selects(s.Key, key) && stacks[key].Stack != "" })
		if left || !slices.ContainsFunc(withState, func(key string) bool { return stack.Selects(s.Key, key) }) {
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
