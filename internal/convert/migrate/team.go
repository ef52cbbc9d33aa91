package migrate

import (
	"context"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/convert/origin"
	"github.com/assize-iac/assize/internal/identity"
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
		o := object{kind: kindTeam, name: name, sourceID: team.ID, collection: p.destination.organisationPath("teams"), members: "teams", optional: optional,
			Resource: origin.Resource{Type: "teams", Attributes: attributes},
			initial:  map[string]any{"allow-member-token-management": false}}
		match, withhold := takeMatch(&existing, matchName(name)), ""
		exceeds := name != ownersTeam && p.compareRoles(&o, team, match, organisationRole(team))
		if role := identity.Role(team.Text(attributeRole)); team.Text(attributeGrant) == "" && role.Grantable() && rankOf(role) < rankOf(organisationRole(team)) {
			// The source is an earlier release of Assize, whose flags show more access than the role gives.
			team.Attributes[attributeGrant] = string(role)
		}
		if exceeds { // clear the team's permission flags first, because the server derives a role only from flags that change
			o.reset = func() error { return p.clearOrganisationAccess(ctx, match) }
		}
		stored, ok := p.ensureTeam(ctx, o, team, match)
		if exceeds && (!ok || !p.Overwrite) {
			withhold = "the team has a higher role here than at the source, so nobody is added; --overwrite lowers it"
		}
		if stored.ID == "" {
			continue
		}
		if name == ownersTeam && p.isNew(stored.ID) {
			p.recordOmission(kindTeam, name, "it had been renamed or deleted here, and the new one has no role; run assize grant give owner owners")
		}
		var members []string
		for _, member := range p.members {
			if slices.Contains(member.Many("teams"), team.ID) && member.Text("status") != "inactive" {
				members = append(members, member.ID)
			}
		}
		const relation = "organization-memberships"
		p.copyRelationship(ctx, joinPath("teams", stored.ID, "relationships", relation), relation,
			link{kind: kindTeamMember, owner: name, have: stored.Many(relation), want: members,
				anyTarget: true, keep: keep, withhold: withhold, hidden: !p.isListed(kindMember, p.source.ID)})
	}
	p.noteUnmatched(kindTeam, existing)
	return nil
}

func (p *pass) clearOrganisationAccess(ctx context.Context, team origin.Resource) error {
	none := map[string]any{}
	for flag := range team.Object("organization-access") {
		none[flag] = false
	}
	return p.destination.patchResource(ctx, joinPath("teams", team.ID), "teams", map[string]any{"organization-access": none})
}

// copyMembers invites the source's members by email address. An invitation sends no email, and is accepted when the
// user signs in.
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
			// Remove the matching destination member from existing, so that it is not reported as existing only at the
			// destination.
			takeMatch(&existing, func(r origin.Resource) bool { return p.labelOf(r.ID) == p.nameOf(user) })
			continue
		}
		p.names[member.ID] = email
		if member.Text("status") == "inactive" {
			p.recordOmission(kindMember, email, "the membership is inactive at the source")
			continue
		}
		o := object{kind: kindMember, name: email, sourceID: member.ID, collection: collection,
			Resource: origin.Resource{Type: "organization-memberships"}, initial: map[string]any{"email": email}}
		p.ensureObject(ctx, o, takeMatch(&existing, func(r origin.Resource) bool { return strings.EqualFold(r.Text("email"), email) }))
	}
	p.noteUnmatched(kindMember, existing)
	return nil
}
