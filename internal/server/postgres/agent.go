package postgres

import (
	"context"
	"errors"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/support/problem"
)

const sqlAuthenticateAgent = `
	SELECT pool, id, expires_at FROM agent_tokens WHERE digest = @digest`

// AuthenticateAgent returns the IDs of an agent token's pool and of the token.
func (s *Store) AuthenticateAgent(ctx context.Context, token identity.Token) (pool, id string, err error) {
	var expires *time.Time
	err = s.pool.QueryRow(ctx, sqlAuthenticateAgent, cachedArgs{"digest": token.Digest()}).Scan(&pool, &id, &expires)
	if errors.Is(err, pgx.ErrNoRows) {
		return "", "", problem.New(api.Unauthenticated, "invalid or revoked agent token").WithAction(problem.CreateAgentToken.For("POOL"))
	}
	if err == nil && expires != nil {
		kept := identity.Credential{Kind: identity.AgentToken, Owner: pool, Expires: *expires, Digest: token.Digest()}
		if err := kept.Check(token, databaseNow()); err != nil {
			return "", "", err
		}
	}
	return pool, id, translateError(err)
}

const sqlAgentIsCurrent = `
	SELECT status = @status AND seen_at > now() - interval '15 seconds' FROM agents WHERE pool = @queue AND process = @owner`

const sqlRegisterAgent = `
	INSERT INTO agents (id, pool, process, name, version, host, placement, capacity, status, seen_at)
	VALUES (@id, @queue, @owner, @name, @version, @ran_on, @placement, @capacity, @status, now())
	ON CONFLICT (pool, process) DO UPDATE SET name = @name, version = @version, placement = @placement, capacity = @capacity, status = @status, seen_at = now()`

// RegisterAgent records that an agent is online.
func (s *Store) RegisterAgent(ctx context.Context, w Worker, draining bool) error {
	args := w.args("")
	args["id"], args["version"], args["status"] = newID("agent_"), w.Version, "active"
	if draining {
		args["status"] = "draining"
	}
	if current, err := queryRows(ctx, s, sqlAgentIsCurrent, args, pgx.RowTo[bool]); err != nil || len(current) > 0 && current[0] {
		return err
	}
	_, err := s.executeStatement(ctx, sqlRegisterAgent, args)
	return err
}

const sqlPruneAgents = `
	DELETE FROM agents WHERE seen_at < now() - interval '1 day'`

// PruneAgents deletes the records of agents that have been offline for a day.
func (s *Store) PruneAgents(ctx context.Context) error {
	_, err := s.executeStatement(ctx, sqlPruneAgents, nil)
	return err
}

const sqlAgents = `
	SELECT id, pool, name, CASE WHEN status = 'exited' THEN status WHEN seen_at < now() - interval '1 minute' THEN 'unknown'
			WHEN status = 'draining' THEN status WHEN running > 0 THEN 'busy' ELSE 'idle' END, version, host, capacity, running, seen_at
	FROM agents g, LATERAL (SELECT count(*) AS running FROM run_attempts WHERE host = g.pool || g.host AND owner = g.process AND status = 'running') a
	WHERE pool = @id OR id = @id ORDER BY name COLLATE "C", id COLLATE "C"`

// Agents returns the agents of the pool with an ID, or the agent with that ID.
func (v *View) Agents(ctx context.Context, who identity.Principal, id string) ([]v1.Agent, error) {
	rows, err := v.tx.Query(ctx, sqlAgents, pgx.NamedArgs{"id": id})
	if err != nil {
		return nil, err
	}
	agents, err := pgx.CollectRows(rows, pgx.RowToStructByPos[v1.Agent])
	if err != nil {
		return nil, err
	}
	if len(agents) > 0 {
		id = agents[0].Pool
	}
	p, err := v.agentPool(ctx, id)
	if err == nil {
		err = v.permitCall(ctx, agentPoolCall(who, "agent_pool:read", identity.OrganisationRead, p))
	}
	if err != nil {
		return nil, err
	}
	return agents, nil
}
