package postgres

import (
	"context"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/identity"
)

// sqlLockHead takes an advisory lock on an audit chain. The row lock of the chain's head would suffice, but the
// advisory lock's queue is fair and wakes one waiter at a time.
const sqlLockHead = `
	SELECT pg_advisory_xact_lock(hashtextextended('assize append ' || @chain, 0))`

// sqlAppend computes the entry's digest in SQL, so that the append and the commit need only one round trip. Entries
// about an organisation that never existed go to the server's chain. If the server's chain is missing too, the insert
// fails on a NULL chain.
const sqlAppend = `
	WITH moved AS (
		UPDATE audit_heads SET sequence = coalesce(sequence, 0) + 1, previous = coalesce(digest, ''),
			digest = 'sha256:' || encode(sha256(@before::bytea || convert_to(coalesce(digest, ''), 'UTF8')
				|| @between::bytea || convert_to(coalesce(sequence, 0) + 1 || '}', 'UTF8')), 'hex')
		WHERE chain = coalesce((SELECT chain FROM audit_heads WHERE chain = @chain), '') RETURNING chain, sequence, previous, digest)
	INSERT INTO audit_entries (chain, sequence, at, principal_kind, principal_id, principal_name, principal_organisation,
		scope_organisation, scope_project, scope_stack, action, object, outcome, detail, previous, digest)
	SELECT chain, sequence, @at, @kind, @id, @name, @principal_organisation,
		@organisation, @project, @stack, @action, @object, @outcome, @detail, previous, digest FROM (SELECT) AS one LEFT JOIN moved ON true`

// appendEntries queues the transaction's audit entries to be sent with its commit. Each
// organisation has its own chain (docs/operations/database.md#audit-chains).
func (u *Update) appendEntries(ctx context.Context) error {
	for _, e := range u.entries {
		if err := u.lockOrganisation(ctx, e.Scope.Organisation); err != nil {
			return err
		}
	}
	for i, e := range u.entries {
		e.At = u.at
		template, err := e.Template()
		if err != nil {
			return err
		}
		args := entryArgs(chainOf(e.Scope.Organisation), template)
		if i == 0 || e.Scope.Organisation != u.entries[i-1].Scope.Organisation {
			u.tx.queueStatement(sqlLockHead, args)
		}
		u.tx.queueStatement(sqlAppend, args)
	}
	return nil
}

func entryArgs(chain string, e identity.Template) pgx.NamedArgs {
	if e.Detail == nil {
		e.Detail = map[string]string{} // the column holds an object even if there are no details
	}
	return pgx.NamedArgs{
		"chain": chain, "at": e.At,
		"kind": string(e.Principal.Kind), "id": e.Principal.ID, "name": e.Principal.Name, "principal_organisation": e.Principal.Organisation,
		"organisation": e.Scope.Organisation, "project": e.Scope.Project, "stack": e.Scope.Stack,
		"action": e.Action, "object": e.Object, "outcome": e.Outcome, "detail": e.Detail,
		"before": e.Before, "between": e.Between,
	}
}

// permitAudit checks permission to read an audit chain.
func (v *View) permitAudit(ctx context.Context, who identity.Principal, organisation string) error {
	c := call{who: who, action: "audit:read", needs: identity.AuditRead,
		at: identity.Scope{Organisation: organisation}, object: organisation}
	if organisation == "" {
		return v.permitSite(ctx, c)
	}
	return v.permitCall(ctx, c)
}

func scanEntry(row pgx.Row) (identity.Entry, error) {
	var e identity.Entry
	err := row.Scan(&e.Sequence, &e.At, &e.Principal.Kind, &e.Principal.ID, &e.Principal.Name, &e.Principal.Organisation,
		&e.Scope.Organisation, &e.Scope.Project, &e.Scope.Stack, &e.Action, &e.Object, &e.Outcome, &e.Detail, &e.Previous, &e.Digest)
	e.At = e.At.UTC()
	return e, err
}
