package v1

// A User is an account on the server.
type User struct {
	ID        string `json:"id"`
	Name      string `json:"name"`
	Email     string `json:"email,omitempty" doc:"verified email address"`
	SiteAdmin bool   `json:"site_admin"`
	Disabled  bool   `json:"disabled"`
}

// ListUsers requests all users of the server.
type ListUsers struct {
	Paging
}

// Route returns the request's method and path.
func (ListUsers) Route() string { return "GET /v1/users" }

// DisableUser blocks a user's sign-in and revokes their tokens.
type DisableUser struct {
	User          string `path:"user" json:"-" doc:"id of the user"`
	RevokeCreated bool   `json:"revoke_created,omitempty" doc:"delete the tokens that the user created for other users, instead of letting them expire"`
}

// Route returns the request's method and path.
func (DisableUser) Route() string { return "POST /v1/users/{user}/disable" }

// DisabledUser is the response to [DisableUser].
type DisabledUser struct {
	Revoked   []Token `json:"revoked"`
	Remaining []Token `json:"remaining" doc:"tokens that the user created for other users; they have expired"`
}

// EnableUser lets a disabled user sign in again.
type EnableUser struct {
	User string `path:"user" json:"-" doc:"id of the user"`
}

// Route returns the request's method and path.
func (EnableUser) Route() string { return "POST /v1/users/{user}/enable" }
