package postgres

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/support/problem"
)

const sqlPolicyRequest = `
	SELECT fingerprint, response FROM policy_requests
	WHERE principal = @principal AND key = @key AND created_at > @at::timestamptz - interval '24 hours'`

const sqlExpirePolicyRequests = `
	DELETE FROM policy_requests WHERE created_at <= @at::timestamptz - interval '24 hours'`

const sqlInsertPolicyRequest = `
	INSERT INTO policy_requests (principal, key, fingerprint, response, created_at) VALUES (@principal, @key, @fingerprint, @response, @at)`

// runIdempotently runs do and stores its result under the caller's idempotency key, unless the key is "". Repeating the
// request with that key returns the stored result; a different request with that key gets a conflict.
func runIdempotently[T any](ctx context.Context, u *Update, who identity.Principal, key string, request []any, do func() (T, error)) (out T, err error) {
	if key == "" {
		return do()
	}
	encoded, err := json.Marshal(request)
	if err != nil {
		return out, err
	}
	args := pgx.NamedArgs{"principal": who.ID, "key": key, "at": u.at, "fingerprint": fmt.Sprintf("%x", sha256.Sum256(encoded))}
	var fingerprint string
	var response []byte
	switch err := u.tx.QueryRow(ctx, sqlPolicyRequest, args).Scan(&fingerprint, &response); {
	case errors.Is(err, pgx.ErrNoRows):
	case err != nil:
		return out, err
	case fingerprint != args["fingerprint"]:
		return out, problem.New(api.Conflict, "the Idempotency-Key was already used for a different request").WithHint("use a new key")
	default:
		err := json.Unmarshal(response, &out)
		return out, err
	}
	if out, err = do(); err != nil {
		return out, err
	}
	if response, err = json.Marshal(out); err != nil {
		return out, err
	}
	args["response"] = string(response)
	if _, err := u.tx.Exec(ctx, sqlExpirePolicyRequests, args); err != nil {
		return out, err
	}
	_, err = u.tx.Exec(ctx, sqlInsertPolicyRequest, args)
	return out, err
}
