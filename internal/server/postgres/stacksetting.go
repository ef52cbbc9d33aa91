package postgres

import (
	"cmp"
	"context"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/identity"
)

// A Setting is a stack with its context, visible to any principal that can see the stack.
type Setting struct {
	Stack         Stack
	Organisation  Organisation
	Configuration string   // id of the newest one, or ""
	Variables     []string // IDs of the stack's variables, if the caller may read them
}

// A partialSetting is a Setting without tags, not yet filtered by permission.
type partialSetting struct {
	Setting
	project Project
	tagged  bool // the stack or its project has tags
}

const sqlStackSetting = `
	SELECT o.id, o.name, o.project, o.settings, o.created_at, o.user_tokens, p.id, p.organisation, p.name, p.settings,
		coalesce((SELECT id FROM configurations WHERE stack = @stack AND (promoted_at IS NOT NULL
			OR NOT speculative AND NOT provisional AND status IN ('uploaded', 'pending')) ORDER BY coalesce(promoted_at, created_at) DESC, id DESC LIMIT 1), ''),
		ARRAY(SELECT id FROM variables WHERE coalesce(stack, variable_set) = @stack ORDER BY created_at, id),
		EXISTS (SELECT FROM tagged WHERE stack = @stack OR project = p.id)
	FROM projects p JOIN organisations o ON o.id = p.organisation WHERE p.id = (SELECT project FROM stacks WHERE id = @stack)`

// queueQuery queues the query for everything but x.Stack.
func (x *partialSetting) queueQuery(b *pgx.Batch, stack string) {
	o, p := &x.Organisation, &x.project
	b.Queue(sqlStackSetting, pgx.NamedArgs{"stack": stack}).Query(intoOptional(
		&o.ID, &o.Name, &o.Project, (*[]byte)(&o.Settings), &o.Created, &o.UserTokens,
		&p.ID, &p.Organisation, &p.Name, (*[]byte)(&p.Settings), &x.Configuration, &x.Variables, &x.tagged))
}

// retainReads caches the stack and grants that were read for a lock or unlock, so that [View.Setting] need not read
// them again.
func (u *Update) retainReads(x partialSetting, s Stack, grants map[[2]string][]identity.Grant) {
	if !u.changing {
		x.Stack = s
		u.unchanged, u.grants = &x, grants
	}
}

// Setting returns a stack together with its related records (see [Setting]). After a lock or unlock in the same
// transaction, it reuses what was read then and queries only the tags.
func (v *View) Setting(ctx context.Context, who identity.Principal, stack string) (Setting, error) {
	var x partialSetting
	s := &x.Stack
	if v.unchanged != nil && v.unchanged.Stack.ID == stack {
		x = *v.unchanged
	} else {
		var b pgx.Batch
		queueStack(&b, stack, s)
		x.queueQuery(&b, stack)
		v.queueGrants(&b, who)
		if err := v.tx.sendBatch(ctx, &b); err != nil || s.ID == "" {
			return Setting{}, cmp.Or(err, pgx.ErrNoRows)
		}
	}
	if err := v.permitCall(ctx, stackCall(who, "stack:read", identity.StackRead, *s)); err != nil {
		return Setting{}, err
	}
	readable, err := v.isAllowed(ctx, who, identity.VariableRead, s.scope())
	if err != nil {
		return Setting{}, err
	}
	if !readable {
		x.Variables = nil
	}
	s.Above, x.Organisation.Created = x.project, x.Organisation.Created.UTC()
	if x.tagged {
		var tags map[string][]Tag
		var b pgx.Batch
		b.Queue(sqlTagsOf, pgx.NamedArgs{"ids": []string{stack, s.Project}}).Query(collectInto(&tags, collectTags))
		err = v.tx.sendBatch(ctx, &b)
		s.Tags, s.Above.Tags = tags[stack], tags[s.Project]
	}
	return x.Setting, err
}

// stackFor loads a stack and the principal's grants in one batch.
func (v *View) stackFor(ctx context.Context, who identity.Principal, id string) (Stack, error) {
	var b pgx.Batch
	var s Stack
	queueStackScope(&b, id, &s)
	v.queueGrants(&b, who)
	if err := v.tx.sendBatch(ctx, &b); err != nil || s.ID == "" {
		return s, cmp.Or(err, pgx.ErrNoRows)
	}
	return s, nil
}

// queueStackScope adds a stack lookup to a batch. The ID of s stays "" if the stack does not exist.
func queueStackScope(b *pgx.Batch, id string, s *Stack) {
	b.Queue(sqlStack, pgx.NamedArgs{"id": id}).Query(intoStack(s))
}

func intoStack(s *Stack) func(pgx.Rows) error {
	return func(rows pgx.Rows) (err error) {
		if rows.Next() {
			*s, err = scanStack(rows)
		}
		return err
	}
}

// queueStack queues the queries for a stack, its lock and its current state version.
func queueStack(b *pgx.Batch, id string, s *Stack) {
	queueStackScope(b, id, s)
	queueLock(b, id, s)
	queueCurrentVersion(b, id, s)
}

func queueLock(b *pgx.Batch, id string, s *Stack) {
	b.Queue(sqlLocks, pgx.NamedArgs{"stacks": []string{id}}).Query(func(rows pgx.Rows) error {
		all, err := collectLocks(rows)
		s.Lock = all[id]
		return err
	})
}

const sqlCurrentState = `
	SELECT * FROM state_history WHERE stack = @stack AND sequence > 0 ORDER BY sequence DESC LIMIT 1`

func queueCurrentVersion(b *pgx.Batch, id string, s *Stack) {
	b.Queue(sqlCurrentState, pgx.NamedArgs{"stack": id}).Query(func(rows pgx.Rows) error {
		all, err := collectCurrentVersions(rows)
		s.State = all[id]
		return err
	})
}
