package postgres

import (
	"context"
	"encoding/json"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/support/problem"
)

// An IssuerKey signs workload identity tokens.
type IssuerKey struct {
	v1.IssuerKey
	JWK    json.RawMessage
	Sealed []byte
}

// The database's clock decides the status, so all replicas switch keys together.
const sqlIssuerKeys = `
	SELECT id, CASE WHEN activates_at > clock_timestamp() THEN 'pending'
		WHEN lead(activates_at) OVER (ORDER BY activates_at) <= now() THEN 'retired' ELSE 'active' END, activates_at, jwk, value
	FROM issuer_keys JOIN signing_keys USING (id) ORDER BY activates_at`

// IssuerKeys returns the published keys, oldest first.
func (s *Store) IssuerKeys(ctx context.Context) ([]IssuerKey, error) {
	return queryRows(ctx, s, sqlIssuerKeys, pgx.NamedArgs{}, pgx.RowToStructByPos[IssuerKey])
}

// A KeyRotation adds an issuer key.
type KeyRotation struct {
	After    string        // ID of the newest key, or "" if there is none
	Delay    time.Duration // until the new key signs
	Revoke   bool          // deletes all other keys
	Generate func() (IssuerKey, error)
}

const sqlRevokeIssuerKeys = `
	DELETE FROM signing_keys WHERE id IN (SELECT id FROM issuer_keys)`

const sqlInsertIssuerKey = `
	WITH private AS (
		INSERT INTO signing_keys (id, value) SELECT @id, @value
		WHERE coalesce((SELECT id = @after AND activates_at <= now() FROM issuer_keys ORDER BY activates_at DESC LIMIT 1), true) RETURNING id)
	INSERT INTO issuer_keys (id, jwk, activates_at) SELECT id, @jwk, now() + make_interval(secs => @delay) FROM private`

// RotateIssuerKey publishes a key. Of several concurrent rotations, all but one get a Conflict.
func (s *Store) RotateIssuerKey(ctx context.Context, who identity.Principal, r KeyRotation) error {
	c := call{who: who, action: "issuer_key:create", detail: map[string]string{"revoke": strconv.FormatBool(r.Revoke)}}
	if err := s.View(ctx, func(v *View) error { return v.permitSite(ctx, c) }); err != nil {
		return err
	}
	key, err := r.Generate() // slow, and can call a key service
	if err != nil {
		return err
	}
	c.object = key.ID
	return s.Update(ctx, func(u *Update) error {
		return u.guardSite(ctx, c, func() error {
			if r.Revoke {
				u.tx.queueStatement(sqlRevokeIssuerKeys, pgx.NamedArgs{})
			}
			tag, err := u.tx.Exec(ctx, sqlInsertIssuerKey, pgx.NamedArgs{"id": key.ID, "value": key.Sealed, "jwk": key.JWK, "after": r.After, "delay": r.Delay.Seconds()})
			if err == nil && tag.RowsAffected() == 0 {
				return problem.New(api.Conflict, "a key rotation is already in progress").WithHint("assize signing-key list")
			}
			return err
		})
	})
}

const sqlPruneIssuerKeys = `
	DELETE FROM signing_keys WHERE id IN (SELECT id FROM issuer_keys
		WHERE activates_at < (SELECT max(activates_at) FROM issuer_keys WHERE activates_at < now() - make_interval(secs => @age)))`

// PruneIssuerKeys deletes the keys that have been retired for longer than age.
func (s *Store) PruneIssuerKeys(ctx context.Context, age time.Duration) error {
	_, err := s.pool.Exec(ctx, sqlPruneIssuerKeys, pgx.NamedArgs{"age": age.Seconds()})
	return translateError(err)
}
