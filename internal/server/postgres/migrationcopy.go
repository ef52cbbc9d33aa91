package postgres

import (
	"context"
	"encoding/json"

	"github.com/jackc/pgx/v5"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
)

func migrationCall(who identity.Principal, action, organisation string) call {
	return call{who: who, action: action, needs: identity.StackCreate, at: identity.Scope{Organisation: organisation}, object: organisation}
}

const sqlMigrationCopies = `
	SELECT key, object FROM migration_copies WHERE organisation = @organisation AND key > @after ORDER BY key LIMIT @limit`

// MigrationCopies returns up to limit of an organisation's migration records, starting after the given key.
func (v *View) MigrationCopies(ctx context.Context, who identity.Principal, organisation, after string, limit int) ([]v1.MigrationCopy, error) {
	if err := v.permitCall(ctx, migrationCall(who, "migration:read", organisation)); err != nil {
		return nil, err
	}

	rows, err := v.tx.Query(ctx, sqlMigrationCopies, pgx.NamedArgs{"organisation": organisation, "after": after, "limit": limit})
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, pgx.RowToStructByPos[v1.MigrationCopy])
}

const sqlSaveMigrationCopies = `
	WITH sent AS (SELECT key, value FROM jsonb_each_text(@copies)),
		forgotten AS (DELETE FROM migration_copies WHERE organisation = @organisation AND key IN (SELECT key FROM sent WHERE value = ''))
	INSERT INTO migration_copies SELECT @organisation, key, value FROM sent WHERE value <> ''
	ON CONFLICT (organisation, key) DO UPDATE SET object = excluded.object`

// SaveMigrationCopies stores records, and deletes those without an object.
func (u *Update) SaveMigrationCopies(ctx context.Context, who identity.Principal, organisation string, copies []v1.MigrationCopy) error {
	objects := map[string]string{}
	for _, c := range copies {
		objects[c.Key] = c.Object
	}
	encoded, _ := json.Marshal(objects) // strings always encode

	return u.guardChange(ctx, migrationCall(who, "migration:record", organisation), func() error {
		_, err := u.tx.Exec(ctx, sqlSaveMigrationCopies, pgx.NamedArgs{"organisation": organisation, "copies": json.RawMessage(encoded)})
		return err
	})
}
