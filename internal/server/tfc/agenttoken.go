package tfc

import (
	"time"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func agentTokens() []route {
	return []route{
		{pattern: "GET /api/v2/agent-pools/{pool}/authentication-tokens", do: listAgentTokens},
		{pattern: "POST /api/v2/agent-pools/{pool}/authentication-tokens", do: createAgentToken},
	}
}

// An agentTokenDoc is an agent token. The secret is included only on creation.
type agentTokenDoc struct {
	ID          string     `jsonapi:"primary,authentication-tokens"`
	CreatedAt   time.Time  `jsonapi:"attr,created-at,iso8601"`
	ExpiredAt   *time.Time `jsonapi:"attr,expired-at,iso8601"`
	Description string     `jsonapi:"attr,description"`
	Token       *string    `jsonapi:"attr,token"`
	CreatedBy   *userRef   `jsonapi:"relation,created-by,omitempty"` // if it was a user
}

func newAgentTokenDoc(t postgres.AgentToken) *agentTokenDoc {
	d := &agentTokenDoc{ID: t.ID, CreatedAt: t.Created, ExpiredAt: optionalTime(t.Expires), Description: t.Description}
	if identity.IsID(identity.UserID, t.CreatedBy) {
		d.CreatedBy = &userRef{ID: t.CreatedBy}
	}
	return d
}

func listAgentTokens(r *request) (apiResponse, error) {
	p := r.parsePaging()
	var docs []*agentTokenDoc
	err := r.view(func(v *postgres.View) error {
		all, err := v.AgentTokens(r.Context(), r.who, r.PathValue("pool"))
		for _, t := range slicePage(all, &p) {
			docs = append(docs, newAgentTokenDoc(t))
		}
		return err
	})
	return pageResponse(docs, p), err
}

func createAgentToken(r *request) (apiResponse, error) {
	// go-tfe sends the type "agent-tokens". The tfe provider has sent the usual token type since 0.80.
	wanted, err := r.readTokenOptions("agent-tokens")
	if err != nil {
		return apiResponse{}, err
	}
	var token identity.Token
	var created postgres.AgentToken
	err = r.update(func(u *postgres.Update) (err error) {
		token, created, err = u.CreateAgentToken(r.Context(), r.who, r.PathValue("pool"), valueOrZero(wanted.Description), valueOrZero(wanted.ExpiredAt))
		return err
	})
	doc, shown := newAgentTokenDoc(created), token.Reveal()
	doc.Token = &shown
	return createdResponse(doc), err
}

func readAgentToken(r *request) (apiResponse, error) {
	var t postgres.AgentToken
	err := r.view(func(v *postgres.View) (err error) {
		t, err = v.AgentToken(r.Context(), r.who, r.PathValue("token"))
		return err
	})
	return okResponse(newAgentTokenDoc(t)), err
}

func deleteAgentToken(r *request) (apiResponse, error) {
	return noContent(), r.update(func(u *postgres.Update) error {
		return u.RevokeAgentToken(r.Context(), r.who, r.PathValue("token"))
	})
}
