package v1

import "time"

// A Token is a token's metadata, without the secret.
type Token struct {
	ID          string    `json:"id"`
	Kind        string    `json:"kind" doc:"user, team or organisation; agent among the tokens of a creator"`
	Owner       string    `json:"owner" doc:"id of the user, team or organisation"`
	Description string    `json:"description"`
	Created     time.Time `json:"created"`
	Expires     time.Time `json:"expires,omitzero" doc:"expiry time; omitted if the token never expires"`
	CreatedBy   string    `json:"created_by,omitempty" doc:"id of the user, team or organisation that created the token"`
	Token       string    `json:"token,omitempty" doc:"token value; returned only on creation"`
}

// ListTokens lists the tokens of one owner.
type ListTokens struct {
	Owner string `query:"owner" json:"-" doc:"id of a user, team or organisation; defaults to the caller"`
	Paging
	CreatedBy string `query:"created_by" json:"-" doc:"instead of owner: id of the user, team or organisation that created the tokens"`
}

// Route returns the request's method and path pattern.
func (ListTokens) Route() string { return "GET /v1/tokens" }

// CreateToken creates a token.
type CreateToken struct {
	Owner       string    `json:"owner,omitempty" doc:"id of a user, team or organisation; defaults to the caller"`
	Description string    `json:"description" doc:"purpose of the token"`
	Expires     time.Time `json:"expires,omitzero" doc:"expiry time; omit for 90 days for a user's token and a year for others, within the maximum lifetime"`
	Role        string    `json:"role,omitempty" doc:"role of an organisation token: reader, state-reader, planner, applier, maintainer or owner"`
}

// Route returns the request's method and path pattern.
func (CreateToken) Route() string { return "POST /v1/tokens" }

// RevokeToken revokes a token immediately.
type RevokeToken struct {
	Token string `path:"token" json:"-" doc:"id of the token"`
}

// Route returns the request's method and path pattern.
func (RevokeToken) Route() string { return "DELETE /v1/tokens/{token}" }

// A TokenPolicy limits all API tokens of a server.
type TokenPolicy struct {
	MaxLifetimeSeconds int64 `json:"max_lifetime_seconds" doc:"0 means no limit"`
	Shortened          int   `json:"shortened,omitempty" doc:"number of existing tokens that this change shortened"`
}

// ShowTokenPolicy requests the server's token policy.
type ShowTokenPolicy struct{}

// Route returns the request's method and path.
func (ShowTokenPolicy) Route() string { return "GET /v1/token-policy" }

// SetTokenPolicy replaces the server's token policy.
type SetTokenPolicy struct {
	MaxLifetimeSeconds int64 `json:"max_lifetime_seconds" doc:"one hour to ten years, or 0 for no limit"`
}

// Route returns the request's method and path.
func (SetTokenPolicy) Route() string { return "PUT /v1/token-policy" }
