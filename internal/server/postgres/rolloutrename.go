package postgres

import (
	"context"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/support/problem"
)

const sqlKeysWithState = `
	SELECT key FROM repository_stacks l WHERE repository = @repository AND EXISTS (SELECT FROM state_versions WHERE stack = l.stack AND status = 'finalized')`

// KeysWithState returns the keys of a repository whose state the server holds.
func (s *Store) KeysWithState(ctx context.Context, repository string) ([]string, error) {
	return queryRows(ctx, s, sqlKeysWithState, pgx.NamedArgs{"repository": repository}, pgx.RowTo[string])
}

const sqlLockRenamedStacks = `
	SELECT s.id, s.name FROM repository_stacks l JOIN stacks s ON s.id = l.stack
	WHERE l.repository = @repository AND l.key IN (@from, @to) ORDER BY l.key = @to FOR UPDATE`

const sqlRenameObstacles = `
	SELECT EXISTS (SELECT FROM state_locks WHERE stack IN (@source, @target))
		AND EXISTS (SELECT FROM state_versions WHERE stack = @source), EXISTS (SELECT FROM state_versions WHERE stack = @target AND status = 'finalized')`

const sqlSetStackKey = `
	WITH named AS (UPDATE stacks SET name = @name, updated_at = @at WHERE id = @id)
	UPDATE repository_stacks SET key = @key WHERE stack = @id`

// RenameRepositoryStack swaps the stacks of the keys from and to, unless the stack of to has state. The stacks' names
// are swapped too, because a key finds its stack by name after the repository is reconnected.
func (s *Store) RenameRepositoryStack(ctx context.Context, repository forge.Repository, subject Subject, from, to string) (renamed bool, err error) {
	err = s.inRepository(ctx, repository, func(u *Update) error {
		if err := u.holdSubject(ctx, subject); err != nil {
			return err
		}
		rows, err := u.tx.Query(ctx, sqlLockRenamedStacks, pgx.NamedArgs{"repository": repository.ID, "from": from, "to": to})
		if err != nil {
			return err
		}
		both, err := pgx.CollectRows(rows, pgx.RowToStructByPos[struct{ ID, Name string }])
		renamed = false
		if err != nil || len(both) != 2 {
			return err
		}
		source, target := both[0], both[1]
		var locked, hasState bool
		if err := u.tx.QueryRow(ctx, sqlRenameObstacles, pgx.NamedArgs{"source": source.ID, "target": target.ID}).Scan(&locked, &hasState); err != nil || hasState {
			return err
		}
		if locked { // the lock's holder would write the state under the old name
			return problem.New(api.Locked, "cannot rename %s to %s while a state is locked", from, to)
		}
		// The two stacks swap their keys and names. Both must be unique, so the target first gets a temporary key and
		// name.
		for _, step := range [][3]string{{target.ID, "/" + to, target.ID}, {source.ID, to, target.Name}, {target.ID, from, source.Name}} {
			u.tx.queueStatement(sqlSetStackKey, pgx.NamedArgs{"id": step[0], "key": step[1], "name": step[2], "at": u.at})
		}
		u.tx.queueStatement(sqlWakeOverlapping, pgx.NamedArgs{"repository": repository.ID, "keys": []string{from, to}})
		u.auditStacks("repository:rename_stack", repository, subject.Name, []string{from, to})
		renamed = true
		return nil
	})
	return renamed, err
}
