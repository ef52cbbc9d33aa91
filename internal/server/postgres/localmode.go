package postgres

import (
	"context"
	"slices"

	"github.com/jackc/pgx/v5"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run/wait"
)

// mandatorySetName names one mandatory policy set of the stack s in the project p and the organisation o, or is NULL.
// The sets of /api/v2 cover a stack as in sqlUploadedPolicies.
const mandatorySetName = `
	(SELECT min(name) FROM (
		SELECT x.name FROM policy_attachments a JOIN policy_sets x ON x.id = a.policy_set
		WHERE a.organisation = o.id AND a.target IN (o.id, p.id, s.id) AND a.enforcement <> 'advisory'
		UNION ALL SELECT d.name FROM deposits d,
			LATERAL (SELECT ARRAY(SELECT relation FROM deposit_links WHERE deposit = d.id AND leads_to IN (p.id, s.id)) AS links) l
		WHERE d.place = o.id AND d.kind = 'pset'
			AND (d.settings->>'global' = 'true' OR links && '{projects,stacks}') AND NOT links && '{project_exclusions,stack_exclusions}'
			AND (jsonb_typeof(d.settings->'vcs-repo') = 'object'
				OR (SELECT true FROM deposits WHERE place = d.id AND kind = 'psv' AND digest IS NOT NULL LIMIT 1)
				OR (SELECT true FROM deposit_links k JOIN deposits x ON x.id = k.other
					WHERE k.deposit = d.id AND k.relation = 'policies' AND x.settings->>'enforcement-level' IS DISTINCT FROM 'advisory' LIMIT 1))) sets)`

// protectionName names one protection that a remote run of the stack s would have, or is empty.
const protectionName = `
	coalesce('the mandatory policy set ' || ` + mandatorySetName + `,
		(SELECT 'its required approvals' FROM approval_rules WHERE stack = s.id AND (rule->>'required')::int > 0), '')`

// sqlLocalStacks selects the stacks in local mode, each with one protection that a remote run would have.
// The default of a project or organisation is always someone's choice.
const sqlLocalStacks = `
	SELECT s.id, s.project, s.name,
		s.settings ? 'local-chosen' OR coalesce(nullif(p.settings->>'default-execution-mode', ''), o.settings->>'default-execution-mode', '') = 'local',
		` + protectionName + `
	FROM stacks s JOIN projects p ON p.id = s.project JOIN organisations o ON o.id = s.organisation JOIN stack_modes m ON m.stack = s.id
	WHERE m.mode = 'local' AND s.id = ANY (CASE WHEN @stack <> '' THEN ARRAY[@stack]
		ELSE ARRAY(SELECT id FROM stacks WHERE organisation = @organisation AND @project IN ('', project)) END)
	ORDER BY s.name`

func queueLocalStacks(b *pgx.Batch, at identity.Scope, into *[]v1.LocalStack) {
	args := pgx.NamedArgs{"organisation": at.Organisation, "project": at.Project, "stack": at.Stack}
	b.Queue(sqlLocalStacks, args).Query(func(rows pgx.Rows) (err error) {
		*into, err = pgx.CollectRows(rows, pgx.RowToStructByPos[v1.LocalStack])
		return err
	})
}

// localStacks returns the stacks in local mode within a scope.
func (v *View) localStacks(ctx context.Context, at identity.Scope) (all []v1.LocalStack, err error) {
	var b pgx.Batch
	queueLocalStacks(&b, at, &all)
	err = v.tx.sendBatch(ctx, &b)
	return all, err
}

// UnenforcedStacks returns an organisation's stacks whose local mode keeps the server from enforcing a protection.
func (v *View) UnenforcedStacks(ctx context.Context, who identity.Principal, organisation string) ([]v1.LocalStack, error) {
	at := identity.Scope{Organisation: organisation}
	if err := v.permitCall(ctx, call{who: who, action: "policy_attachment:read", needs: identity.PolicyRead, at: at, object: organisation}); err != nil {
		return nil, err
	}
	all, err := v.localStacks(ctx, at)
	return slices.DeleteFunc(all, func(s v1.LocalStack) bool { return s.Protection == "" }), err
}

// EscapedProtection names a protection that a stack escapes only because local mode is the default, or returns "".
func (v *View) EscapedProtection(ctx context.Context, who identity.Principal, s Stack) (string, error) {
	if err := v.permitCall(ctx, stackCall(who, "stack:read", identity.StackRead, s)); err != nil {
		return "", err
	}
	local, err := v.localStacks(ctx, s.scope())
	if err != nil || !slices.ContainsFunc(local, escapesByDefault) {
		return "", err
	}
	return local[0].Protection, nil
}

func escapesByDefault(s v1.LocalStack) bool { return s.Protection != "" && !s.Chosen }

// escapingLockError refuses the lock to a tool's command that may write the state of a stack that [escapesByDefault].
// Refusing here covers every way in which a stack can come under a protection, and loses no state.
func escapingLockError(s v1.LocalStack) error {
	return pausedError(wait.Wait{
		Message: "stack " + s.Name + " is in local mode by default, where the server cannot enforce " + s.Protection,
		Hint:    "ask an admin of the stack to run `assize stack set " + s.Name + " --execution-mode remote`, or to exempt it with `--execution-mode local`"})
}

const sqlRemoteProtection = `
	SELECT ` + protectionName + `
	FROM stacks s JOIN projects p ON p.id = s.project JOIN organisations o ON o.id = s.organisation JOIN stack_modes m ON m.stack = s.id
	WHERE s.id = @stack AND m.mode <> 'local'`

// outsideApplyError refuses the lock to an apply that would run a protected remote stack elsewhere.
func outsideApplyError(s Stack, protection string) error {
	return pausedError(wait.Wait{
		Message: "stack " + s.Name + " runs remotely, and an apply outside a run would escape " + protection,
		Hint:    "use `assize run start " + s.Name + "`, or ask an admin of the stack to exempt it with `assize stack set " + s.Name + " --execution-mode local`"})
}
