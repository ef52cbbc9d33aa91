package postgres

import (
	"context"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Bounds of the maximum token lifetime, in seconds. The lower one leaves time to undo a typo.
const (
	lifetimeMin = 3600
	lifetimeMax = 87600 * 3600
)

const sqlTokenPolicy = `
	SELECT max_seconds FROM token_policy WHERE single`

// MaxTokenLifetime returns the server's limit in seconds, or 0 if there is none.
func (v *View) MaxTokenLifetime(ctx context.Context, who identity.Principal) (seconds int64, err error) {
	if err := v.permitSite(ctx, call{who: who, action: "site:read"}); err != nil {
		return 0, err
	}
	err = v.tx.QueryRow(ctx, sqlTokenPolicy).Scan(&seconds)
	return seconds, err
}

const sqlSetTokenPolicy = `
	UPDATE token_policy SET max_seconds = @seconds WHERE single`

const sqlShortenTokens = `
	WITH api AS (UPDATE tokens SET expires_at = @latest WHERE expires_at IS NULL OR expires_at > @latest RETURNING id),
		agent AS (UPDATE agent_tokens SET expires_at = @latest WHERE expires_at IS NULL OR expires_at > @latest RETURNING id)
	SELECT id FROM api UNION ALL SELECT id FROM agent`

// SetMaxTokenLifetime sets the limit, or removes it with 0, and returns how many existing
// tokens it shortened. They get the full lifetime from now, so their owners can replace them.
func (u *Update) SetMaxTokenLifetime(ctx context.Context, who identity.Principal, seconds int64) (int, error) {
	var shortened []string
	c := call{who: who, action: "site:limit_tokens", detail: map[string]string{"seconds": strconv.FormatInt(seconds, 10)}}
	err := u.guardSite(ctx, c, func() error {
		if seconds != 0 && (seconds < lifetimeMin || seconds > lifetimeMax) {
			return problem.New(api.Invalid, "invalid maximum token lifetime: must be between 1h and 87600h").WithHint("use 0 for no limit")
		}
		if _, err := u.tx.Exec(ctx, sqlSetTokenPolicy, pgx.NamedArgs{"seconds": seconds}); err != nil || seconds == 0 {
			return err
		}
		latest := u.at.Add(time.Duration(seconds) * time.Second)
		rows, err := u.tx.Query(ctx, sqlShortenTokens, pgx.NamedArgs{"latest": latest})
		if err != nil {
			return err
		}
		if shortened, err = pgx.CollectRows(rows, pgx.RowTo[string]); err != nil {
			return err
		}
		c.detail["shortened"] = strconv.Itoa(len(shortened))
		for _, id := range shortened {
			if err := u.enqueueJob(ctx, expire{Token: id}, latest); err != nil {
				return err
			}
		}
		return nil
	})
	return len(shortened), err
}

// clockSkew lets a client whose clock is ahead request exactly the maximum lifetime.
const clockSkew = 5 * time.Minute

// chooseExpiry returns when a new token expires. chosen is its creator's choice, or zero. The maximum lifetime shortens
// the default, but a choice that exceeds it is refused.
func (u *Update) chooseExpiry(ctx context.Context, kind identity.TokenKind, chosen time.Time) (time.Time, error) {
	var seconds int64
	if err := u.tx.QueryRow(ctx, sqlTokenPolicy).Scan(&seconds); err != nil {
		return time.Time{}, err
	}
	limit := time.Duration(seconds) * time.Second
	latest := u.at.Add(limit)
	expires := chosen.UTC().Truncate(time.Microsecond)
	switch {
	case chosen.IsZero():
		expires = u.at.Add(kind.DefaultLifetime())
	case !expires.After(u.at):
		return time.Time{}, problem.New(api.Invalid, "invalid token expiry: must be in the future").WithHint("choose a future time, or omit the expiry")
	case limit > 0 && expires.After(latest.Add(clockSkew)):
		return time.Time{}, problem.New(api.Invalid, "invalid token expiry: the server's maximum token lifetime is %s", limit).
			WithHint("choose an earlier expiry, or omit it")
	}
	if limit > 0 && expires.After(latest) {
		return latest, nil
	}
	return expires, nil
}
