package web

import (
	"cmp"
	"net/url"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

const agentPoolRoute = orgRoute + "/agent-pools/{pool}"

func (s *server) agentPoolRoutes() []route {
	show := s.onAgentPool(s.showAgentPool)
	return []route{
		getRoute(orgRoute+"/agent-pools", s.listAgentPools),
		postRoute(orgRoute+"/agent-pools", s.createAgentPool, s.listAgentPools),
		getRoute(agentPoolRoute, show),
		postRoute(agentPoolRoute+"/scope", s.onAgentPool(s.saveAgentPoolScope), show),
		postRoute(agentPoolRoute+"/tokens", s.onAgentPool(s.createAgentToken), show),
		postRoute(agentPoolRoute+"/tokens/{agenttoken}/revoke", s.onAgentPool(s.revokeAgentToken), show),
		postRoute(agentPoolRoute+"/delete", s.onAgentPool(s.deleteAgentPool), show),
	}
}

func (s *server) onAgentPool(do func(*request, postgres.AgentPool) error) func(*request) error {
	return func(r *request) error {
		p, err := control.Read(r.ctx, s.control, r.who, (*postgres.View).AgentPool, r.PathValue("pool"))
		if err != nil || p.Organisation != r.org.ID {
			return cmp.Or[error](err, problem.New(api.NotFound, "agent pool not found"))
		}
		return do(r, p)
	}
}

func (s *server) listAgentPools(r *request) error {
	pools, err := control.Read(r.ctx, s.control, r.who, (*postgres.View).AgentPools, r.org.ID)
	if err != nil {
		return err
	}
	return r.renderPage("agentpools", adminPage("Agent pools", pools))
}

func (s *server) createAgentPool(r *request) error {
	p, err := s.control.CreateAgentPool(r.ctx, r.who, r.org.ID, r.formField("name"), v1.AgentPoolScope{AllStacks: r.isChecked("all")})
	return r.finishForm(err, "/agent-pools/"+p.ID, "Agent pool created.")
}

func (s *server) showAgentPool(r *request, p postgres.AgentPool) error {
	d := struct {
		postgres.AgentPool
		Agents   []v1.Agent
		Tokens   []postgres.AgentToken
		Projects []choice
		Form     editForm
		Server   string
	}{AgentPool: p, Server: s.URL}
	var errs [4]error
	d.Agents, errs[0] = control.Read(r.ctx, s.control, r.who, (*postgres.View).Agents, p.ID)
	d.Projects, errs[1] = s.projectChoices(r, identity.ProjectRead)
	d.Form, errs[2] = s.openForm(r, agentPoolEditor(r, p.ID).withNames(d.Projects))
	if r.can(identity.AgentPoolAdmin, r.orgScope()) {
		d.Tokens, errs[3] = control.Read(r.ctx, s.control, r.who, (*postgres.View).AgentTokens, p.ID)
	}
	if err := cmp.Or(errs[:]...); err != nil {
		return err
	}
	view := adminPage(p.Name, d)
	view.Crumbs = []link{{"Agent pools", orgPath(r.org.Name) + "/agent-pools"}}
	return r.renderPage("agentpool", view)
}

func agentPoolEditor(r *request, id string) editor {
	return editor{action: "/scope",
		fields: []editField{{name: "all", label: "Allow all stacks"}, {name: "projects", label: "Projects", list: checkList},
			{name: "stacks", label: "Allowed stacks", list: nameList}, {name: "excluded", label: "Excluded stacks", list: nameList}},
		read: func(v *postgres.View) (url.Values, error) {
			p, err := v.AgentPool(r.ctx, r.who, id)
			if err != nil {
				return nil, err
			}
			allowed, errAllowed := r.joinStackNames(v, p.Allowed)
			excluded, errExcluded := r.joinStackNames(v, p.Excluded)
			values := url.Values{"projects": p.AllowedProjects, "stacks": {allowed}, "excluded": {excluded}}
			return withChecks(values, map[string]bool{"all": p.ForAll}), cmp.Or(errAllowed, errExcluded)
		}}
}

func (s *server) saveAgentPoolScope(r *request, p postgres.AgentPool) error {
	stacks, errStacks := s.parseStackNames(r, "stacks")
	excluded, err := s.parseStackNames(r, "excluded")
	if err = cmp.Or(errStacks, err); err == nil {
		_, err = s.control.SetAgentPoolScope(r.ifUnchanged(agentPoolEditor(r, p.ID)), r.who, p.ID, v1.AgentPoolScope{AllStacks: r.isChecked("all"), Stacks: stacks, Projects: r.PostForm["projects"], Excluded: excluded})
	}
	return r.finishForm(err, "/agent-pools/"+p.ID, "Allowed stacks saved.")
}

func (s *server) createAgentToken(r *request, p postgres.AgentPool) error {
	expires, err := r.tokenExpiry()
	if err != nil {
		return err
	}
	token, created, err := s.control.CreateAgentToken(r.ctx, r.who, p.ID, r.formField("description"), expires)
	if err != nil {
		return err
	}
	return s.revealToken(r, "Agent token created", newToken{Token: token, Name: r.formField("description"), Expires: created.Expires, Back: "/agent-pools/" + p.ID})
}

func (s *server) revokeAgentToken(r *request, p postgres.AgentPool) error {
	return r.finishForm(control.Delete(r.ctx, s.control, r.who, (*postgres.Update).RevokeAgentToken, r.PathValue("agenttoken")), "/agent-pools/"+p.ID, "Token revoked.")
}

func (s *server) deleteAgentPool(r *request, p postgres.AgentPool) error {
	return r.finishForm(control.Delete(r.ctx, s.control, r.who, (*postgres.Update).DeleteAgentPool, p.ID), "/agent-pools", "Agent pool deleted.")
}
