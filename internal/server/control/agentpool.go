package control

import (
	"context"
	"encoding/json"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// CreateAgentPool creates an agent pool in an organisation. organisation is an ID.
func (c *Control) CreateAgentPool(ctx context.Context, who identity.Principal, organisation, name string, s v1.AgentPoolScope) (postgres.AgentPool, error) {
	return updateResult(ctx, c, func(u *postgres.Update) (postgres.AgentPool, error) {
		return u.CreateAgentPool(ctx, who, postgres.AgentPool{Organisation: organisation, Name: name, ForAll: s.AllStacks, Allowed: s.Stacks, AllowedProjects: s.Projects, Excluded: s.Excluded})
	})
}

// SetAgentPoolScope replaces the stacks that may use a pool.
func (c *Control) SetAgentPoolScope(ctx context.Context, who identity.Principal, pool string, s v1.AgentPoolScope) (postgres.AgentPool, error) {
	return updateResult(ctx, c, func(u *postgres.Update) (postgres.AgentPool, error) {
		return u.ChangeAgentPool(ctx, who, pool, postgres.AgentPoolChange{ForAll: &s.AllStacks, Allowed: &s.Stacks, AllowedProjects: &s.Projects, Excluded: &s.Excluded})
	})
}

// CreateAgentToken creates a token with which agents join a pool.
func (c *Control) CreateAgentToken(ctx context.Context, who identity.Principal, pool, description string, expires time.Time) (token identity.Token, t postgres.AgentToken, err error) {
	err = c.Update(ctx, func(u *postgres.Update) error {
		token, t, err = u.CreateAgentToken(ctx, who, pool, description, expires)
		return err
	})
	return token, t, err
}

// CheckExecution rejects an invalid execution mode, or an agent pool that does not belong to the organisation.
// organisation is an ID.
func CheckExecution(ctx context.Context, v *postgres.View, who identity.Principal, organisation, mode, pool string) error {
	if err := run.ValidateExecution(mode, pool); err != nil || pool == "" {
		return err
	}
	p, err := v.AgentPool(ctx, who, pool)
	if err == nil && p.Organisation != organisation {
		return problem.New(api.NotFound, "the agent pool belongs to another organisation")
	}
	return err
}

// SetDefaultAgentPool makes a pool the default execution mode of the named organisation.
// An empty pool removes such a default.
func (c *Control) SetDefaultAgentPool(ctx context.Context, who identity.Principal, organisation, pool string) error {
	return c.Update(ctx, func(u *postgres.Update) error {
		o, err := u.Home(ctx, who, organisation)
		settings := map[string]any{}
		if err != nil {
			return err
		}
		if err := json.Unmarshal(o.Settings, &settings); err != nil {
			return err
		}
		const modeKey, poolKey = "default-execution-mode", "default-agent-pool-id"
		if pool != "" {
			if err := CheckExecution(ctx, &u.View, who, o.ID, run.ModeAgent, pool); err != nil {
				return err
			}
			settings[modeKey], settings[poolKey] = run.ModeAgent, pool
		} else if settings[modeKey] == run.ModeAgent {
			delete(settings, modeKey)
			delete(settings, poolKey)
		}
		if o.Settings, err = json.Marshal(settings); err != nil {
			return err
		}
		return u.ChangeOrganisation(ctx, who, o)
	})
}
