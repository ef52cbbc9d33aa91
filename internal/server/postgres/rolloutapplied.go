package postgres

import (
	"context"
	"encoding/json"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/run"
)

const sqlSetUnmerged = `
	UPDATE repository_stacks SET unmerged = jsonb_strip_nulls(CASE WHEN @alone THEN '{}' ELSE unmerged END || @own::jsonb) WHERE stack = @stack`

const sqlForgetUnderOtherKeys = `
	UPDATE repository_stacks o SET unmerged = '{}' FROM repository_stacks s
	WHERE s.stack = @stack AND o.repository = s.repository AND o.state = s.state AND o.stack <> @stack AND o.unmerged <> '{}'`

// setUnmerged stores own on a run's stack as the unmerged apply of the run's pull request; nil removes that record. If
// alone is set, the records of other pull requests are removed.
func (u *Update) setUnmerged(r *Run, own *run.UnmergedApply, alone bool) {
	text, _ := json.Marshal(map[int]*run.UnmergedApply{r.Rollout.PullRequest: own}) // these types always encode
	u.tx.queueStatement(sqlSetUnmerged, pgx.NamedArgs{"stack": r.Stack.ID, "own": withoutNUL(text), "alone": alone})
}

const sqlMarkApplied = `
	WITH was AS (SELECT applied, drifted FROM repository_stacks WHERE stack = @stack AND locked_by = @holder AND locked_by <> 0 FOR UPDATE),
	marked AS (UPDATE repository_stacks SET applied = true, drifted = false
		WHERE stack = @stack AND locked_by = @holder AND EXISTS (SELECT FROM was))
	SELECT coalesce(NOT bool_or(applied), false), coalesce(bool_or(drifted), false) FROM was`

// sqlUnmarkApplied undoes sqlMarkApplied after an apply that changed nothing.
const sqlUnmarkApplied = `
	UPDATE repository_stacks SET applied = applied AND NOT @first, drifted = drifted OR @drifted WHERE stack = @stack AND locked_by = @holder`

// markApplied marks a stack as applied and not drifted. It runs when a rollout's apply is granted, because an apply
// that is only queued can still be withdrawn.
func (u *Update) markApplied(ctx context.Context, r *Run) error {
	m := r.Rollout
	u.setUnmerged(r, m.Unmerged, false)
	return u.tx.QueryRow(ctx, sqlMarkApplied, pgx.NamedArgs{"stack": r.Stack.ID, "holder": lockHolderOf(m)}).Scan(&m.FirstApply, &m.WasDrifted)
}

// settleApplied updates a stack's applied and drifted flags, which [Update.markApplied] set, when the apply ends. An
// apply that changed nothing restores the earlier flags. A complete apply removes the unmerged applies of other pull
// requests.
func (u *Update) settleApplied(r *Run) {
	switch m := r.Rollout; {
	case r.ChangedNothing():
		u.tx.queueStatement(sqlUnmarkApplied, pgx.NamedArgs{"stack": r.Stack.ID, "holder": lockHolderOf(m), "first": m.FirstApply, "drifted": m.WasDrifted})
		u.setUnmerged(r, m.UnmergedBefore, false)
	case r.Stage == run.StageApplied && !r.Request.IsPartial():
		u.setUnmerged(r, m.Unmerged, true)
		u.tx.queueStatement(sqlForgetUnderOtherKeys, pgx.NamedArgs{"stack": r.Stack.ID})
	}
}

const sqlForgetApplies = `
	UPDATE repository_stacks SET unmerged = unmerged - @pulls::int[]::text[] WHERE repository = @repository AND stack = @stack`

// ForgetApplies removes pull requests from a stack's unmerged applies.
func (s *Store) ForgetApplies(ctx context.Context, repository, stackID string, pulls []int) error {
	_, err := s.pool.Exec(ctx, sqlForgetApplies, pgx.NamedArgs{"repository": repository, "stack": stackID, "pulls": pulls})
	return translateError(err)
}
