package postgres

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/identity"
)

// An AuditQuery selects entries of an organisation's audit log.
type AuditQuery struct {
	Organisation string    // ID
	Stack        string    // ID of a stack that the entries are in or mention; "" for all
	From, To     time.Time // zero for no limit; To is exclusive
	Routine      bool      // include the steps and locks of runs, and the server's own starts and stops of runs
	Before       int64     // select entries whose sequence number is below this one
	Limit        int
}

// An AuditPage is a part of the log, newest first.
type AuditPage struct {
	Entries []identity.Entry
	Names   map[string]string // the names of the entries' objects, by ID; a deleted object has its last name
}

const sqlListAudit = `
	SELECT sequence, at, principal_kind, principal_id, principal_name, principal_organisation,
		scope_organisation, scope_project, scope_stack, action, object, outcome, detail, previous, digest
	FROM audit_entries WHERE chain = @chain AND sequence < @before AND at <@ tstzrange(@from, @to)
		AND (@stack::text = '' OR scope_stack = @stack OR object = @stack OR strpos(detail::text, @stack) > 0
			OR object = (SELECT repository FROM repository_stacks WHERE stack = @stack)
				AND (SELECT key FROM repository_stacks WHERE stack = @stack) = ANY (string_to_array(detail->>'stacks', ' ')))
		AND (@routine OR outcome <> 'done' OR NOT (
			action IN ('run:queued', 'run:plan_queued', 'run:planning', 'run:checking', 'run:needs_override', 'run:needs_approval',
				'run:apply_queued', 'run:applying', 'run:finished', 'run:token_issued')
			OR principal_kind = 'server' AND principal_name = 'assize' AND action IN ('run:created', 'run:cancel_requested', 'run:canceled', 'run:discarded')
			OR principal_kind IN ('runner', 'server') AND action IN ('state:lock', 'state:unlock', 'state:read', 'state:outputs', 'state:describe')))
	ORDER BY sequence DESC LIMIT @limit`

const sqlAuditNames = `
	SELECT coalesce(jsonb_object_agg(id, name), '{}') FROM (
		SELECT id, name FROM stacks WHERE organisation = @organisation
		UNION ALL SELECT id, name FROM projects WHERE organisation = @organisation
		UNION ALL SELECT id, name FROM repositories WHERE organisation = @organisation
		UNION ALL SELECT id, name FROM teams WHERE organisation = @organisation
		UNION ALL SELECT id, name FROM variable_sets WHERE organisation = @organisation
		UNION ALL SELECT id, name FROM agent_pools WHERE organisation = @organisation
		UNION ALL SELECT id, name FROM deposits WHERE organisation = @organisation AND kind = 'mod'
		UNION ALL SELECT id, name FROM organisations WHERE id = @organisation
		UNION ALL SELECT id, description FROM tokens WHERE organisation = @organisation
		UNION ALL SELECT u.id, u.name FROM users u JOIN memberships m ON m.user_id = u.id WHERE m.organisation = @organisation
		UNION ALL SELECT m.id, coalesce(u.name, m.email) FROM memberships m LEFT JOIN users u ON u.id = m.user_id WHERE m.organisation = @organisation
	) AS named WHERE id = ANY (@ids) AND name <> ''`

// sqlDeletedNames finds the names of deleted objects in the audit entries of their deletion. A deletion follows the
// entries that mention the object, so entries before @oldest are not read.
const sqlDeletedNames = `
	WITH deleted AS (
		SELECT object, detail FROM audit_entries WHERE chain = @chain AND sequence >= @oldest AND outcome = 'done'
			AND action IN ('stack:delete', 'project:delete', 'team:delete', 'variable_set:delete', 'agent_pool:delete', 'module:delete',
				'token:revoke', 'membership:remove'))
	SELECT coalesce(jsonb_object_agg(id, name), '{}') FROM (
		SELECT object AS id, coalesce(detail->>'name', detail->>'description', u.name, detail->>'email') AS name
		FROM deleted LEFT JOIN users u ON u.id = detail->>'user'
		UNION ALL SELECT u.id, u.name FROM deleted JOIN users u ON u.id = detail->>'user'
	) AS named WHERE id = ANY (@ids) AND name <> ''`

// addDeletedNames adds the names of deleted objects among the IDs.
func (v *View) addDeletedNames(ctx context.Context, organisation string, p AuditPage, ids map[string]bool) error {
	prefixes := []string{identity.StackID, identity.ProjectID, identity.TeamID, identity.TokenID, identity.UserID, identity.MembershipID,
		variableSetID, agentPoolID, string(Module)}
	var missing []string
	for id := range ids {
		if p.Names[id] == "" && slices.ContainsFunc(prefixes, func(prefix string) bool { return identity.IsID(prefix, id) }) {
			missing = append(missing, id)
		}
	}
	if len(missing) == 0 {
		return nil
	}
	var names map[string]string
	args := pgx.NamedArgs{"chain": organisation, "oldest": p.Entries[len(p.Entries)-1].Sequence, "ids": missing}
	err := v.tx.QueryRow(ctx, sqlDeletedNames, args).Scan(&names)
	maps.Copy(p.Names, names)
	return err
}

// AuditList returns the entries that q selects.
func (v *View) AuditList(ctx context.Context, who identity.Principal, q AuditQuery) (p AuditPage, err error) {
	if err := v.permitAudit(ctx, who, q.Organisation); err != nil {
		return p, err
	}
	p.Entries, err = v.auditPage(ctx, sqlListAudit, pgx.NamedArgs{"chain": q.Organisation, "before": q.Before, "stack": q.Stack,
		"from": nullTime(q.From), "to": nullTime(q.To), "routine": q.Routine, "limit": q.Limit})
	if err != nil {
		return p, err
	}
	ids := map[string]bool{}
	for _, e := range p.Entries {
		ids[e.Object], ids[e.Scope.Organisation], ids[e.Scope.Project], ids[e.Scope.Stack] = true, true, true, true
		for _, value := range e.Detail {
			for word := range strings.FieldsSeq(value) {
				ids[word] = true
			}
		}
	}
	err = v.tx.QueryRow(ctx, sqlAuditNames, pgx.NamedArgs{"organisation": q.Organisation, "ids": slices.Collect(maps.Keys(ids))}).Scan(&p.Names)
	if err != nil {
		return p, err
	}
	return p, v.addDeletedNames(ctx, q.Organisation, p, ids)
}
