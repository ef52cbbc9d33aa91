package web

import (
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func (s *server) memberRoutes() []route {
	return []route{
		getRoute(orgRoute+"/members", s.listMembers),
		postRoute(orgRoute+"/members/invite", s.inviteMember, s.listMembers),
		postRoute(orgRoute+"/members/create", s.createMember, s.listMembers),
		postRoute(orgRoute+"/members/{member}/remove", s.removeMember, s.listMembers),
		postRoute(orgRoute+"/members/{member}/disable", s.disableMember, s.listMembers),
	}
}

func (s *server) readMembers(r *request) ([]postgres.Membership, error) {
	return control.Read(r.ctx, s.control, r.who, (*postgres.View).Memberships, r.org.ID)
}

func (s *server) listMembers(r *request) error {
	all, err := s.readMembers(r)
	if err != nil {
		return err
	}
	d := struct {
		listing[postgres.Membership]
		Teams []postgres.Team
		User  postgres.User
		SSO   bool // invited users can sign in
	}{listing: searchRows(r, all, func(m postgres.Membership) string { return m.Name + " " + m.Email })}
	if d.Teams, err = s.readTeams(r); err != nil {
		return err
	}
	d.SSO = s.hasSingleSignOn(r)
	if r.who.Kind == identity.Person {
		if d.User, err = s.control.User(r.ctx, r.who); err != nil {
			return err
		}
	}
	return r.renderPage("members", adminPage("Members", d))
}

func (s *server) hasSingleSignOn(r *request) bool {
	_, noForge := s.control.SignInForge(r.ctx)
	return s.OIDC || noForge == nil
}

func (s *server) inviteMember(r *request) error {
	_, err := s.control.Invite(r.ctx, r.who, r.org.ID, r.formField("email"), r.PostForm["teams"])
	notice := "Invitation created. No email is sent: ask them to sign in with that address."
	if !s.hasSingleSignOn(r) {
		notice = "Invitation created, but they cannot sign in until the server has single sign-on. For access now, a site administrator can choose “Create a user”."
	}
	return r.finishForm(err, "/members", notice)
}

func (s *server) createMember(r *request) error {
	expires, err := r.tokenExpiry()
	if err != nil {
		return err
	}
	m, token, err := s.control.CreateMember(r.ctx, r.who, r.org.ID, postgres.NewMember{Name: r.formField("name"), Teams: r.PostForm["teams"], Expires: expires})
	if err != nil {
		return err
	}
	return s.revealToken(r, "User created", newToken{Token: token, Name: r.formField("name"), Expires: m.TokenExpires, Back: "/members"})
}

func (s *server) removeMember(r *request) error {
	return r.finishForm(control.Delete(r.ctx, s.control, r.who, (*postgres.Update).RemoveMembership, r.PathValue("member")), "/members", "Member removed.")
}

func (s *server) disableMember(r *request) error {
	return r.finishForm(control.Delete(r.ctx, s.control, r.who, (*postgres.Update).DisableMember, r.PathValue("member")), "/members",
		"Member removed and disabled. Their sessions and tokens have ended.")
}
