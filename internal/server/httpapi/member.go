package httpapi

import (
	"context"
	"slices"
	"strings"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func (s *server) memberEndpoints() []endpoint {
	return []endpoint{
		newEndpoint("List an organisation's members and invitations", identity.OrganisationRead, s.listMembers),
		newCreateEndpoint("Invite a user by email address", identity.MemberAdmin, s.inviteMember),
		newCreateEndpoint("Create a user without single sign-on; also requires site:admin, and returns the first token once", identity.OrganisationAdmin, s.createMember),
		newEndpoint("Remove a member or cancel an invitation", identity.MemberAdmin, s.removeMember),
		newEndpoint("List an organisation's teams", identity.OrganisationRead, s.listTeams),
		newCreateEndpoint("Create a team", identity.TeamAdmin, s.createTeam),
		newEndpoint("Get a team by ID", identity.OrganisationRead, s.showTeam),
		newEndpoint("Delete a team with its roles and tokens", identity.TeamAdmin, s.deleteTeam),
		newEndpoint("Add a user to a team", identity.MemberAdmin, s.addToTeam),
		newEndpoint("Remove a user from a team", identity.MemberAdmin, s.removeFromTeam),
		newEndpoint("Map an identity provider group to a team", identity.TeamAdmin, s.mapTeam),
		newEndpoint("List all users of the server", identity.SiteAdmin, s.listUsers),
		newEndpoint("Disable a user and revoke their tokens", identity.SiteAdmin, s.disableUser),
		newEndpoint("Enable a disabled user", identity.SiteAdmin, s.enableUser),
	}
}

// memberDocument returns a membership with the names of its teams.
func memberDocument(m postgres.Membership, teams []postgres.Team) v1.Member {
	doc := v1.Member{ID: m.ID, User: m.User, Name: m.Name, Email: m.Email, Invited: m.Invited(), Teams: []v1.Named{}, Created: m.Created}
	for _, t := range teams {
		if slices.Contains(m.Teams, t.ID) {
			doc.Teams = append(doc.Teams, v1.Named{ID: t.ID, Name: t.Name})
		}
	}
	return doc
}

func teamDocument(t postgres.Team) v1.Team {
	doc := v1.Team{ID: t.ID, Name: t.Name, Role: string(t.Access.Role), Members: []v1.TeamMember{}, Group: t.Group()}
	for _, m := range t.Members {
		doc.Members = append(doc.Members, v1.TeamMember{ID: m.ID, User: m.User, Name: m.Name, Email: m.Email, Invited: m.Invited()})
	}
	return doc
}

func (s *server) listMembers(ctx context.Context, who identity.Principal, in v1.ListMembers) (v1.Page[v1.Member], error) {
	c, err := parsePaging(in.Paging)
	if err != nil {
		return v1.Page[v1.Member]{}, err
	}
	var all []postgres.Membership
	var teams []postgres.Team
	err = s.control.View(ctx, func(v *postgres.View) error {
		o, err := v.Home(ctx, who, in.Organisation)
		if err != nil {
			return err
		}
		if all, err = v.Memberships(ctx, who, o.ID); err != nil {
			return err
		}
		teams, err = v.Teams(ctx, who, o.ID)
		return err
	})
	// Order by creation time, then by ID.
	key := func(m postgres.Membership) string { return m.Created.Format(fixedTime) + m.ID }
	return buildPage(c, itemsAfter(c, all, key), key, func(m postgres.Membership) v1.Member { return memberDocument(m, teams) }), err
}

func (s *server) inviteMember(ctx context.Context, who identity.Principal, in v1.InviteMember) (v1.Member, error) {
	var doc v1.Member
	err := s.control.Update(ctx, func(u *postgres.Update) error {
		o, err := u.Home(ctx, who, in.Organisation)
		if err != nil {
			return err
		}
		m, err := u.Invite(ctx, who, o.ID, in.Email, in.Teams)
		if err != nil {
			return err
		}
		teams, err := u.Teams(ctx, who, o.ID)
		doc = memberDocument(m, teams)
		return err
	})
	return doc, err
}

func (s *server) createMember(ctx context.Context, who identity.Principal, in v1.CreateMember) (v1.Member, error) {
	var doc v1.Member
	err := s.control.Update(ctx, func(u *postgres.Update) error {
		o, err := u.Home(ctx, who, in.Organisation)
		if err != nil {
			return err
		}
		m, token, err := u.CreateMember(ctx, who, o.ID, postgres.NewMember{Name: in.Name, Teams: in.Teams, Expires: in.Expires})
		if err != nil {
			return err
		}
		teams, err := u.Teams(ctx, who, o.ID)
		doc = memberDocument(m, teams)
		doc.Token, doc.TokenExpires = token.Reveal(), m.TokenExpires
		return err
	})
	return doc, err
}

func (s *server) removeMember(ctx context.Context, who identity.Principal, in v1.RemoveMember) (nothing, error) {
	return nothing{}, s.control.Update(ctx, func(u *postgres.Update) error { return u.RemoveMembership(ctx, who, in.Member) })
}

func (s *server) listTeams(ctx context.Context, who identity.Principal, in v1.ListTeams) (v1.Page[v1.Team], error) {
	c, err := parsePaging(in.Paging)
	if err != nil {
		return v1.Page[v1.Team]{}, err
	}
	var all []postgres.Team
	err = s.control.View(ctx, func(v *postgres.View) error {
		o, err := v.Home(ctx, who, in.Organisation)
		if err != nil {
			return err
		}
		all, err = v.Teams(ctx, who, o.ID)
		return err
	})
	key := func(t postgres.Team) string { return strings.ToLower(t.Name) }
	return buildPage(c, itemsAfter(c, all, key), key, teamDocument), err
}

func (s *server) createTeam(ctx context.Context, who identity.Principal, in v1.CreateTeam) (v1.Team, error) {
	var created postgres.Team
	err := s.control.Update(ctx, func(u *postgres.Update) error {
		o, err := u.Home(ctx, who, in.Organisation)
		if err != nil {
			return err
		}
		created, err = u.CreateTeam(ctx, who, o.ID, in.Name)
		return err
	})
	return teamDocument(created), err
}

func (s *server) showTeam(ctx context.Context, who identity.Principal, in v1.ShowTeam) (v1.Team, error) {
	var found postgres.Team
	err := s.control.View(ctx, func(v *postgres.View) (err error) {
		found, err = v.Team(ctx, who, in.Team)
		return err
	})
	return teamDocument(found), err
}

func (s *server) deleteTeam(ctx context.Context, who identity.Principal, in v1.DeleteTeam) (nothing, error) {
	return nothing{}, s.control.Update(ctx, func(u *postgres.Update) error { return u.DeleteTeam(ctx, who, in.Team) })
}

func (s *server) addToTeam(ctx context.Context, who identity.Principal, in v1.AddToTeam) (nothing, error) {
	return nothing{}, s.control.Update(ctx, func(u *postgres.Update) error {
		if identity.IsID(identity.UserID, in.Member) {
			return u.AddMember(ctx, who, in.Team, in.Member)
		}
		return u.AddMemberships(ctx, who, in.Team, []string{in.Member})
	})
}

func (s *server) removeFromTeam(ctx context.Context, who identity.Principal, in v1.RemoveFromTeam) (nothing, error) {
	return nothing{}, s.control.Update(ctx, func(u *postgres.Update) error {
		if identity.IsID(identity.UserID, in.Member) {
			return u.RemoveMember(ctx, who, in.Team, in.Member)
		}
		return u.RemoveMemberships(ctx, who, in.Team, []string{in.Member})
	})
}

func (s *server) mapTeam(ctx context.Context, who identity.Principal, in v1.MapTeam) (nothing, error) {
	return nothing{}, s.control.Update(ctx, func(u *postgres.Update) error { return u.MapTeam(ctx, who, in.Team, in.Group) })
}
