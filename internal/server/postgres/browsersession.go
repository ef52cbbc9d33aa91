package postgres

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
)

// A NewBrowserSession describes a session, or a one-time link that becomes one.
type NewBrowserSession struct {
	Digest      string // of its secret
	Method      string // for the audit log
	TokenDigest string // of the API token that it ends with, if any
	Link        bool
	Life        time.Duration
}

// A BrowserSession is a signed-in user with their current access.
type BrowserSession struct {
	Who             identity.Principal
	Organisations   []Organisation
	Grants          []identity.Grant
	Created, Active time.Time
	RestorePaused   bool // a restore has paused the server, which every page shows
	Pauses          []v1.Pause
}

const sqlInsertBrowserSession = `
	INSERT INTO browser_sessions (digest, user_id, token_id, link, created_at, active_at, expires_at)
	VALUES (@digest, @user, @token, @link, @at, @at, @expires)`

const sqlDeleteExpiredBrowserSessions = `
	DELETE FROM browser_sessions WHERE expires_at <= @at`

// CreateBrowserSession stores a session of an authenticated user, and deletes expired ones.
func (s *Store) CreateBrowserSession(ctx context.Context, who identity.Principal, n NewBrowserSession) error {
	return s.Update(ctx, func(u *Update) error {
		args := pgx.NamedArgs{"digest": n.Digest, "user": who.ID, "token": nil, "link": n.Link, "at": u.at, "expires": u.at.Add(n.Life)}
		if n.TokenDigest != "" {
			token, err := scanCredential(u.tx.QueryRow(ctx, sqlTokenByDigest, pgx.NamedArgs{"digest": n.TokenDigest}), new(string))
			if err != nil {
				return err
			}
			args["token"] = token.ID
		}
		if err := u.refuseDisabled(ctx, who.ID); err != nil {
			return err
		}
		if _, err := u.tx.Exec(ctx, sqlDeleteExpiredBrowserSessions, args); err != nil {
			return err
		}
		if _, err := u.tx.Exec(ctx, sqlInsertBrowserSession, args); err != nil || n.Link {
			return err // a sign-in link is audited when it is used, not when it is created
		}
		return u.auditSignIn(ctx, who, n.Method)
	})
}

func (u *Update) auditSignIn(ctx context.Context, who identity.Principal, method string) error {
	c := call{who: who, action: "user:sign_in", object: who.ID, detail: map[string]string{"method": method}}
	return u.guardOwn(ctx, c, who.ID, func() error { return nil })
}

const sqlRedeemSignInLink = `
	UPDATE browser_sessions s SET digest = @digest, link = false, created_at = @at, active_at = @at, expires_at = @expires
	FROM users u WHERE s.digest = @link AND s.link AND s.expires_at > @at AND u.id = s.user_id RETURNING u.id, u.name`

// RedeemSignInLink turns a link into a session with a new digest.
func (s *Store) RedeemSignInLink(ctx context.Context, link, digest string, life time.Duration) error {
	return s.Update(ctx, func(u *Update) error {
		who := identity.Principal{Kind: identity.Person}
		args := pgx.NamedArgs{"link": link, "digest": digest, "at": u.at, "expires": u.at.Add(life)}
		if err := u.tx.QueryRow(ctx, sqlRedeemSignInLink, args).Scan(&who.ID, &who.Name); err != nil {
			return err
		}
		return u.auditSignIn(ctx, who, "link")
	})
}

const sqlBrowserSession = `
	SELECT u.id, u.name, s.token_id IS NULL, s.created_at, s.active_at, restore_paused()
	FROM browser_sessions s JOIN users u ON u.id = s.user_id LEFT JOIN tokens t ON t.id = s.token_id
	WHERE s.digest = @digest AND NOT s.link AND least(s.expires_at, t.expires_at) > @at AND u.disabled_at IS NULL`

// BrowserSession returns an unexpired session. The caller applies the organisations' timeouts.
func (s *Store) BrowserSession(ctx context.Context, digest string) (b BrowserSession, err error) {
	b.Who.Kind = identity.Person
	err = s.View(ctx, func(v *View) error {
		err := v.tx.QueryRow(ctx, sqlBrowserSession, pgx.NamedArgs{"digest": digest, "at": v.at}).Scan(&b.Who.ID, &b.Who.Name, &b.Who.SSO, &b.Created, &b.Active, &b.RestorePaused)
		if err != nil {
			return err
		}
		if b.Grants, err = v.grantsOf(ctx, b.Who); err != nil {
			return err
		}
		if b.Pauses, err = v.Pauses(ctx, b.Who); err != nil {
			return err
		}
		b.Organisations, err = v.Organisations(ctx, b.Who)
		return err
	})
	return b, err
}

const sqlTouchBrowserSession = `
	UPDATE browser_sessions SET active_at = @at WHERE digest = @digest`

// TouchBrowserSession records activity. After a failure, the next request tries again.
func (s *Store) TouchBrowserSession(ctx context.Context, digest string) {
	_, _ = s.pool.Exec(ctx, sqlTouchBrowserSession, pgx.NamedArgs{"digest": digest, "at": databaseNow()})
}

const sqlDeleteBrowserSession = `
	DELETE FROM browser_sessions WHERE digest = @digest`

// DeleteBrowserSession ends a session, if it exists.
func (s *Store) DeleteBrowserSession(ctx context.Context, digest string) error {
	return s.Update(ctx, func(u *Update) error {
		_, err := u.tx.Exec(ctx, sqlDeleteBrowserSession, pgx.NamedArgs{"digest": digest})
		return err
	})
}
