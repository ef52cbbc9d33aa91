package postgres

import (
	"context"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/support/problem"
)

func policyCall(who identity.Principal, action string, needs identity.Permission, organisation, object string) call {
	return call{who: who, action: action, needs: needs, at: identity.Scope{Organisation: organisation}, object: object, detail: map[string]string{}}
}

const sqlInsertPolicySet = `
	INSERT INTO policy_sets (id, organisation, name, created_at) VALUES (@id, @organisation, @name, @at) ON CONFLICT DO NOTHING`

// CreatePolicySet creates a set without versions. key is the Idempotency-Key, or "".
func (u *Update) CreatePolicySet(ctx context.Context, who identity.Principal, key, organisation, name string) (v1.PolicySet, error) {
	return runIdempotently(ctx, u, who, key, []any{"create", organisation, name}, func() (v1.PolicySet, error) {
		s := v1.PolicySet{ID: newID("pls_"), Name: name, Created: u.at}
		c := policyCall(who, "policy_set:create", identity.PolicyAdmin, organisation, s.ID)
		c.detail["name"] = name
		return s, u.guardChange(ctx, c, func() error {
			if err := identity.PolicySetName().Check(name); err != nil {
				return err
			}
			tag, err := u.tx.Exec(ctx, sqlInsertPolicySet, pgx.NamedArgs{"id": s.ID, "organisation": organisation, "name": name, "at": u.at})
			if err == nil && tag.RowsAffected() == 0 {
				return problem.New(api.Conflict, "policy set %s already exists", name).WithHint("publish a new version of it")
			}
			return err
		})
	})
}

const sqlPolicySets = `
	SELECT id, name, (SELECT coalesce(max(number), 0) FROM policy_versions WHERE policy_set = s.id AND status = 'published'),
		(SELECT count(*) FROM policy_attachments WHERE policy_set = s.id), created_at
	FROM policy_sets s WHERE organisation = @organisation`

// PolicySets lists an organisation's sets, without those of /api/v2.
func (v *View) PolicySets(ctx context.Context, who identity.Principal, organisation string) ([]v1.PolicySet, error) {
	if err := v.permitCall(ctx, policyCall(who, "policy_set:read", identity.PolicyRead, organisation, organisation)); err != nil {
		return nil, err
	}
	rows, err := v.tx.Query(ctx, sqlPolicySets, pgx.NamedArgs{"organisation": organisation})
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, func(row pgx.CollectableRow) (v1.PolicySet, error) {
		s, err := pgx.RowToStructByPos[v1.PolicySet](row)
		s.Created = s.Created.UTC()
		return s, err
	})
}

const sqlPolicySet = `
	SELECT organisation, name FROM policy_sets WHERE id = @id`

func (v *View) policySetCall(ctx context.Context, who identity.Principal, action string, needs identity.Permission, id string) (call, error) {
	var organisation, name string
	err := v.tx.QueryRow(ctx, sqlPolicySet, pgx.NamedArgs{"id": id}).Scan(&organisation, &name)
	c := policyCall(who, action, needs, organisation, id)
	c.detail["name"] = name
	return c, err
}

// PermitPolicyAdmin checks that the caller may manage a set, and returns its organisation's ID.
func (v *View) PermitPolicyAdmin(ctx context.Context, who identity.Principal, set string) (string, error) {
	c, err := v.policySetCall(ctx, who, "policy_set:manage", identity.PolicyAdmin, set)
	if err != nil {
		return "", err
	}
	return c.at.Organisation, v.permitCall(ctx, c)
}

const sqlReleasePolicyVersions = `
	DELETE FROM artifact_references WHERE holder IN (SELECT id FROM policy_versions WHERE policy_set = @id)`

const sqlDeletePolicySet = `
	DELETE FROM policy_sets WHERE id = @id AND NOT EXISTS (SELECT FROM policy_attachments WHERE policy_set = @id)`

// DeletePolicySet deletes a set that is not attached. Runs keep the bundles they use.
func (u *Update) DeletePolicySet(ctx context.Context, who identity.Principal, key, id string) error {
	_, err := runIdempotently(ctx, u, who, key, []any{"delete", id}, func() (any, error) {
		c, err := u.policySetCall(ctx, who, "policy_set:delete", identity.PolicyAdmin, id)
		if err != nil {
			return nil, err
		}
		return nil, u.guardChange(ctx, c, func() error {
			if _, err := u.tx.Exec(ctx, sqlReleasePolicyVersions, pgx.NamedArgs{"id": id}); err != nil {
				return err
			}
			tag, err := u.tx.Exec(ctx, sqlDeletePolicySet, pgx.NamedArgs{"id": id})
			if err == nil && tag.RowsAffected() == 0 {
				return problem.New(api.Conflict, "policy set %s is still attached", c.detail["name"]).WithAction(problem.ListAttachments.Action().Between("detach it first; see ", ""))
			}
			return err
		})
	})
	return err
}
