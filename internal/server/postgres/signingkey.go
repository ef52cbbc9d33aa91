package postgres

import (
	"context"
	"errors"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/identity"
)

// SigningKeyValue is the field for which signing keys are encrypted.
const SigningKeyValue = "signing_keys.value"

const sqlSigningKey = `
	SELECT value FROM signing_keys WHERE id = @id`

// sqlInsertSigningKey has a no-op update on conflict, so that it returns the existing key if another replica inserted
// one first.
const sqlInsertSigningKey = `
	INSERT INTO signing_keys (id, value) VALUES (@id, @value) ON CONFLICT (id) DO UPDATE SET id = excluded.id RETURNING value`

// SigningKey returns an encrypted key. On first use it stores the result of generate.
func (s *Store) SigningKey(ctx context.Context, id string, generate func() ([]byte, error)) (value []byte, err error) {
	err = s.pool.QueryRow(ctx, sqlSigningKey, pgx.NamedArgs{"id": id}).Scan(&value)
	if errors.Is(err, pgx.ErrNoRows) {
		if value, err = generate(); err == nil {
			err = s.pool.QueryRow(ctx, sqlInsertSigningKey, pgx.NamedArgs{"id": id, "value": value}).Scan(&value)
		}
	}
	return value, translateError(err)
}

const sqlSigningKeyValues = `
	SELECT id, value FROM signing_keys WHERE id > @after ORDER BY id LIMIT 100`

const sqlReplaceSigningKeyValue = `
	UPDATE signing_keys SET value = @value WHERE id = @id AND value = @was`

const sqlDeleteSigningKey = `
	DELETE FROM signing_keys WHERE id = @id`

// DeleteSigningKey deletes a key for a site administrator.
func (s *Store) DeleteSigningKey(ctx context.Context, who identity.Principal, id string) error {
	return s.Update(ctx, func(u *Update) error {
		return u.guardSite(ctx, call{who: who, action: "signing_key:delete", object: id}, func() error {
			_, err := u.tx.Exec(ctx, sqlDeleteSigningKey, pgx.NamedArgs{"id": id})
			return err
		})
	})
}
