package v1

import "time"

// A Member is a user's membership in an organisation. It grants no permissions by itself.
type Member struct {
	ID      string    `json:"id"`
	User    string    `json:"user,omitempty" doc:"id of the user; omitted while the invitation is pending"`
	Name    string    `json:"name,omitempty" doc:"user name"`
	Email   string    `json:"email,omitempty" doc:"email address of the user or invitation"`
	Invited bool      `json:"invited,omitempty" doc:"whether the invitation is pending"`
	Teams   []Named   `json:"teams"`
	Created time.Time `json:"created"`
	Token   string    `json:"token,omitempty" doc:"initial token; returned only when the user is created"`

	TokenExpires time.Time `json:"token_expires,omitzero" doc:"expiry time of the initial token"`
}

// A Named is an ID with its name.
type Named struct {
	ID   string `json:"id"`
	Name string `json:"name"`
}

// ListMembers lists an organisation's members, including invited ones.
type ListMembers struct {
	Organisation string `path:"organisation" json:"-" doc:"name of the organisation"`
	Paging
}

// Route returns the request's method and path pattern.
func (ListMembers) Route() string { return "GET /v1/organisations/{organisation}/members" }

// InviteMember invites an email address. The user who proves ownership of it becomes a member.
type InviteMember struct {
	Organisation string   `path:"organisation" json:"-" doc:"name of the organisation"`
	Email        string   `json:"email" doc:"ASCII email address, verified by the identity provider at sign-in"`
	Teams        []string `json:"teams,omitempty" doc:"ids of the teams to join"`
}

// Route returns the request's method and path pattern.
func (InviteMember) Route() string { return "POST /v1/organisations/{organisation}/members" }

// CreateMember creates a user as a member of an organisation. The response contains the user's
// token, which is never shown again.
type CreateMember struct {
	Organisation string    `path:"organisation" json:"-" doc:"name of the organisation"`
	Name         string    `json:"name" doc:"user name, without @"`
	Teams        []string  `json:"teams,omitempty" doc:"ids of the teams to join"`
	Expires      time.Time `json:"expires,omitzero" doc:"token expiry time; omit for 90 days"`
}

// Route returns the request's method and path pattern.
func (CreateMember) Route() string { return "POST /v1/organisations/{organisation}/users" }

// RemoveMember ends a membership or invitation and revokes the user's permissions in the
// organisation.
type RemoveMember struct {
	Member string `path:"member" json:"-" doc:"id of the membership"`
}

// Route returns the request's method and path pattern.
func (RemoveMember) Route() string { return "DELETE /v1/members/{member}" }

// A Team is a group of an organisation's users, with its organisation-wide permissions.
type Team struct {
	ID      string       `json:"id"`
	Name    string       `json:"name"`
	Role    string       `json:"role,omitempty" doc:"organisation-wide role; see grants for project and stack roles"`
	Members []TeamMember `json:"members"`
	Group   string       `json:"group,omitempty" doc:"identity provider group whose users join the team at sign-in"`
}

// A TeamMember is a user in a team.
type TeamMember struct {
	ID      string `json:"id" doc:"id of the membership"`
	User    string `json:"user,omitempty" doc:"id of the user; omitted while the invitation is pending"`
	Name    string `json:"name,omitempty"`
	Email   string `json:"email,omitempty"`
	Invited bool   `json:"invited,omitempty"`
}

// ListTeams lists an organisation's teams.
type ListTeams struct {
	Organisation string `path:"organisation" json:"-" doc:"name of the organisation"`
	Paging
}

// Route returns the request's method and path pattern.
func (ListTeams) Route() string { return "GET /v1/organisations/{organisation}/teams" }

// CreateTeam creates a team with no members and no roles.
type CreateTeam struct {
	Organisation string `path:"organisation" json:"-" doc:"name of the organisation"`
	Name         string `json:"name" doc:"1 to 90 letters, digits, -, _ and single spaces between words"`
}

// Route returns the request's method and path pattern.
func (CreateTeam) Route() string { return "POST /v1/organisations/{organisation}/teams" }

// ShowTeam requests one team.
type ShowTeam struct {
	Team string `path:"team" json:"-" doc:"id of the team"`
}

// Route returns the request's method and path pattern.
func (ShowTeam) Route() string { return "GET /v1/teams/{team}" }

// DeleteTeam deletes a team with its roles and tokens.
type DeleteTeam struct {
	Team string `path:"team" json:"-" doc:"id of the team"`
}

// Route returns the request's method and path pattern.
func (DeleteTeam) Route() string { return "DELETE /v1/teams/{team}" }

// AddToTeam adds a user to a team, and to its organisation if necessary.
type AddToTeam struct {
	Team   string `path:"team" json:"-" doc:"id of the team"`
	Member string `path:"member" json:"-" doc:"id of a membership, or of a user"`
}

// Route returns the request's method and path pattern.
func (AddToTeam) Route() string { return "PUT /v1/teams/{team}/members/{member}" }

// RemoveFromTeam removes a user from a team. The user remains a member of the organisation.
type RemoveFromTeam struct {
	Team   string `path:"team" json:"-" doc:"id of the team"`
	Member string `path:"member" json:"-" doc:"id of a membership, or of a user"`
}

// Route returns the request's method and path pattern.
func (RemoveFromTeam) Route() string { return "DELETE /v1/teams/{team}/members/{member}" }

// MapTeam maps an identity provider group to a team.
type MapTeam struct {
	Team  string `path:"team" json:"-" doc:"id of the team"`
	Group string `json:"group,omitempty" doc:"value in the groups claim, at most 255 bytes; omit to remove the mapping"`
}

// Route returns the request's method and path.
func (MapTeam) Route() string { return "PUT /v1/teams/{team}/group" }
