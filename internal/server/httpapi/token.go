package httpapi

import (
	"context"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

func (s *server) tokenEndpoints() []endpoint {
	return []endpoint{
		newEndpoint("List the tokens of a user, team or organisation, without their secret values", "", s.listTokens),
		newCreateEndpoint("Create a token; its value is returned only in this response", "", s.createToken),
		newEndpoint("Revoke a token", "", s.revokeToken),
		newEndpoint("Get the maximum token lifetime", identity.SiteAdmin, s.showTokenPolicy),
		newEndpoint("Set the maximum token lifetime and shorten existing tokens", identity.SiteAdmin, s.setTokenPolicy),
	}
}

func tokenDocument(c identity.Credential) v1.Token {
	return v1.Token{ID: c.ID, Kind: string(c.Kind), Owner: c.Owner, Description: c.Description, Created: c.Created, Expires: c.Expires, CreatedBy: c.CreatedBy}
}

func (s *server) listTokens(ctx context.Context, who identity.Principal, in v1.ListTokens) (v1.Page[v1.Token], error) {
	c, err := parsePaging(in.Paging)
	if err != nil {
		return v1.Page[v1.Token]{}, err
	}
	if in.Owner != "" && in.CreatedBy != "" {
		return v1.Page[v1.Token]{}, problem.New(api.Invalid, "cannot list tokens by both owner and creator").WithHint("set only one of them")
	}
	var all []identity.Credential
	err = s.control.View(ctx, func(v *postgres.View) (err error) {
		if in.CreatedBy != "" {
			all, err = v.TokensCreatedBy(ctx, who, in.CreatedBy)
			return err
		}
		owner, err := tokenOwner(in.Owner, who)
		if err != nil {
			return err
		}
		all, err = v.Tokens(ctx, who, owner)
		return err
	})
	// Sort by creation time, then by ID.
	key := func(t identity.Credential) string { return t.Created.Format(fixedTime) + t.ID }
	return buildPage(c, itemsAfter(c, all, key), key, tokenDocument), err
}

// fixedTime is a fixed-width time layout that sorts chronologically.
const fixedTime = "2006-01-02T15:04:05.000000Z"

// tokenOwner returns the owner that a token request refers to, by default the calling user. Team and
// organisation tokens own no tokens.
func tokenOwner(named string, who identity.Principal) (string, error) {
	if named == "" && who.Kind != identity.Person {
		return "", problem.New(api.Invalid, "owner is required when calling with a team or organisation token").
			WithHint("set owner to a team or organisation ID")
	}
	if named == "" {
		return who.ID, nil
	}
	return named, nil
}

func (s *server) createToken(ctx context.Context, who identity.Principal, in v1.CreateToken) (v1.Token, error) {
	owner, err := tokenOwner(in.Owner, who)
	if err != nil {
		return v1.Token{}, err
	}
	shown, created, err := s.control.CreateToken(ctx, who, postgres.TokenRequest{Owner: owner,
		Description: in.Description, Expires: in.Expires, Role: identity.Role(in.Role)})
	doc := tokenDocument(created)
	doc.Token = shown.Reveal()
	return doc, err
}

func (s *server) revokeToken(ctx context.Context, who identity.Principal, in v1.RevokeToken) (nothing, error) {
	return nothing{}, s.control.Update(ctx, func(u *postgres.Update) error { return u.RevokeToken(ctx, who, in.Token) })
}

func (s *server) showTokenPolicy(ctx context.Context, who identity.Principal, _ v1.ShowTokenPolicy) (v1.TokenPolicy, error) {
	var doc v1.TokenPolicy
	err := s.control.View(ctx, func(v *postgres.View) (err error) {
		doc.MaxLifetimeSeconds, err = v.MaxTokenLifetime(ctx, who)
		return err
	})
	return doc, err
}

func (s *server) setTokenPolicy(ctx context.Context, who identity.Principal, in v1.SetTokenPolicy) (v1.TokenPolicy, error) {
	doc := v1.TokenPolicy{MaxLifetimeSeconds: in.MaxLifetimeSeconds}
	err := s.control.Update(ctx, func(u *postgres.Update) (err error) {
		doc.Shortened, err = u.SetMaxTokenLifetime(ctx, who, in.MaxLifetimeSeconds)
		return err
	})
	return doc, err
}
