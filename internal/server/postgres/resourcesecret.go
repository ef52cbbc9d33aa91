package postgres

import (
	"bytes"
	"context"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
)

// ResourceSecretValue names the column that holds resources' encrypted secrets. [Resource.SecretID] is
// the row ID.
const ResourceSecretValue = "deposit_secrets.value"

// SecretID returns the row ID that is bound into the encryption of d's named secret.
func (d Resource) SecretID(name string) string { return d.ID + "." + name }

const sqlResourceSecrets = `
	SELECT deposit, id, value FROM deposit_secrets WHERE deposit = ANY(@ids)`

// putSecrets loads the resources' secrets without decrypting them.
func (v *View) putSecrets(ctx context.Context, all []Resource) error {
	of, ids := map[string]Resource{}, []string{}
	for _, d := range all {
		of[d.ID] = d
		ids = append(ids, d.ID)
	}
	rows, err := v.tx.Query(ctx, sqlResourceSecrets, pgx.NamedArgs{"ids": ids})
	if err != nil {
		return err
	}
	var from, id string
	var value []byte
	_, err = pgx.ForEachRow(rows, []any{&from, &id, &value}, func() error {
		of[from].Secrets[strings.TrimPrefix(id, from+".")] = bytes.Clone(value)
		return nil
	})
	return err
}

const sqlPutResourceSecret = `
	INSERT INTO deposit_secrets (id, deposit, value) VALUES (@id, @deposit, @value)
	ON CONFLICT (id) DO UPDATE SET value = excluded.value`

const sqlDeleteResourceSecret = `
	DELETE FROM deposit_secrets WHERE id = @id`

// writeSecrets stores the secrets of d that changed and lists them in c's audit entry.
func (u *Update) writeSecrets(ctx context.Context, c call, was, d Resource) error {
	var changed []string
	for name, value := range d.Secrets {
		if bytes.Equal(value, was.Secrets[name]) {
			continue
		}
		changed = append(changed, name)
		if _, err := u.tx.Exec(ctx, sqlPutResourceSecret, pgx.NamedArgs{"id": d.SecretID(name), "deposit": d.ID, "value": value}); err != nil {
			return err
		}
	}
	for name := range was.Secrets {
		if _, kept := d.Secrets[name]; kept {
			continue
		}
		changed = append(changed, name)
		if _, err := u.tx.Exec(ctx, sqlDeleteResourceSecret, pgx.NamedArgs{"id": d.SecretID(name)}); err != nil {
			return err
		}
	}
	if len(changed) > 0 {
		slices.Sort(changed)
		c.detail["secrets"] = strings.Join(changed, " ")
	}
	return nil
}
