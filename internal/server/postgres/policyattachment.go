package postgres

import (
	"context"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// policyScope returns the scope of an organisation, project or stack ID.
func (v *View) policyScope(ctx context.Context, target string) (identity.Scope, error) {
	if !identity.IsID(identity.OrganisationID, target) && !identity.IsID(identity.ProjectID, target) && !identity.IsID(identity.StackID, target) {
		return identity.Scope{}, notFound()
	}
	return v.parentScope(ctx, target)
}

// AttachPolicy attaches a published version to an organisation, project or stack.
func (u *Update) AttachPolicy(ctx context.Context, who identity.Principal, key, target string, o v1.AttachmentOptions) (v1.PolicyAttachment, error) {
	return runIdempotently(ctx, u, who, key, []any{"attach", target, o}, func() (none v1.PolicyAttachment, _ error) {
		at, err := u.policyScope(ctx, target)
		if err != nil {
			return none, err
		}
		c := call{who: who, action: "policy_attachment:create", needs: identity.PolicyAdmin, at: at, object: newID("pla_"), detail: map[string]string{
			"version": o.Version, "enforcement": string(o.Enforcement)}}
		if err := u.guardChange(ctx, c, func() error { return u.attachPolicy(ctx, c, target, o) }); err != nil {
			return none, err
		}
		all, err := u.policyAttachments(ctx, at)
		if err != nil {
			return none, err
		}
		return all[slices.IndexFunc(all, func(a v1.PolicyAttachment) bool { return a.ID == c.object })], nil
	})
}

const sqlInsertPolicyAttachment = `
	INSERT INTO policy_attachments (id, organisation, project, stack, policy_set, version, enforcement, forbid_auto_override, created_at)
	VALUES (@id, @organisation, CASE WHEN @stack = '' THEN nullif(@project, '') END, nullif(@stack, ''), @set, @version, @enforcement, true, @at)`

const sqlDeletePolicyAttachment = `
	DELETE FROM policy_attachments WHERE id = @id`

func (u *Update) attachPolicy(ctx context.Context, c call, target string, o v1.AttachmentOptions) error {
	if !slices.Contains([]api.Enforcement{api.Advisory, api.SoftMandatory, api.HardMandatory}, o.Enforcement) {
		return problem.New(api.Invalid, "invalid enforcement mode: must be advisory, soft_mandatory or hard_mandatory")
	}
	p, err := u.PolicyVersion(ctx, c.who, o.Version)
	if err != nil {
		return err
	}
	if p.Organisation != c.at.Organisation || o.Set != "" && o.Set != p.Set {
		return notFound()
	}
	if err := p.RequirePublished(); err != nil {
		return err
	}
	overlapping, err := u.policyAttachments(ctx, c.at)
	if err != nil {
		return err
	}
	c.detail["name"] = p.SetName
	for _, a := range overlapping {
		conflict := problem.New(api.Conflict, "policy set %s is already attached to %s %s", a.SetName, a.Scope, a.TargetName)
		switch {
		case a.Set != p.Set:
			continue
		case a.Target != target:
			return conflict.WithHint("a set can cover a stack only once; detach it there first")
		case !o.Replace:
			return conflict.WithHint("use --replace to change its version or enforcement")
		}
		c.detail["replaces"] = a.ID
		if _, err := u.tx.Exec(ctx, sqlDeletePolicyAttachment, pgx.NamedArgs{"id": a.ID}); err != nil {
			return err
		}
	}
	_, err = u.tx.Exec(ctx, sqlInsertPolicyAttachment, pgx.NamedArgs{"id": c.object, "organisation": p.Organisation, "project": c.at.Project,
		"stack": c.at.Stack, "set": p.Set, "version": p.ID, "enforcement": string(o.Enforcement), "at": u.at})
	return err
}

const sqlPolicyAttachment = `
	SELECT a.target, s.name FROM policy_attachments a JOIN policy_sets s ON s.id = a.policy_set WHERE a.id = @id`

// DetachPolicy removes an attachment. Existing runs keep their snapshots.
func (u *Update) DetachPolicy(ctx context.Context, who identity.Principal, key, id string) error {
	_, err := runIdempotently(ctx, u, who, key, []any{"detach", id}, func() (any, error) {
		var target, name string
		if err := u.tx.QueryRow(ctx, sqlPolicyAttachment, pgx.NamedArgs{"id": id}).Scan(&target, &name); err != nil {
			return nil, err
		}
		at, err := u.policyScope(ctx, target)
		if err != nil {
			return nil, err
		}
		c := call{who: who, action: "policy_attachment:delete", needs: identity.PolicyAdmin, at: at, object: id, detail: map[string]string{"name": name}}
		return nil, u.guardChange(ctx, c, func() error {
			_, err := u.tx.Exec(ctx, sqlDeletePolicyAttachment, pgx.NamedArgs{"id": id})
			return err
		})
	})
	return err
}

// PolicyAttachments returns the attachments above, at and below a target.
func (v *View) PolicyAttachments(ctx context.Context, who identity.Principal, target string) ([]v1.PolicyAttachment, error) {
	at, err := v.policyScope(ctx, target)
	if err != nil {
		return nil, err
	}
	if err := v.permitCall(ctx, call{who: who, action: "policy_attachment:read", needs: identity.PolicyRead, at: at, object: target}); err != nil {
		return nil, err
	}
	return v.policyAttachments(ctx, at)
}

const sqlPolicyAttachments = `
	SELECT a.id, s.id, s.name, v.id, v.number,
		CASE WHEN a.stack IS NOT NULL THEN 'stack' WHEN a.project IS NOT NULL THEN 'project' ELSE 'organisation' END,
		a.target, coalesce(k.name, p.name, o.name), a.enforcement, a.forbid_auto_override, a.created_at
	FROM policy_attachments a JOIN policy_sets s ON s.id = a.policy_set JOIN policy_versions v ON v.id = a.version
		JOIN organisations o ON o.id = a.organisation LEFT JOIN projects p ON p.id = a.project LEFT JOIN stacks k ON k.id = a.stack
	WHERE a.organisation = @organisation AND (a.target IN (@organisation, @project, @stack) OR @stack = '' AND @project IN ('', k.project))`

func (v *View) policyAttachments(ctx context.Context, at identity.Scope) ([]v1.PolicyAttachment, error) {
	local, err := v.localStacks(ctx, at)
	if err != nil {
		return nil, err
	}
	rows, err := v.tx.Query(ctx, sqlPolicyAttachments, pgx.NamedArgs{"organisation": at.Organisation, "project": at.Project, "stack": at.Stack})
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, func(row pgx.CollectableRow) (a v1.PolicyAttachment, err error) {
		err = row.Scan(&a.ID, &a.Set, &a.SetName, &a.Version, &a.Number, &a.Scope, &a.Target, &a.TargetName, &a.Enforcement, &a.ForbidAutoOverride, &a.Created)
		a.Created, a.Warning = a.Created.UTC(), unenforcedWarning(local, a.Target)
		return a, err
	})
}

// StackPolicies returns the policies that cover a stack, and a warning if they are not enforced.
func (v *View) StackPolicies(ctx context.Context, who identity.Principal, id string) ([]run.Policy, string, error) {
	s, err := v.readStack(ctx, id)
	if err != nil {
		return nil, "", err
	}
	if err := v.permitCall(ctx, stackCall(who, "policy_attachment:read", identity.PolicyRead, s)); err != nil {
		return nil, "", err
	}
	all, err := v.effectivePolicies(ctx, s)
	if err != nil || len(all) == 0 {
		return nil, "", err
	}
	local, err := v.localStacks(ctx, s.scope())
	return all, unenforcedWarning(local, id), err
}

// unenforcedWarning names the local stacks that an attachment to a target covers.
func unenforcedWarning(local []v1.LocalStack, target string) string {
	var names []string
	for _, s := range local {
		if target == s.ID || target == s.Project || identity.IsID(identity.OrganisationID, target) {
			names = append(names, s.Name)
		}
	}
	if len(names) == 0 {
		return ""
	}
	return "not enforced on " + stack.Abbreviate(names, 10) + ": policy sets need the remote execution mode"
}
