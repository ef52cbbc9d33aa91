package httpapi

import (
	"cmp"
	"context"
	"fmt"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func (s *server) agentPools() []endpoint {
	return []endpoint{
		newEndpoint("List agent pools", identity.OrganisationRead, s.listAgentPools),
		newCreateEndpoint("Create an agent pool", identity.AgentPoolAdmin, s.createAgentPool),
		newEndpoint("Select the stacks that may use an agent pool", identity.AgentPoolAdmin, s.setAgentPoolScope),
		newEndpoint("Set the default agent pool", identity.OrganisationAdmin, s.setDefaultAgentPool),
		newEndpoint("Delete an agent pool", identity.AgentPoolAdmin, s.deleteAgentPool),
		newEndpoint("List a pool's agents", identity.OrganisationRead, s.listAgents),
		newEndpoint("List a pool's tokens", identity.AgentPoolAdmin, s.listAgentTokens),
		newCreateEndpoint("Create an agent token", identity.AgentPoolAdmin, s.createAgentToken),
		newEndpoint("Revoke an agent token", identity.AgentPoolAdmin, s.revokeAgentToken),
	}
}

func agentPool(p postgres.AgentPool) v1.AgentPool {
	return v1.AgentPool{ID: p.ID, Name: p.Name, AgentPoolScope: v1.AgentPoolScope{AllStacks: p.ForAll, Stacks: p.Allowed, Projects: p.AllowedProjects, Excluded: p.Excluded}}
}

func agentToken(t postgres.AgentToken) v1.AgentToken {
	return v1.AgentToken{ID: t.ID, Description: t.Description, Created: t.Created, Expires: t.Expires}
}

// pageOfAll returns a page of a list that was read whole.
func pageOfAll[T, D any](all []T, errRead error, p v1.Paging, key func(T) string, document func(T) D) (v1.Page[D], error) {
	c, err := parsePaging(p)
	if err := cmp.Or(err, errRead); err != nil {
		return v1.Page[D]{}, err
	}
	return buildPage(c, itemsAfter(c, all, key), key, document), nil
}

func (s *server) listAgentPools(ctx context.Context, who identity.Principal, in v1.ListAgentPools) (v1.Page[v1.AgentPool], error) {
	id, err := s.homeID(ctx, who, in.Organisation)
	if err != nil {
		return v1.Page[v1.AgentPool]{}, err
	}
	all, err := control.Read(ctx, s.control, who, (*postgres.View).AgentPools, id)
	return pageOfAll(all, err, in.Paging, func(p postgres.AgentPool) string { return fmt.Sprintf("%.30s %s", p.Name, p.ID) }, agentPool)
}

func (s *server) createAgentPool(ctx context.Context, who identity.Principal, in v1.CreateAgentPool) (v1.AgentPool, error) {
	id, err := s.homeID(ctx, who, in.Organisation)
	if err != nil {
		return v1.AgentPool{}, err
	}
	p, err := s.control.CreateAgentPool(ctx, who, id, in.Name, in.AgentPoolScope)
	return agentPool(p), err
}

func (s *server) setAgentPoolScope(ctx context.Context, who identity.Principal, in v1.SetAgentPoolScope) (v1.AgentPool, error) {
	p, err := s.control.SetAgentPoolScope(ctx, who, in.Pool, in.AgentPoolScope)
	return agentPool(p), err
}

func (s *server) setDefaultAgentPool(ctx context.Context, who identity.Principal, in v1.SetDefaultAgentPool) (nothing, error) {
	return nothing{}, s.control.SetDefaultAgentPool(ctx, who, in.Organisation, in.Pool)
}

func (s *server) deleteAgentPool(ctx context.Context, who identity.Principal, in v1.DeleteAgentPool) (nothing, error) {
	return nothing{}, control.Delete(ctx, s.control, who, (*postgres.Update).DeleteAgentPool, in.Pool)
}

func (s *server) listAgents(ctx context.Context, who identity.Principal, in v1.ListAgents) (v1.Page[v1.Agent], error) {
	all, err := control.Read(ctx, s.control, who, (*postgres.View).Agents, in.Pool)
	return pageOfAll(all, err, in.Paging, func(a v1.Agent) string { return fmt.Sprintf("%.30s %s", a.Name, a.ID) }, func(a v1.Agent) v1.Agent { return a })
}

func (s *server) listAgentTokens(ctx context.Context, who identity.Principal, in v1.ListAgentTokens) (v1.Page[v1.AgentToken], error) {
	all, err := control.Read(ctx, s.control, who, (*postgres.View).AgentTokens, in.Pool)
	return pageOfAll(all, err, in.Paging, func(t postgres.AgentToken) string { return t.ID }, agentToken)
}

func (s *server) createAgentToken(ctx context.Context, who identity.Principal, in v1.CreateAgentToken) (v1.AgentToken, error) {
	token, t, err := s.control.CreateAgentToken(ctx, who, in.Pool, in.Description, in.Expires)
	if err != nil {
		return v1.AgentToken{}, err
	}
	doc := agentToken(t)
	doc.Token = token.Reveal()
	return doc, nil
}

func (s *server) revokeAgentToken(ctx context.Context, who identity.Principal, in v1.RevokeAgentToken) (nothing, error) {
	return nothing{}, control.Delete(ctx, s.control, who, (*postgres.Update).RevokeAgentToken, in.Token)
}
