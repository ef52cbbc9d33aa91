package tfc

import (
	"encoding/json"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func teamAccesses() []route {
	k := stackAccess()
	return []route{
		{pattern: "GET /api/v2/team-workspaces", do: k.handleList},
		{pattern: "POST /api/v2/team-workspaces", do: k.handleAdd},
		{pattern: "GET /api/v2/team-workspaces/{access}", do: k.handleRead},
		{pattern: "PATCH /api/v2/team-workspaces/{access}", do: k.handleUpdate},
		{pattern: "DELETE /api/v2/team-workspaces/{access}", do: k.handleRemove},
	}
}

// stackLevels gives the role that names each workspace access level.
var stackLevels = []level{{readLevel, identity.StateReader}, {planLevel, identity.Planner}, {writeLevel, identity.Applier}, {adminLevel, identity.Maintainer}}

// A teamAccessDoc is a team's access to one workspace.
type teamAccessDoc struct {
	ID        string     `jsonapi:"primary,team-workspaces"`
	Access    string     `jsonapi:"attr,access"`
	Role      string     `jsonapi:"attr,assize-role,omitempty"` // the exact role, since several roles map to one access level
	Grant     string     `jsonapi:"attr,assize-grant,omitempty"`
	Flags     stackFlags `jsonapi:"attr,*"`
	Team      *teamRef   `jsonapi:"relation,team"`
	Workspace *stackRef  `jsonapi:"relation,workspace"`
}

// stackFlags are the flags of custom access to one workspace.
type stackFlags struct {
	workFlags
	Locking bool `json:"workspace-locking"`
}

// stackFlagNames lists the flags' names.
var stackFlagNames = []string{"runs", "variables", "state-versions", "sentinel-mocks", "run-tasks", "policy-overrides", "workspace-locking"}

// stackFlagsOf returns the flags of a team's access. A predefined level implies them.
func stackFlagsOf(a postgres.Access) (stackFlags, error) {
	level := levelOf(stackLevels, a)
	f := stackFlags{workFlags: workOf(level), Locking: level == writeLevel || level == adminLevel}
	if level == customLevel && len(a.Flags) > 0 {
		if err := json.Unmarshal(a.Flags, &f); err != nil {
			return f, err
		}
	}
	if hasAdditions(a) {
		f.Locking = a.Permissions().Has(identity.StateLock)
	}
	f.showHeld(a)
	return f, nil
}

// A teamAccessChange is the access requested for a team.
type teamAccessChange struct {
	ID        string    `jsonapi:"primary,team-workspaces"`
	Access    *string   `jsonapi:"attr,access"`
	Team      *teamRef  `jsonapi:"relation,team"`
	Workspace *stackRef `jsonapi:"relation,workspace"`
}

// A stackRef points to a workspace.
type stackRef struct {
	ID string `jsonapi:"primary,workspaces"`
}

func stackAccess() accessKind[teamAccessDoc, teamAccessChange, stackFlags] {
	return accessKind[teamAccessDoc, teamAccessChange, stackFlags]{
		relation: "workspace", level: identity.Stack, levels: stackLevels, names: stackFlagNames,
		scope: func(r *request, v *postgres.View, id string) (identity.Scope, error) {
			s, err := v.Stack(r.Context(), r.who, id)
			return stackScope(s), err
		},
		toRequest: func(sent *teamAccessChange) accessRequest {
			w := accessRequest{level: sent.Access, team: sent.Team}
			if sent.Workspace != nil {
				w.scopeID = &sent.Workspace.ID
			}
			return w
		},
		flags: stackFlagsOf, check: stackFlags.validate,
		allow: func(f stackFlags) []identity.Permission { return f.permissions(f.Locking) },
		show: func(a postgres.Access, level string, f stackFlags) *teamAccessDoc {
			return &teamAccessDoc{ID: a.ID, Access: level, Role: string(a.Role), Grant: nativeGrant(a),
				Flags: f, Team: &teamRef{a.Holder}, Workspace: &stackRef{a.Scope.Stack}}
		},
	}
}

// stackScope returns a stack's scope.
func stackScope(s postgres.Stack) identity.Scope {
	return identity.Scope{Organisation: s.Organisation, Project: s.Project, Stack: s.ID}
}
