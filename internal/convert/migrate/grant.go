package migrate

import (
	"context"
	"maps"
	"slices"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/convert/origin"
	"github.com/assize-iac/assize/internal/identity"
)

// attributeGrant names the attribute in which an Assize server gives a team's exact access, when the Terraform Cloud
// permission flags would give more or less than the team has.
const attributeGrant = "assize-grant"

// hasNativeGrant reports whether a team, or a team's access, is copied as an Assize grant instead of as Terraform Cloud
// permission flags. The owner role is never copied as a grant.
func hasNativeGrant(source origin.Resource) bool {
	return source.Text(attributeGrant) != "" && source.Text(attributeRole) != string(identity.Owner)
}

func hasOrganisationAccess(team origin.Resource) bool {
	return slices.Contains(slices.Collect(maps.Values(team.Object("organization-access"))), any(true))
}

// copyGrant gives a team the grant that source describes. stored is the team's existing access at that scope, and has
// no ID if the team has none.
func (p *pass) copyGrant(ctx context.Context, key, name string, grant v1.GiveGrant, source, stored origin.Resource) bool {
	grant.Organisation, grant.Role = p.destination.Organisation, source.Text(attributeGrant)
	write := func() error { return p.destination.Ask(ctx, grant, nil) }
	if stored.ID == "" {
		return p.checkError(kindAccess, name, p.createPart(key, "granted", kindAccess, name, write))
	}

	p.remember(key, "granted")
	var different []string
	if stored.Text(attributeGrant) != grant.Role {
		different = []string{"role"}
	}
	return p.checkError(kindAccess, name, p.replaceIfAllowed(kindAccess, name, different, write))
}

// ensureTeam is [pass.ensureObject] for a team, whose organisation access can be removed on its own.
func (p *pass) ensureTeam(ctx context.Context, o object, source, match origin.Resource) (origin.Resource, bool) {
	name, native := o.name+" on the organisation", o.name != ownersTeam && hasNativeGrant(source)
	if !native && hasOrganisationAccess(source) && !hasOrganisationAccess(match) && p.staysRemoved(p.journalKey(kindAccess, match.ID), kindAccess, name) {
		delete(o.Attributes, "organization-access")
	}
	if native {
		delete(o.Attributes, "organization-access")
		o.different, o.reset = nil, nil
	}

	stored, ok := p.ensureObject(ctx, o, match)
	key := p.journalKey(kindAccess, stored.ID)
	switch {
	case !ok:
	case native:
		if !hasOrganisationAccess(match) {
			match = origin.Resource{}
		}
		ok = p.copyGrant(ctx, key, name, v1.GiveGrant{Holder: identity.StoredID(stored.ID)}, source, match)
	case !hasOrganisationAccess(source):
		p.remember(key, "")
	case hasOrganisationAccess(stored) || p.Overwrite:
		p.remember(key, "granted")
	}
	return stored, ok
}
