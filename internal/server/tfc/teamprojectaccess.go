package tfc

import (
	"encoding/json"
	"slices"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func teamProjectAccesses() []route {
	k := projectAccess()
	return []route{
		{pattern: "GET /api/v2/team-projects", do: k.handleList},
		{pattern: "POST /api/v2/team-projects", do: k.handleAdd},
		{pattern: "GET /api/v2/team-projects/{access}", do: k.handleRead},
		{pattern: "PATCH /api/v2/team-projects/{access}", do: k.handleUpdate},
		{pattern: "DELETE /api/v2/team-projects/{access}", do: k.handleRemove},
	}
}

// projectLevels gives the role that names each project access level.
var projectLevels = []level{{readLevel, identity.StateReader}, {writeLevel, identity.Applier}, {maintainLevel, identity.Applier}, {adminLevel, identity.Maintainer}}

// A teamProjectAccessDoc is a team's access to a project and all its workspaces.
type teamProjectAccessDoc struct {
	ID     string `jsonapi:"primary,team-projects"`
	Access string `jsonapi:"attr,access"`
	// the exact role, since several roles map to one access level
	Role      string            `jsonapi:"attr,assize-role,omitempty"`
	Grant     string            `jsonapi:"attr,assize-grant,omitempty"`
	Project   projectFlags      `jsonapi:"attr,project-access"`
	Workspace projectStackFlags `jsonapi:"attr,workspace-access"`
	Team      *teamRef          `jsonapi:"relation,team"`
	Of        *projectRef       `jsonapi:"relation,project"`
}

// customProject holds the flags of custom project access.
type customProject struct {
	Project   projectFlags      `json:"project-access"`
	Workspace projectStackFlags `json:"workspace-access"`
}

// projectFlags are the permissions on the project itself.
type projectFlags struct {
	Settings     string `json:"settings"`
	Teams        string `json:"teams"`
	VariableSets string `json:"variable-sets"`
}

// projectStackFlags are the permissions on the project's workspaces.
type projectStackFlags struct {
	workFlags
	Create  bool `json:"create"`
	Locking bool `json:"locking"`
	Move    bool `json:"move"`
	Delete  bool `json:"delete"`
}

// customFlagNames are the attributes that hold the flags.
var customFlagNames = []string{"project-access", "workspace-access"}

// The values of project flags, from least to most access.
var (
	settingsWords = []string{"read", "update", "delete"}
	teamsWords    = []string{"none", "read", "manage"}
)

func (f customProject) validate() error {
	return firstError(f.Workspace.validate(), oneOf("settings", f.Project.Settings, settingsWords),
		oneOf("teams", f.Project.Teams, teamsWords), oneOf("variable-sets", f.Project.VariableSets, variablesWords))
}

// permissions returns the permissions of the flags (docs/reference/protocol.md#permissions).
func (f customProject) permissions() []identity.Permission {
	p, w := f.Project, f.Workspace
	return slices.Concat(
		w.permissions(w.Locking),
		permitIf(true, identity.ProjectRead),
		permitIf(w.Create, identity.StackCreate),
		permitIf(w.Move, identity.StackMove),
		permitIf(w.Delete, identity.StackDelete),
		permitIf(isAtLeast(settingsWords, p.Settings, "update"), identity.ProjectUpdate),
		permitIf(isAtLeast(settingsWords, p.Settings, "delete"), identity.ProjectDelete),
		permitIf(isAtLeast(teamsWords, p.Teams, "read"), identity.ProjectReadGrants),
		permitIf(isAtLeast(teamsWords, p.Teams, "manage"), identity.ProjectAdmin),
		permitIf(isAtLeast(variablesWords, p.VariableSets, "read"), identity.VariableSetRead),
		permitIf(isAtLeast(variablesWords, p.VariableSets, "write"), identity.VariableSetWrite),
	)
}

// customProjectOf returns the flags of a team's access. A predefined level implies them.
func customProjectOf(a postgres.Access) (customProject, error) {
	level := levelOf(projectLevels, a)
	f := customProject{Project: projectFlags{Settings: "read", Teams: "none", VariableSets: "none"}, Workspace: projectStackFlags{workFlags: workOf(level)}}
	switch level {
	case writeLevel:
		f.Workspace.Locking = true
	case maintainLevel, adminLevel:
		f.Workspace.Create, f.Workspace.Locking, f.Workspace.Delete = true, true, true
	case customLevel:
		if len(a.Flags) > 0 {
			if err := json.Unmarshal(a.Flags, &f); err != nil {
				return f, err
			}
		}
	}
	if level == adminLevel {
		f.Project, f.Workspace.Move = projectFlags{Settings: "delete", Teams: "manage", VariableSets: "write"}, true
	}
	if held, w := a.Permissions(), &f.Workspace; hasAdditions(a) {
		w.Locking, w.Create = held.Has(identity.StateLock), held.Has(identity.StackCreate)
		w.Move, w.Delete = held.Has(identity.StackMove), held.Has(identity.StackDelete)
		f.Project.Settings = heldWord(held, settingsWords, identity.ProjectUpdate, identity.ProjectDelete)
		f.Project.Teams = heldWord(held, teamsWords, identity.ProjectReadGrants, identity.ProjectAdmin)
		f.Project.VariableSets = heldWord(held, variablesWords, identity.VariableSetRead, identity.VariableSetWrite)
	}
	f.Workspace.showHeld(a)
	return f, nil
}

// A teamProjectAccessChange is the access requested for a team.
type teamProjectAccessChange struct {
	ID      string      `jsonapi:"primary,team-projects"`
	Access  *string     `jsonapi:"attr,access"`
	Team    *teamRef    `jsonapi:"relation,team"`
	Project *projectRef `jsonapi:"relation,project"`
}

func projectAccess() accessKind[teamProjectAccessDoc, teamProjectAccessChange, customProject] {
	return accessKind[teamProjectAccessDoc, teamProjectAccessChange, customProject]{
		relation: "project", level: identity.Project, levels: projectLevels, names: customFlagNames,
		scope: func(r *request, v *postgres.View, id string) (identity.Scope, error) {
			p, err := v.Project(r.Context(), r.who, id)
			return identity.Scope{Organisation: p.Organisation, Project: p.ID}, err
		},
		toRequest: func(sent *teamProjectAccessChange) accessRequest {
			w := accessRequest{level: sent.Access, team: sent.Team}
			if sent.Project != nil {
				w.scopeID = &sent.Project.ID
			}
			return w
		},
		flags: customProjectOf, check: customProject.validate, allow: customProject.permissions,
		show: func(a postgres.Access, level string, f customProject) *teamProjectAccessDoc {
			return &teamProjectAccessDoc{ID: a.ID, Access: level, Role: string(a.Role), Grant: nativeGrant(a),
				Project: f.Project, Workspace: f.Workspace,
				Team: &teamRef{a.Holder}, Of: &projectRef{a.Scope.Project}}
		},
	}
}
