package postgres

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/identity/mint"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A TokenRequest describes a token to create.
type TokenRequest struct {
	Owner       string // id of the user, team or organisation
	Description string
	Expires     time.Time // zero: the default for the kind of token
	// set for an organisation's token, in the syntax of identity.ParseGrant; other tokens have their owner's role
	Role   identity.Role
	Single bool // unnamed; replaces the team's or organisation's previous unnamed token
}

// CreateToken creates and returns a token. Only its digest is stored, so it cannot be shown again.
// Users create their own tokens; team and organisation tokens need a permission. For another
// user's token, see [Update.guardRenewal].
func (u *Update) CreateToken(ctx context.Context, who identity.Principal, r TokenRequest) (identity.Token, identity.Credential, error) {
	owner, err := u.tokenOwner(ctx, r.Owner)
	if err != nil {
		return identity.Token{}, identity.Credential{}, err
	}
	token, created := u.generateToken(r, owner)
	if created.CreatedBy, err = u.actsFor(ctx, who); err != nil {
		return identity.Token{}, identity.Credential{}, err
	}
	grant, invalid := identity.ParseGrant(string(r.Role), identity.Scope{Organisation: created.Organisation})
	r.Role = grant.Role
	c := tokenCall(who, "token:create", created)
	if r.Role != "" {
		c.detail["role"] = string(r.Role)
		c.targets = map[string][]string{"permissions": strings.Fields(grant.Differences())}
	}
	create := func() (err error) {
		if err := cmp.Or(u.checkRequest(r, created), invalid); err != nil {
			return err
		}
		if err := u.refuseDisabled(ctx, who.ID); err != nil {
			return err
		}
		if created.Expires, err = u.chooseExpiry(ctx, created.Kind, r.Expires); err != nil {
			return err
		}
		c.detail["expires"] = created.Expires.Format(time.RFC3339)
		if err := u.mayGiveToken(ctx, who, grant, created); err != nil {
			return err
		}
		if r.Single {
			if _, err := u.tx.Exec(ctx, sqlDeleteSingle, pgx.NamedArgs{"owner": r.Owner}); err != nil {
				return err
			}
		}
		return u.putToken(ctx, who, created, grant)
	}
	if created.Kind == identity.UserToken && created.Owner != who.ID {
		err = u.guardRenewal(ctx, c, created, create)
	} else {
		err = u.guardToken(ctx, c, created, create)
	}
	if err != nil {
		return identity.Token{}, identity.Credential{}, err
	}
	return token, created, nil
}

// generateToken generates a token for an owner, and its stored form.
func (u *Update) generateToken(r TokenRequest, owner identity.Credential) (identity.Token, identity.Credential) {
	token := mint.Token(owner.Kind)
	created := owner
	created.ID, created.Description, created.Created, created.Digest = newID(identity.TokenID), r.Description, u.at, token.Digest()
	created.Single = r.Single
	return token, created
}

const sqlDeleteSingle = `
	DELETE FROM tokens WHERE single AND coalesce(team_id, organisation) = @owner`

// actsFor returns the ID of the user, team or organisation that a principal acts for, or "" for the
// server.
func (v *View) actsFor(ctx context.Context, who identity.Principal) (string, error) {
	if who.Kind != identity.Bearer {
		return who.ID, nil
	}
	t, err := v.queryToken(ctx, sqlTokenByID, pgx.NamedArgs{"id": who.ID})
	if errors.Is(err, pgx.ErrNoRows) {
		return "", nil // a deleted token has no permissions, so the permission check refuses the call
	}
	return t.Owner, err
}

// mayGiveToken refuses an organisation token with more permissions than its requester.
func (u *Update) mayGiveToken(ctx context.Context, who identity.Principal, g identity.Grant, t identity.Credential) error {
	if t.Kind != identity.OrganisationToken {
		return nil
	}

	own, err := u.grantsOf(ctx, who)
	if err != nil || identity.MayGrant(own, g) {
		return err
	}
	return u.refuseMore(tokenCall(who, "token:create", t), g)
}

// checkRequest validates the request, with clearer errors than the table's constraints.
func (u *Update) checkRequest(r TokenRequest, created identity.Credential) error {
	switch {
	case len(r.Description) > 255:
		return problem.New(api.Invalid, "invalid token description: too long").WithHint("at most 255 bytes")
	case r.Single && (created.Kind == identity.UserToken || r.Description != ""):
		return problem.New(api.Invalid, "invalid singleton token: must belong to a team or organisation and have no description")
	case r.Role != "" && !r.Role.Grantable():
		return problem.New(api.Invalid, "invalid role").WithHint("a role is one of %v", identity.Roles())
	case (created.Kind == identity.OrganisationToken) != r.Role.Grantable():
		return problem.New(api.Invalid, "a role is required for organisation tokens and not allowed for other tokens")
	}
	return nil
}

const sqlInsertToken = `
	INSERT INTO tokens (id, kind, user_id, team_id, organisation, description, digest, created_at, expires_at, single, created_by, first_creator)
	VALUES (@id, @kind, @user, @team, @organisation, @description, @digest, @created, @expires, @single, @by,
		(SELECT coalesce(first_creator, created_by) FROM tokens WHERE id = @caller))`

// putToken stores a token, its role and its expiry job.
func (u *Update) putToken(ctx context.Context, who identity.Principal, t identity.Credential, g identity.Grant) error {
	args := holderArgs(t.Owner)
	if args == nil {
		args = pgx.NamedArgs{"user": nil, "team": nil} // an organisation's token has no user or team
	}
	args["id"], args["kind"], args["organisation"] = t.ID, string(t.Kind), nullIfEmpty(t.Organisation)
	args["description"], args["digest"], args["created"] = t.Description, t.Digest, t.Created
	args["caller"] = who.ID
	args["single"], args["by"], args["expires"] = t.Single, t.CreatedBy, t.Expires
	if _, err := u.tx.Exec(ctx, sqlInsertToken, args); err != nil {
		return err
	}
	if t.Kind == identity.OrganisationToken {
		if err := u.putGrant(ctx, t.ID, g); err != nil {
			return err
		}
	}
	return u.enqueueJob(ctx, expire{Token: t.ID}, t.Expires)
}

// tokenOwner returns a credential with only its owner set.
func (v *View) tokenOwner(ctx context.Context, owner string) (identity.Credential, error) {
	switch {
	case identity.IsID(identity.UserID, owner):
		return identity.Credential{Kind: identity.UserToken, Owner: owner}, nil
	case identity.IsID(identity.TeamID, owner):
		t, err := v.readTeam(ctx, owner)
		return identity.Credential{Kind: identity.TeamToken, Owner: owner, Organisation: t.Organisation}, err
	case identity.IsID(identity.OrganisationID, owner):
		return identity.Credential{Kind: identity.OrganisationToken, Owner: owner, Organisation: owner}, nil
	}
	return identity.Credential{}, notFound()
}

// tokenCall describes an action on a token, for the permission check and the audit log.
func tokenCall(who identity.Principal, action string, t identity.Credential) call {
	c := call{who: who, action: action, object: t.ID, detail: map[string]string{"owner": t.Owner, "description": t.Description}}
	c.at.Organisation = t.Organisation
	switch t.Kind {
	case identity.OrganisationToken:
		c.needs = identity.TokenAdmin
	case identity.TeamToken:
		c.needs = identity.TeamAdmin
	case identity.AgentToken:
		c.action, c.needs = "agent_"+action, identity.AgentPoolAdmin
	}
	return c
}

// guardToken authorizes a change of a token, which needs a permission unless the token is the
// user's own.
func (u *Update) guardToken(ctx context.Context, c call, t identity.Credential, do func() error) error {
	if t.Kind == identity.UserToken {
		return u.guardOwn(ctx, c, t.Owner, do)
	}
	return u.guardChange(ctx, c, func() error {
		if err := u.permitDelegate(ctx, c, t.Owner); err != nil {
			return err
		}
		return do()
	})
}

const sqlRenewal = `
	SELECT site_admin OR EXISTS (SELECT FROM sign_ins WHERE user_id = @id),
		coalesce((SELECT bool_and(expires_at IS NOT NULL AND expires_at <= @at) FROM tokens WHERE user_id = @id), false),
		ARRAY(SELECT organisation FROM memberships WHERE user_id = @id)
	FROM users WHERE id = @id`

// guardRenewal authorizes a token for another user, whose tokens have all expired. The caller sees the token, and so needs the
// permissions that creating the user would take: those of a site administrator and of an owner of each of the user's organisations.
func (u *Update) guardRenewal(ctx context.Context, c call, t identity.Credential, do func() error) error {
	admin, err := u.isSiteAdmin(ctx, c.who)
	if err != nil {
		return err
	}
	if !admin {
		return u.refuseCall(c, false)
	}
	var hasOtherWay, allExpired bool
	var organisations []string
	if err := u.tx.QueryRow(ctx, sqlRenewal, pgx.NamedArgs{"id": t.Owner, "at": u.at}).Scan(&hasOtherWay, &allExpired, &organisations); err != nil {
		return err
	}
	for _, organisation := range organisations {
		owns := c
		owns.needs, owns.at = identity.OrganisationAdmin, identity.Scope{Organisation: organisation}
		if err := u.permitCall(ctx, owns); err != nil {
			return err
		}
	}
	switch {
	case !allExpired:
		return problem.New(api.NotFound, "no token to renew: the user has a valid token, or none at all").
			WithHint("a user with a valid token can run assize token create; otherwise, run assize member create with a new name")
	case hasOtherWay:
		return problem.New(api.Forbidden, "cannot create a token for a user of single sign-on or a site administrator").
			WithHint("the user can sign in and run assize login; for the built-in administrator, see assize server admin-token --help")
	}
	return u.recordChange(ctx, c, do)
}

const sqlDeleteToken = `
	DELETE FROM tokens WHERE id = @id`

// RevokeToken deletes a token, which then no longer authenticates.
func (u *Update) RevokeToken(ctx context.Context, who identity.Principal, id string) error {
	if identity.IsID(AgentTokenID, id) {
		return u.RevokeAgentToken(ctx, who, id)
	}
	t, err := u.queryToken(ctx, sqlTokenByID, pgx.NamedArgs{"id": id})
	if err != nil {
		return err
	}
	return u.guardToken(ctx, tokenCall(who, "token:revoke", t), t, func() error {
		_, err := u.tx.Exec(ctx, sqlDeleteToken, pgx.NamedArgs{"id": id})
		return err
	})
}

// expiredTokenKept is how long a token stays stored after its expiry, so that its holder is told why it fails.
const expiredTokenKept = 90 * 24 * time.Hour

// expireToken deletes a token that expired long enough ago. It is internal and unexported, so it needs no permission.
func (u *Update) expireToken(ctx context.Context, id string) error {
	t, err := u.queryToken(ctx, sqlTokenByID, pgx.NamedArgs{"id": id})
	if errors.Is(err, pgx.ErrNoRows) {
		return nil // it was revoked
	}
	if err != nil {
		return err
	}
	if t.Expires.IsZero() || u.at.Before(t.Expires) {
		return nil
	}
	if keptUntil := t.Expires.Add(expiredTokenKept); u.at.Before(keptUntil) {
		return u.enqueueJob(ctx, expire{Token: id}, keptUntil)
	}
	return u.recordChange(ctx, tokenCall(Server(), "token:expire", t), func() error {
		_, err := u.tx.Exec(ctx, sqlDeleteToken, pgx.NamedArgs{"id": id})
		return err
	})
}

const sqlTokenByID = `
	SELECT id, kind, coalesce(user_id, team_id, organisation), coalesce(organisation, ''), description,
		created_at, expires_at, last_used_at, created_by, single, digest
	FROM tokens WHERE id = @id`

const sqlTokenByDigest = `
	SELECT t.id, t.kind, coalesce(t.user_id, t.team_id, t.organisation), coalesce(t.organisation, ''), t.description,
		t.created_at, t.expires_at, t.last_used_at, t.created_by, t.single, t.digest, coalesce(u.name, '')
	FROM tokens t LEFT JOIN users u ON u.id = t.user_id WHERE t.digest = @digest AND u.disabled_at IS NULL`

func (v *View) queryToken(ctx context.Context, query string, args pgx.NamedArgs) (identity.Credential, error) {
	return scanCredential(v.tx.QueryRow(ctx, query, args))
}

// scanCredential scans a token, followed by any extra columns.
func scanCredential(row pgx.Row, more ...any) (identity.Credential, error) {
	var t identity.Credential
	var expires, used *time.Time
	err := row.Scan(append([]any{&t.ID, &t.Kind, &t.Owner, &t.Organisation, &t.Description, &t.Created, &expires, &used, &t.CreatedBy, &t.Single, &t.Digest}, more...)...)
	t.Created = t.Created.UTC()
	if expires != nil {
		t.Expires = expires.UTC()
	}
	if used != nil {
		t.Used = used.UTC()
	}
	return t, err
}

// Authenticate returns the principal for a token. It runs before every request, so it is a single
// statement. Invalid tokens are not audited, since an unauthenticated client could fill the log.
func (s *Store) Authenticate(ctx context.Context, shown identity.Token) (identity.Principal, error) {
	conn, err := s.pool.Acquire(ctx)
	if err != nil {
		return identity.Principal{}, translateError(unreachableError(err))
	}
	var name string
	at := databaseNow()
	kept, err := scanCredential(conn.QueryRow(ctx, sqlTokenByDigest, cachedArgs{"digest": shown.Digest()}), &name)
	err = connectionError(ctx, conn, err)
	conn.Release()
	if err != nil && !errors.Is(err, pgx.ErrNoRows) {
		return identity.Principal{}, translateError(err)
	}
	if err := kept.Check(shown, at); err != nil { // if no row was found, Check reports an unknown token
		return identity.Principal{}, err
	}
	if at.Sub(kept.Used) >= lastUsedResolution {
		s.noteUse(ctx, kept.ID, at)
	}
	return kept.Principal(name), nil
}

// lastUsedResolution is the resolution of a token's last-used time.
const lastUsedResolution = time.Minute

const sqlUsed = `
	UPDATE tokens SET last_used_at = @at WHERE id = (
		SELECT id FROM tokens WHERE id = @id AND (last_used_at IS NULL OR last_used_at <= @before)
		FOR NO KEY UPDATE SKIP LOCKED)`

// noteUse records a token's last use. It runs rarely and outside the request's transaction, so that
// requests with the same token neither block each other nor cause retries. A failure is ignored:
// the next request tries again (docs/operations/identity.md#tokens).
func (s *Store) noteUse(ctx context.Context, token string, at time.Time) {
	_, _ = s.pool.Exec(ctx, sqlUsed, pgx.NamedArgs{"id": token, "at": at, "before": at.Add(-lastUsedResolution)})
}

const sqlTokens = `
	SELECT id, kind, coalesce(user_id, team_id, organisation), coalesce(organisation, ''), description,
		created_at, expires_at, last_used_at, created_by, single, digest
	FROM tokens WHERE coalesce(user_id, team_id, organisation) = @owner ORDER BY created_at, id`

// Tokens returns the tokens of a user, team or organisation, without their secrets.
func (v *View) Tokens(ctx context.Context, who identity.Principal, owner string) ([]identity.Credential, error) {
	resolved, err := v.tokenOwner(ctx, owner)
	if err != nil {
		return nil, err
	}
	c := tokenCall(who, "token:read", resolved)
	if resolved.Kind == identity.UserToken {
		err = v.permitOwn(ctx, c, owner)
	} else {
		err = v.permitCall(ctx, c)
	}
	if err != nil {
		return nil, err
	}
	rows, err := v.tx.Query(ctx, sqlTokens, pgx.NamedArgs{"owner": owner})
	if err != nil {
		return nil, err
	}
	return collectCredentials(rows)
}

// Token returns the token with this ID, without its secret.
func (v *View) Token(ctx context.Context, who identity.Principal, id string) (identity.Credential, error) {
	t, err := v.queryToken(ctx, sqlTokenByID, pgx.NamedArgs{"id": id})
	if err != nil {
		return identity.Credential{}, err
	}
	c := tokenCall(who, "token:read", t)
	if t.Kind == identity.UserToken {
		err = v.permitOwn(ctx, c, t.Owner)
	} else {
		err = v.permitCall(ctx, c)
	}
	t.Digest = ""
	return t, err
}

const sqlTeamTokens = `
	SELECT id, kind, coalesce(user_id, team_id, organisation), coalesce(organisation, ''), description,
		created_at, expires_at, last_used_at, created_by, single, digest
	FROM tokens WHERE organisation = @organisation AND team_id IS NOT NULL ORDER BY created_at, id`

// TeamTokens returns the tokens of all teams in an organisation.
func (v *View) TeamTokens(ctx context.Context, who identity.Principal, organisation string) ([]identity.Credential, error) {
	c := call{who: who, action: "token:read", needs: identity.TeamAdmin, at: identity.Scope{Organisation: organisation}, object: organisation}
	if err := v.permitCall(ctx, c); err != nil {
		return nil, err
	}
	rows, err := v.tx.Query(ctx, sqlTeamTokens, pgx.NamedArgs{"organisation": organisation})
	if err != nil {
		return nil, err
	}
	return collectCredentials(rows)
}

// collectCredentials scans rows into tokens without their digests.
func collectCredentials(rows pgx.Rows) ([]identity.Credential, error) {
	return pgx.CollectRows(rows, func(row pgx.CollectableRow) (identity.Credential, error) {
		t, err := scanCredential(row)
		t.Digest = ""
		return t, err
	})
}
