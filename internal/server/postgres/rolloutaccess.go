package postgres

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

const sqlStacksOutsideProject = `
	SELECT id, project FROM stacks WHERE id = ANY (@ids) AND project <> @project`

// deniedStacks returns the IDs of the stacks on which who lacks a permission that they have in
// the repository's project. A stack that was moved or linked is governed by its own project.
func (v *View) deniedStacks(ctx context.Context, who identity.Principal, needs identity.Permission, repository forge.Repository, ids []string) (map[string]bool, error) {
	if who.Kind == identity.Server {
		return nil, nil
	}
	grants, err := v.grantsOf(ctx, who)
	if err != nil {
		return nil, err
	}
	rows, err := v.tx.Query(ctx, sqlStacksOutsideProject, pgx.NamedArgs{"ids": ids, "project": repository.Project})
	if err != nil {
		return nil, err
	}
	outside, err := pgx.CollectRows(rows, pgx.RowToStructByPos[struct{ ID, Project string }])
	denied := map[string]bool{}
	for _, s := range outside {
		if !identity.Allowed(grants, needs, identity.Scope{Organisation: repository.Organisation, Project: s.Project, Stack: s.ID}) {
			denied[s.ID] = true
		}
	}
	return denied, err
}

// deniedKeys returns the keys of the rollout's stacks on which who lacks the permission.
func (v *View) deniedKeys(ctx context.Context, who identity.Principal, needs identity.Permission, repository forge.Repository, r *hosted.Rollout) (keys []string, _ error) {
	var ids []string
	for _, m := range r.Members {
		ids = append(ids, m.Stack)
	}
	denied, err := v.deniedStacks(ctx, who, needs, repository, ids)
	for _, m := range r.Members {
		if denied[m.Stack] {
			keys = append(keys, m.Key)
		}
	}
	return keys, err
}

// RolloutDocument returns a rollout without the stacks whose runs who may not read.
func (v *View) RolloutDocument(ctx context.Context, who identity.Principal, id string) (hosted.Shown, error) {
	r, repository, err := v.Rollout(ctx, who, id)
	if err != nil {
		return hosted.Shown{}, err
	}
	hidden, err := v.deniedKeys(ctx, who, identity.RunRead, repository, r)
	if err != nil {
		return hosted.Shown{}, err
	}
	if err := v.hideReplayedPlans(ctx, who, repository, r.PolicyChange); err != nil {
		return hosted.Shown{}, err
	}
	return r.HideStacks(hidden), nil
}

const sqlStacksOfKeys = `
	SELECT jsonb_object_agg(key, stack) FROM repository_stacks WHERE repository = @repository AND key = ANY (@keys)`

// hideReplayedPlans removes the findings of changed policies in plans that who may not read. Their
// stacks need not be members of the rollout.
func (v *View) hideReplayedPlans(ctx context.Context, who identity.Principal, repository forge.Repository, change *v1.PolicyChange) error {
	if change == nil || len(change.Plans) == 0 {
		return nil
	}

	var keys []string
	for _, p := range change.Plans {
		keys = append(keys, p.Key)
	}
	var ids map[string]string
	if err := v.tx.QueryRow(ctx, sqlStacksOfKeys, pgx.NamedArgs{"repository": repository.ID, "keys": keys}).Scan(&ids); err != nil {
		return err
	}
	denied, err := v.deniedStacks(ctx, who, identity.RunRead, repository, slices.Collect(maps.Values(ids)))
	if err != nil {
		return err
	}

	change.Plans = slices.DeleteFunc(change.Plans, func(p v1.PolicyChangePlan) bool { return denied[ids[p.Key]] })
	if hidden := len(keys) - len(change.Plans); hidden > 0 {
		change.Replayed -= hidden
		change.Note = strings.TrimSpace(change.Note + " The plans of stacks that you cannot see are not shown.")
	}
	return nil
}

const sqlMemberStacks = `
	SELECT jsonb_agg(jsonb_build_object('key', m->'key', 'stack', m->'stack'))
	FROM rollouts, jsonb_array_elements(nullif(members, 'null')) m WHERE id = @id`

// listedDocuments is [View.RolloutDocument] for rollouts that were read without their members. Their
// blockers, checks and cost still report on stacks.
func (v *View) listedDocuments(ctx context.Context, who identity.Principal, repositories map[string]forge.Repository, found []*hosted.Rollout) (_ []v1.Rollout, err error) {
	var grants []identity.Grant
	if who.Kind != identity.Server {
		if grants, err = v.grantsOf(ctx, who); err != nil {
			return nil, err
		}
	}

	docs := make([]v1.Rollout, len(found))
	for i, r := range found {
		repository := repositories[r.Repository]
		if who.Kind == identity.Server || identity.Allowed(grants, identity.RunRead, identity.Scope{Organisation: repository.Organisation}) {
			docs[i] = r.Document()
			continue
		}

		var members hosted.Members
		if err := v.tx.QueryRow(ctx, sqlMemberStacks, pgx.NamedArgs{"id": r.ID}).Scan(&members); err != nil {
			return nil, err
		}
		r.CompleteDecoding(members, r.Number)
		hidden, err := v.deniedKeys(ctx, who, identity.RunRead, repository, r)
		if err != nil {
			return nil, err
		}
		if err := v.hideReplayedPlans(ctx, who, repository, r.PolicyChange); err != nil {
			return nil, err
		}

		docs[i] = r.WithoutMembers().HideStacks(hidden).Document
	}
	return docs, nil
}

// permitMembers requires the permission of c on each of the rollout's stacks that the patterns select, or on all its
// stacks if there are no patterns. A refusal is audited with the stack's scope.
func (v *View) permitMembers(ctx context.Context, c call, repository forge.Repository, r *hosted.Rollout, patterns ...string) error {
	denied, err := v.deniedKeys(ctx, c.who, c.needs, repository, r)
	if err != nil {
		return err
	}
	for _, key := range denied {
		if len(patterns) > 0 && !slices.ContainsFunc(patterns, func(pattern string) bool { return stack.Selects(pattern, key) }) {
			continue
		}
		s, err := v.readStack(ctx, r.Member(key).Stack)
		if err != nil {
			return err
		}
		c.at = s.scope()
		return withCause(problem.New(api.Forbidden, "stack %s belongs to another project than its repository, and you lack %s there", key, c.needs).
			WithHint("ask an organisation owner for the %s role on that stack", c.needs.LeastRole()), v.refuseCall(c, true))
	}
	return nil
}

// visibleKeys returns the keys of the stacks that the caller can see in a rollout. It returns nil if the caller can see
// all of the stacks, or none.
func (v *View) visibleKeys(ctx context.Context, who identity.Principal, repository forge.Repository, r *hosted.Rollout) ([]string, error) {
	hidden, err := v.deniedKeys(ctx, who, identity.RunRead, repository, r)
	if err != nil || len(hidden) == 0 || len(hidden) == len(r.Members) {
		return nil, err
	}
	return slices.DeleteFunc(r.Keys(), func(key string) bool { return slices.Contains(hidden, key) }), nil
}

// InRepository reports whether a stack belongs to a repository, even one that the caller cannot see.
func (v *View) InRepository(ctx context.Context, who identity.Principal, id string) (found bool, _ error) {
	if _, err := v.Stack(ctx, who, id); err != nil {
		return false, err
	}
	err := v.tx.QueryRow(ctx, sqlInRepository, pgx.NamedArgs{"stack": id}).Scan(&found)
	return found, err
}
