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

// retainReads lets [View.Setting] reuse what was read for a change of the lock alone.
func (u *Update) retainReads(d desk, grants map[[2]string][]identity.Grant) {
	if !u.changing {
		u.unchanged, u.grants = &d.stack, grants
	}
}

const sqlStackParents = `
	SELECT o.id, o.name, o.project, o.settings, o.created_at, o.user_tokens, p.id, p.organisation, p.name, p.settings
	FROM organisations o, projects p WHERE o.id = @organisation AND p.id = @project`

// Setting returns a stack's setting. After locking or unlocking, it takes one round trip.
func (v *View) Setting(ctx context.Context, who identity.Principal, stack string) (x Setting, err error) {
	s, o, p := &x.Stack, &x.Organisation, &x.Stack.Above
	var b pgx.Batch
	if v.unchanged != nil && v.unchanged.ID == stack {
		*s = *v.unchanged
	} else {
		if *s, err = v.stackFor(ctx, who, stack); err != nil {
			return Setting{}, err
		}
		askCurrent(&b, stack, s)
	}
	if err := v.permit(ctx, stackCall(who, "stack:read", identity.StackRead, *s)); err != nil {
		return Setting{}, err
	}
	askLock(&b, stack, s)
	b.Queue(sqlStackParents, pgx.NamedArgs{"organisation": s.Organisation, "project": s.Project}).QueryRow(func(row pgx.Row) error {
		return row.Scan(&o.ID, &o.Name, &o.Project, (*[]byte)(&o.Settings), &o.Created, &o.UserTokens, &p.ID, &p.Organisation, &p.Name, (*[]byte)(&p.Settings))
	})
	var tags map[string][]Tag
	b.Queue(sqlTagsOf, pgx.NamedArgs{"ids": []string{stack, s.Project}}).Query(into(&tags, collectTags))
	b.Queue(sqlNewestConfiguration, pgx.NamedArgs{"stack": stack, "uploaded": false}).Query(func(rows pgx.Rows) error {
		_, err := pgx.ForEachRow(rows, []any{&x.Configuration}, func() error { return nil })
		return err
	})
	readable, err := v.allowed(ctx, who, identity.VariableRead, s.scope())
	if err != nil {
		return Setting{}, err
	}
	if readable {
		b.Queue(sqlVariableIDs, pgx.NamedArgs{"of": stack}).Query(into(&x.Variables, func(rows pgx.Rows) ([]string, error) {
			return pgx.CollectRows(rows, pgx.RowTo[string])
		}))
	}
	err = v.tx.ask(ctx, &b)
	s.Tags, p.Tags, o.Created = tags[stack], tags[s.Project], o.Created.UTC()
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
	askLock(b, id, s)
	askCurrent(b, id, s)
}

func askLock(b *pgx.Batch, id string, s *Stack) {
	b.Queue(sqlLocks, pgx.NamedArgs{"stacks": []string{id}}).Query(func(rows pgx.Rows) error {
		all, err := collectLocks(rows)
		s.Lock = all[id]
		return err
	})
}

const sqlCurrentState = `
	SELECT * FROM state_history WHERE stack = @stack AND sequence > 0 ORDER BY sequence DESC LIMIT 1`

func askCurrent(b *pgx.Batch, id string, s *Stack) {
	b.Queue(sqlCurrentState, pgx.NamedArgs{"stack": id}).Query(func(rows pgx.Rows) error {
		all, err := collectCurrents(rows)
		s.State = all[id]
		return err
	})
}
