package web

import (
	"cmp"
	"maps"
	"net/url"
	"slices"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func (s *server) teamRoutes() []route {
	const team = orgRoute + "/teams/{team}"
	return []route{
		getRoute(orgRoute+"/teams", s.listTeams),
		postRoute(orgRoute+"/teams", s.createTeam, s.listTeams),
		getRoute(team, s.showTeam),
		postRoute(team+"/add", s.addToTeam, s.showTeam),
		postRoute(team+"/remove", s.removeFromTeam, s.showTeam),
		postRoute(team+"/group", s.mapTeam, s.showTeam),
		postRoute(team+"/delete", s.deleteTeam, s.showTeam),
	}
}

func (s *server) readTeams(r *request) ([]postgres.Team, error) {
	return control.Read(r.ctx, s.control, r.who, (*postgres.View).Teams, r.org.ID)
}

func (s *server) listTeams(r *request) error {
	all, err := s.readTeams(r)
	if err != nil {
		return err
	}
	return r.renderPage("teams", adminPage("Teams", searchRows(r, all, func(t postgres.Team) string { return t.Name })))
}

func (s *server) createTeam(r *request) error {
	team, err := s.control.CreateTeam(r.ctx, r.who, r.org.ID, r.formField("name"))
	return r.finishForm(err, "/teams/"+team.ID, "Team created.")
}

func (s *server) showTeam(r *request) error {
	team, err := control.Read(r.ctx, s.control, r.who, (*postgres.View).Team, r.PathValue("team"))
	if err != nil || team.Organisation != r.org.ID {
		return cmp.Or(err, notFound())
	}
	all, err := s.readMembers(r)
	if err != nil {
		return err
	}
	form, err := s.openForm(r, teamGroupEditor(r, team.ID))
	if err != nil {
		return err
	}
	approves, err := s.describeApprovedStacks(r, team.ID)
	if err != nil {
		return err
	}
	p := adminPage(team.Name, struct {
		postgres.Team
		Approves string
		Form     editForm
		Others   []postgres.Membership
	}{team, approves, form, slices.DeleteFunc(all, func(m postgres.Membership) bool { return slices.Contains(m.Teams, team.ID) })})
	p.Crumbs = []link{{"Teams", orgPath(r.org.Name) + "/teams"}}
	return r.renderPage("team", p)
}

// describeApprovedStacks lists the stacks whose approval rule names a team, for a user who may delete the team.
func (s *server) describeApprovedStacks(r *request, team string) (string, error) {
	if !r.can(identity.MemberAdmin, r.orgScope()) {
		return "", nil
	}
	var list []string
	err := s.control.View(r.ctx, func(v *postgres.View) error {
		ids, err := v.StacksApprovedBy(r.ctx, r.who, team)
		if err != nil {
			return err
		}
		names, err := v.StackNames(r.ctx, r.who, r.org.ID, ids)
		list = slices.Sorted(maps.Values(names))
		for range len(ids) - len(names) {
			list = append(list, "a stack that you cannot see")
		}
		return err
	})
	return joinExcerpt(list), err
}

func (s *server) addToTeam(r *request) error {
	id := r.PathValue("team")
	return r.finishForm(control.Change(r.ctx, s.control, r.who, (*postgres.Update).AddMemberships, id, []string{r.formField("member")}), "/teams/"+id, "Member added.")
}

func (s *server) removeFromTeam(r *request) error {
	id := r.PathValue("team")
	notice := "Member removed."
	// The removal reports a team that cannot be read.
	if t, err := control.Read(r.ctx, s.control, r.who, (*postgres.View).Team, id); err == nil && t.Group() != "" {
		notice = "Member removed, but a user of the mapped group joins again at the next sign-in. Remove them from that group, or from the organisation."
	}
	return r.finishForm(control.Change(r.ctx, s.control, r.who, (*postgres.Update).RemoveMemberships, id, []string{r.formField("member")}), "/teams/"+id, notice)
}

func teamGroupEditor(r *request, id string) editor {
	return editor{action: "/group", fields: []editField{{name: "group", label: "Group"}}, read: func(v *postgres.View) (url.Values, error) {
		team, err := v.Team(r.ctx, r.who, id)
		return url.Values{"group": {team.Group()}}, err
	}}
}

func (s *server) mapTeam(r *request) error {
	id := r.PathValue("team")
	return r.finishForm(control.Change(r.ifUnchanged(teamGroupEditor(r, id)), s.control, r.who, (*postgres.Update).MapTeam, id, r.formField("group")), "/teams/"+id, "Group saved.")
}

func (s *server) deleteTeam(r *request) error {
	return r.finishForm(control.Delete(r.ctx, s.control, r.who, (*postgres.Update).DeleteTeam, r.PathValue("team")), "/teams", "Team deleted.")
}
