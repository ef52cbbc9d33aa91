package tfc

import (
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func userRoutes() []route {
	return []route{
		{pattern: "GET /api/v2/account/details", do: readAccount},
		{pattern: "PATCH /api/v2/account/update", do: updateAccount},
	}
}

// A userDoc describes a user. Private fields are omitted for other callers.
type userDoc struct {
	ID          string           `jsonapi:"primary,users"`
	Username    string           `jsonapi:"attr,username"`
	Email       string           `jsonapi:"attr,email"`
	Avatar      string           `jsonapi:"attr,avatar-url"`
	Service     bool             `jsonapi:"attr,is-service-account"`
	Unconfirmed string           `jsonapi:"attr,unconfirmed-email,omitempty"`
	TwoFactor   *twoFactor       `jsonapi:"attr,two-factor,omitempty"`
	SiteAdmin   *bool            `jsonapi:"attr,is-site-admin,omitempty"`
	Permissions *userPermissions `jsonapi:"attr,permissions,omitempty"`
}

// twoFactor is a user's two-factor status. Authentication is left to the identity provider.
type twoFactor struct {
	Enabled  bool `json:"enabled"`
	Verified bool `json:"verified"`
}

// userPermissions are a user's permissions on their account and on the server.
type userPermissions struct {
	CreateOrganisations bool `json:"can-create-organizations"`
	ChangeEmail         bool `json:"can-change-email"`
	ChangeUsername      bool `json:"can-change-username"`
	ManageTokens        bool `json:"can-manage-user-tokens"`
}

// avatar is an empty image. Clients require a URL, and an external one would reveal who views whom.
const avatar = "data:image/svg+xml,%3Csvg%20xmlns='http://www.w3.org/2000/svg'/%3E"

// newAccountDoc builds a user's document as that user sees it.
func newAccountDoc(u postgres.User) *userDoc {
	return &userDoc{ID: u.ID, Username: u.Name, Email: u.Email, Avatar: avatar, Unconfirmed: u.Unconfirmed, TwoFactor: &twoFactor{},
		SiteAdmin: &u.SiteAdmin, Permissions: &userPermissions{CreateOrganisations: u.SiteAdmin, ChangeEmail: true, ChangeUsername: true, ManageTokens: true}}
}

// newServiceDoc builds the user document for a team or organisation token.
func newServiceDoc(who identity.Principal) *userDoc {
	return &userDoc{ID: who.ID, Username: who.Name, Avatar: avatar, Service: true, TwoFactor: &twoFactor{}, Permissions: &userPermissions{}}
}

func readAccount(r *request) (apiResponse, error) {
	if r.who.Kind != identity.Person {
		return okResponse(newServiceDoc(r.who)), nil
	}
	var doc *userDoc
	err := r.view(func(v *postgres.View) error {
		u, err := v.User(r.Context(), r.who)
		doc = newAccountDoc(u)
		return err
	})
	return okResponse(doc), err
}

// updateAccount changes a user's name and email address. The address remains unverified
// (docs/operations/identity.md#invitations).
func updateAccount(r *request) (apiResponse, error) {
	var wanted struct {
		ID       string  `jsonapi:"primary,users"`
		Username *string `jsonapi:"attr,username"`
		Email    *string `jsonapi:"attr,email"`
	}
	if err := r.decodeBody(&wanted); err != nil {
		return apiResponse{}, err
	}
	var doc *userDoc
	err := r.update(func(u *postgres.Update) error {
		user, err := u.User(r.Context(), r.who)
		if err != nil {
			return err
		}
		name, email := user.Name, user.Unconfirmed
		if wanted.Username != nil {
			name = *wanted.Username
		}
		if wanted.Email != nil {
			email = *wanted.Email
		}
		if email == user.Email {
			email = "" // the address is unchanged, so it needs no confirmation
		}
		if err := u.ChangeUser(r.Context(), r.who, name, email); err != nil {
			return err
		}
		user, err = u.User(r.Context(), r.who)
		doc = newAccountDoc(user)
		return err
	})
	return okResponse(doc), err
}
