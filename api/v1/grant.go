package v1

// A Grant is a role held at a scope and everything below it.
type Grant struct {
	Role        string   `json:"role" doc:"reader, state-reader, planner, applier, maintainer or owner, or custom; permissions says what the grant gives"`
	Holder      Holder   `json:"holder"`
	Place       Place    `json:"place"`
	Permissions []string `json:"permissions" doc:"permissions that the role grants in this scope and below"`
	Differences string   `json:"differences,omitempty" doc:"permissions that the grant adds to its role or lacks, such as +variable:read -state:lock"`
}

// A Holder is the principal that holds a role.
type Holder struct {
	Kind string `json:"kind" doc:"user, team or token"`
	ID   string `json:"id"`
	Name string `json:"name" doc:"user or team name, or token description"`
}

// A Place is the scope of a role: a stack, a project with its contents, or an organisation.
type Place struct {
	Organisation Named  `json:"organisation"`
	Project      *Named `json:"project,omitempty" doc:"omitted for an organisation scope"`
	Stack        *Named `json:"stack,omitempty" doc:"omitted for an organisation or project scope"`
}

// ListGrants lists the roles granted at, above or below an organisation, project or stack, limited
// to scopes that the caller may see.
type ListGrants struct {
	Organisation string `path:"organisation" json:"-" doc:"name of the organisation"`
	Project      string `query:"project" json:"-" doc:"id of a project in the organisation"`
	Stack        string `query:"stack" json:"-" doc:"id of a stack in the organisation"`
	Paging
}

// Route returns the request's method and path pattern.
func (ListGrants) Route() string { return "GET /v1/organisations/{organisation}/grants" }

// GiveGrant grants a user or team a role at exactly one scope, replacing any role held there.
type GiveGrant struct {
	Organisation string `path:"organisation" json:"-" doc:"name of the organisation"`
	Role         string `json:"role" doc:"reader, state-reader, planner, applier, maintainer or owner, optionally with more permissions, as in applier+variable:write"`
	Holder       string `json:"holder" doc:"id of a user or a team"`
	Project      string `json:"project,omitempty" doc:"id of a project of the organisation"`
	Stack        string `json:"stack,omitempty" doc:"id of a stack in the organisation"`
}

// Route returns the request's method and path pattern.
func (GiveGrant) Route() string { return "PUT /v1/organisations/{organisation}/grants" }

// TakeGrant revokes the role that a user or team holds at exactly one scope. Other roles are
// unaffected.
type TakeGrant struct {
	Organisation string `path:"organisation" json:"-" doc:"name of the organisation"`
	Role         string `query:"role" json:"-" doc:"role currently held in this scope"`
	Holder       string `query:"holder" json:"-" doc:"id of a user or a team"`
	Project      string `query:"project" json:"-" doc:"id of a project of the organisation"`
	Stack        string `query:"stack" json:"-" doc:"id of a stack in the organisation"`
}

// Route returns the request's method and path pattern.
func (TakeGrant) Route() string { return "DELETE /v1/organisations/{organisation}/grants" }

// A Caller is the owner of a request's token, with their permissions.
type Caller struct {
	Kind         string  `json:"kind" doc:"person or token"`
	ID           string  `json:"id"`
	Name         string  `json:"name"`
	Organisation string  `json:"organisation,omitempty" doc:"id of the organisation that a token belongs to"`
	Email        string  `json:"email,omitempty" doc:"verified email address"`
	SiteAdmin    bool    `json:"site_admin,omitempty" doc:"whether the user can create organisations and appoint administrators"`
	Grants       []Grant `json:"grants" doc:"roles held directly or through a team"`
}

// Whoami requests the identity of the token's owner.
type Whoami struct{}

// Route returns the request's method and path pattern.
func (Whoami) Route() string { return "GET /v1/whoami" }

// ListAdministrators lists the site administrators.
type ListAdministrators struct {
	Paging
}

// Route returns the request's method and path pattern.
func (ListAdministrators) Route() string { return "GET /v1/administrators" }

// AppointAdministrator makes a user a site administrator.
type AppointAdministrator struct {
	User string `path:"user" json:"-" doc:"id of the user"`
}

// Route returns the request's method and path pattern.
func (AppointAdministrator) Route() string { return "PUT /v1/administrators/{user}" }

// DismissAdministrator removes a user from the site administrators.
type DismissAdministrator struct {
	User string `path:"user" json:"-" doc:"id of the user"`
}

// Route returns the request's method and path pattern.
func (DismissAdministrator) Route() string { return "DELETE /v1/administrators/{user}" }
