package tfc

import (
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func tokenRoutes() []route {
	const ofOrganisation, ofTeam = "/api/v2/organizations/{organisation}/authentication-token", "/api/v2/teams/{team}/authentication-token"
	return []route{
		{pattern: "GET /api/v2/users/{user}/authentication-tokens", do: listUserTokens},
		{pattern: "POST /api/v2/users/{user}/authentication-tokens", do: createUserToken},
		{pattern: "GET /api/v2/authentication-tokens/{token}", do: readToken},
		{pattern: "DELETE /api/v2/authentication-tokens/{token}", do: deleteToken},
		{pattern: "GET " + ofOrganisation, do: readOrganisationToken},
		{pattern: "POST " + ofOrganisation, do: createOrganisationToken},
		{pattern: "DELETE " + ofOrganisation, do: deleteOrganisationToken},
		{pattern: "GET " + ofTeam, do: readTeamToken},
		{pattern: "POST " + ofTeam, do: createTeamToken},
		{pattern: "DELETE " + ofTeam, do: deleteTeamToken},
		{pattern: "GET " + ofTeam + "s", do: listTokensOfTeam},
		{pattern: "POST " + ofTeam + "s", do: createNamedTeamToken},
		{pattern: "GET /api/v2/organizations/{organisation}/team-tokens", do: listTeamTokens},
	}
}

// A tokenDoc describes a token. The secret appears only in the create response.
type tokenDoc struct {
	ID          string        `jsonapi:"primary,authentication-tokens"`
	CreatedAt   time.Time     `jsonapi:"attr,created-at,iso8601"`
	UsedAt      *time.Time    `jsonapi:"attr,last-used-at,iso8601"`
	ExpiredAt   *time.Time    `jsonapi:"attr,expired-at,iso8601"`
	Description *string       `jsonapi:"attr,description"`
	Token       string        `jsonapi:"attr,token,omitempty"`
	CreatedBy   *tokenCreator `jsonapi:"polyrelation,created-by,omitempty"`
	Team        *teamRef      `jsonapi:"relation,team,omitempty"`
}

// A tokenCreator has exactly one field set.
type tokenCreator struct {
	User         *userRef
	Team         *teamRef
	Organisation *organisationRef
}

// A userRef points to a user.
type userRef struct {
	ID string `jsonapi:"primary,users"`
}

// An organisationRef points to an organisation, whose id is its name.
type organisationRef struct {
	ID string `jsonapi:"primary,organizations"`
}

// newTokenDoc builds a token's document. organisation is the name of its organisation.
func newTokenDoc(t identity.Credential, organisation string) *tokenDoc {
	d := &tokenDoc{ID: t.ID, CreatedAt: t.Created, UsedAt: optionalTime(t.Used), ExpiredAt: optionalTime(t.Expires)}
	if !t.Single {
		d.Description = &t.Description
	}
	if t.Kind == identity.TeamToken {
		d.Team = &teamRef{t.Owner}
	}
	switch {
	case identity.IsID(identity.UserID, t.CreatedBy):
		d.CreatedBy = &tokenCreator{User: &userRef{t.CreatedBy}}
	case identity.IsID(identity.TeamID, t.CreatedBy):
		d.CreatedBy = &tokenCreator{Team: &teamRef{t.CreatedBy}}
	case identity.IsID(identity.OrganisationID, t.CreatedBy):
		d.CreatedBy = &tokenCreator{Organisation: &organisationRef{organisation}}
	}
	return d
}

// optionalTime returns a pointer to t, or nil for the zero time.
func optionalTime(t time.Time) *time.Time {
	if t.IsZero() {
		return nil
	}
	return &t
}

// tokenDoc builds a token's document for the client.
func (r *request) tokenDoc(v *postgres.View, t identity.Credential) (*tokenDoc, error) {
	if t.Organisation == "" {
		return newTokenDoc(t, ""), nil
	}
	o, err := v.HomeOf(r.Context(), r.who, t.Organisation)
	return newTokenDoc(t, o.Name), err
}

// A tokenOptions is a request to create a token.
type tokenOptions struct {
	Description *string    `json:"description"`
	ExpiredAt   *time.Time `json:"expired-at"`
}

// readTokenOptions reads a token request. Clients may omit its type or send no body.
func (r *request) readTokenOptions(otherTypes ...string) (tokenOptions, error) {
	data, err := r.readBody(bodyMax)
	if err != nil || len(data) == 0 {
		return tokenOptions{}, err
	}
	var body struct {
		Data struct {
			Type       string
			Attributes tokenOptions
		}
	}
	if err := json.Unmarshal(data, &body); err != nil {
		return tokenOptions{}, notOfType(err, "authentication-tokens")
	}
	if !slices.Contains(append(otherTypes, "", "authentication-tokens"), body.Data.Type) {
		return tokenOptions{}, notOfType(errors.New("unexpected type"), "authentication-tokens")
	}
	return body.Data.Attributes, nil
}

// toRequest converts the request for the store.
func (w tokenOptions) toRequest(owner string) postgres.TokenRequest {
	return postgres.TokenRequest{Owner: owner, Expires: valueOrZero(w.ExpiredAt), Description: valueOrZero(w.Description)}
}

// issueToken creates the token that describe specifies and responds with its secret, which is never shown again.
func (r *request) issueToken(describe func(*postgres.View) (postgres.TokenRequest, error)) (apiResponse, error) {
	var doc *tokenDoc
	err := r.update(func(u *postgres.Update) error {
		requested, err := describe(&u.View)
		if err != nil {
			return err
		}
		token, created, err := u.CreateToken(r.Context(), r.who, requested)
		if err != nil {
			return err
		}
		if doc, err = r.tokenDoc(&u.View, created); err != nil {
			return err
		}
		doc.Token = token.Reveal()
		return nil
	})
	return createdResponse(doc), err
}

// listTokens responds with a page of tokens.
func (r *request) listTokens(find func(*postgres.View) ([]identity.Credential, error)) (apiResponse, error) {
	p := r.parsePaging()
	var docs []*tokenDoc
	err := r.view(func(v *postgres.View) error {
		all, err := find(v)
		if err != nil {
			return err
		}
		docs, err = mapDocuments(slicePage(all, &p), func(t identity.Credential) (*tokenDoc, error) { return r.tokenDoc(v, t) })
		return err
	})
	return pageResponse(docs, p), err
}

func listUserTokens(r *request) (apiResponse, error) {
	return r.listTokens(func(v *postgres.View) ([]identity.Credential, error) {
		return v.Tokens(r.Context(), r.who, r.PathValue("user"))
	})
}

func createUserToken(r *request) (apiResponse, error) {
	options, err := r.readTokenOptions()
	if err != nil {
		return apiResponse{}, err
	}
	return r.issueToken(func(*postgres.View) (postgres.TokenRequest, error) {
		if !identity.IsID(identity.UserID, r.PathValue("user")) {
			return postgres.TokenRequest{}, notFoundError()
		}
		return options.toRequest(r.PathValue("user")), nil
	})
}

// readToken responds with a user, team, organisation or agent token.
func readToken(r *request) (apiResponse, error) {
	if identity.IsID(postgres.AgentTokenID, r.PathValue("token")) {
		return readAgentToken(r)
	}
	var doc *tokenDoc
	err := r.view(func(v *postgres.View) error {
		t, err := v.Token(r.Context(), r.who, r.PathValue("token"))
		if err != nil {
			return err
		}
		doc, err = r.tokenDoc(v, t)
		return err
	})
	return okResponse(doc), err
}

func deleteToken(r *request) (apiResponse, error) {
	if identity.IsID(postgres.AgentTokenID, r.PathValue("token")) {
		return deleteAgentToken(r)
	}
	return noContent(), r.update(func(u *postgres.Update) error {
		return u.RevokeToken(r.Context(), r.who, r.PathValue("token"))
	})
}

// unnamedToken returns the one unnamed token of a team or organisation.
func (r *request) unnamedToken(v *postgres.View, owner string) (identity.Credential, error) {
	all, err := v.Tokens(r.Context(), r.who, owner)
	if err != nil {
		return identity.Credential{}, err
	}
	i := slices.IndexFunc(all, func(t identity.Credential) bool { return t.Single })
	if i < 0 {
		return identity.Credential{}, notFoundError()
	}
	return all[i], nil
}

func (r *request) readSingle(owner func(*postgres.View) (string, error)) (apiResponse, error) {
	var doc *tokenDoc
	err := r.view(func(v *postgres.View) error {
		of, err := owner(v)
		if err != nil {
			return err
		}
		t, err := r.unnamedToken(v, of)
		if err != nil {
			return err
		}
		doc, err = r.tokenDoc(v, t)
		return err
	})
	return okResponse(doc), err
}

func (r *request) deleteSingle(owner func(*postgres.View) (string, error)) (apiResponse, error) {
	return noContent(), r.update(func(u *postgres.Update) error {
		of, err := owner(&u.View)
		if err != nil {
			return err
		}
		t, err := r.unnamedToken(&u.View, of)
		if err != nil {
			return err
		}
		return u.RevokeToken(r.Context(), r.who, t.ID)
	})
}
