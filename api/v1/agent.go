package v1

import "time"

// An AgentPool is a group of agents that execute the runs of some stacks.
type AgentPool struct {
	ID   string `json:"id"`
	Name string `json:"name"`
	AgentPoolScope
}

// An AgentPoolScope selects the stacks that may use a pool.
type AgentPoolScope struct {
	AllStacks bool     `json:"all_stacks"`
	Stacks    []string `json:"stacks,omitempty" doc:"ids of allowed stacks"`
	Projects  []string `json:"projects,omitempty" doc:"ids of allowed projects"`
	Excluded  []string `json:"excluded,omitempty" doc:"ids of stacks that are never allowed"`
}

// An Agent is a process that has connected to a pool in the last day.
type Agent struct {
	ID       string    `json:"id"`
	Pool     string    `json:"pool" doc:"id of the pool"`
	Name     string    `json:"name"`
	Status   string    `json:"status" doc:"idle, busy, draining, exited, or unknown after a minute of silence"`
	Version  string    `json:"version"`
	Host     string    `json:"host"`
	Capacity int       `json:"capacity"`
	Running  int       `json:"running"`
	LastSeen time.Time `json:"last_seen"`
}

// An AgentToken lets agents join a pool.
type AgentToken struct {
	ID          string    `json:"id"`
	Description string    `json:"description"`
	Created     time.Time `json:"created"`
	Expires     time.Time `json:"expires,omitzero" doc:"expiry time; omitted if the token never expires"`
	Token       string    `json:"token,omitempty" doc:"only in the response that creates it"`
}

// ListAgentPools lists an organisation's pools.
type ListAgentPools struct {
	Organisation string `path:"organisation" json:"-" doc:"name of the organisation"`
	Paging
}

// Route returns the method and path.
func (ListAgentPools) Route() string { return "GET /v1/organisations/{organisation}/agent-pools" }

// CreateAgentPool creates a pool.
type CreateAgentPool struct {
	Organisation string `path:"organisation" json:"-" doc:"name of the organisation"`
	Name         string `json:"name" doc:"1 to 90 characters"`
	AgentPoolScope
}

// Route returns the method and path.
func (CreateAgentPool) Route() string { return "POST /v1/organisations/{organisation}/agent-pools" }

// SetAgentPoolScope replaces a pool's scope.
type SetAgentPoolScope struct {
	Pool string `path:"pool" json:"-" doc:"id of the agent pool"`
	AgentPoolScope
}

// Route returns the method and path.
func (SetAgentPoolScope) Route() string { return "PUT /v1/agent-pools/{pool}/scope" }

// DeleteAgentPool deletes an unused pool and its tokens.
type DeleteAgentPool struct {
	Pool string `path:"pool" json:"-" doc:"id of the agent pool"`
}

// Route returns the method and path.
func (DeleteAgentPool) Route() string { return "DELETE /v1/agent-pools/{pool}" }

// ListAgents lists a pool's agents.
type ListAgents struct {
	Pool string `path:"pool" json:"-" doc:"id of the agent pool"`
	Paging
}

// Route returns the method and path.
func (ListAgents) Route() string { return "GET /v1/agent-pools/{pool}/agents" }

// ListAgentTokens lists a pool's tokens.
type ListAgentTokens struct {
	Pool string `path:"pool" json:"-" doc:"id of the agent pool"`
	Paging
}

// Route returns the method and path.
func (ListAgentTokens) Route() string { return "GET /v1/agent-pools/{pool}/tokens" }

// CreateAgentToken creates a token.
type CreateAgentToken struct {
	Pool        string    `path:"pool" json:"-" doc:"id of the agent pool"`
	Description string    `json:"description,omitempty" max:"255"`
	Expires     time.Time `json:"expires,omitzero" doc:"expiry time; omit for a year, within the maximum lifetime"`
}

// Route returns the method and path.
func (CreateAgentToken) Route() string { return "POST /v1/agent-pools/{pool}/tokens" }

// RevokeAgentToken revokes a token.
type RevokeAgentToken struct {
	Token string `path:"token" json:"-" doc:"id of the agent token"`
}

// Route returns the method and path.
func (RevokeAgentToken) Route() string { return "DELETE /v1/agent-tokens/{token}" }

// SetDefaultAgentPool selects the pool of stacks that inherit the organisation's execution mode.
type SetDefaultAgentPool struct {
	Organisation string `path:"organisation" json:"-" doc:"name of the organisation"`
	Pool         string `json:"pool,omitempty" doc:"id; omit to remove the default"`
}

// Route returns the method and path.
func (SetDefaultAgentPool) Route() string {
	return "PUT /v1/organisations/{organisation}/default-agent-pool"
}
