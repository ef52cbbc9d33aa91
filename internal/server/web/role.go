package web

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

func (s *server) roleRoutes() []route {
	return []route{
		getRoute(orgRoute+"/roles", s.listRoles),
		postRoute(orgRoute+"/roles/grant", s.grantRole, s.listRoles),
		postRoute(orgRoute+"/roles/revoke", s.revokeRole, s.listRoles),
	}
}

type roleRow struct {
	postgres.HeldRole
	Kind      string
	Revocable bool
}

func (s *server) listRoles(r *request) error {
	all, err := control.Read(r.ctx, s.control, r.who, (*postgres.View).Grants, r.orgScope())
	if err != nil {
		return err
	}
	var rows []roleRow
	holder, project := r.queryValue("holder"), r.queryValue("project")
	for _, g := range all {
		if holder != "" && g.Holder != holder || project != "" && g.Scope.Project != project {
			continue
		}
		kind := holderKind(g.Holder)
		rows = append(rows, roleRow{g, kind, kind != "token" && identity.MayGrant(r.session.Grants, g.Grant)})
	}
	text := func(g roleRow) string { return fmt.Sprintln(g.Project, g.Stack, g.Called, g.Role) }
	slices.SortFunc(rows, func(a, b roleRow) int { return cmp.Compare(text(a), text(b)) })
	d := struct {
		listing[roleRow]
		Teams       []postgres.Team
		Members     []postgres.Membership
		Projects    []postgres.Project
		Permissions []identity.Meaning
		MayGrant    bool
	}{listing: searchRows(r, rows, text), Permissions: identity.Permissions()}
	d.MayGrant = slices.ContainsFunc(r.session.Grants, func(g identity.Grant) bool {
		return g.Scope.Organisation == r.org.ID && (r.can(identity.StackAdmin, g.Scope) || r.can(identity.ToGrant(g.Scope.Level()), g.Scope))
	})
	if d.Teams, err = s.readTeams(r); err != nil {
		return err
	}
	if d.Members, err = s.readMembers(r); err != nil {
		return err
	}
	if d.Projects, err = s.readProjects(r); err != nil {
		return err
	}
	return r.renderPage("roles", adminPage("Roles", d))
}

func holderKind(id string) string {
	switch {
	case identity.IsID(identity.UserID, id):
		return "user"
	case identity.IsID(identity.TeamID, id):
		return "team"
	}
	return "token"
}

func (s *server) submittedGrant(r *request) (identity.Grant, error) {
	g := identity.Grant{Role: identity.Role(r.formField("role")), Scope: identity.Scope{Organisation: r.org.ID, Project: r.formField("project")}}
	if err := control.CheckRoleHolder(r.formField("holder")); err != nil {
		return g, err
	}
	if r.formField("stack") == "" {
		return g, nil
	}
	stack, err := s.findNamedStack(r, r.formField("stack"))
	if err == nil && g.Scope.Project != "" && g.Scope.Project != stack.Project {
		return g, problem.New(api.Invalid, "stack %s is not in the selected project", stack.Name).WithHint("choose either a project or a stack")
	}
	g.Scope.Project, g.Scope.Stack = stack.Project, stack.ID
	return g, err
}

func (s *server) grantRole(r *request) error {
	g, err := s.submittedGrant(r)
	if err == nil {
		g, err = identity.ParseGrant(r.addPermissions(string(g.Role)), g.Scope)
	}
	if err == nil {
		err = control.Change(r.ctx, s.control, r.who, (*postgres.Update).Grant, r.formField("holder"), g)
	}
	return r.finishForm(err, "/roles", "Role granted.")
}

func (s *server) revokeRole(r *request) error {
	g, err := s.submittedGrant(r)
	if err == nil {
		err = control.Change(r.ctx, s.control, r.who, (*postgres.Update).Revoke, r.formField("holder"), g)
	}
	return r.finishForm(err, "/roles", "Role revoked.")
}

// addPermissions returns a role with the form's further permissions, such as applier+variable:write.
func (r *request) addPermissions(role string) string {
	return strings.Join(append([]string{role}, r.Form["permissions"]...), "+")
}
