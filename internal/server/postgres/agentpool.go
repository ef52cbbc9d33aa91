package postgres

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/support/problem"
)

const agentPoolID = "pool_"

// An AgentPool is a group of agents. It serves either all of an organisation's stacks except the excluded ones, or
// only the allowed ones.
type AgentPool struct {
	ID              string
	Organisation    string // id
	Name            string
	ForAll          bool
	Created         time.Time
	Allowed         []string // ids of stacks
	AllowedProjects []string // ids
	Excluded        []string // ids of stacks
	Online          int      // agents
}

// Admit returns an error unless a stack may use the pool. It must agree with the SQL view agent_pool_access.
func (p AgentPool) Admit(s Stack) error {
	switch {
	case p.Organisation != s.Organisation:
		return notFound()
	case slices.Contains(p.Excluded, s.ID) || !p.ForAll && !slices.Contains(p.Allowed, s.ID) && !slices.Contains(p.AllowedProjects, s.Project):
		return problem.New(api.Invalid, "agent pool %s does not allow stack %s", p.Name, s.Name).WithAction(problem.SetAgentPool.Action().Between("change its scope with: ", ""))
	}
	return nil
}

func agentPoolCall(who identity.Principal, action string, needs identity.Permission, p AgentPool) call {
	return call{who: who, action: action, needs: needs, at: identity.Scope{Organisation: p.Organisation}, object: p.ID,
		detail: map[string]string{"name": p.Name}}
}

// sqlPoolTargets lists the stacks and projects that a pool's scope names. It also lists the organisation if the pool
// serves all stacks.
const sqlPoolTargets = `
	SELECT array(SELECT stack FROM agent_pool_stacks WHERE pool = @pool AND NOT excluded
		UNION ALL SELECT project FROM agent_pool_projects WHERE pool = @pool
		UNION ALL SELECT organisation FROM agent_pools WHERE id = @pool AND for_all ORDER BY 1)`

const sqlInsertAgentPool = `
	INSERT INTO agent_pools (id, organisation, name, for_all, created_at) VALUES (@id, @organisation, @name, @for_all, @at)`

// CreateAgentPool creates a pool in an organisation. It uses all fields of p except the ID.
func (u *Update) CreateAgentPool(ctx context.Context, who identity.Principal, p AgentPool) (AgentPool, error) {
	p.ID, p.Created = newID(agentPoolID), u.at
	err := u.guardTargets(ctx, agentPoolCall(who, "agent_pool:create", identity.AgentPoolAdmin, p), sqlPoolTargets, pgx.NamedArgs{"pool": p.ID}, func() error {
		if err := checkLabel("agent pool", p.Name); err != nil {
			return err
		}
		_, err := u.tx.Exec(ctx, sqlInsertAgentPool, pgx.NamedArgs{"id": p.ID, "organisation": p.Organisation, "name": p.Name, "for_all": p.ForAll, "at": u.at})
		if err != nil {
			return err
		}
		return u.setPoolScope(ctx, p)
	})
	if err != nil {
		return AgentPool{}, err
	}
	return u.agentPool(ctx, p.ID)
}

const sqlClearPoolStacks = `
	DELETE FROM agent_pool_stacks WHERE pool = @pool`

const sqlClearPoolProjects = `
	DELETE FROM agent_pool_projects WHERE pool = @pool`

const sqlPoolStacks = `
	INSERT INTO agent_pool_stacks (organisation, pool, stack, excluded)
	SELECT DISTINCT @organisation, @pool, unnest(@ids::text[]), @excluded::boolean`

const sqlPoolProjects = `
	INSERT INTO agent_pool_projects (organisation, pool, project)
	SELECT DISTINCT @organisation, @pool, unnest(@ids::text[])`

// setPoolScope stores a pool's stacks and projects. A stack or project of another organisation is reported as not
// found.
func (u *Update) setPoolScope(ctx context.Context, p AgentPool) error {
	for _, id := range append(append([]string{}, p.Allowed...), p.Excluded...) {
		stack, err := u.readStack(ctx, id)
		if err != nil {
			return err
		}
		if stack.Organisation != p.Organisation {
			return notFound()
		}
	}
	for _, id := range p.AllowedProjects {
		project, err := u.readProject(ctx, id)
		if err != nil {
			return err
		}
		if project.Organisation != p.Organisation {
			return notFound()
		}
	}
	args := pgx.NamedArgs{"organisation": p.Organisation, "pool": p.ID, "ids": p.Allowed, "excluded": false}
	if _, err := u.tx.Exec(ctx, sqlPoolStacks, args); err != nil {
		return err
	}
	args["ids"], args["excluded"] = p.Excluded, true
	if _, err := u.tx.Exec(ctx, sqlPoolStacks, args); err != nil {
		return err
	}
	_, err := u.tx.Exec(ctx, sqlPoolProjects, pgx.NamedArgs{"organisation": p.Organisation, "pool": p.ID, "ids": p.AllowedProjects})
	return err
}

// An AgentPoolChange holds updates to a pool. Nil fields are left unchanged.
type AgentPoolChange struct {
	Name                               *string
	ForAll                             *bool
	Allowed, AllowedProjects, Excluded *[]string
}

const sqlChangeAgentPool = `
	UPDATE agent_pools SET name = @name, for_all = @for_all WHERE id = @id`

// ChangeAgentPool changes a pool.
func (u *Update) ChangeAgentPool(ctx context.Context, who identity.Principal, id string, with AgentPoolChange) (AgentPool, error) {
	p, err := u.agentPool(ctx, id)
	if err != nil {
		return AgentPool{}, err
	}
	err = u.guardTargets(ctx, agentPoolCall(who, "agent_pool:change", identity.AgentPoolAdmin, p), sqlPoolTargets, pgx.NamedArgs{"pool": id}, func() error {
		assignIfSet(&p.Name, with.Name)
		assignIfSet(&p.ForAll, with.ForAll)
		assignIfSet(&p.Allowed, with.Allowed)
		assignIfSet(&p.AllowedProjects, with.AllowedProjects)
		assignIfSet(&p.Excluded, with.Excluded)
		if err := checkLabel("agent pool", p.Name); err != nil {
			return err
		}
		if _, err := u.tx.Exec(ctx, sqlChangeAgentPool, pgx.NamedArgs{"id": id, "name": p.Name, "for_all": p.ForAll}); err != nil {
			return err
		}
		if _, err := u.tx.Exec(ctx, sqlClearPoolStacks, pgx.NamedArgs{"pool": id}); err != nil {
			return err
		}
		if _, err := u.tx.Exec(ctx, sqlClearPoolProjects, pgx.NamedArgs{"pool": id}); err != nil {
			return err
		}
		return u.setPoolScope(ctx, p)
	})
	if err != nil {
		return AgentPool{}, err
	}
	return u.agentPool(ctx, id)
}

const sqlDeleteAgentPool = `
	DELETE FROM agent_pools WHERE id = @id`

// sqlPoolUsers reads the settings keys in which clients store a pool's ID. Settings are otherwise
// opaque to the store.
const sqlPoolUsers = `
	SELECT 'the stack ' || name FROM stacks WHERE organisation = @organisation AND settings->>'agent-pool-id' = @id
	UNION ALL SELECT 'the project ' || name FROM projects WHERE organisation = @organisation AND settings->>'default-agent-pool-id' = @id
	UNION ALL SELECT 'the organisation' FROM organisations WHERE id = @organisation AND settings->>'default-agent-pool-id' = @id
	UNION ALL SELECT 'the unfinished run ' || id FROM runs WHERE organisation = @organisation AND ended_at IS NULL AND record->>'agent_pool' = @id
	LIMIT 1`

// DeleteAgentPool deletes a pool and its agent tokens. It is refused while the pool is in use,
// since that work would then not run, or run in the wrong place
// (docs/reference/protocol.md#deletion).
func (u *Update) DeleteAgentPool(ctx context.Context, who identity.Principal, id string) error {
	p, err := u.agentPool(ctx, id)
	if err != nil {
		return err
	}
	return u.guardChange(ctx, agentPoolCall(who, "agent_pool:delete", identity.AgentPoolAdmin, p), func() error {
		var user string
		err := u.tx.QueryRow(ctx, sqlPoolUsers, pgx.NamedArgs{"organisation": p.Organisation, "id": id}).Scan(&user)
		if err == nil {
			return problem.New(api.Conflict, "the agent pool is in use by %s", user).
				WithHint("assign another pool or execution mode first")
		}
		if !errors.Is(err, pgx.ErrNoRows) {
			return err
		}
		_, err = u.tx.Exec(ctx, sqlDeleteAgentPool, pgx.NamedArgs{"id": id})
		return err
	})
}

const sqlAgentPool = `
	SELECT p.id, p.organisation, p.name, p.for_all, p.created_at,
		ARRAY(SELECT stack FROM agent_pool_stacks WHERE pool = p.id AND NOT excluded ORDER BY stack),
		ARRAY(SELECT project FROM agent_pool_projects WHERE pool = p.id ORDER BY project),
		ARRAY(SELECT stack FROM agent_pool_stacks WHERE pool = p.id AND excluded ORDER BY stack),
		(SELECT count(*) FROM agents WHERE pool = p.id AND status <> 'exited' AND seen_at > now() - interval '1 minute')
	FROM agent_pools p WHERE p.id = @id`

// agentPool loads a pool by ID, without a permission check.
func (v *View) agentPool(ctx context.Context, id string) (AgentPool, error) {
	rows, err := v.tx.Query(ctx, sqlAgentPool, pgx.NamedArgs{"id": id})
	if err != nil {
		return AgentPool{}, err
	}
	return pgx.CollectExactlyOneRow(rows, pgx.RowToStructByPos[AgentPool])
}

// AgentPool returns the pool with this ID.
func (v *View) AgentPool(ctx context.Context, who identity.Principal, id string) (AgentPool, error) {
	p, err := v.agentPool(ctx, id)
	if err != nil {
		return AgentPool{}, err
	}
	if err := v.permitCall(ctx, agentPoolCall(who, "agent_pool:read", identity.OrganisationRead, p)); err != nil {
		return AgentPool{}, err
	}
	return p, nil
}

const sqlAgentPools = `
	SELECT p.id, p.organisation, p.name, p.for_all, p.created_at,
		ARRAY(SELECT stack FROM agent_pool_stacks WHERE pool = p.id AND NOT excluded ORDER BY stack),
		ARRAY(SELECT project FROM agent_pool_projects WHERE pool = p.id ORDER BY project),
		ARRAY(SELECT stack FROM agent_pool_stacks WHERE pool = p.id AND excluded ORDER BY stack),
		(SELECT count(*) FROM agents WHERE pool = p.id AND status <> 'exited' AND seen_at > now() - interval '1 minute')
	FROM agent_pools p WHERE p.organisation = @organisation ORDER BY lower(p.name)`

// AgentPools returns an organisation's pools.
func (v *View) AgentPools(ctx context.Context, who identity.Principal, organisation string) ([]AgentPool, error) {
	if err := v.permitCall(ctx, agentPoolCall(who, "agent_pool:read", identity.OrganisationRead, AgentPool{Organisation: organisation})); err != nil {
		return nil, err
	}
	rows, err := v.tx.Query(ctx, sqlAgentPools, pgx.NamedArgs{"organisation": organisation})
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, pgx.RowToStructByPos[AgentPool])
}
