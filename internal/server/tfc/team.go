package tfc

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

func teamRoutes() []route {
	return []route{
		{pattern: "GET /api/v2/organizations/{organisation}/teams", do: listTeams},
		{pattern: "POST /api/v2/organizations/{organisation}/teams", do: createTeam},
		{pattern: "GET /api/v2/teams/{team}", do: readTeam},
		{pattern: "PATCH /api/v2/teams/{team}", do: updateTeam},
		{pattern: "DELETE /api/v2/teams/{team}", do: deleteTeam},
	}
}

// A teamDoc is a team.
type teamDoc struct {
	ID      string    `jsonapi:"primary,teams"`
	Name    string    `jsonapi:"attr,name"`
	Unified bool      `jsonapi:"attr,is-unified"`
	Count   int       `jsonapi:"attr,users-count"`
	Access  teamFlags `jsonapi:"attr,organization-access"`
	// the exact role, since several roles map to the same flags
	Role        string           `jsonapi:"attr,assize-role,omitempty"`
	Grant       string           `jsonapi:"attr,assize-grant,omitempty"`
	Permissions teamPermissions  `jsonapi:"attr,permissions"`
	Settings    teamSettings     `jsonapi:"attr,*"`
	Users       []*userDoc       `jsonapi:"relation,users"`
	Memberships []*membershipDoc `jsonapi:"relation,organization-memberships"`
}

// teamSettings are the team attributes that clients can set.
type teamSettings struct {
	Visibility   string  `json:"visibility"`
	SSOTeam      *string `json:"sso-team-id"`
	MemberTokens bool    `json:"allow-member-token-management"`
}

// teamSettingsOf returns a team's settings, with defaults for unset ones.
func teamSettingsOf(t postgres.Team) (teamSettings, error) {
	s := teamSettings{Visibility: "secret", MemberTokens: true}
	return s, json.Unmarshal(t.Settings, &s)
}

// teamFlags are the protocol's individual organisation-wide permissions for a team.
type teamFlags struct {
	ManagePolicies          bool `json:"manage-policies"`
	ManagePolicyOverrides   bool `json:"manage-policy-overrides"`
	DelegatePolicyOverrides bool `json:"delegate-policy-overrides"`
	ManageWorkspaces        bool `json:"manage-workspaces"`
	ManageVCSSettings       bool `json:"manage-vcs-settings"`
	ManageProviders         bool `json:"manage-providers"`
	ManageModules           bool `json:"manage-modules"`
	ManageRunTasks          bool `json:"manage-run-tasks"`
	ManageProjects          bool `json:"manage-projects"`
	ReadWorkspaces          bool `json:"read-workspaces"`
	ReadProjects            bool `json:"read-projects"`
	ManageMembership        bool `json:"manage-membership"`
	ManageTeams             bool `json:"manage-teams"`
	ManageAccess            bool `json:"manage-organization-access"`
	AccessSecretTeams       bool `json:"access-secret-teams"`
	ManageAgentPools        bool `json:"manage-agent-pools"`
}

// permissions returns the permissions of the flags, including those that they imply. No flag makes
// an owner (docs/reference/protocol.md#permissions).
func (f teamFlags) permissions() []identity.Permission {
	workspaces := f.ManageWorkspaces || f.ManageProjects
	teams := f.ManageTeams || f.ManageAccess
	allowed := slices.Concat(
		permitIf(f.ReadWorkspaces || f.ManageAgentPools, workOf(readLevel).permissions(false)...),
		permitIf(workspaces, workOf(adminLevel).permissions(true)...),
		permitIf(workspaces, adminPermissions(adminLevel)...),
		permitIf(workspaces, identity.StackCreateDefault, identity.VariableSetRead, identity.VariableSetWrite, identity.SSHKeyRead),
		permitIf(f.ReadProjects || f.ManageProjects || f.ManageAgentPools, identity.ProjectRead),
		permitIf(f.ManageProjects, identity.ProjectAdmin, identity.ProjectReadGrants, identity.ProjectUpdate, identity.ProjectDelete,
			identity.StackCreate, identity.StackMove),
		permitIf(f.ManagePolicies || f.ManagePolicyOverrides, noWork().permissions(false)...),
		permitIf(f.ManagePolicies, identity.PolicyAdmin),
		permitIf(f.ManagePolicyOverrides, identity.PolicyOverrideSoft),
		permitIf(f.ManageVCSSettings, identity.ForgeAdmin, identity.SSHKeyRead, identity.SSHKeyAdmin),
		permitIf(f.ManageModules, identity.ModuleAdmin),
		permitIf(f.ManageAgentPools, identity.AgentPoolAdmin),
		permitIf(f.ManageMembership || teams, identity.MemberAdmin),
		permitIf(teams, identity.TeamAdmin),
		permitIf(f.ManageAccess, identity.OrganisationGrant),
		permitIf(f.AccessSecretTeams, identity.TeamSecret),
	)
	return append(allowed, permitIf(len(allowed) > 0, identity.OrganisationRead, identity.ModuleRead)...)
}

// teamFlagsOf returns a team's flags, deriving them from its role if that was granted another way.
func teamFlagsOf(a postgres.Access) (teamFlags, error) {
	var f teamFlags
	if len(a.Flags) > 0 {
		return f, json.Unmarshal(a.Flags, &f)
	}
	switch a.Role {
	case identity.Owner:
		return teamFlags{true, true, true, true, true, true, true, true, true, true, true, true, true, true, true, true}, nil
	case identity.Maintainer:
		f.ManageWorkspaces, f.ManageProjects, f.ManagePolicyOverrides = true, true, true
		fallthrough
	case identity.Reader, identity.StateReader, identity.Planner, identity.Applier:
		f.ReadWorkspaces, f.ReadProjects = true, true
	}
	return f, nil
}

// teamPermissions are the caller's permissions on a team.
type teamPermissions struct {
	Destroy            bool `json:"can-destroy"`
	UpdateMembership   bool `json:"can-update-membership"`
	UpdateToken        bool `json:"can-update-api-token"`
	UpdateVisibility   bool `json:"can-update-visibility"`
	UpdateName         bool `json:"can-update-name"`
	UpdateSSO          bool `json:"can-update-sso-team-id"`
	UpdateOrganisation bool `json:"can-update-organization-access"`
	UpdateMemberTokens bool `json:"can-update-member-token-management"`
}

func newTeamPermissions(grants []identity.Grant, t postgres.Team) teamPermissions {
	may := func(p identity.Permission) bool {
		return identity.Allowed(grants, p, identity.Scope{Organisation: t.Organisation})
	}
	admin := may(identity.TeamAdmin)
	return teamPermissions{Destroy: admin, UpdateMembership: may(identity.MemberAdmin), UpdateToken: may(identity.TeamAdmin), UpdateVisibility: admin,
		UpdateName: admin, UpdateSSO: admin, UpdateOrganisation: may(identity.OrganisationGrant), UpdateMemberTokens: admin}
}

// newTeamDoc builds a team's document for a caller with these grants.
func newTeamDoc(t postgres.Team, organisation string, grants []identity.Grant) (*teamDoc, error) {
	settings, err := teamSettingsOf(t)
	if err != nil {
		return nil, err
	}
	flags, err := teamFlagsOf(t.Access)
	if err != nil {
		return nil, err
	}
	d := &teamDoc{ID: t.ID, Name: t.Name, Access: flags, Role: string(t.Access.Role), Grant: nativeGrant(t.Access),
		Permissions: newTeamPermissions(grants, t), Settings: settings}
	for _, m := range t.Members {
		d.Memberships = append(d.Memberships, newMembershipDoc(m, organisation))
		if !m.Invited() {
			d.Users = append(d.Users, newMemberDoc(m))
			d.Count++
		}
	}
	return d, nil
}

// teamDoc builds a team's document for the client.
func (r *request) teamDoc(v *postgres.View, t postgres.Team) (*teamDoc, error) {
	grants, err := v.OwnGrants(r.Context(), r.who)
	if err != nil {
		return nil, err
	}
	o, err := v.HomeOf(r.Context(), r.who, t.Organisation)
	if err != nil {
		return nil, err
	}
	return newTeamDoc(t, o.Name, grants)
}

// teamFromPath returns the team named in the path.
func (r *request) teamFromPath(v *postgres.View) (postgres.Team, error) {
	return v.Team(r.Context(), r.who, r.PathValue("team"))
}

func listTeams(r *request) (apiResponse, error) {
	if err := r.checkInclude("users", "organization_memberships"); err != nil {
		return apiResponse{}, err
	}
	p := r.parsePaging()
	var docs []*teamDoc
	err := r.view(func(v *postgres.View) error {
		o, err := r.organisationFromPath(v)
		if err != nil {
			return err
		}
		grants, err := v.OwnGrants(r.Context(), r.who)
		if err != nil {
			return err
		}
		all, err := v.Teams(r.Context(), r.who, o.ID)
		if err != nil {
			return err
		}
		all = slices.DeleteFunc(all, func(t postgres.Team) bool { return !r.wantsTeam(t) })
		docs, err = mapDocuments(slicePage(all, &p), func(t postgres.Team) (*teamDoc, error) { return newTeamDoc(t, o.Name, grants) })
		return err
	})
	return pageResponse(docs, p), err
}

// wantsTeam reports whether a team matches the request's filters.
func (r *request) wantsTeam(t postgres.Team) bool {
	q := r.URL.Query()
	names := q.Get("filter[names]")
	return containsFold(t.Name, q.Get("q")) && (names == "" || slices.Contains(strings.Split(names, ","), t.Name))
}

// A teamChange is a requested update to a team.
type teamChange struct {
	ID       string  `jsonapi:"primary,teams"`
	Name     *string `jsonapi:"attr,name"`
	settings change
}

func (r *request) teamChange() (teamChange, error) {
	var c teamChange
	var err error
	c.settings, err = r.decodeChange(&c)
	return c, err
}

// applyTeam updates a team, and its organisation access if requested.
func (r *request) applyTeam(u *postgres.Update, t postgres.Team, c teamChange) (*teamDoc, error) {
	settings, err := teamSettingsOf(t)
	if err != nil {
		return nil, err
	}
	was, err := teamFlagsOf(t.Access)
	if err != nil {
		return nil, err
	}
	wanted := struct {
		Access teamFlags `json:"organization-access"`
	}{was}
	if err := firstError(c.settings.applyTo(&settings), c.settings.applyTo(&wanted), checkTeam(settings)); err != nil {
		return nil, err
	}
	if c.Name != nil {
		t.Name = *c.Name
	}
	if t.Settings, err = json.Marshal(settings); err != nil {
		return nil, err
	}
	if err := u.ChangeTeam(r.Context(), r.who, t.ID, t.Name, t.Settings); err != nil {
		return nil, err
	}
	var sent struct {
		Access *teamFlags `json:"organization-access"`
	}
	if err := c.settings.applyTo(&sent); err != nil {
		return nil, err
	}
	// Grant the flags if they changed. Unchanged flags that the client sends are granted again too, unless they only
	// describe a role that was granted outside this API.
	if wanted.Access != was || sent.Access != nil && t.Access.Level != "" && t.Access.Exact == 0 {
		at := identity.Scope{Organisation: t.Organisation}
		a, err := grantAt(nil, customLevel, wanted.Access, wanted.Access.permissions(), t.ID, at)
		if err != nil {
			return nil, err
		}
		if _, err := u.PutAccess(r.Context(), r.who, a); err != nil {
			return nil, err
		}
	}
	if t, err = u.Team(r.Context(), r.who, t.ID); err != nil {
		return nil, err
	}
	return r.teamDoc(&u.View, t)
}

func checkTeam(s teamSettings) error {
	if s.SSOTeam != nil && len(*s.SSOTeam) > 255 {
		return problem.New(api.Invalid, "invalid sso-team-id: too long").WithHint("at most 255 bytes")
	}
	return oneOf("visibility", s.Visibility, []string{"secret", "organization"})
}

func createTeam(r *request) (apiResponse, error) {
	c, err := r.teamChange()
	if err := firstError(err, requireRelation(c.Name, "name")); err != nil {
		return apiResponse{}, err
	}
	var doc *teamDoc
	err = r.update(func(u *postgres.Update) error {
		o, err := r.organisationFromPath(&u.View)
		if err != nil {
			return err
		}
		t, err := u.CreateTeam(r.Context(), r.who, o.ID, *c.Name)
		if err != nil {
			return err
		}
		doc, err = r.applyTeam(u, t, c)
		return err
	})
	return createdResponse(doc), err
}

func readTeam(r *request) (apiResponse, error) {
	if err := r.checkInclude("users", "organization_memberships"); err != nil {
		return apiResponse{}, err
	}
	var doc *teamDoc
	err := r.view(func(v *postgres.View) error {
		t, err := r.teamFromPath(v)
		if err != nil {
			return err
		}
		doc, err = r.teamDoc(v, t)
		return err
	})
	return okResponse(doc), err
}

func updateTeam(r *request) (apiResponse, error) {
	c, err := r.teamChange()
	if err != nil {
		return apiResponse{}, err
	}
	var doc *teamDoc
	err = r.update(func(u *postgres.Update) error {
		t, err := r.teamFromPath(&u.View)
		if err != nil {
			return err
		}
		doc, err = r.applyTeam(u, t, c)
		return err
	})
	return okResponse(doc), err
}

func deleteTeam(r *request) (apiResponse, error) {
	return noContent(), r.update(func(u *postgres.Update) error {
		return u.DeleteTeam(r.Context(), r.who, r.PathValue("team"))
	})
}
