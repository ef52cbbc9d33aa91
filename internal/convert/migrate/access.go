package migrate

import (
	"context"
	"maps"
	"slices"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/convert/origin"
	"github.com/assize-iac/assize/internal/identity"
)

func (p *pass) copyProjectAccess(ctx context.Context) error {
	for _, project := range p.projects {
		if id := p.idOf(project.ID); id != "" {
			p.copyAccess(ctx, "project", "project "+project.Name(), id, project.access)
		}
	}
	return nil
}

// copyAccess copies the teams' access to a scope, which is "project" or "workspace".
func (p *pass) copyAccess(ctx context.Context, scope, owner, id string, access []origin.Resource) {
	existing, err := p.listChildren(ctx, id, accessPath(scope, id))
	if !p.checkError(kindAccess, owner, err) {
		return
	}
	collection := "team-" + scope + "s"
	for _, a := range access {
		name := p.nameOf(a.One("team").ID) + " on " + owner
		team := p.idOf(a.One("team").ID)
		if team == "" {
			p.recordOmission(kindAccess, name, reasonTargetMissing)
			continue
		}
		o := object{kind: kindAccess, name: name, sourceID: a.ID, collection: collection, Resource: origin.Resource{Type: collection, Attributes: accessAttributes(scope, a),
			Relationships: map[string]origin.Relationship{"team": origin.RelationTo("teams", team), scope: origin.RelationTo(scope+"s", id)}}}
		stored := takeMatch(&existing, func(r origin.Resource) bool { return r.One("team").ID == team })
		if hasNativeGrant(a) {
			grant := v1.GiveGrant{Holder: identity.StoredID(team), Stack: identity.StoredID(id)}
			if scope == "project" {
				grant.Project, grant.Stack = grant.Stack, ""
			}
			p.copyGrant(ctx, p.objectKey(o), name, grant, a, stored)
			continue
		}
		if stored.ID != "" {
			stored.Attributes["access"] = levelOf(scope, stored)
		}
		p.compareRoles(&o, a, stored, highestRole(scope, a))
		if a.Text(attributeRole) == string(identity.Applier) && a.Text("access") != o.Text("access") {
			p.recordOmission(kindAccess, name, "the applier role becomes custom access, which can ALSO write state outside a run; to restore it, use assize grant give")
		}
		p.ensureObject(ctx, o, stored)
	}
	if !p.isListed(kindAccess, owner) || !p.isListed(kindTeam, p.source.ID) {
		return
	}
	for _, a := range existing {
		p.pruneObject(ctx, kindAccess, p.labelOf(a.One("team").ID)+" on "+owner, joinPath(collection, a.ID))
	}
}

const customLevel = "custom"

// workFlags returns the permission flags of a team's access that concern workspaces.
func workFlags(scope string, a origin.Resource) origin.Resource {
	if scope == "project" {
		return origin.Resource{Attributes: a.Object("workspace-access")}
	}
	return a
}

// levelOf returns the level of a team's access, or "custom" if the permission flags allow less than the level's name
// implies. An Assize server that is the source can show its roles as levels with such reduced flags.
func levelOf(scope string, a origin.Resource) string {
	level, flags := a.Text("access"), workFlags(scope, a)
	runs, state := flags.Text("runs"), flags.Text("state-versions")
	switch {
	case state == "none" || state == "read-outputs",
		flags.Text("variables") == "none",
		level != "read" && runs == "read",
		level != "read" && level != "plan" && (runs == "plan" || state == "read" || flags.Text("variables") == "read"):
		return customLevel
	}
	return level
}

// accessAttributes returns the API attributes of a team's access. For custom access it sets every permission flag,
// because an update leaves omitted flags unchanged.
func accessAttributes(scope string, a origin.Resource) map[string]any {
	if level := levelOf(scope, a); level != customLevel {
		return map[string]any{"access": level}
	}
	complete := func(least, shown map[string]any) map[string]any {
		maps.Copy(least, pickAttributes(shown, slices.Collect(maps.Keys(least))...))
		return least
	}
	work := map[string]any{"runs": "read", "variables": "none", "state-versions": "none", "sentinel-mocks": "none", "run-tasks": false, "policy-overrides": false}
	if scope == "project" {
		maps.Copy(work, map[string]any{"create": false, "locking": false, "move": false, "delete": false})
		return map[string]any{"access": customLevel, "workspace-access": complete(work, a.Object("workspace-access")),
			"project-access": complete(map[string]any{"settings": "read", "teams": "none", "variable-sets": "none"}, a.Object("project-access"))}
	}
	work["workspace-locking"] = false
	complete(work, a.Attributes)["access"] = customLevel
	return work
}

var rolesByLevel = map[string]identity.Role{"read": identity.StateReader, "plan": identity.Planner, "write": identity.Applier,
	"maintain": identity.Applier, "admin": identity.Maintainer}

// highestRole returns the role of an access's level, or an upper bound for custom access.
func highestRole(scope string, a origin.Resource) identity.Role {
	switch level := levelOf(scope, a); {
	case level != customLevel:
		return rolesByLevel[level]
	case workFlags(scope, a).Text("runs") == "read":
		return identity.StateReader
	}
	return identity.Maintainer
}

// organisationRole returns the role that corresponds to a team's organisation access flags, or ""
// (docs/operations/identity.md#terraform-cloud-team-access).
func organisationRole(team origin.Resource) identity.Role {
	has := origin.Resource{Attributes: team.Object("organization-access")}.Flag
	switch {
	case !has("read-projects") && !has("manage-projects") && !has("manage-agent-pools"):
	case has("manage-projects") && has("manage-policy-overrides"):
		return identity.Maintainer
	case has("manage-workspaces") || has("manage-projects"):
		return identity.Applier
	case has("read-workspaces") || has("manage-agent-pools"):
		return identity.StateReader
	}
	return ""
}

// compareRoles reports whether a team's role at the destination exceeds its access at the source, and records the
// difference in o. Access levels and flags do not reveal this, because several roles have the same ones. limit is the
// highest role that the source's level and flags grant.
func (p *pass) compareRoles(o *object, source, stored origin.Resource, limit identity.Role) bool {
	own, have := identity.Role(source.Text(attributeRole)), identity.Role(stored.Text(attributeRole))
	if rankOf(own) > rankOf(limit) && rankOf(own) > rankOf(have) && !hasNativeGrant(source) {
		o.uncompared = true
		p.recordOmission(o.kind, o.name, "this API cannot grant its role, so it gets less; run assize grant give "+string(own))
	}
	if own != "" {
		limit = own
	}
	if rankOf(have) > rankOf(limit) {
		o.different = append(o.different, "role")
	}
	return rankOf(have) > rankOf(limit)
}

func rankOf(role identity.Role) int { return slices.Index(identity.Roles(), role) }
