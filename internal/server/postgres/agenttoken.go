package postgres

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/identity/mint"
	"github.com/assize-iac/assize/internal/support/problem"
)

// AgentTokenID is the prefix of agent token IDs.
const AgentTokenID = "agt_"

// An AgentToken describes a token with which agents join a pool.
type AgentToken struct {
	ID           string
	Organisation string // id
	Pool         string // id
	Description  string
	CreatedBy    string // id of the user, team or organisation
	Created      time.Time
	Expires      time.Time // zero: never
}

func scanAgentToken(row pgx.CollectableRow) (t AgentToken, err error) {
	var expires *time.Time
	err = row.Scan(&t.ID, &t.Organisation, &t.Pool, &t.Description, &t.CreatedBy, &t.Created, &expires)
	if expires != nil {
		t.Expires = expires.UTC()
	}
	return t, err
}

func agentTokenCall(who identity.Principal, action string, t AgentToken) call {
	return call{who: who, action: action, needs: identity.AgentPoolAdmin, at: identity.Scope{Organisation: t.Organisation}, object: t.ID,
		detail: map[string]string{"owner": t.Pool, "description": t.Description}}
}

const sqlInsertAgentToken = `
	INSERT INTO agent_tokens (id, organisation, pool, description, digest, created_by, created_at, expires_at, first_creator)
	VALUES (@id, @organisation, @pool, @description, @digest, @by, @at, @expires,
		(SELECT coalesce(first_creator, created_by) FROM tokens WHERE id = @caller))`

// CreateAgentToken creates and returns a pool token. Only its digest is stored, so it cannot be
// shown again. A zero expires means the default.
func (u *Update) CreateAgentToken(ctx context.Context, who identity.Principal, pool, description string, expires time.Time) (identity.Token, AgentToken, error) {
	p, err := u.agentPool(ctx, pool)
	if err != nil {
		return identity.Token{}, AgentToken{}, err
	}
	token := mint.Token(identity.AgentToken)
	t := AgentToken{ID: newID(AgentTokenID), Organisation: p.Organisation, Pool: pool, Description: description, Created: u.at}
	if t.CreatedBy, err = u.actsFor(ctx, who); err != nil {
		return identity.Token{}, AgentToken{}, err
	}
	err = u.guardChange(ctx, agentTokenCall(who, "agent_token:create", t), func() (err error) {
		if len(description) > 255 {
			return problem.New(api.Invalid, "invalid token description: too long").WithHint("at most 255 bytes")
		}
		if t.Expires, err = u.chooseExpiry(ctx, identity.AgentToken, expires); err != nil {
			return err
		}
		_, err = u.tx.Exec(ctx, sqlInsertAgentToken, pgx.NamedArgs{"id": t.ID, "organisation": t.Organisation, "pool": pool,
			"description": description, "digest": token.Digest(), "by": t.CreatedBy, "caller": who.ID, "at": u.at, "expires": t.Expires})
		return err
	})
	if err != nil {
		return identity.Token{}, AgentToken{}, err
	}
	return token, t, nil
}

const sqlDeleteAgentToken = `
	DELETE FROM agent_tokens WHERE id = @id`

// RevokeAgentToken deletes a token of a pool.
func (u *Update) RevokeAgentToken(ctx context.Context, who identity.Principal, id string) error {
	t, err := u.agentToken(ctx, id)
	if err != nil {
		return err
	}
	return u.guardChange(ctx, agentTokenCall(who, "agent_token:revoke", t), func() error {
		_, err := u.tx.Exec(ctx, sqlDeleteAgentToken, pgx.NamedArgs{"id": id})
		return err
	})
}

const sqlAgentToken = `
	SELECT id, organisation, pool, description, created_by, created_at, expires_at FROM agent_tokens WHERE id = @id`

// agentToken loads an agent token by ID, without a permission check.
func (v *View) agentToken(ctx context.Context, id string) (AgentToken, error) {
	rows, err := v.tx.Query(ctx, sqlAgentToken, pgx.NamedArgs{"id": id})
	if err != nil {
		return AgentToken{}, err
	}
	return pgx.CollectExactlyOneRow(rows, scanAgentToken)
}

// AgentToken returns the agent token with this ID.
func (v *View) AgentToken(ctx context.Context, who identity.Principal, id string) (AgentToken, error) {
	t, err := v.agentToken(ctx, id)
	if err != nil {
		return AgentToken{}, err
	}
	if err := v.permitCall(ctx, agentTokenCall(who, "agent_token:read", t)); err != nil {
		return AgentToken{}, err
	}
	return t, nil
}

const sqlAgentTokens = `
	SELECT id, organisation, pool, description, created_by, created_at, expires_at FROM agent_tokens WHERE pool = @pool ORDER BY created_at, id`

// AgentTokens returns a pool's tokens.
func (v *View) AgentTokens(ctx context.Context, who identity.Principal, pool string) ([]AgentToken, error) {
	p, err := v.agentPool(ctx, pool)
	if err != nil {
		return nil, err
	}
	if err := v.permitCall(ctx, agentTokenCall(who, "agent_token:read", AgentToken{Organisation: p.Organisation, Pool: pool})); err != nil {
		return nil, err
	}
	rows, err := v.tx.Query(ctx, sqlAgentTokens, pgx.NamedArgs{"pool": pool})
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, scanAgentToken)
}
