package postgres

import (
	"cmp"
	"context"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/identity"
)

// A Setting is a stack with what is around it, for whoever sees the stack.
type Setting struct {
	Stack         Stack
	Organisation  Organisation
	Configuration string   // id of the newest one, or ""
	Variables     []string // ids, for who may read variables
}

const sqlOrganisationOf = `
	SELECT o.id, o.name, o.project, o.settings, o.created_at, o.user_tokens FROM organisations o JOIN stacks s ON s.organisation = o.id
	WHERE s.id = @stack`

// Setting is the one of a stack, in two questions.
func (v *View) Setting(ctx context.Context, who identity.Principal, stack string) (x Setting, err error) {
	var b pgx.Batch
	askPlace(&b, stack, &x.Stack)
	b.Queue(sqlOrganisationOf, pgx.NamedArgs{"stack": stack}).Query(func(rows pgx.Rows) (err error) {
		if rows.Next() {
			x.Organisation, err = scanOrganisation(rows)
		}
		return err
	})
	b.Queue(sqlNewestConfiguration, pgx.NamedArgs{"stack": stack, "uploaded": false}).Query(func(rows pgx.Rows) error {
		_, err := pgx.ForEachRow(rows, []any{&x.Configuration}, func() error { return nil })
		return err
	})
	b.Queue(sqlVariableIDs, pgx.NamedArgs{"of": stack}).Query(into(&x.Variables, func(rows pgx.Rows) ([]string, error) {
		return pgx.CollectRows(rows, pgx.RowTo[string])
	}))
	v.askGrants(&b, who)
	if err := v.tx.ask(ctx, &b); err != nil || x.Stack.ID == "" {
		return x, cmp.Or(err, pgx.ErrNoRows)
	}
	if err := v.permit(ctx, stackCall(who, "stack:read", identity.StackRead, x.Stack)); err != nil {
		return Setting{}, err
	}
	grants, err := v.grantsOf(ctx, who)
	if err != nil {
		return Setting{}, err
	}
	if !identity.Allowed(grants, identity.VariableRead, x.Stack.scope()) {
		x.Variables = nil
	}
	x.Stack, err = v.completed(ctx, x.Stack)
	return x, err
}

// stackFor is a stack, asked for with what the principal may do.
func (v *View) stackFor(ctx context.Context, who identity.Principal, id string) (Stack, error) {
	var b pgx.Batch
	var s Stack
	askPlace(&b, id, &s)
	v.askGrants(&b, who)
	if err := v.tx.ask(ctx, &b); err != nil || s.ID == "" {
		return s, cmp.Or(err, pgx.ErrNoRows)
	}
	return s, nil
}

// askPlace asks for a stack by its id, which stays "" when there is none.
func askPlace(b *pgx.Batch, id string, s *Stack) {
	b.Queue(sqlStack, pgx.NamedArgs{"id": id}).Query(func(rows pgx.Rows) (err error) {
		if rows.Next() {
			*s, err = scanStack(rows)
		}
		return err
	})
}

// askStack asks for its lock and its current version too.
func askStack(b *pgx.Batch, id string, s *Stack) {
	askPlace(b, id, s)
	b.Queue(sqlLocks, pgx.NamedArgs{"stacks": []string{id}}).Query(func(rows pgx.Rows) error {
		all, err := collectLocks(rows)
		s.Lock = all[id]
		return err
	})
	b.Queue(sqlCurrentStates, pgx.NamedArgs{"stacks": []string{id}}).Query(func(rows pgx.Rows) error {
		all, err := collectCurrents(rows)
		s.State = all[id]
		return err
	})
}
