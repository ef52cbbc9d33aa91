package migrate

import (
	"context"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/cli/origin"
)

const ownersTeam = "owners"

func (p *pass) copyTeams(ctx context.Context) error {
	if err := p.copyMembers(ctx); err != nil {
		return err
	}
	existing, err := p.listExisting(ctx, "teams")
	if err != nil {
		return err
	}
	for _, team := range p.teams {
		name := team.Name()
		attributes := pickAttributes(team.Attributes, "name", "visibility", "sso-team-id", "organization-access")
		optional, keep := []string{"sso-team-id"}, ""
		if name == ownersTeam { // both servers give it every permission, which no flags can express
			attributes = pickAttributes(team.Attributes, "name")
			optional, keep = nil, reasonOwner
			if team.Text("sso-team-id") != "" {
				p.recordOmission(kindTeam, name, "its SSO team ID is not copied, because it would make owners")
			}
		}
		p.noteIneffective(kindTeam, name, "teams", pickAttributes(team.Attributes, "allow-member-token-management"))
		stored, _ := p.ensureObject(ctx, object{kind: kindTeam, name: name, sourceID: team.ID, collection: p.destination.organisationPath("teams"), members: "teams", optional: optional,
			Resource: origin.Resource{Type: "teams", Attributes: attributes},
			initial:  map[string]any{"allow-member-token-management": false}}, takeMatch(&existing, matchName(name)))
		if stored.ID == "" {
			continue
		}
		if name == ownersTeam && p.isNew(stored.ID) {
			p.recordOmission(kindTeam, name, "it had been renamed or deleted here, and the new one has no role; run assize grant give owner owners")
		}
		var members []string
		for _, member := range p.members {
			if slices.Contains(member.Many("teams"), team.ID) {
				members = append(members, member.ID)
			}
		}
		const relation = "organization-memberships"
		p.copyRelationship(ctx, joinPath("teams", stored.ID, "relationships", relation), relation,
			link{kind: kindTeamMember, owner: name, have: stored.Many(relation), want: members,
				anyTarget: true, keep: keep, hidden: !p.isListed(kindMember, p.source.ID)})
	}
	p.noteUnmatched(kindTeam, existing)
	return nil
}

// copyMembers invites by address. An invitation sends no email, and is accepted at sign-in.
func (p *pass) copyMembers(ctx context.Context) error {
	collection := p.destination.organisationPath("organization-memberships")
	existing, err := p.listExisting(ctx, "organization-memberships")
	if err != nil {
		return err
	}
	for _, member := range p.members {
		user := member.One("user").ID
		email := p.emails[user]
		if own := member.Text("email"); own != "" {
			email = own
		}
		if email == "" {
			p.names[member.ID] = p.nameOf(user)
			p.recordOmission(kindMember, p.nameOf(user), "the source shows no email address to invite")
			takeMatch(&existing, func(r origin.Resource) bool { return p.labelOf(r.ID) == p.nameOf(user) }) // not only at the destination
			continue
		}
		p.names[member.ID] = email
		o := object{kind: kindMember, name: email, sourceID: member.ID, collection: collection,
			Resource: origin.Resource{Type: "organization-memberships"}, initial: map[string]any{"email": email}}
		p.ensureObject(ctx, o, takeMatch(&existing, func(r origin.Resource) bool { return strings.EqualFold(r.Text("email"), email) }))
	}
	p.noteUnmatched(kindMember, existing)
	return nil
}

func (p *pass) copyProjectAccess(ctx context.Context) error {
	for _, project := range p.projects {
		if id := p.idOf(project.ID); id != "" {
			p.copyAccess(ctx, "project", "project "+project.Name(), id, project.access)
		}
	}
	return nil
}

// customAccess are the attributes of custom access, which the other levels must not have.
var customAccess = []string{"runs", "variables", "state-versions", "sentinel-mocks", "workspace-locking", "run-tasks", "policy-overrides",
	"project-access", "workspace-access"}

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
		o := object{kind: kindAccess, name: name, sourceID: a.ID, collection: collection, Resource: origin.Resource{Type: collection, Attributes: pickAttributes(a.Attributes, "access"),
			Relationships: map[string]origin.Relationship{"team": origin.RelationTo("teams", team), scope: origin.RelationTo(scope+"s", id)}}}
		stored := takeMatch(&existing, func(r origin.Resource) bool { return r.One("team").ID == team })
		p.noteRoleDifference(name, scope, a.Text("access"))
		if a.Text("access") == "custom" {
			o.Attributes = pickAttributes(a.Attributes, append(customAccess, "access")...)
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

// roleDifferences say how each level of access differs from the role that it becomes, by scope and level.
var roleDifferences = map[string]string{
	"workspace read":   "read access becomes the state-reader role, which cannot read variables",
	"workspace plan":   "plan access becomes the planner role, which can ALSO lock the stack",
	"workspace write":  "write access becomes the applier role, which cannot change variables",
	"workspace admin":  "admin access becomes the maintainer role, which can ALSO override overridable policies",
	"project read":     "read access becomes the state-reader role, which cannot read variables",
	"project write":    "write access becomes the applier role, which cannot change variables",
	"project maintain": "maintain access becomes the applier role, which cannot change variables or manage stacks",
	"project admin":    "admin access becomes the maintainer role, which can ALSO override overridable policies",
}

// noteRoleDifference lists access that allows more or less at the destination.
func (p *pass) noteRoleDifference(name, scope, level string) {
	switch reason := roleDifferences[scope+" "+level]; {
	case level == "custom":
		p.recordOmission(kindAccess, name, "custom access becomes the highest role within it, which may allow less; see assize grant list")
	case reason != "" && !p.source.Assize:
		p.recordOmission(kindAccess, name, reason)
	}
}
