package postgres

import (
	"context"
	"errors"

	"github.com/jackc/pgx/v5"
)

// A secretColumn is a column that holds encrypted secrets (docs/guides/secrets.md).
type secretColumn struct{ field, list, replace string }

const sqlVariableValues = `
	SELECT id, value FROM variables WHERE id > @after ORDER BY id LIMIT 100`

const sqlReplaceVariableValue = `
	UPDATE variables SET value = @value WHERE id = @id AND value = @was`

const sqlSSHKeyValues = `
	SELECT id, value FROM ssh_keys WHERE id > @after ORDER BY id LIMIT 100`

const sqlReplaceSSHKeyValue = `
	UPDATE ssh_keys SET value = @value WHERE id = @id AND value = @was`

const sqlResourceSecretValues = `
	SELECT id, value FROM deposit_secrets WHERE id > @after ORDER BY id LIMIT 100`

const sqlReplaceResourceSecretValue = `
	UPDATE deposit_secrets SET value = @value WHERE id = @id AND value = @was`

// secretColumns lists every encrypted column. A test compares it with the tables.
var secretColumns = []secretColumn{
	{VariableValue, sqlVariableValues, sqlReplaceVariableValue},
	{SSHKeyValue, sqlSSHKeyValues, sqlReplaceSSHKeyValue},
	{ResourceSecretValue, sqlResourceSecretValues, sqlReplaceResourceSecretValue},
	{StateSecretValue, sqlStateSecretValues, sqlReplaceStateSecretValue},
	{LogValue, sqlLogValues, sqlReplaceLogValue},
	{SigningKeyValue, sqlSigningKeyValues, sqlReplaceSigningKeyValue},
	{ConnectionValue, sqlConnectionValues, sqlReplaceConnectionValue},
}

// RotateSecrets passes every encrypted secret and its location to rewrap, and stores the result if
// rewrap reports a change. It is for the operator, who holds the keys, so it takes no principal. A
// secret that changes concurrently is left alone, since writers use the current key. It continues
// after errors from rewrap, and returns the number of rewritten secrets and the first error.
func (s *Store) RotateSecrets(ctx context.Context, rewrap func(id, field string, ciphertext []byte) ([]byte, bool, error)) (int, error) {
	done := 0
	var first error
	for _, column := range secretColumns {
		for after := ""; ; {
			rows, err := s.nextSecrets(ctx, column, after)
			if err != nil {
				return done, errors.Join(first, translateError(err))
			}
			if len(rows) == 0 {
				break
			}
			after = rows[len(rows)-1].ID
			for _, row := range rows {
				changed, err := s.rotateSecret(ctx, column, row, rewrap)
				if changed {
					done++
				}
				if err != nil && first == nil {
					first = translateError(err)
				}
			}
		}
	}
	return done, first
}

type secretRow struct {
	ID    string
	Value []byte
}

// nextSecrets returns the next batch of a column's secrets, starting after the given row.
func (s *Store) nextSecrets(ctx context.Context, column secretColumn, after string) ([]secretRow, error) {
	query := column.list
	rows, err := s.pool.Query(ctx, query, pgx.NamedArgs{"after": after})
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, pgx.RowToStructByPos[secretRow])
}

func (s *Store) rotateSecret(ctx context.Context, column secretColumn, row secretRow, rewrap func(id, field string, ciphertext []byte) ([]byte, bool, error)) (bool, error) {
	rewrapped, changed, err := rewrap(row.ID, column.field, row.Value)
	if err != nil || !changed {
		return false, err
	}
	query := column.replace
	tag, err := s.pool.Exec(ctx, query, pgx.NamedArgs{"id": row.ID, "value": rewrapped, "was": row.Value})
	return err == nil && tag.RowsAffected() == 1, err
}
